package import KubernetesAPI
package import NetworkAddresses

/// Schedules probes to verify that a Service's owner answers on the link.
///
/// Each address is probed by a single node: the next one in the election order. The first probe after an owner
/// change is sent to all hosts on the link. Later probes go to the owner's MAC address every few minutes. An
/// unanswered probe is retried sooner.
package struct OwnerProbeSchedule: Sendable {
  /// The current owner, addresses and interfaces of a Service that this node probes.
  package struct ProbeTarget: Sendable, Hashable {
    package var owner: String
    package var addresses: [IPAddress]
    package var interfaces: NameSelection

    package init(owner: String, addresses: [IPAddress], interfaces: NameSelection) {
      self.owner = owner
      self.addresses = addresses
      self.interfaces = interfaces
    }
  }

  package static let interval = Duration.seconds(300)
  package static let retryInterval = Duration.seconds(30)

  private struct ScheduledProbe: Sendable {
    var target: ProbeTarget
    var dueTime: ContinuousClock.Instant
    /// The MAC address that answered the last probe for each IP address.
    var lastResponders: [IPAddress: MACAddress] = [:]
  }

  private var probesByService: [NamespacedName: ScheduledProbe] = [:]

  package init() {}

  /// Starts, updates or stops probing a Service.
  ///
  /// - Parameter target: The target to probe, or nil if another node is next in the election order or no node announces
  ///   the Service.
  package mutating func setTarget(
    for service: NamespacedName, to target: ProbeTarget?, now: ContinuousClock.Instant
  ) {
    guard probesByService[service]?.target != target else { return }
    probesByService[service] = target.map { ScheduledProbe(target: $0, dueTime: now) }
  }

  /// Returns the next batch of Services that are due for a probe. All Services in a batch use the same interfaces.
  /// No more Services are added once the batch has `limit` addresses.
  package func dueProbes(
    limit: Int, now: ContinuousClock.Instant
  ) -> [(service: NamespacedName, target: ProbeTarget, hosts: [IPAddress: MACAddress])] {
    let all = probesByService.filter { $0.value.dueTime <= now }
      .sorted { ($0.value.dueTime, $0.key) < ($1.value.dueTime, $1.key) }
    guard let interfaces = all.first?.value.target.interfaces else { return [] }
    var count = 0
    return all.filter { $0.value.target.interfaces == interfaces }.prefix { entry in
      defer { count += entry.value.target.addresses.count }
      return count < limit
    }.map { ($0.key, $0.value.target, $0.value.lastResponders) }
  }

  /// The deadline of the next probe, or nil if there are no Services to probe.
  package var nextDeadline: ContinuousClock.Instant? { probesByService.values.map(\.dueTime).min() }

  /// Records which host answered for each address.
  ///
  /// - Returns: The addresses that got no reply. Empty if the Service has moved in the meantime.
  package mutating func recordReplies(
    _ hosts: [IPAddress: MACAddress], for service: NamespacedName, target: ProbeTarget,
    now: ContinuousClock.Instant
  ) -> [IPAddress] {
    guard probesByService[service]?.target == target else { return [] }
    let unanswered = target.addresses.filter { hosts[$0] == nil }
    probesByService[service]?.lastResponders = hosts
    probesByService[service]?.dueTime =
      now + (unanswered.isEmpty ? Self.interval : Self.retryInterval)
    return unanswered
  }

  /// Postpones the probe of a Service by ``interval``. Call this if this node has no suitable link to probe on.
  package mutating func postpone(_ service: NamespacedName, now: ContinuousClock.Instant) {
    probesByService[service]?.dueTime = now + Self.interval
  }
}
