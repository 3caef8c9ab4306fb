package import KubernetesAPI
package import NetworkAddresses

/// Delays the announcement of new addresses until kube-proxy has programmed rules for them on this node.
///
/// kube-proxy writes its rules up to two seconds after a Service changes. TCP connections that arrive earlier are
/// refused. The effect on a UDP sender with a fixed source port is worse: conntrack records its packets as traffic to
/// the node itself, and every further packet refreshes that entry, so the sender never reaches the Service.
///
/// The wait starts on every node when the Service gets the address, or gets the first endpoint that the node may use.
/// An address that later moves to another node therefore does not wait again.
///
/// The wait lasts at most 2 seconds. If there is no evidence that kube-proxy has received the change, it is assumed to
/// have done so after 0.5 seconds.
package struct ProxyWaits: Sendable {
  package static let limit = Duration.seconds(2)
  /// The allowed skew between two processes that receive the same watch event.
  private static let lead = Duration.milliseconds(50)
  private static let hearing = Duration.milliseconds(500)
  /// The tolerance for a sync that starts immediately after the change that triggered it.
  private static let precision = Duration.milliseconds(1)

  private struct Wait {
    var addresses: Set<IPAddress>
    var start: ContinuousClock.Instant
    /// The wall-clock time of `start`, relative to the Unix epoch.
    var time: Duration
  }

  private let node: String
  /// The addresses of each Service for which the node had endpoints at the last call.
  private var served: [NamespacedName: [IPAddress]] = [:]
  private var waits: [NamespacedName: Wait] = [:]
  private var last: ProxyReport?
  /// The start of the last sync, relative to the Unix epoch.
  private var began: [AddressFamily: Duration] = [:]

  package init(node: String) {
    self.node = node
  }

  package var isEmpty: Bool { waits.isEmpty }

  /// Returns the addresses of a Service for which kube-proxy has no rules yet.
  ///
  /// - Parameters:
  ///   - isOld: Whether the Service existed before this process started. Such a Service is not delayed.
  ///   - time: The wall-clock time, relative to the Unix epoch.
  package mutating func addresses(
    of situation: ServiceSituation, isOld: Bool, now: ContinuousClock.Instant, time: Duration
  ) -> Set<IPAddress> {
    let key = situation.key
    guard let service = try? situation.eligibility.get(), let facts = situation.facts else {
      served[key] = nil
      waits[key] = nil
      return []
    }
    let endpoints = situation.endpoints
    let isServed = facts.isLocal ? endpoints.count(on: node) > 0 : endpoints.exist
    let addresses = isServed ? service.addresses : []
    let before = served.updateValue(addresses, forKey: key) ?? []
    if !isOld, before != addresses {
      let new = addresses.filter { !before.contains($0) }
      if !new.isEmpty {
        waits[key] = Wait(
          addresses: (waits[key]?.addresses ?? []).union(new), start: now, time: time)
      }
    }
    guard var wait = waits[key] else { return [] }
    wait.addresses.formIntersection(addresses)
    waits[key] = wait.addresses.isEmpty ? nil : wait
    return wait.addresses
  }

  /// Handles a report from kube-proxy.
  ///
  /// - Parameter report: Nil if kube-proxy did not respond. If it has never responded, it is assumed to have been
  ///   replaced by another implementation, and no address is delayed.
  /// - Returns: The Services whose wait is over.
  package mutating func take(
    _ report: ProxyReport?, now: ContinuousClock.Instant, time: Duration
  ) -> [NamespacedName] {
    for (family, rules) in report?.rules ?? [:] { note(rules, of: family) }
    let over = waits.filter { _, wait in
      guard now - wait.start < Self.limit else { return true }
      guard let report else { return last == nil }
      return Set(wait.addresses.map(\.family)).allSatisfy { family in
        guard let rules = report.rules[family] else { return true }
        return isServed(wait, rules, in: family, time: time)
      }
    }
    last = report ?? last
    for key in over.keys { waits[key] = nil }
    return over.keys.sorted()
  }

  /// Computes when the last sync of a family started. A change that arrives during a sync is applied by the next sync.
  private mutating func note(_ rules: ProxyReport.Rules, of family: AddressFamily) {
    guard let synced = rules.synced else { return }
    var (passes, busy) = (rules.passes, rules.busy)
    if let before = last?.rules[family], before.passes <= passes {
      passes -= before.passes
      busy -= before.busy
      // kube-proxy reports the duration of a sync shortly after the sync ends.
      guard passes > 0 || rules.queued == nil else { return }
    }
    // After several syncs, their total duration is an upper bound for the duration of the last one.
    began[family] = synced - busy
  }

  private func isServed(
    _ wait: Wait, _ rules: ProxyReport.Rules, in family: AddressFamily, time: Duration
  ) -> Bool {
    // kube-proxy may receive the change a moment later.
    guard let began = began[family], time >= wait.time + Self.lead else { return false }
    // If the time of the last change is unknown, only a sync that started after the change proves that the rules exist.
    guard let queued = rules.queued else { return began >= wait.time }
    if began >= wait.time + Self.lead { return true }
    let isHeard = queued >= wait.time - Self.lead || time >= wait.time + Self.hearing
    return isHeard && began + Self.precision >= queued
  }
}
