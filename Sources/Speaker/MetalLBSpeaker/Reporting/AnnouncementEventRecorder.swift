import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import NetworkAddresses

/// Records metrics, events and log messages for the Services that this node announces. The wording is the same
/// for both protocols.
struct AnnouncementEventRecorder: Sendable {
  /// The withdrawal reason used when a Service's address changes. The new address is announced either immediately
  /// or once kube-proxy has rules for it.
  static let addressChangedReason = "loadBalancerIPChanged"

  let protocolName: String
  let node: String
  let metrics: SpeakerMetrics
  let recorder: EventRecorder
  let logger: Logger

  /// Updates the metric of a Service's announced addresses.
  func updateAnnouncedMetric(
    for service: NamespacedName, from old: [IPAddress], to new: [IPAddress]
  ) {
    metrics.updateAnnouncedGauges(service, protocolName: protocolName, from: old, to: new)
  }

  func logAnnounced(_ key: NamespacedName, _ addresses: [IPAddress], pool: String) {
    logger.info(
      "service announced",
      metadata: [
        LogKey.event: "serviceAnnounced", LogKey.service: "\(key)", LogKey.pool: "\(pool)",
        LogKey.ips: "\(addresses)", LogKey.protocolName: "\(protocolName)",
      ])
  }

  func recordNodeAssigned(on service: CachedService?) {
    record(
      .normal, .nodeAssigned, "announcing from \(source)", on: service,
      annotations: AnnouncementEvent.annotations(node: node, protocolName: protocolName))
  }

  /// Records why this node cannot announce a Service, or the given addresses of it.
  func recordFailure(_ cause: String, of addresses: [IPAddress] = [], on service: CachedService?) {
    let list = addresses.map { " \($0)" }.joined(separator: ",")
    record(
      .warning, .announceFailed, "cannot announce\(list) from \(source): \(cause)", on: service,
      annotations: AnnouncementEvent.annotations(
        node: node, protocolName: protocolName, failure: cause))
  }

  private var source: String {
    AnnouncementEvent.sourcePhrase(node: node, protocolName: protocolName)
  }

  /// Reports ingress entries in a Service's status that are outside all pools. Such entries come from another
  /// controller.
  func recordIgnoredLoadBalancerIngress(
    _ entries: [String], for key: NamespacedName, on service: CachedService?
  ) {
    let list = entries.map { "\"\($0)\"" }.joined(separator: ", ")
    logger.warning(
      "not announcing ingress entries that are outside all pools",
      metadata: [LogKey.service: "\(key)", LogKey.entries: "\(list)"])
    record(
      .warning, .foreignIngress,
      "node \"\(node)\" is not announcing \(list) from status.loadBalancer.ingress: not in any pool",
      on: service)
  }

  /// Logs a withdrawal.
  ///
  /// - Parameter addresses: The addresses that this node announced until now.
  func logWithdrawal(_ key: NamespacedName, _ addresses: [IPAddress], reason: String) {
    // Log at debug level if this node was not announcing the Service.
    logger.log(
      level: addresses.isEmpty ? .debug : .info,
      addresses.isEmpty ? "service not announced" : "service withdrawn",
      metadata: [
        LogKey.event: "serviceWithdrawn", LogKey.service: "\(key)", LogKey.reason: "\(reason)",
        LogKey.ips: "\(addresses)", LogKey.protocolName: "\(protocolName)",
      ])
  }

  /// Logs that other nodes are taking over the Service while this node briefly keeps announcing it.
  func logTransfer(_ key: NamespacedName, _ addresses: [IPAddress], reason: String) {
    logger.info(
      "transferring the Service to other nodes",
      metadata: [
        LogKey.event: "serviceLeaving", LogKey.service: "\(key)", LogKey.reason: "\(reason)",
        LogKey.ips: "\(addresses)", LogKey.protocolName: "\(protocolName)",
      ])
  }

  func record(
    _ type: EventType, _ reason: EventReason, _ message: String, on service: CachedService?,
    annotations: [String: String] = [:]
  ) {
    guard let service else { return }
    recorder.record(type, reason: reason.rawValue, message, on: service, annotations: annotations)
  }
}
