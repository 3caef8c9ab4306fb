/// Chooses the key for the messages to each member.
///
/// An upstream speaker supports one form of one key, which depends on its release and on the secret that it read when
/// it started. Members of this implementation, which are the only speakers with metadata, support several keys.
///
/// | Member | Key |
/// |---|---|
/// | Has metadata, and has not rejected a key | The default form of the primary key |
/// | Has sent a message since its last incarnation began | The key of its latest message |
/// | Any other | Each of the primary key's ``GossipKey/forms`` |
///
/// The first row ends a rotation: two members that both followed the second row would keep the old key in use.
///
/// Two rules of the state machine correct a wrong choice. A reply uses the key of the request. A member that cannot
/// decrypt a stream responds with an error under its own key, and the request is then repeated with that key.
struct PeerKeys: Sendable {
  private struct Peer {
    var hasMetadata = false
    /// Whether the member rejected a key in spite of its metadata, and has not used the default since.
    var hasRejectedKey = false
    var latestKey: GossipKey.Form?
  }

  /// Only members are tracked, because any host can replay an encrypted datagram.
  private var peers: [MemberAddress: Peer] = [:]

  /// Returns the keys for a message, which are never empty. Send a datagram with each key, and a stream with the first.
  func keys(for address: MemberAddress, from cipher: GossipCipher) -> [GossipKey.Form] {
    let peer = peers[address] ?? Peer()
    if peer.hasMetadata, !peer.hasRejectedKey { return [cipher.primaryKey.defaultForm] }
    if let key = peer.latestKey, cipher.contains(key) { return [key] }
    return cipher.primaryKey.forms
  }

  /// Records a new incarnation of a member, which can be another release at the same address.
  mutating func recordIncarnation(of member: Member, in table: MemberTable) {
    let hasMetadata = !member.metadata.isEmpty
    let hasRejectedKey = hasMetadata && peers[member.address]?.hasRejectedKey == true
    peers[member.address] = Peer(hasMetadata: hasMetadata, hasRejectedKey: hasRejectedKey)
    // Waiting for many obsolete entries keeps the average cost of a call constant.
    guard peers.count > 2 * table.count else { return }
    let addresses = Set(table.allRecords.map(\.member.address))
    peers = peers.filter { addresses.contains($0.key) }
  }

  /// Records the key of a message from a member.
  ///
  /// - Parameter isAfterRejection: Whether the member has just rejected another key.
  mutating func record(
    _ key: GossipKey.Form, from address: MemberAddress, isAfterRejection: Bool,
    cipher: GossipCipher
  ) {
    guard var peer = peers[address] else { return }
    peer.latestKey = key
    if isAfterRejection { peer.hasRejectedKey = peer.hasMetadata }
    if key == cipher.primaryKey.defaultForm { peer.hasRejectedKey = false }
    peers[address] = peer
  }
}
