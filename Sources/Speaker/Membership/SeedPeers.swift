/// The addresses that should be members, according to a source other than gossip.
struct SeedPeers: Sendable {
  private(set) var addresses: Set<MemberAddress> = []
  /// The address of each name.
  private var names: [String: MemberAddress] = [:]
  /// The peers that the current join round has not tried yet, in reverse order.
  private(set) var pending: [MemberAddress] = []

  mutating func set(_ addresses: Set<MemberAddress>, names: [String: MemberAddress]) {
    self.addresses = addresses
    self.names = names
  }

  /// The known address of a name.
  func address(of name: String) -> MemberAddress? { names[name] }

  /// Starts a round of joining.
  mutating func beginRound(_ nonMembers: Set<MemberAddress>) {
    // Sorted, so that replays have the same order.
    pending = nonMembers.sorted { "\($0)" > "\($1)" }
  }

  mutating func next() -> MemberAddress? { pending.popLast() }
}
