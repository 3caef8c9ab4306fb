import ArgumentParser
import HTTPServing
import KubernetesClient
import Logging
import MetalLBAPI
import MetalLBOperator
import OperatorPlanning
import OperatorRendering
import PrometheusMetrics
import ServiceLifecycle
import WebhookServer

/// Runs the operator, which installs MetalLB as specified by the MetalLB resource.
struct OperatorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "operator",
    abstract: "Run the operator, which deploys and manages the controller and speakers.",
    discussion: """
      The operator watches the MetalLB resource named metallb in its own namespace. It requires \
      the environment variables OPERATOR_NAMESPACE, CONTROLLER_IMAGE and SPEAKER_IMAGE.

      Examples:
        # Run with leader election and serve metrics on port 9120
        metallb operator --enable-leader-election --metrics-addr :9120
      """)

  @Flag(help: "Enable leader election, so that only one replica is active.")
  var enableLeaderElection = false

  @Option(help: .healthPort)
  var port = 8080

  @Option(
    name: .customLong("metrics-addr"),
    help: .init(
      """
      Address on which to serve /metrics over HTTPS, as :PORT or HOST:PORT. Use 0 to disable \
      metrics.
      """,
      valueName: "address"))
  var metricsAddress = MetricsAddress.off

  @Option(help: .logLevel)
  var logLevel: LogLevel = .info

  @Option(help: .kubeconfig)
  var kubeconfig: String?

  @OptionGroup var webhooks: WebhookFlags

  @Flag(
    name: .customLong("external-metallb-webhook-server"),
    help: "Restart the webhook server Pods when the TLS settings change.")
  var restartsWebhookServers = false

  @OptionGroup(visibility: .hidden) var ignoredFlags: IgnoredFlags

  func run() async throws {
    let logger = logLevel.startLogging(label: "metallb-operator")
    ignoredFlags.logWarnings(to: logger)
    // Use the Pod name as the leader election identity, so that a restarted operator can reclaim its Lease immediately.
    // Outside a Pod, add a random suffix, because a host may run several operators.
    var identity = environment("POD_NAME")
    if identity.isEmpty {
      identity =
        "\(environment("HOSTNAME"))_\(String(UInt64.random(in: .min ... .max), radix: 16))"
    }
    let environment = try OperatorEnvironment(variables: CommandEnvironment.variables)
    let client = try makeClient(component: "operator", kubeconfig: kubeconfig)
    let registry = PrometheusRegistry(help: [Operator.metricHelp])
    var options = OperatorOptions(
      environment: environment, usesLeaderElection: enableLeaderElection, identity: identity)
    options.reconcile.restartsWebhookServers = restartsWebhookServers
    let installer = Operator(client: client, options: options, metrics: registry, logger: logger)
    let readiness = Readiness(["operator"] + WebhookService.Check.all)
    readiness.register("operator") { installer.readinessFailure }
    readiness.registerAuthenticationCheck(for: client, logger: logger)
    let health = HealthEndpoint(
      address: .wildcard(port: port), readiness: readiness, watchdog: installer.watchdog,
      logger: logger)
    if !environment.tls.cipherSuites.isEmpty,
      environment.tls.normalizedForServers.cipherSuites.isEmpty
    {
      logger.warning("TLS_CIPHER_SUITES has no effect without TLS_MIN_VERSION=VersionTLS12")
    }
    let servers = RestartingServiceGroup(installer.tlsUpdates, logger: logger) { tls in
      let tlsOptions = try ServerTLSOptions(
        minimumVersion: tls.minVersion, cipherSuites: tls.cipherSuites,
        curvePreferences: tls.curvePreferences)
      let metrics = metricsAddress.makeEndpoints(
        registry: registry, tlsOptions: tlsOptions, client: client, logger: logger)
      let webhookServer = WebhookService(
        options: webhooks.options(
          .operator.renamed(environment.nameAffixes), namespace: environment.namespace,
          tlsOptions: tlsOptions),
        handlers: OperatorWebhooks(client: client, environment: environment).handlers,
        client: client, readiness: readiness, logger: logger)
      return metrics + [webhookServer]
    }
    try await runUntilSignaled(
      [health, servers, installer], gracePeriod: .seconds(5), logger: logger)
  }
}
