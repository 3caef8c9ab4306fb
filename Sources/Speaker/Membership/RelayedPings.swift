/// The pings in progress on behalf of other members, keyed by local sequence number.
///
/// This type also allocates the sequence numbers for all pings that this member sends.
struct RelayedPings: Sendable {
  /// A ping sent on behalf of another member.
  struct Relay: Sendable {
    var sequenceNumber: UInt32
    var requester: MemberAddress
    var wantsNack: Bool
  }

  private var relays: [UInt32: Relay] = [:]
  private var lastSequenceNumber: UInt32 = 0

  var isFull: Bool { relays.count >= Limits.maximumRelayedPings }

  mutating func nextSequenceNumber() -> UInt32 {
    lastSequenceNumber &+= 1
    return lastSequenceNumber
  }

  /// Registers a relayed ping and returns the local sequence number to send it with.
  mutating func add(_ relay: Relay) -> UInt32 {
    let sequenceNumber = nextSequenceNumber()
    relays[sequenceNumber] = relay
    return sequenceNumber
  }

  mutating func remove(_ sequenceNumber: UInt32) -> Relay? {
    relays.removeValue(forKey: sequenceNumber)
  }
}
