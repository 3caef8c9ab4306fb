// Choosing and learning the key of each member. See ``PeerKeys``.
extension MembershipStateMachine {
  /// Replaces the keys. The first key is the primary key. Open streams keep using the old keys.
  package mutating func setKeys(_ keys: [GossipKey]) {
    format.cipher = GossipCipher(keys: keys)
  }

  /// The peers that responded to the latest join attempt, but share no key with this member.
  package var peersWithOtherKey: Set<MemberAddress> { seedPeers.addressesWithOtherKey }

  /// Returns the keys for a message to an address. The result is empty if messages are not encrypted.
  func keys(
    for address: MemberAddress, _ context: EventContext<some RandomNumberGenerator>
  ) -> [GossipKey.Form] {
    guard let cipher = format.sendingCipher else { return [] }
    if let sender = context.sender, sender.address == address, cipher.contains(sender.key) {
      return [sender.key]
    }
    return peerKeys.keys(for: address, from: cipher)
  }

  /// Records the key of the message that is being handled. Call this after handling it, because the message can
  /// introduce its sender.
  mutating func recordSenderKey(
    isAfterRejection: Bool = false, _ context: EventContext<some RandomNumberGenerator>
  ) {
    guard let sender = context.sender, let cipher = format.cipher else { return }
    peerKeys.record(
      sender.key, from: sender.address, isAfterRejection: isAfterRejection, cipher: cipher)
  }

  /// Frames a single or compound message, and sends it with each key that the receiver may use.
  func sendDatagram(
    _ payload: [UInt8], to address: MemberAddress, withChecksum: Bool,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    let keys = self.keys(for: address, context)
    for key in keys.isEmpty ? [nil] : keys.map(Optional.some) {
      let datagram = format.encodeDatagram(
        payload, withChecksum: withChecksum, key: key, using: &context.generator)
      context.append(.send(datagram, to: address))
    }
  }
}
