import NetworkAddresses

/// The unknown hosts that have claimed an address.
///
/// A host's first claim triggers a query for all peers. The claim is accepted if the host repeats it a second after
/// that query. By then, a peer that took over the address has been identified, either through gossip or through a reply
/// from its kernel. The second is measured from when the query is actually sent, which may be late if this process
/// stalled. While a running peer is unreachable by gossip, the host may be that peer, so the claim is accepted only
/// after 30 s.
struct Strangers: Sendable {
  static let confirmationTime = Duration.seconds(1)
  static let longConfirmationTime = Duration.seconds(30)
  /// How long a claim is remembered.
  private static let memory = Duration.seconds(60)
  /// The delay above which a query is treated as late.
  private static let punctuality = Duration.milliseconds(100)
  private static let limit = 8

  private struct Claim {
    /// When the peer query is scheduled.
    var due: ContinuousClock.Instant
    /// When the peer query was sent: at ``due``, or later if this process stalled.
    var asked: ContinuousClock.Instant?
    var last: ContinuousClock.Instant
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
  ///   - ask: Called for a new host. It schedules a peer query and returns its time.
  mutating func note(
    _ host: MACAddress, on interface: Int32, mayBePeer: Bool, now: ContinuousClock.Instant,
    asking ask: () -> ContinuousClock.Instant
  ) -> ContinuousClock.Instant? {
    claims = claims.filter { now - $0.value.last < Self.memory }
    if claims[host] == nil, claims.count >= Self.limit,
      let oldest = claims.min(by: { $0.value.last < $1.value.last })?.key
    {
      claims[oldest] = nil
    }
    var claim = claims[host] ?? Claim(due: ask(), last: now, interface: interface)
    claim.last = now
    claim.interface = interface
    claims[host] = claim
    let time = mayBePeer ? Self.longConfirmationTime : Self.confirmationTime
    if let asked = claim.asked, now - asked >= time { return nil }
    return max(claim.due, now) + Self.confirmationTime
  }

  /// Records that the peer query triggered by a host has been sent.
  mutating func noteInquiry(about host: MACAddress, now: ContinuousClock.Instant) {
    guard let claim = claims[host], claim.asked == nil else { return }
    claims[host]?.asked = now - claim.due < Self.punctuality ? claim.due : now
  }
}
