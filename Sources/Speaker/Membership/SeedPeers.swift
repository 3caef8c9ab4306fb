/// The seed peers and the progress of the current round of join attempts. The caller discovers seed peers
/// outside of gossip.
struct SeedPeers: Sendable {
  var addresses: Set<MemberAddress> = []
  /// The expected address of each member, keyed by member name.
  var addressesByName: [String: MemberAddress] = [:]
  /// The peers whose latest join attempt failed because they share no key with this member.
  var addressesWithOtherKey: Set<MemberAddress> = []
  /// The peers that the current join round has not tried yet, in reverse order.
  private(set) var untriedPeers: [MemberAddress] = []

  /// Starts a round of join attempts.
  mutating func beginRound(_ nonMembers: Set<MemberAddress>) {
    // Sort to keep simulations deterministic.
    untriedPeers = nonMembers.sorted { "\($0)" > "\($1)" }
  }

  mutating func takeNext() -> MemberAddress? { untriedPeers.popLast() }
}
