import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import LinuxNetwork
import Logging
import NetworkAddresses
import Synchronization
import Timekeeping

/// Reads this node's open connections.
extension HandoverReconciler {
  /// The interval between conntrack scans, from right after the withdrawal of an address to at rest.
  static let scanIntervals = Duration.seconds(2)...Duration.seconds(300)
  /// The longest interval while a new client can reveal that reverse path filtering drops forwarded packets.
  private static let filterScanInterval = Duration.seconds(30)
  /// The minimum pause between scans, as a multiple of the last scan's duration. It limits CPU usage on a busy node.
  private static let scanPauseFactor = 20

  /// Requests a scan after a change. Changes that arrive together cause a single scan.
  func scheduleScan() {
    let pause = state.withLock(\.minimumScanInterval)
    queue.add(.connections, after: max(Self.scanIntervals.lowerBound, pause))
  }

  func reconcileConnections() async -> ReconcileResult {
    // Wait until the Services are loaded. Otherwise, the scan would find no connections to Service addresses.
    guard let network = state.withLock(\.rules.network) else { return .done }
    let start = time.now
    var counts: [IPAddress: Int]?
    var hasStrictFilter = state.withLock { $0.strictlyFilteredNetwork == network }
    do {
      counts = try await countConnections()
      if network.interfaceCount > 1, !hasStrictFilter {
        hasStrictFilter = try await nftables.run {
          try ConnectionCounter.hasStrictFilter(on: network.links)
        }
      }
    } catch {
      logger.debug("cannot read the conntrack table", metadata: [LogKey.reason: "\(error)"])
    }
    let pause = (time.now - start) * Self.scanPauseFactor
    let interval = state.withLock { state in
      state.minimumScanInterval = pause
      state.strictlyFilteredNetwork = hasStrictFilter ? network : nil
      state.hasReadConnections = true
      if let counts {
        state.heldAddresses.setAddressesWithConnections(Set(counts.keys), at: start)
      }
      let mayBeFiltered = hasStrictFilter || !state.filteredLinks.isEmpty
      let longest = mayBeFiltered ? Self.filterScanInterval : Self.scanIntervals.upperBound
      // The entry of a client that has disappeared can last for a day.
      guard state.heldAddresses.isDraining, let since = state.lastWithdrawalTime else {
        return longest
      }
      return min(max((start - since) / 2, Self.scanIntervals.lowerBound), longest)
    }
    if let counts { openConnections.record(counts.values.reduce(0, +)) }
    queue.add(.tables)
    return .requeue(after: max(interval, pause))
  }

  /// Returns the number of open connections from external clients to each Service address, omitting addresses without
  /// connections. Returns nil if handover is not running on this node.
  ///
  /// This also updates ``State/filteredLinks``, which depends on the clients.
  func countConnections() async throws -> [IPAddress: Int]? {
    let (services, network, previous) = state.withLock {
      ($0.rules.services, $0.rules.network, $0.filteredLinks)
    }
    guard let network else { return nil }
    let (counts, filtered) = try await nftables.run {
      let addresses = Set(services.values.flatMap(\.addresses))
      var counter = ConnectionCounter()
      try NetfilterSocket().forEachTranslatedConnection {
        if addresses.contains($0.destination) { counter.add(from: $0.source, to: $0.destination) }
      }
      return (
        try counter.externalConnectionCounts(links: network.links),
        try counter.filteredLinks(
          network.links, previous: previous, routedAddresses: network.routedAddresses)
      )
    }
    let old = state.withLock { exchange(&$0.filteredLinks, with: filtered) }
    if old != filtered { queue.add(.tables) }
    return counts
  }
}
