import BFD
import NetworkAddresses
import SeededRandomness

extension FuzzTarget {
  /// BFD control packets and echo frames, received by a session that has echo mode enabled.
  static let bfd = FuzzTarget(
    name: "bfd",
    seeds: {
      var own = BFDHarness(seed: 1)
      var other = BFDHarness(seed: 2)
      var steps: [Step] = []
      for _ in 0..<4 {
        for packet in other.takePackets() {
          steps.append(Step(delayCode: 10, payload: packet))
          _ = own.handle(Step(delayCode: 10, payload: packet))
        }
        for packet in own.takePackets() { _ = other.handle(Step(delayCode: 10, payload: packet)) }
      }
      let ethernet: [UInt8] = [2, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 2, 8, 0]
      let ipv4: [UInt8] = [0x45, 0, 0, 36, 0, 0, 0, 0, 254, 17, 0, 0, 192, 0, 2, 1, 192, 0, 2, 1]
      let udp: [UInt8] = [0x0e, 0xc9, 0x0e, 0xc9, 0, 16, 0, 0, 1, 8, 0, 0]
      let discriminator = steps.last?.payload[8..<12] ?? []
      return [Step.encode(steps + [Step(kind: 2, payload: ethernet + ipv4 + udp + discriminator)])]
    },
    run: { input in
      var harness = BFDHarness(seed: 1)
      return Step.decode(input).map { harness.handle($0) }.contains(true)
    })
}

private struct BFDHarness {
  private let peer = IPAddress.v4(IPv4Address(rawValue: 0xc000_0202))
  private var machine = BFDStateMachine()
  private var now = ContinuousClock.now
  private var generator: SeededGenerator
  private var actions: [Action] = []

  init(seed: UInt64) {
    generator = SeededGenerator(seed: seed)
    var settings = SessionSettings(SessionKey(peer: peer))
    settings.isEchoEnabled = true
    machine.setSessions([settings], now: now, using: &generator, into: &actions)
    machine.advance(now: now, using: &generator, into: &actions)
  }

  /// Returns the control packets that were sent since the last call.
  mutating func takePackets() -> [[UInt8]] {
    exchange(&actions, with: []).compactMap { action in
      guard case .send(let packet, _, _) = action else { return nil }
      var bytes: [UInt8] = []
      packet.encode(into: &bytes)
      return bytes
    }
  }

  /// Returns whether the session is up.
  mutating func handle(_ step: Step) -> Bool {
    now += step.delay
    machine.advance(now: now, using: &generator, into: &actions)
    let payload = step.payload
    switch step.kind & 3 {
    case 2:
      guard let frame = EchoFrame(decoding: payload.span.bytes) else { break }
      if case .echo(let session) = frame.content, machine.isSendingEchoes(session: session) {
        machine.recordReturnedEcho(session: session, now: now)
      }
      var echo: [UInt8] = []
      EchoFrame(toSenderOf: frame, session: 1).encode(into: &echo)
    case 3: machine.shutDown(now: now, using: &generator, into: &actions)
    default:
      let metadata = BFDStateMachine.PacketMetadata(
        source: peer, destination: peer, kind: step.kind & 1 == 0 ? .singleHop : .multihop,
        interfaceIndex: 1, timeToLive: 255 - Int32(step.kind >> 2))
      machine.receive(payload.span.bytes, metadata, now: now, using: &generator, into: &actions)
    }
    return machine.statuses.contains { $0.state == .up }
  }
}
