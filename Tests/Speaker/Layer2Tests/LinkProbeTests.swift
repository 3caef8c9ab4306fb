import NetworkAddresses
import SeededRandomness
import Testing

@testable import Layer2

@Suite struct LinkProbeTests {
  private let start = ContinuousClock.now
  private let localMAC = MACAddress(number: 0x0200_5e00_0001) ?? .zero
  private let ownerMAC = MACAddress(number: 0x0200_5e00_0002) ?? .zero
  private let targetAddress = IPAddress.v4(IPv4Address(rawValue: 0xc000_0203))
  private let sourceAddress = IPv4Address(rawValue: 0xc000_02fe)

  private func makeLinkProbe(ports: [UInt16] = [80]) -> LinkProbe {
    var generator = SeededGenerator(seed: 7)
    return LinkProbe(
      [targetAddress], ports: ports, from: 61_000,
      on: [
        .init(
          interface: ResponderInterface(index: 2, name: "eth0", macAddress: localMAC),
          // The first two addresses must not be used: 169.254.0.2 and 10.0.0.2.
          addresses: [
            IPv4Address(rawValue: 0xa9fe_0002), IPv4Address(rawValue: 0x0a00_0002), sourceAddress,
          ]
          .map { InterfaceAddress(address: .v4($0), prefixLength: 24) })
      ], now: start, using: &generator)
  }

  private func arpReply(from host: MACAddress) -> [UInt8] {
    var frame: [UInt8] = []
    guard case .v4(let address) = targetAddress else { return [] }
    ARPPacket(
      operation: .reply, senderHardwareAddress: host, senderProtocolAddress: address,
      targetHardwareAddress: localMAC, targetProtocolAddress: .unspecified
    ).encodeFrame(to: localMAC, into: &frame)
    return frame
  }

  private func segment(in frame: [UInt8]) -> TCPSegment? {
    TCPSegment(decodingFrame: frame.span.bytes)
  }

  private func destinationMAC(of frame: [UInt8]) -> MACAddress? {
    EthernetHeader(decoding: frame.span.bytes)?.destination
  }

  /// Returns the owner's response to the SYN in a frame.
  private func tcpReply(to frame: [UInt8], flags: TCPSegment.Flags) throws -> [UInt8] {
    let syn = try #require(segment(in: frame))
    var reply = TCPSegment(
      source: syn.destination, destination: syn.source, sourcePort: syn.destinationPort,
      destinationPort: syn.sourcePort, sequence: 99,
      flags: flags)
    reply.acknowledgement = syn.sequence &+ 1
    var bytes: [UInt8] = []
    reply.encodeFrame(from: ownerMAC, to: localMAC, into: &bytes)
    return bytes
  }

  @Test func `A link probe with a destination sends its SYN through the host that replied`() throws
  {
    var generator = SeededGenerator(seed: 7)
    let service = try #require(IPAddress("192.0.2.200"))
    var direct = LinkProbe(
      [targetAddress], ports: [80], from: 61_000, on: makeLinkProbe().links,
      stopsAtFirstReply: true,
      destination: service, now: start, using: &generator)
    _ = direct.takeFrames(now: start)
    let reply = arpReply(from: ownerMAC)
    _ = direct.receive(reply.span.bytes, receivedOn: 2, now: start)
    let frames = direct.takeFrames(now: start).map(\.bytes)
    #expect(frames.map(destinationMAC(of:)) == [ownerMAC])
    #expect(frames.map { segment(in: $0)?.destination } == [service])
    let reset = try tcpReply(to: try #require(frames.first), flags: [.rst, .ack])
    _ = direct.receive(reset.span.bytes, receivedOn: 2, now: start)
    _ = direct.takeFrames(now: start)
    #expect(direct.isFinished)
    #expect(direct.connections.map(\.outcome) == [.refused(after: .zero)])
  }

  @Test func `A link probe sends three requests and times out after half a second`() {
    var linkProbe = makeLinkProbe()
    var sent: [Duration] = []
    var now = start
    while let next = linkProbe.nextDeadline {
      now = next
      for _ in linkProbe.takeFrames(now: now) { sent.append(now - start) }
    }
    #expect(sent == [.zero, .milliseconds(100), .milliseconds(200)])
    #expect(now == start + .milliseconds(500))
    #expect(linkProbe.isFinished)
    #expect(linkProbe.replies == [])
    #expect(linkProbe.connections == [])
  }

  @Test
  func `A link probe tries the known owner first and can stop at the first reply`() {
    var generator = SeededGenerator(seed: 7)
    let link = LinkProbe.Link(
      interface: ResponderInterface(index: 2, name: "eth0", macAddress: localMAC))
    var linkProbe = LinkProbe(
      [targetAddress], ports: [], from: 61_000, on: [link], knownHosts: [targetAddress: ownerMAC],
      stopsAtFirstReply: true,
      now: start,
      using: &generator)
    let requests = [0, 100, 200].flatMap { delay in
      linkProbe.takeFrames(now: start + .milliseconds(delay))
    }
    // The last request is broadcast, because the host's MAC address may have changed.
    #expect(requests.map { destinationMAC(of: $0.bytes) } == [ownerMAC, ownerMAC, .broadcast])
    _ = linkProbe.receive(
      arpReply(from: ownerMAC).span.bytes, receivedOn: 2, now: start + .milliseconds(201))
    #expect(linkProbe.takeFrames(now: start + .milliseconds(201)).isEmpty)
    #expect(linkProbe.isFinished)
  }

  @Test(arguments: [true, false])
  func `The first host to reply gets a SYN, then a RST if it accepts`(isOpen: Bool) throws {
    var linkProbe = makeLinkProbe()
    _ = linkProbe.takeFrames(now: start)
    let replyTime = start + .microseconds(210)
    #expect(
      linkProbe.receive(arpReply(from: ownerMAC).span.bytes, receivedOn: 2, now: replyTime) == [])
    #expect(linkProbe.replies.map(\.macAddress) == [ownerMAC])
    #expect(linkProbe.replies.map(\.delay) == [.microseconds(210)])
    #expect(linkProbe.nextDeadline == replyTime)
    let syn = try #require(linkProbe.takeFrames(now: replyTime).first)
    let segment = try #require(self.segment(in: syn.bytes))
    #expect(segment.flags == .syn)
    #expect(segment.source == .v4(sourceAddress))
    #expect(destinationMAC(of: syn.bytes) == ownerMAC)
    let frame = try tcpReply(to: syn.bytes, flags: isOpen ? [.syn, .ack] : [.rst, .ack])
    let last = linkProbe.receive(
      frame.span.bytes, receivedOn: 2, now: replyTime + .microseconds(390))
    #expect(
      linkProbe.connections.map(\.outcome)
        == [isOpen ? .open(after: .microseconds(390)) : .refused(after: .microseconds(390))])
    let reset = last.first.flatMap { self.segment(in: $0.bytes) }
    #expect(reset?.flags == (isOpen ? .rst : nil))
    #expect(reset?.sequence == (isOpen ? segment.sequence &+ 1 : nil))
  }

  @Test func `Each SYN has its own sequence number`() {
    var linkProbe = makeLinkProbe(ports: [80, 443])
    _ = linkProbe.takeFrames(now: start)
    _ = linkProbe.receive(arpReply(from: ownerMAC).span.bytes, receivedOn: 2, now: start)
    let numbers = linkProbe.takeFrames(now: start).compactMap { segment(in: $0.bytes)?.sequence }
    #expect(Set(numbers).count == 2)
  }

  @Test func `A SYN without a response is retransmitted once`() {
    var linkProbe = makeLinkProbe()
    _ = linkProbe.takeFrames(now: start)
    _ = linkProbe.receive(arpReply(from: ownerMAC).span.bytes, receivedOn: 2, now: start)
    var segments = 0
    var now = start
    while let next = linkProbe.nextDeadline {
      now = next
      segments += linkProbe.takeFrames(now: now)
        .count { segment(in: $0.bytes) != nil }
    }
    #expect(segments == 2)
    #expect(linkProbe.connections.map(\.outcome) == [.timedOut])
    #expect(now == start + .milliseconds(600))
  }

  @Test func `Every replying host except the local node is reported`() {
    var linkProbe = makeLinkProbe(ports: [])
    _ = linkProbe.takeFrames(now: start)
    let other = MACAddress(number: 0x0200_5e10_0001) ?? .zero
    for host in [ownerMAC, localMAC, other, ownerMAC] {
      _ = linkProbe.receive(arpReply(from: host).span.bytes, receivedOn: 2, now: start)
    }
    // This frame arrives on an interface that is not being probed.
    _ = linkProbe.receive(arpReply(from: localMAC).span.bytes, receivedOn: 3, now: start)
    #expect(linkProbe.replies.map(\.macAddress) == [ownerMAC, other])
  }

  @Test func `Segments conform to RFC 9293 in both IP families`() throws {
    for (from, to) in [("192.0.2.254", "192.0.2.3"), ("2001:db8::fe", "2001:db8::3")] {
      let source = try #require(IPAddress(from))
      let destination = try #require(IPAddress(to))
      let segment = TCPSegment(
        source: source, destination: destination, sourcePort: 61_000, destinationPort: 80,
        sequence: 0xdead_beef, flags: .syn)
      var frame: [UInt8] = []
      segment.encodeFrame(from: localMAC, to: ownerMAC, into: &frame)
      #expect(frame.count >= 60)
      #expect(self.segment(in: frame) == segment)
      let header = 14 + (source.family == .ipv4 ? 20 : 40)
      let message = Array(frame[header..<header + 20])
      let checksum = InternetChecksum.compute(
        message.span.bytes, from: source, to: destination, protocolNumber: 6)
      #expect(checksum == 0)
    }
  }

  @Test func `Random frames do not crash a link probe`() {
    var generator = SeededGenerator(seed: 1)
    var linkProbe = makeLinkProbe()
    for _ in 0..<20_000 {
      let count = Int.random(in: 0...80, using: &generator)
      var frame = (0..<count).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
      if count > 23, Bool.random(using: &generator) {
        frame.replaceSubrange(12..<15, with: [0x08, 0, 0x4f])
        frame[23] = 6
      }
      _ = linkProbe.receive(frame.span.bytes, receivedOn: 2, now: start)
    }
  }
}
