import ArgumentParser
import CProcess
import ControllerRuntime
import ErrorText
import Glibc
import HTTPServing
import KubernetesClient
import Logging
import PrometheusMetrics
import ServiceLifecycle
import Synchronization
import Timekeeping
import UnixSignals

enum CommandEnvironment {
  /// The environment of the process. Tests replace it while they parse a command line.
  @TaskLocal static var variables = processEnvironment()
}

/// Returns the value of an environment variable, or an empty string if it is not set.
func environment(_ name: String) -> String { CommandEnvironment.variables[name] ?? "" }

/// Returns the namespace from the flag. If the flag is empty, falls back to the Pod's or the kubeconfig's namespace.
func effectiveNamespace(_ flag: String, client: APIClient) -> String {
  flag.isEmpty ? client.namespace : flag
}

/// Returns a client whose user agent names the component.
func makeClient(component: String, kubeconfig: String?) throws -> APIClient {
  APIClient(
    configuration: try .automatic(kubeconfig: kubeconfig), userAgent: "metallb-\(component)")
}

/// The logging, metrics, probe and connection options that the controller and the speaker share.
struct ProcessOptions: ParsableArguments {
  @Option(help: .logLevel)
  var logLevel: LogLevel = .info

  @Option(
    help: .init(
      "HTTPS port for /metrics. Use 0 to disable metrics.",
      valueName: "port"))
  var port = 9120

  @Option(help: .healthPort)
  var healthProbePort = 17472

  @Option(help: .kubeconfig)
  var kubeconfig: String?

  @Option(help: .tlsMinVersion(variable: "TLS_MIN_VERSION"))
  var tlsMinVersion: String?

  @Option(help: .tlsCipherSuites(variable: "TLS_CIPHER_SUITES"))
  var tlsCipherSuites: String?

  @Option(help: .tlsCurvePreferences(variable: "TLS_CURVE_PREFERENCES"))
  var tlsCurvePreferences: String?

  @Option(
    help: .init(
      """
      Directory that contains tls.crt and tls.key for the metrics endpoint. If omitted, a \
      self-signed certificate is generated.
      """,
      valueName: "directory"))
  var metricsCertDir = ""

  func validate() throws {
    guard 0...65535 ~= port, 1...65535 ~= healthProbePort else {
      throw ValidationError(
        "--port must be from 0 to 65535, and --health-probe-port from 1 to 65535.")
    }
    do {
      _ = try parsedTLSSettings
    } catch {
      throw ValidationError(error.plainText)
    }
  }

  /// The TLS options, and the errors for any ignored environment variables. An invalid flag is fatal. An invalid
  /// variable is ignored instead, because it may come from a ConfigMap intended for other software.
  var parsedTLSSettings: (options: ServerTLSOptions, ignored: [TLSOptionsError]) {
    get throws(TLSOptionsError) {
      var problems: [TLSOptionsError] = []
      let options = ServerTLSOptions(
        minimumVersion: tlsMinVersion ?? environment("TLS_MIN_VERSION"),
        cipherSuites: tlsCipherSuites ?? environment("TLS_CIPHER_SUITES"),
        curvePreferences: tlsCurvePreferences ?? environment("TLS_CURVE_PREFERENCES"),
        problems: &problems)
      let flags = [
        "--tls-min-version": tlsMinVersion, "--tls-cipher-suites": tlsCipherSuites,
        "--tls-curve-preferences": tlsCurvePreferences,
      ].compactMapValues(\.self)
      if let problem = problems.first(where: { flags[$0.flag] != nil }) { throw problem }
      return (options, problems)
    }
  }

  /// Returns the health endpoint and, unless metrics are disabled, the metrics endpoint.
  ///
  /// - Parameter reportMetricsFailure: Called with the reason why the metrics endpoint is closed, or nil once it listens.
  func endpoints(
    healthAddress: ListenAddress, readiness: Readiness, watchdog: Watchdog,
    registry: PrometheusRegistry,
    client: APIClient, logger: Logger, reportMetricsFailure: @escaping @Sendable (String?) -> Void
  ) throws -> [any Service] {
    let tls = try parsedTLSSettings
    for problem in tls.ignored {
      logger.warning("ignoring invalid TLS environment variable", error: problem)
    }
    readiness.registerAuthenticationCheck(for: client, logger: logger)
    let health = HealthEndpoint(
      address: healthAddress, readiness: readiness, watchdog: watchdog, logger: logger)
    guard port != 0 else { return [health] }
    let source: CertificateSource =
      metricsCertDir.isEmpty
      ? .selfSigned(SelfSignedCertificate(name: "metallb"))
      : .directory(metricsCertDir)
    var metrics = MetricsEndpoint(
      address: .wildcard(port: port), security: .tls(source, tls.options),
      authorizer: MetricsAuthorizer(client: client), logger: logger,
      onListening: { _ in reportMetricsFailure(nil) },
      renderMetrics: { registry.render() + ProcessMetrics.render() })
    metrics.onFailure = reportMetricsFailure
    return [health, metrics]
  }
}

extension Readiness {
  /// Registers a readiness check that fails while the API server keeps rejecting the client's credentials.
  /// The start of each failure is also logged, with the command that gives the Pod a new token.
  func registerAuthenticationCheck(for client: APIClient, logger: Logger) {
    let pod = [environment("POD_NAME"), environment("METALLB_POD_NAME")].first { !$0.isEmpty }
    let command = "kubectl -n \(client.namespace) delete pod \(pod ?? "NAME")"
    let wasFailing = Mutex(false)
    register("authentication") {
      let failure = client.authenticationFailure.map { "\($0): \(command)" }
      if !wasFailing.withLock({ exchange(&$0, with: failure != nil) }), let failure {
        logger.error("\(failure)")
      }
      return failure
    }
  }
}

/// Runs the services until SIGTERM or SIGINT, and then stops them in reverse order. A second signal makes the process
/// exit immediately.
///
/// - Parameter gracePeriod: The time allowed for unfinished work. It is shorter than the Pod's grace period, to leave
///   time for releasing a Lease.
func runUntilSignaled(_ services: [any Service], gracePeriod: Duration, logger: Logger) async throws
{
  raiseDescriptorLimit()
  let group = ServiceGroup(
    running: [HeapTrimmer()] + services, gracePeriod: gracePeriod, logger: logger)
  let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
  do {
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      tasks.addTask {
        var isShuttingDown = false
        for await signal in signals {
          if isShuttingDown {
            logger.warning(
              "received a second signal; exiting immediately", metadata: ["signal": "\(signal)"])
            _exit(EXIT_FAILURE)
          }
          isShuttingDown = true
          logger.info("received signal; shutting down", metadata: ["signal": "\(signal)"])
          await group.triggerGracefulShutdown()
        }
      }
      // Keep handling signals until the services have stopped.
      try await tasks.next()
      tasks.cancelAll()
    }
  } catch {
    logger.error("exiting because of an error", metadata: ["error": "\(error.plainText)"])
    process_write_termination_message(error.plainText)
    throw ExitCode.failure
  }
}

/// Raises the limit on open file descriptors from the default of 1,024, as far as the hard limit allows.
private func raiseDescriptorLimit() {
  // A higher limit has no benefit, and some child processes try to close every descriptor up to the limit.
  let targetLimit: rlim_t = 65_536
  var limit = rlimit()
  guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0,
    limit.rlim_cur < targetLimit
  else { return }
  limit.rlim_cur = min(limit.rlim_max, targetLimit)
  _ = setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
}
