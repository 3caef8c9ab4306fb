import ArgumentParser
import FRRControl
import HTTPServing
import KubernetesClient
import Logging
import ServiceLifecycle

/// The `frr-metrics` container in FRR mode. It exports metrics for FRR's sessions and reports to the kubelet whether
/// FRR's daemons are running.
struct FRRMetricsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "frr-metrics",
    abstract: "Serve Prometheus metrics and a liveness endpoint for FRR.",
    discussion: """
      With the frr backend, this command runs as a sidecar in the speaker Pod.

      Examples:
        # Serve on port 9121 with a self-signed certificate
        metallb frr-metrics --metrics-port 9121
      """)

  @Option(help: .init("HTTPS port for metrics and /livez.", valueName: "port"))
  var metricsPort = 9121

  @Option(help: .init("IP address to listen on.", valueName: "address"))
  var metricsBindAddress = "0.0.0.0"

  @Option(help: .init("URL path for metrics.", valueName: "path"))
  var metricsPath = "/metrics"

  @Option(
    help: .init(
      "TLS certificate in PEM format. If omitted, a self-signed certificate is generated.",
      valueName: "file"))
  var tlsCertFile = ""

  @Option(help: .init("Private key for --tls-cert-file.", valueName: "file"))
  var tlsPrivateKeyFile = ""

  @Option(help: .tlsMinVersion())
  var tlsMinVersion = ""

  @Option(help: .tlsCipherSuites())
  var tlsCipherSuites = ""

  @Option(help: .tlsCurvePreferences())
  var tlsCurvePreferences = ""

  @Option(help: .logLevel)
  var logLevel: LogLevel = .info

  @Option(help: .kubeconfig)
  var kubeconfig: String?

  @Option(
    help: .init("Directory that contains FRR's sockets.", valueName: "path", visibility: .hidden))
  var sockets = "/var/run/frr"

  @OptionGroup(visibility: .hidden) var ignoredFlags: IgnoredFlags

  func validate() throws {
    guard 0...65535 ~= metricsPort else {
      throw ValidationError("--metrics-port must be a port from 0 to 65535.")
    }
    guard tlsCertFile.isEmpty == tlsPrivateKeyFile.isEmpty else {
      throw ValidationError(
        "--tls-cert-file and --tls-private-key-file must be specified together.")
    }
  }

  func run() async throws {
    let logger = logLevel.startLogging(label: "frr-metrics")
    ignoredFlags.logWarnings(to: logger)
    let client = try makeClient(component: "frr-metrics", kubeconfig: kubeconfig)
    let exporter = FRRExporter(sockets: sockets)
    let selfSigned = SelfSignedCertificate(name: "metallb")
    let configured: CertificateSource =
      tlsCertFile.isEmpty
      ? .selfSigned(selfSigned) : .files(certificate: tlsCertFile, key: tlsPrivateKeyFile)
    // The kubelet kills FRR unless /livez responds, and does not verify the certificate.
    let source = CertificateSource.provider { try (try? configured.load()) ?? selfSigned.current() }
    let tlsOptions = try ServerTLSOptions(
      minimumVersion: tlsMinVersion, cipherSuites: tlsCipherSuites,
      curvePreferences: tlsCurvePreferences)
    var endpoint = MetricsEndpoint(
      address: .init(host: metricsBindAddress, port: metricsPort),
      security: .tls(source, tlsOptions), path: metricsPath,
      authorizer: MetricsAuthorizer(client: client), logger: logger
    ) {
      // Metrics are served only with the configured certificate.
      _ = try configured.load()
      return try await exporter.renderMetrics() + ProcessMetrics.render()
    }
    endpoint.liveness = ("/livez", { await Self.livenessFailure(of: exporter) })
    try await runUntilSignaled([endpoint], gracePeriod: .seconds(2), logger: logger)
  }

  /// Returns a message that lists the daemons that are not running, or nil if all are running.
  private static func livenessFailure(of exporter: FRRExporter) async -> String? {
    let missing = await exporter.missingDaemons()
    return missing.isEmpty ? nil : "not running: \(missing.joined(separator: ", "))"
  }
}
