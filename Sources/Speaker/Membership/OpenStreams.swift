/// The streams that are open between this member and its peers.
struct OpenStreams: Sendable {
  private var streams: [StreamID: MembershipStateMachine.Stream] = [:]
  private var lastStreamNumber: UInt64 = 0

  subscript(id: StreamID) -> MembershipStateMachine.Stream? { streams[id] }

  mutating func add(_ stream: MembershipStateMachine.Stream) -> StreamID {
    lastStreamNumber += 1
    let id = StreamID(number: lastStreamNumber)
    streams[id] = stream
    return id
  }

  mutating func remove(_ id: StreamID) -> MembershipStateMachine.Stream? {
    streams.removeValue(forKey: id)
  }

  /// Passes received bytes to a stream's decoder. Returns the message once it is complete.
  mutating func receive(
    _ bytes: [UInt8], on id: StreamID
  ) throws(WireError) -> StreamMessage? { try streams[id]?.decoder.receive(bytes) }

  /// Records that the final response of a stream is being sent.
  mutating func finish(_ id: StreamID) { streams[id]?.role = .finishing }

  /// The number of streams that other members opened.
  var inboundCount: Int {
    streams.values.count { $0.role == .inbound || $0.role == .finishing }
  }

  /// The peers that this member is currently trying to join.
  var joiningPeers: Set<MemberAddress> {
    var joining: Set<MemberAddress> = []
    for stream in streams.values {
      if case .pushPull(let address, true) = stream.role { joining.insert(address) }
    }
    return joining
  }
}
