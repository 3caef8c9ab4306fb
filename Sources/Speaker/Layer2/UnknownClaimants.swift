import NetworkAddresses

/// The unknown hosts that have claimed an address.
///
/// A host's first claim triggers a peer query: an ARP request or neighbor solicitation for the address of every peer.
/// The claim is accepted if the host repeats it a second after that query. By then, a peer that took over the address
/// has been identified, either through gossip or through a reply from its kernel. This delay is measured from when the
/// query is actually sent, which may be late if this process stalled. While a running peer is unreachable by gossip,
/// the host may be that peer, so the claim is accepted only after 30 s.
struct UnknownClaimants: Sendable {
  static let confirmationDelay = Duration.seconds(1)
  static let partitionedConfirmationDelay = Duration.seconds(30)
  /// The time for which a claim is remembered.
  private static let claimLifetime = Duration.seconds(60)
  /// The maximum delay with which a peer query still counts as sent on time.
  private static let lateQueryThreshold = Duration.milliseconds(100)
  private static let maximumClaims = 8

  private struct Claim {
    /// The time for which the peer query is scheduled.
    var queryDeadline: ContinuousClock.Instant
    /// The time at which the peer query was sent: at ``queryDeadline``, or later if this process stalled.
    var querySentTime: ContinuousClock.Instant?
    var lastSeen: ContinuousClock.Instant
    /// The index of the interface on which the host was last seen.
    var interface: Int32
  }

  private var claims: [MACAddress: Claim] = [:]

  var hosts: some Collection<MACAddress> { claims.keys }

  /// Returns the hosts that were last seen on an interface, sorted.
  func hosts(on interface: Int32) -> [MACAddress] {
    claims.filter { $0.value.interface == interface }.keys.sorted()
  }

  /// Handles a claim. Returns nil if it is accepted, or else the time at which to request the address again.
  ///
  /// - Parameters:
  ///   - mayBePeer: Whether the host may be a peer that is unreachable by gossip.
  ///   - scheduleQuery: Called for a new host. It schedules a peer query and returns its time.
  mutating func recordClaim(
    by host: MACAddress, on interface: Int32, mayBePeer: Bool, now: ContinuousClock.Instant,
    schedulingQuery scheduleQuery: () -> ContinuousClock.Instant
  ) -> ContinuousClock.Instant? {
    claims = claims.filter { now - $0.value.lastSeen < Self.claimLifetime }
    if claims[host] == nil, claims.count >= Self.maximumClaims,
      let oldest = claims.min(by: { $0.value.lastSeen < $1.value.lastSeen })?.key
    {
      claims[oldest] = nil
    }
    var claim =
      claims[host] ?? Claim(queryDeadline: scheduleQuery(), lastSeen: now, interface: interface)
    claim.lastSeen = now
    claim.interface = interface
    claims[host] = claim
    let time = mayBePeer ? Self.partitionedConfirmationDelay : Self.confirmationDelay
    if let sent = claim.querySentTime, now - sent >= time { return nil }
    return max(claim.queryDeadline, now) + Self.confirmationDelay
  }

  /// Records that the peer query triggered by a host has been sent.
  mutating func recordQuerySent(for host: MACAddress, now: ContinuousClock.Instant) {
    guard let claim = claims[host], claim.querySentTime == nil else { return }
    claims[host]?.querySentTime =
      now - claim.queryDeadline < Self.lateQueryThreshold ? claim.queryDeadline : now
  }
}
