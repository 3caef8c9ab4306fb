import CompactCollections
package import KubernetesAPI

/// Tracks which peers have received the routes of each Service, for use in status objects.
///
/// A peer whose session is down stays listed for ``sessionDownGracePeriod``. Otherwise, every router restart would
/// cause two writes per Service per node.
package struct AdvertisedPeerTracker: Sendable {
  /// How long a peer stays listed after its session goes down.
  package static let sessionDownGracePeriod = Duration.seconds(30)

  private var peersByService: CompactDictionary<NamespacedName, Set<String>> = [:]
  /// When each disconnected peer's session went down.
  private var downSince: [String: ContinuousClock.Instant] = [:]
  /// When the backend received all routes, or nil until then. Until ``sessionDownGracePeriod`` after this time, a Service
  /// is reported only once a peer has received its routes, and so has every peer that the previous speaker reported.
  package var start: ContinuousClock.Instant?

  package init(start: ContinuousClock.Instant? = nil) {
    self.start = start
  }

  /// The peers that have the routes of a Service, or nil if that is not known yet.
  package subscript(service: NamespacedName) -> Set<String>? { peersByService[service] }

  /// Records which peers have an established session, and when each of the other sessions went down.
  package mutating func updateSessions(
    established: Set<String>, among all: Set<String>, now: ContinuousClock.Instant
  ) {
    downSince = downSince.filter { all.contains($0.key) && !established.contains($0.key) }
    for peer in all.subtracting(established) where downSince[peer] == nil { downSince[peer] = now }
  }

  /// Updates which peers have the routes of the announced Services, and returns the Services whose status changes.
  ///
  /// - Parameters:
  ///   - services: Limits the update to these Services, whether or not they are announced. Nil updates all Services.
  ///   - reportedPeers: Returns peers in a Service's stored status that should still get its routes.
  package mutating func update(
    _ currentPeers: [NamespacedName: Set<String>], of services: Set<NamespacedName>? = nil,
    now: ContinuousClock.Instant, reportedPeers: (NamespacedName) -> Set<String> = { _ in [] }
  ) -> [NamespacedName] {
    let recentlyDown = Set(downSince.filter { now - $0.value < Self.sessionDownGracePeriod }.keys)
    var changed: [NamespacedName] = []
    for service in services ?? Set(peersByService.keys).union(currentPeers.keys) {
      let before = peersByService[service]
      let after = currentPeers[service].flatMap { names -> Set<String>? in
        let all = names.union((before ?? []).intersection(recentlyDown))
        guard before == nil, isStarting(now: now) else { return all }
        return !all.isEmpty && all.isSuperset(of: reportedPeers(service)) ? all : nil
      }
      guard before != after else { continue }
      peersByService[service] = after
      changed.append(service)
    }
    return changed.sorted()
  }

  /// Returns whether the sessions may still be starting, during which the peers in stored statuses are awaited.
  package func isStarting(now: ContinuousClock.Instant) -> Bool {
    start.map { now - $0 < Self.sessionDownGracePeriod } ?? true
  }

  /// Returns whether a ``sessionDownGracePeriod`` is still running, in which case the listed peers may change without
  /// further input.
  package func hasPendingTimeout(now: ContinuousClock.Instant) -> Bool {
    isStarting(now: now) || downSince.values.contains { now - $0 < Self.sessionDownGracePeriod }
  }
}
