import NetworkAddresses
import SeededRandomness
import Testing

@testable import Layer2

@Suite struct LinkInquiryTests {
  private let start = ContinuousClock.now
  private let own = MACAddress(number: 0x0200_5e00_0001) ?? .zero
  private let owner = MACAddress(number: 0x0200_5e00_0002) ?? .zero
  private let target = IPAddress.v4(IPv4Address(rawValue: 0xc000_0203))
  private let source = IPv4Address(rawValue: 0xc000_02fe)

  private func inquiry(ports: [UInt16] = [80]) -> LinkInquiry {
    var generator = SeededGenerator(seed: 7)
    return LinkInquiry(
      [target], ports: ports,
      on: [
        .init(
          interface: ResponderInterface(index: 2, name: "eth0", hardwareAddress: own),
          ipv4Address: source)
      ], now: start, using: &generator)
  }

  private func reply(from host: MACAddress) -> [UInt8] {
    var frame: [UInt8] = []
    guard case .v4(let address) = target else { return [] }
    ARPPacket(
      operation: .reply, senderHardwareAddress: host, senderProtocolAddress: address,
      targetHardwareAddress: own, targetProtocolAddress: .unspecified
    ).encodeFrame(to: own, into: &frame)
    return frame
  }

  private func segment(in frame: [UInt8]) -> TCPSegment? {
    TCPSegment(decodingFrame: frame.span.bytes)
  }

  private func receiver(of frame: [UInt8]) -> MACAddress? {
    EthernetHeader(decoding: frame.span.bytes)?.destination
  }

  /// Returns the owner's response to the SYN in a frame.
  private func answer(to frame: [UInt8], _ flags: TCPSegment.Flags) throws -> [UInt8] {
    let syn = try #require(segment(in: frame))
    var answer = TCPSegment(
      from: syn.destination, syn.destinationPort, to: syn.source, syn.sourcePort, sequence: 99,
      flags: flags)
    answer.acknowledgement = syn.sequence &+ 1
    var bytes: [UInt8] = []
    answer.encodeFrame(from: owner, to: own, into: &bytes)
    return bytes
  }

  @Test func `An inquiry at a given node sends the SYN without resolving the address`() throws {
    var generator = SeededGenerator(seed: 7)
    var direct = LinkInquiry(
      [target], ports: [80], on: inquiry().links, node: LinkAddresses(["eth0": owner]), now: start,
      using: &generator)
    let frames = direct.takeFrames(now: start).map(\.bytes)
    #expect(frames.map(receiver(of:)) == [owner])
    let reset = try answer(to: try #require(frames.first), [.rst, .ack])
    _ = direct.receive(reset.span.bytes, arrivedOn: 2, now: start)
    _ = direct.takeFrames(now: start)
    #expect(direct.isOver)
    #expect(direct.connections.map(\.outcome) == [.refused(after: .zero)])
  }

  @Test func `An inquiry sends three requests and times out after half a second`() {
    var inquiry = inquiry()
    var sent: [Duration] = []
    var now = start
    while let next = inquiry.next {
      now = next
      for _ in inquiry.takeFrames(now: now) { sent.append(now - start) }
    }
    #expect(sent == [.zero, .milliseconds(100), .milliseconds(200)])
    #expect(now == start + .milliseconds(500))
    #expect(inquiry.isOver)
    #expect(inquiry.replies == [])
    #expect(inquiry.connections == [])
  }

  @Test func `A sparing inquiry tries the known host first and stops at the first reply`() {
    var generator = SeededGenerator(seed: 7)
    let link = LinkInquiry.Link(
      interface: ResponderInterface(index: 2, name: "eth0", hardwareAddress: own))
    var inquiry = LinkInquiry(
      [target], ports: [], on: [link], hosts: [target: owner], isSparing: true, now: start,
      using: &generator)
    let questions = [0, 100, 200].flatMap { delay in
      inquiry.takeFrames(now: start + .milliseconds(delay))
    }
    // The last request is broadcast, because the host's MAC address may have changed.
    #expect(questions.map { receiver(of: $0.bytes) } == [owner, owner, .broadcast])
    _ = inquiry.receive(
      reply(from: owner).span.bytes, arrivedOn: 2, now: start + .milliseconds(201))
    #expect(inquiry.takeFrames(now: start + .milliseconds(201)).isEmpty)
    #expect(inquiry.isOver)
  }

  @Test(arguments: [true, false])
  func `A port is checked at the first host that replied and then reset`(isOpen: Bool) throws {
    var inquiry = inquiry()
    _ = inquiry.takeFrames(now: start)
    let heard = start + .microseconds(210)
    #expect(inquiry.receive(reply(from: owner).span.bytes, arrivedOn: 2, now: heard) == [])
    #expect(inquiry.replies.map(\.hardwareAddress) == [owner])
    #expect(inquiry.replies.map(\.delay) == [.microseconds(210)])
    #expect(inquiry.next == heard)
    let syn = try #require(inquiry.takeFrames(now: heard).first)
    let segment = try #require(self.segment(in: syn.bytes))
    #expect(segment.flags == .syn)
    #expect(segment.source == .v4(source))
    #expect(receiver(of: syn.bytes) == owner)
    let frame = try answer(to: syn.bytes, isOpen ? [.syn, .ack] : [.rst, .ack])
    let last = inquiry.receive(
      frame.span.bytes, arrivedOn: 2, now: heard + .microseconds(390))
    #expect(
      inquiry.connections.map(\.outcome)
        == [isOpen ? .open(after: .microseconds(390)) : .refused(after: .microseconds(390))])
    let reset = last.first.flatMap { self.segment(in: $0.bytes) }
    #expect(reset?.flags == (isOpen ? .rst : nil))
    #expect(reset?.sequence == (isOpen ? segment.sequence &+ 1 : nil))
  }

  @Test func `A SYN without a response is retransmitted once`() {
    var inquiry = inquiry()
    _ = inquiry.takeFrames(now: start)
    _ = inquiry.receive(reply(from: owner).span.bytes, arrivedOn: 2, now: start)
    var segments = 0
    var now = start
    while let next = inquiry.next {
      now = next
      segments += inquiry.takeFrames(now: now)
        .count { segment(in: $0.bytes) != nil }
    }
    #expect(segments == 2)
    #expect(inquiry.connections.map(\.outcome) == [.silent])
    #expect(now == start + .milliseconds(600))
  }

  @Test func `Every host that replies is reported except the local node`() {
    var inquiry = inquiry(ports: [])
    _ = inquiry.takeFrames(now: start)
    let other = MACAddress(number: 0x0200_5e10_0001) ?? .zero
    for host in [owner, own, other, owner] {
      _ = inquiry.receive(reply(from: host).span.bytes, arrivedOn: 2, now: start)
    }
    // This frame arrives on another interface.
    _ = inquiry.receive(reply(from: own).span.bytes, arrivedOn: 3, now: start)
    #expect(inquiry.replies.map(\.hardwareAddress) == [owner, other])
  }

  @Test func `Segments conform to RFC 9293 in both IP families`() throws {
    for (from, to) in [("192.0.2.254", "192.0.2.3"), ("2001:db8::fe", "2001:db8::3")] {
      let source = try #require(IPAddress(from))
      let destination = try #require(IPAddress(to))
      let segment = TCPSegment(
        from: source, 61_000, to: destination, 80, sequence: 0xdead_beef, flags: .syn)
      var frame: [UInt8] = []
      segment.encodeFrame(from: own, to: owner, into: &frame)
      #expect(frame.count >= 60)
      #expect(self.segment(in: frame) == segment)
      let header = 14 + (source.family == .ipv4 ? 20 : 40)
      let message = Array(frame[header..<header + 20])
      let checksum = InternetChecksum.of(
        message.span.bytes, from: source, to: destination, protocolNumber: 6)
      #expect(checksum == 0)
    }
  }

  @Test func `Random frames do not crash an inquiry`() {
    var generator = SeededGenerator(seed: 1)
    var inquiry = inquiry()
    for _ in 0..<20_000 {
      let count = Int.random(in: 0...80, using: &generator)
      var frame = (0..<count).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
      if count > 23, Bool.random(using: &generator) {
        frame.replaceSubrange(12..<15, with: [0x08, 0, 0x4f])
        frame[23] = 6
      }
      _ = inquiry.receive(frame.span.bytes, arrivedOn: 2, now: start)
    }
  }
}
