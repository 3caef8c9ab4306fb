package import Announcement
package import NetworkAddresses

/// A request to read a node's open connections from the conntrack table.
package struct ConnectionScan: Sendable {
  package struct AddressPair: Sendable, Hashable {
    package var client: IPAddress
    package var service: IPAddress

    package init(client: IPAddress, service: IPAddress) {
      self.client = client
      self.service = service
    }
  }

  package struct Result: Sendable {
    /// The number of connections from external clients to each address that has any.
    package let counts: [IPAddress: Int]
    /// The links on which a strict reverse path filter would drop forwarded packets, each with a client that shows it.
    package var filteredLinks: [LinkAddress: AddressPair] = [:]
    /// Whether the scan has found such a filter on any link.
    package var hasStrictFilter = false

    package init(counts: [IPAddress: Int]) { self.counts = counts }
  }

  let addresses: Set<IPAddress>
  let network: HandoverLinks
  /// The previous result, whose clients are checked again, even if their connections have closed.
  let filteredLinks: [LinkAddress: AddressPair]
  /// Whether to look for a strict filter also on the links that no client's route avoids.
  let looksForStrictFilter: Bool

  package init(
    addresses: Set<IPAddress>, network: HandoverLinks,
    filteredLinks: [LinkAddress: AddressPair] = [:],
    looksForStrictFilter: Bool = false
  ) {
    (self.addresses, self.network) = (addresses, network)
    (self.filteredLinks, self.looksForStrictFilter) = (filteredLinks, looksForStrictFilter)
  }
}

/// Decides when to scan the conntrack table. A scan takes milliseconds even without connections, because the kernel visits
/// every bucket, and it can take seconds on a busy node.
struct ConnectionScanSchedule: Sendable {
  /// The delay of the scan that follows a change of the network.
  private static let requestDelay = Duration.seconds(2)
  private static let restingInterval = Duration.seconds(300)
  /// The longest interval while a new client can reveal that reverse path filtering drops forwarded packets.
  private static let filterInterval = Duration.seconds(30)
  /// The minimum pause between scans, as a multiple of the last scan's duration.
  private static let pauseFactor = 20

  private(set) var hasResult = false
  /// The last time at which this node stopped announcing the address of an existing Service.
  private var lastWithdrawalTime: ContinuousClock.Instant?
  private var nextTime: ContinuousClock.Instant?
  /// The start of the scan that is in progress.
  private var startTime: ContinuousClock.Instant?
  private var pause = Duration.zero

  var nextDeadline: ContinuousClock.Instant? { startTime == nil ? nextTime : nil }

  /// Requests a scan after a change. Changes that arrive together cause a single scan.
  mutating func request(now: ContinuousClock.Instant) {
    let isFirst = !hasResult && startTime == nil
    schedule(at: isFirst ? now : now + max(Self.requestDelay, pause))
  }

  /// Schedules the first scan that can release an address that has just been withdrawn.
  mutating func recordWithdrawal(now: ContinuousClock.Instant) {
    lastWithdrawalTime = now
    schedule(at: now + max(HeldAddresses.convergenceTime, pause))
  }

  mutating func begin(now: ContinuousClock.Instant) -> Bool {
    guard let nextDeadline, nextDeadline <= now else { return false }
    (startTime, nextTime) = (now, nil)
    return true
  }

  /// Ends the scan that is in progress, and returns its start.
  mutating func end(now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
    guard let start = exchange(&startTime, with: nil) else { return nil }
    (hasResult, pause) = (true, (now - start) * Self.pauseFactor)
    return start
  }

  /// Schedules the scan that follows the one that has just ended.
  ///
  /// - Parameter isDraining: Whether the node holds an address that it does not announce.
  mutating func scheduleNext(isDraining: Bool, mayBeFiltered: Bool, now: ContinuousClock.Instant) {
    var interval = mayBeFiltered ? Self.filterInterval : Self.restingInterval
    // The entry of a client that has disappeared can last for a day.
    if isDraining, let lastWithdrawalTime {
      let age = now - lastWithdrawalTime
      interval = min(max(age / 2, HeldAddresses.convergenceTime - age), interval)
    }
    schedule(at: now + max(interval, pause))
  }

  private mutating func schedule(at time: ContinuousClock.Instant) {
    nextTime = min(nextTime ?? time, time)
  }
}
