import Announcement
import ClusterConfiguration
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import Logging
import MetalLBAPI
import NodeRules
import Synchronization

/// Reports the state of a node's rules in logs, metrics, events and warnings.
final class NodeRulesReporter: Sendable {
  /// Fires when ``failover`` has changed.
  let failoverChanges = EventSource<Void>()
  private let node: String
  private let informers: SpeakerInformers
  private let recorder: EventRecorder
  private let factory: any MetricsFactory
  private let configurationChecks: EventSource<Void>
  private let logger: Logger
  private let openConnections: Gauge?
  private let forwardedPackets: Counter?
  private let statusGauges = Mutex<[NodeFeature: Gauge]>([:])
  private let currentFailover = Mutex(FailoverReport())
  private let currentWarnings = Mutex<[ConfigurationWarning]>([])

  init(
    node: String, informers: SpeakerInformers, recorder: EventRecorder,
    metrics factory: any MetricsFactory,
    hasHandover: Bool, configurationChecks: EventSource<Void>, logger: Logger
  ) {
    (self.node, self.informers, self.recorder, self.factory) = (node, informers, recorder, factory)
    (self.configurationChecks, self.logger) = (configurationChecks, logger)
    openConnections =
      hasHandover ? Gauge(label: "metallb_handover_connections", factory: factory) : nil
    forwardedPackets =
      hasHandover
      ? Counter(label: "metallb_handover_forwarded_packets_total", factory: factory) : nil
    forwardedPackets?.increment(by: 0)
  }

  /// The warnings for the speaker's `ConfigurationState`.
  var warnings: [ConfigurationWarning] { currentWarnings.withLock { $0 } }

  func report(_ warnings: [ConfigurationWarning]) {
    currentWarnings.withLock { $0 = warnings }
    configurationChecks.send(())
  }

  /// The data plane and the state of the bypass, for the speaker's `ConfigurationState`.
  var failover: FailoverReport { currentFailover.withLock { $0 } }

  func report(_ failover: FailoverReport) {
    currentFailover.withLock { $0 = failover }
    failoverChanges.send(())
  }

  func report(_ status: FeatureStatus, of feature: NodeFeature) {
    let dimensions = [("feature", feature.rawValue), ("reason", status.reason?.name ?? "")]
    statusGauges.withLock { gauges in
      gauges[feature]?.destroy()
      gauges[feature] = Gauge(
        label: "metallb_node_rules_active", dimensions: dimensions, factory: factory)
      gauges[feature]?.record(status == .active ? 1 : 0)
    }
    let subject =
      switch feature {
      case .bypass: "the bypass of failed nodes is"
      case .handover: "connection handover is"
      case .ping: "host rules are"
      case .returnPaths: "return paths are"
      }
    guard let reason = status.reason else { return logger.info("\(subject) active") }
    guard reason != .starting else { return }
    logger.log(
      level: feature.isOptIn ? .warning : .info, "\(subject) not active on this node",
      metadata: [LogKey.reason: "\(reason)"])
  }

  func report(_ write: WriteReport) {
    if write.forwardedPackets > 0 { forwardedPackets?.increment(by: write.forwardedPackets) }
    for table in write.restoredTables {
      logger.warning(
        "another process removed nftables rules; restored them",
        metadata: [LogKey.table: "\(table)"])
      guard let object = informers.node(named: node) else { continue }
      recorder.record(
        .warning, reason: EventReason.hostRulesRemoved.rawValue,
        "another process on node \"\(node)\" removed rules from the nftables table \"\(table)\"; the speaker restored them",
        on: object)
    }
  }

  func report(openConnections count: Int) { openConnections?.record(count) }

  func reportBypass(of nodes: [String], portCount: Int) {
    guard !nodes.isEmpty else {
      return logger.info("no longer keeping new connections away from any Pods")
    }
    logger.info(
      "keeping new connections away from the Pods of failed nodes",
      metadata: [LogKey.nodes: "\(nodes)", LogKey.count: "\(portCount)"])
  }
}
