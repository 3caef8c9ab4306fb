import ControllerRuntime
package import HTTPServing
package import KubernetesAPI
package import KubernetesClient
package import Logging
import ServiceLifecycle

/// The webhook settings of one process.
package struct WebhookOptions: Sendable {
  package enum Certificates: Sendable, Hashable {
    /// This process issues the certificates, stores them in `secret`, and injects the CA bundle into `targets`.
    case issued(secret: NamespacedName, targets: [InjectionTarget])
    /// The certificates are issued externally and mounted in a directory that contains `tls.crt` and `tls.key`.
    case directory(String)
  }

  package var certificates: Certificates
  /// The DNS name that API servers use to call the server: `SERVICE.NAMESPACE.svc`.
  package var dnsName: String
  package var address: ListenAddress
  package var tlsOptions: ServerTLSOptions
  /// Whether API servers may choose HTTP/2.
  package var usesHTTP2: Bool
  /// How long to keep serving after a graceful shutdown begins.
  package var shutdownDelay: Duration

  package init(
    certificates: Certificates, dnsName: String, address: ListenAddress,
    tlsOptions: ServerTLSOptions = ServerTLSOptions(), usesHTTP2: Bool = false,
    shutdownDelay: Duration = .zero
  ) {
    self.certificates = certificates
    self.dnsName = dnsName
    self.address = address
    self.tlsOptions = tlsOptions
    self.usesHTTP2 = usesHTTP2
    self.shutdownDelay = shutdownDelay
  }
}

/// Runs a webhook server and manages its certificates.
package struct WebhookService: ServiceLifecycle.Service {
  private let options: WebhookOptions
  private let handlers: [String: WebhookHandler]
  private let client: APIClient
  private let logger: Logger
  private let readiness: Readiness
  private let onListening: @Sendable (Int) async -> Void

  /// The names of the service's readiness checks. `listening` passes when the server is listening, and `certificates`
  /// passes when every webhook registration has the CA bundle.
  package enum Check {
    package static let listening = "webhooks"
    package static let certificates = "webhook certificates"
    package static let all = [listening, certificates]
  }

  /// - Parameter readiness: Must include the checks in ``Check/all``.
  package init(
    options: WebhookOptions, handlers: [String: WebhookHandler], client: APIClient,
    readiness: Readiness, logger: Logger,
    onListening: @escaping @Sendable (Int) async -> Void = { _ in }
  ) {
    self.options = options
    self.handlers = handlers
    self.client = client
    self.logger = logger
    self.readiness = readiness
    self.onListening = onListening
  }

  package func run() async throws {
    switch options.certificates {
    case .issued(let secret, let targets):
      let reconciler = CertificateReconciler(
        secret: secret, names: [options.dnsName], targets: targets, client: client,
        logger: logger, onReadinessChange: { readiness.report(Check.certificates, failure: $0) },
        onDisabled: { markDisabled() })
      let endpoint = makeEndpoint(reconciler.servedCertificate.source) {
        try await reconciler.servedCertificate.waitUntilAvailable()
      }
      try await ServiceGroup(running: [reconciler, endpoint], logger: logger).run()
    case .directory(let path):
      let source = CertificateSource.directory(path)
      try await makeEndpoint(source) { try await waitForCertificateFiles(source) }.run()
    }
  }

  private func makeEndpoint(
    _ source: CertificateSource, waitUntilReady: @escaping @Sendable () async throws -> Void
  ) -> WebhookEndpoint {
    WebhookEndpoint(
      address: options.address, certificateSource: source, tlsOptions: options.tlsOptions,
      usesHTTP2: options.usesHTTP2, handlers: handlers, shutdownDelay: options.shutdownDelay,
      logger: logger, waitUntilReady: waitUntilReady
    ) { port in
      readiness.markReady(Check.listening)
      await onListening(port)
    }
  }

  /// Marks the checks as ready, so that disabled webhooks do not block readiness.
  private func markDisabled() {
    for check in Check.all { readiness.markReady(check) }
  }

  /// Waits until the certificate and key can be loaded, because the files in a mounted volume may appear after startup.
  private func waitForCertificateFiles(_ source: CertificateSource) async throws {
    while true {
      do throws(CertificateError) {
        _ = try source.load()
        return readiness.markReady(Check.certificates)
      } catch {
        readiness.report(Check.certificates, failure: error.description)
      }
      try await Task.sleep(for: .seconds(1))
    }
  }
}
