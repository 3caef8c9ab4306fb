import Layer2
import NetworkAddresses
import SeededRandomness

extension FuzzTarget {
  /// Ethernet frames with ARP, NDP and TCP, received by a responder that has addresses in every stage, and by a probe.
  static let layer2 = FuzzTarget(
    name: "layer2",
    seeds: {
      // Another node probes all addresses, announces them, and connects to them.
      var other = Layer2Harness(host: 2)
      var frames = other.probe.takeFrames(now: other.now).map(\.bytes)
      for address in Layer2Harness.addresses {
        other.responder.announce(address, on: .all, now: other.now)
      }
      frames += other.advance(by: .milliseconds(1))
      var connections = other.probe
      _ = connections.takeFrames(now: other.now)
      // Each reply for an address makes the probe send a SYN.
      for frame in frames {
        _ = connections.receive(frame.span.bytes, receivedOn: 1, now: other.now)
      }
      frames += connections.takeFrames(now: other.now).map(\.bytes)
      return frames.map { Step.encode([Step(payload: frames[0]), Step(payload: $0)]) }
    },
    run: { input in
      var harness = Layer2Harness(host: 1)
      return Step.decode(input).map { harness.handle($0) }.contains(true)
    })
}

private struct Layer2Harness {
  /// One pair of addresses for each of the stages announced, probing, watched and responding for the owner.
  static let addresses = (10..<14).flatMap { ["192.0.2.\($0)", "2001:db8::\($0)"] }
    .compactMap { IPAddress($0) }

  var now = ContinuousClock.now
  var responder = Layer2Responder(requesterLimit: ReplyRateLimit())
  var probe: LinkProbe

  static func macAddress(_ host: UInt8) -> MACAddress {
    MACAddress(bytes: [2, 0, 0, 0, 0, host]) ?? .zero
  }

  init(host: UInt8) {
    let interface = ResponderInterface(
      index: 1, name: "eth0", macAddress: Self.macAddress(host),
      linkLocalAddress: IPv6Address("fe80::\(host)"),
      ipv4Addresses: IPAddress("192.0.2.\(host)").map {
        [InterfaceAddress(address: $0, prefixLength: 24)]
      } ?? [])
    var generator = SeededGenerator(seed: 1)
    probe = LinkProbe(
      Self.addresses, ports: [80], from: 61_000,
      on: [LinkProbe.Link(interface: interface, addresses: interface.ipv4Addresses)], now: now,
      using: &generator)
    responder.update(interface, now: now)
    responder.setPeers(Layer2Peers(macAddresses: [Self.macAddress(3): "node3"]))
    for (index, address) in Self.addresses.enumerated() {
      switch index / 2 {
      case 0: responder.announce(address, on: .all, now: now)
      case 1: responder.announce(address, on: .all, options: .init(probesFirst: true), now: now)
      case 2: responder.watch(address, on: .all, now: now)
      default:
        responder.respond(
          for: address, on: .all, onBehalfOf: ["eth0": Self.macAddress(3)])
      }
    }
  }

  /// Advances the clock, and returns the frames that the responder sends.
  mutating func advance(by delay: Duration) -> [[UInt8]] {
    now += delay
    let (rounds, probes) = (responder.takeDueRounds(now: now), responder.takeDueProbes(now: now))
    _ = (responder.nextDeadline(now: now), responder.takeEvents())
    return rounds.flatMap(responder.gratuitousFrames) + probes.compactMap(responder.probeFrame)
  }

  /// Returns whether the responder replied.
  mutating func handle(_ step: Step) -> Bool {
    _ = advance(by: step.delay)
    _ = probe.takeFrames(now: now)
    let address = Self.addresses[Int(step.kind >> 2) % Self.addresses.count]
    switch step.kind & 3 {
    case 1: responder.transfer(address, until: now + .seconds(3), now: now)
    case 2: responder.defend(address, now: now)
    default: break
    }
    let frame = Self.correctingChecksum(of: step.payload)
    var reply: [UInt8] = []
    _ = responder.handleFrame(frame.span.bytes, receivedOn: 1, now: now, into: &reply)
    _ = probe.receive(frame.span.bytes, receivedOn: 1, now: now)
    let payload = Array(frame.dropFirst(14))
    _ = HandshakePacket(decoding: payload.span.bytes)
    _ = try? ARPPacket(decoding: payload.span.bytes)
    return !reply.isEmpty
  }

  /// Corrects the checksum of an ICMPv6 message, which a fuzzer would rarely guess.
  private static func correctingChecksum(of frame: [UInt8]) -> [UInt8] {
    guard frame.count >= 58, frame[12] == 0x86, frame[20] == 58,
      let source = IPAddress(bytes: frame[22..<38]),
      let destination = IPAddress(bytes: frame[38..<54])
    else { return frame }
    var frame = frame
    (frame[56], frame[57]) = (0, 0)
    let message = Array(frame[54...].prefix(Int(frame[18]) << 8 | Int(frame[19])))
    let checksum = InternetChecksum.compute(
      message.span.bytes, from: source, to: destination, protocolNumber: 58)
    (frame[56], frame[57]) = (UInt8(checksum >> 8), UInt8(checksum & 0xff))
    return frame
  }
}
