package import KubernetesAPI
package import NetworkAddresses

/// Decides when this node checks on the link that the owner of a Service answers.
///
/// Only the next node in the election checks, so that each address is asked for once. After a change of owner, it asks all
/// hosts; later, it asks the owner's interface every few minutes. It repeats a question without an answer soon.
package struct OwnerWatch: Sendable {
  /// A Service for which this node would be next, and its present owner.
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

  /// - Parameter subject: nil when another node is next, or no node announces the Service.
  package mutating func follow(
    _ service: NamespacedName, _ subject: Subject?, now: ContinuousClock.Instant
  ) {
    guard watches[service]?.subject != subject else { return }
    watches[service] = subject.map { Watch(subject: $0, due: now) }
  }

  /// The Services to check now, all on the same interfaces, with about `limit` addresses at most.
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

  /// When something is due; nil while nothing is watched.
  package var next: ContinuousClock.Instant? { watches.values.map(\.due).min() }

  /// Notes the host that answered for each address.
  ///
  /// - Returns: the addresses without an answer; none when the Service has moved meanwhile.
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

  /// Delays the check: this node has no such link now.
  package mutating func postpone(_ service: NamespacedName, now: ContinuousClock.Instant) {
    watches[service]?.due = now + Self.interval
  }
}
