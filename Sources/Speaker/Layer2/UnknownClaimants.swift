import NetworkAddresses

/// The unknown hosts that have claimed an address.
///
/// A host's first claim triggers a peer query: an ARP request or neighbor solicitation for the address of every
/// peer. The claim is accepted if the host repeats it a second after the query. If the host is a peer that took
/// over the address, gossip or a reply from the peer's kernel has identified it by then. The delay starts when the
/// query is actually sent, because a stalled process may send the query late.
///
/// While a running peer is unreachable by gossip, the host may be that peer, so the claim is accepted only after
/// 30 s.
struct UnknownClaimants: Sendable {
  static let confirmationDelay = Duration.seconds(1)
  static let partitionedConfirmationDelay = Duration.seconds(30)
  /// The lifetime of a claim.
  private static let claimLifetime = Duration.seconds(60)
  /// How late a peer query can be sent and still count as on time.
  private static let lateQueryThreshold = Duration.milliseconds(100)
  private static let maximumClaims = 8

  private struct Claim {
    /// The scheduled send time of the peer query.
    var queryDeadline: ContinuousClock.Instant
    /// The actual send time of the peer query. It equals ``queryDeadline`` unless this process stalled.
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

  /// Records a claim. Returns when to probe the address again, or nil if the claim is accepted.
  ///
  /// - Parameters:
  ///   - mayBePeer: Whether the host may be a peer that is unreachable by gossip.
  ///   - scheduleQuery: Schedules a peer query and returns the query's send time. Called only for a new host.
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
