import ArgumentParser
import CProcess
import ClusterConfiguration
import Glibc
import HTTPServing
import NodeRules
import KubernetesClient
import LegacyConfiguration
import Logging
import MetalLBAPI
import MetalLBSpeaker
import OperatorRendering
import PrometheusMetrics

/// Announces the addresses of Services from one node.
struct SpeakerCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "speaker",
    abstract: "Run the speaker, which announces Service addresses from a node.",
    discussion: """
      The speaker announces addresses with ARP and NDP (layer 2) or with BGP. The operator \
      normally runs this command in the speaker DaemonSet.

      Examples:
        # Run on the node worker-1, with gossip on the node's IP address
        metallb speaker --node-name worker-1 --ml-bindaddr 192.0.2.11 \\
          --ml-labels app=metallb,component=speaker \\
          --ml-secret-key-path /etc/ml_secret_key
      """)

  @OptionGroup var process: ProcessOptions

  @Option(help: .namespace)
  var namespace = environment("METALLB_NAMESPACE")

  @Option(
    help: .init(
      "Name of the node on which this speaker runs. Required unless $METALLB_NODE_NAME is set.",
      valueName: "name"))
  var nodeName = environment("METALLB_NODE_NAME")

  @Option(help: .podName)
  var podName = environment("METALLB_POD_NAME")

  @Option(help: .legacyConfigMap)
  var config = LegacyDocument.configMapName

  @Option(name: .customLong("lb-class"), help: .loadBalancerClass)
  var loadBalancerClass = ""

  @Flag(
    name: .customLong("ignore-exclude-lb"),
    help: """
      Announce even from nodes that have the label \
      node.kubernetes.io/exclude-from-external-load-balancers.
      """)
  var ignoresExclusionLabel = false

  @Option(
    name: .customLong("gratuitous-arp-interval"),
    help: .init(
      "Interval at which to repeat gratuitous ARP. Use 0 to disable periodic announcements.",
      valueName: "seconds"))
  var gratuitousInterval = 0

  @Option(
    name: .customLong("ml-labels"),
    help: .init(
      """
      Label selector that matches all speaker Pods. Required for gossip. Defaults to \
      $METALLB_ML_LABELS.
      """,
      valueName: "selector"))
  var speakerLabels = environment("METALLB_ML_LABELS")

  @OptionGroup(title: "Gossip") var gossip: GossipArguments

  @OptionGroup(visibility: .hidden) var ignoredFlags: IgnoredFlags

  @OptionGroup(visibility: .hidden) var backend: BackendOptions

  func validate() throws {
    guard !nodeName.isEmpty else {
      throw ValidationError("The node name is required. Set --node-name or METALLB_NODE_NAME.")
    }
    _ = try gossip.options
  }

  func run() async throws {
    let logger = process.logLevel.startLogging(label: "metallb-speaker")
    ignoredFlags.logWarnings(to: logger)
    lockTimeCriticalPages(logger: logger)
    let client = try makeClient(component: "speaker", kubeconfig: process.kubeconfig)
    var options = SpeakerOptions(
      namespace: effectiveNamespace(namespace, client: client), nodeName: nodeName)
    options.podName = podName
    options.configMapName = config
    options.loadBalancerClass = loadBalancerClass
    options.ignoresExclusionLabel = ignoresExclusionLabel
    options.exemptsControlPlane = state(of: ExtensionVariable.controlPlaneExemption) == .enabled
    options.gratuitousARPInterval = gratuitousInterval > 0 ? .seconds(gratuitousInterval) : nil
    options.speakerLabels = speakerLabels
    options.gossip = try gossip.options
    options.version = ProductVersion.current
    options.bgpType = try backend.bgpType
    options.frr = try backend.frrOptions(logLevel: process.logLevel)
    options.runsBFDInRealTime =
      MetalLBAPI.MetalLB.BFDScheduling(rawValue: environment("METALLB_BFD_SCHEDULING"))
      == .realtime
    options.usesServiceProbes = state(of: ExtensionVariable.serviceProbes) != .disabled
    options.hasICMPReplies = state(of: ExtensionVariable.icmpReplies) == .enabled
    options.hasConnectionHandover = state(of: ExtensionVariable.connectionHandover) != .disabled
    options.hasReturnPaths = state(of: ExtensionVariable.returnPaths) == .enabled
    options.drainOn = DrainTrigger.parse(environment(ExtensionVariable.drainOn))
    options.returnPaths = try returnPathSettings()
    let registry = PrometheusRegistry(help: MetalLBSpeakerService.metricHelp)
    let readiness = Readiness(MetalLBSpeakerService.ReadinessCheck.allCases.map(\.rawValue))
    let speaker = try MetalLBSpeakerService(
      options: options, client: client, metrics: registry, logger: logger
    ) { readiness.markReady($0.rawValue) }
    let endpoints = try process.endpoints(
      healthAddress: .loopback(port: process.healthProbePort), readiness: readiness,
      watchdog: speaker.watchdog, registry: registry, client: client, logger: logger,
      reportMetricsFailure: speaker.reportMetricsFailure)
    try await runUntilSignaled(endpoints + [speaker], gracePeriod: .seconds(25), logger: logger)
  }

  private func lockTimeCriticalPages(logger: Logger) {
    let code = process_lock_time_critical_pages()
    guard code != 0 else { return }
    logger.info(
      """
      cannot lock the speaker's code in memory, so a slow disk can delay BFD, gossip and ARP; \
      raise the container runtime's limit on locked memory to 8 MiB
      """, metadata: ["error": "\(String(cString: strerror(code)))"])
  }

  private func state(of variable: String) -> FeatureState {
    FeatureState(rawValue: environment(variable))
  }

  private func returnPathSettings() throws -> ReturnPathSettings {
    // A value that is not a number counts as out of range.
    func number(_ name: String) -> Int? {
      let text = environment("METALLB_RETURN_PATH_FIRST_\(name)")
      return text.isEmpty ? nil : Int(text) ?? -1
    }
    guard
      let settings = ReturnPathSettings(
        firstMarkBit: number("MARK_BIT"), firstTable: number("TABLE"),
        firstRulePriority: number("RULE_PRIORITY"))
    else {
      throw ValidationError(
        "$METALLB_RETURN_PATH_FIRST_MARK_BIT must be from 0 to 27, $METALLB_RETURN_PATH_FIRST_TABLE at least 256, and $METALLB_RETURN_PATH_FIRST_RULE_PRIORITY from 1 to 32764."
      )
    }
    return settings
  }
}
