import ArgumentParser
import HTTPServing
import KubernetesClient
import LegacyConfiguration
import MetalLBAPI
import MetalLBController
import OperatorRendering
import PrometheusMetrics
import WebhookServer

/// Assigns addresses to Services.
struct ControllerCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "controller",
    abstract: "Run the controller, which assigns IP addresses to LoadBalancer Services.",
    discussion: """
      The operator normally runs this command in the controller Deployment.

      Examples:
        # Run against a cluster from outside a Pod, without webhooks
        metallb controller --kubeconfig ~/.kube/config \\
          --namespace metallb-system --webhook-mode disabled
      """)

  @OptionGroup var process: ProcessOptions

  @Option(help: .namespace)
  var namespace = environment("METALLB_NAMESPACE")

  @Option(help: .legacyConfigMap)
  var config = LegacyDocument.configMapName

  @Option(
    name: .customLong("ml-secret-name"),
    help: .init(
      """
      Name of the Secret to create for the memberlist encryption key. Defaults to \
      $METALLB_ML_SECRET_NAME.
      """,
      valueName: "name"))
  var memberlistSecretName = environment("METALLB_ML_SECRET_NAME")

  @Option(
    help: .init(
      "Name of the controller's Deployment. Defaults to $METALLB_DEPLOYMENT.",
      valueName: "name"))
  var deployment = environment("METALLB_DEPLOYMENT")

  @Option(help: .podName)
  var podName = environment("METALLB_POD_NAME")

  @Option(name: .customLong("lb-class"), help: .loadBalancerClass)
  var loadBalancerClass = ""

  @Option(
    help: .init(
      """
      Whether to serve the admission and conversion webhooks. If set to 'onlywebhook', the process \
      serves webhooks and does not assign addresses.
      """,
      valueName: "mode"))
  var webhookMode = ControllerOptions.WebhookMode.enabled

  @Option(
    help: .init(
      """
      Name of the Secret that stores the webhook certificates. Defaults to the Secret from the \
      installation manifest.
      """,
      valueName: "name"))
  var webhookSecret = ""

  @OptionGroup var webhooks: WebhookFlags

  @OptionGroup(visibility: .hidden) var ignoredFlags: IgnoredFlags

  func run() async throws {
    let logger = process.logLevel.startLogging(label: "metallb-controller")
    ignoredFlags.logWarnings(to: logger)
    let client = try makeClient(component: "controller", kubeconfig: process.kubeconfig)
    let options = options(namespace: effectiveNamespace(namespace, client: client))
    let servesWebhooks = options.webhookMode != .disabled
    let registry = PrometheusRegistry(help: MetalLBControllerService.metricHelp)
    let readiness = Readiness(["controller"] + (servesWebhooks ? WebhookService.Check.all : []))
    let controller = MetalLBControllerService(
      options: options, client: client, metrics: registry, logger: logger
    ) { readiness.report("controller", failure: $0) }
    let endpoints = try process.endpoints(
      healthAddress: .wildcard(port: process.healthProbePort), readiness: readiness,
      watchdog: controller.watchdog, registry: registry, client: client, logger: logger,
      reportMetricsFailure: controller.reportMetricsFailure)
    let names = NameAffixes(
      account: environment("SERVICE_ACCOUNT_NAME"), original: ServiceAccountName.webhookServer)
    let admission = ConfigurationWebhooks(client: client, options: options, logger: logger)
    let webhookServer = WebhookService(
      options: webhooks.options(
        .controller.renamed(names), secret: webhookSecret, namespace: options.namespace,
        tlsOptions: try process.parsedTLSSettings.options, activating: admission.configMapWebhook),
      handlers: admission.handlers, client: client,
      readiness: readiness, logger: logger)
    let webhookServices = servesWebhooks ? admission.informers + [webhookServer] : []
    try await runUntilSignaled(
      endpoints + webhookServices + [controller], gracePeriod: .seconds(5),
      logger: logger)
  }

  private func options(namespace: String) -> ControllerOptions {
    var options = ControllerOptions(namespace: namespace)
    options.configMapName = config
    options.memberlistSecretName = memberlistSecretName
    options.deploymentName = deployment
    options.podName = podName
    options.loadBalancerClass = loadBalancerClass
    options.webhookMode = webhookMode
    options.bgpType = environment("METALLB_BGP_TYPE")
    options.podMarking = PodMarking(rawValue: environment(ExtensionVariable.failedNodePods))
    options.areSpeakersDisabled =
      environment(ExtensionVariable.speakers) == FeatureState.disabled.rawValue
    return options
  }
}

extension ControllerOptions.WebhookMode: ExpressibleByArgument {}
