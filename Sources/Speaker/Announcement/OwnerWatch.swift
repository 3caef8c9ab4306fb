package import KubernetesAPI
package import NetworkAddresses

/// Schedules the probes with which this node verifies that the owner of a Service answers on the link.
///
/// Only the next node in the election order probes, so that each address is probed by one node. After the owner
/// changes, the probe goes to all hosts. Later probes go to the owner's MAC address every few minutes. An unanswered
/// probe is retried sooner.
package struct OwnerWatch: Sendable {
  /// The current owner, addresses and interfaces of a Service for which this node is next in the election order.
  package struct Subject: Sendable, Hashable {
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
  package static let repetition = Duration.seconds(30)

  private struct Watch: Sendable {
    var subject: Subject
    var due: ContinuousClock.Instant
    /// The hosts that answered last time.
    var hosts: [IPAddress: MACAddress] = [:]
  }

  private var watches: [NamespacedName: Watch] = [:]

  package init() {}

  /// Starts, updates or stops watching a Service.
  ///
  /// - Parameter subject: Nil if another node is next, or if no node announces the Service.
  package mutating func follow(
    _ service: NamespacedName, _ subject: Subject?, now: ContinuousClock.Instant
  ) {
    guard watches[service]?.subject != subject else { return }
    watches[service] = subject.map { Watch(subject: $0, due: now) }
  }

  /// Returns the Services that are due for a check. They all use the same interfaces and have at most about `limit`
  /// addresses in total.
  package func due(
    _ limit: Int, now: ContinuousClock.Instant
  ) -> [(service: NamespacedName, subject: Subject, hosts: [IPAddress: MACAddress])] {
    let all = watches.filter { $0.value.due <= now }
      .sorted { ($0.value.due, $0.key) < ($1.value.due, $1.key) }
    guard let interfaces = all.first?.value.subject.interfaces else { return [] }
    var count = 0
    return all.filter { $0.value.subject.interfaces == interfaces }.prefix { watch in
      defer { count += watch.value.subject.addresses.count }
      return count < limit
    }.map { ($0.key, $0.value.subject, $0.value.hosts) }
  }

  /// The time at which the next check is due, or nil if nothing is watched.
  package var next: ContinuousClock.Instant? { watches.values.map(\.due).min() }

  /// Records which host answered for each address.
  ///
  /// - Returns: The addresses that got no reply. Empty if the Service has moved in the meantime.
  package mutating func note(
    _ hosts: [IPAddress: MACAddress], for service: NamespacedName, _ subject: Subject,
    now: ContinuousClock.Instant
  ) -> [IPAddress] {
    guard watches[service]?.subject == subject else { return [] }
    let silent = subject.addresses.filter { hosts[$0] == nil }
    watches[service]?.hosts = hosts
    watches[service]?.due = now + (silent.isEmpty ? Self.interval : Self.repetition)
    return silent
  }

  /// Postpones a check because this node currently has no suitable link.
  package mutating func postpone(_ service: NamespacedName, now: ContinuousClock.Instant) {
    watches[service]?.due = now + Self.interval
  }
}
