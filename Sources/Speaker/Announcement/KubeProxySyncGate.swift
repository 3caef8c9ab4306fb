import CompactCollections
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
/// The wait lasts at most 2 seconds. If there is no evidence that kube-proxy has received the change, the change is
/// assumed to have arrived after 0.5 seconds.
package struct KubeProxySyncGate: Sendable {
  package static let timeout = Duration.seconds(2)
  /// The interval at which kube-proxy is polled while addresses are waiting.
  static let pollInterval = Duration.milliseconds(50)
  /// The allowed skew between two processes that receive the same watch event.
  private static let watchSkew = Duration.milliseconds(50)
  private static let assumedDeliveryDelay = Duration.milliseconds(500)
  /// The tolerance for a sync that starts immediately after the change that triggered it.
  private static let syncStartTolerance = Duration.milliseconds(1)

  private struct PendingSync {
    var addresses: Set<IPAddress>
    var start: ContinuousClock.Instant
  }

  private let node: String
  /// The addresses that had usable endpoints when each Service was last evaluated.
  private var servedAddresses: CompactDictionary<NamespacedName, [IPAddress]> = [:]
  private var pendingSyncs: CompactDictionary<NamespacedName, PendingSync> = [:]
  private var lastStatus: KubeProxySyncStatus?
  /// The start time of kube-proxy's last sync for each family, relative to the Unix epoch.
  private var lastSyncStart: [AddressFamily: Duration] = [:]

  package init(node: String) {
    self.node = node
  }

  package var isEmpty: Bool { pendingSyncs.isEmpty }

  /// Returns the addresses of a Service for which kube-proxy has no rules yet.
  ///
  /// - Parameter isPreexisting: Whether the Service existed before this process started. Such a Service is not delayed.
  package mutating func pendingAddresses(
    of snapshot: ServiceSnapshot, isPreexisting: Bool, now: ContinuousClock.Instant
  ) -> Set<IPAddress> {
    let key = snapshot.key
    guard let service = try? snapshot.eligibility.get() else {
      servedAddresses[key] = nil
      pendingSyncs[key] = nil
      return []
    }
    let addresses = snapshot.hasEndpoint(reachableFrom: node) ? service.addresses : []
    let before = servedAddresses.updateValue(addresses, forKey: key) ?? []
    if !isPreexisting, before != addresses {
      let new = addresses.filter { !before.contains($0) }
      if !new.isEmpty {
        pendingSyncs[key] = PendingSync(
          addresses: (pendingSyncs[key]?.addresses ?? []).union(new), start: now)
      }
    }
    guard var wait = pendingSyncs[key] else { return [] }
    wait.addresses.formIntersection(addresses)
    pendingSyncs[key] = wait.addresses.isEmpty ? nil : wait
    return wait.addresses
  }

  /// Handles a report from kube-proxy.
  ///
  /// - Parameter status: Nil if kube-proxy did not respond. If it has never responded, it is assumed to have been
  ///   replaced by another implementation, and no address is delayed.
  /// - Returns: The Services whose wait is over.
  package mutating func handle(
    _ status: KubeProxySyncStatus?, now: ContinuousClock.Instant, wallTime: Duration
  ) -> [NamespacedName] {
    for (family, rules) in status?.statusByFamily ?? [:] { recordSync(rules, of: family) }
    let finished = pendingSyncs.filter { _, wait in
      guard now - wait.start < Self.timeout else { return true }
      guard let status else { return lastStatus == nil }
      return Set(wait.addresses.map(\.family)).allSatisfy { family in
        guard let rules = status.statusByFamily[family] else { return true }
        return isSynced(rules, in: family, since: wallTime - (now - wait.start), wallTime: wallTime)
      }
    }
    lastStatus = status ?? lastStatus
    for key in finished.keys { pendingSyncs[key] = nil }
    return finished.keys.sorted()
  }

  /// Records the estimated start time of an address family's last sync. The start time matters because a change
  /// that arrives during a sync is not applied until the next sync.
  private mutating func recordSync(
    _ rules: KubeProxySyncStatus.FamilyStatus, of family: AddressFamily
  ) {
    guard let synced = rules.lastSyncTime else { return }
    var (syncCount, syncDuration) = (rules.syncCount, rules.totalSyncDuration)
    if let before = lastStatus?.statusByFamily[family], before.syncCount <= syncCount {
      syncCount -= before.syncCount
      syncDuration -= before.totalSyncDuration
      // Wait until the sync count increases, because kube-proxy reports a sync's duration with a short delay.
      guard syncCount > 0 || rules.lastQueuedTime == nil else { return }
    }
    // After several syncs, their total duration is an upper bound for the duration of the last one.
    lastSyncStart[family] = synced - syncDuration
  }

  /// - Parameter start: The wall-clock time at which the wait began.
  private func isSynced(
    _ rules: KubeProxySyncStatus.FamilyStatus, in family: AddressFamily, since start: Duration,
    wallTime: Duration
  ) -> Bool {
    // Wait for at least `watchSkew`, because kube-proxy may receive the change slightly later than this speaker.
    guard let began = lastSyncStart[family], wallTime >= start + Self.watchSkew else {
      return false
    }
    // If the time of the last change is unknown, only a sync that started after the change proves that the rules exist.
    guard let queued = rules.lastQueuedTime else { return began >= start }
    if began >= start + Self.watchSkew { return true }
    let isReceived =
      queued >= start - Self.watchSkew
      || wallTime >= start + Self.assumedDeliveryDelay
    return isReceived && began + Self.syncStartTolerance >= queued
  }
}
