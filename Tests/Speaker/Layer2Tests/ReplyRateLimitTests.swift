import Layer2
import NetworkAddresses
import Testing

@Suite struct ReplyRateLimitTests {
  private let start = ContinuousClock.now

  private func request(from sender: MACAddress) -> [UInt8] {
    var frame: [UInt8] = []
    ARPPacket(
      operation: .request, senderHardwareAddress: sender,
      senderProtocolAddress: IPv4Address(rawValue: 0x0a62_0064), targetHardwareAddress: .zero,
      targetProtocolAddress: IPv4Address(rawValue: 0x0a62_0096)
    ).encodeFrame(to: .broadcast, into: &frame)
    return frame
  }

  /// Sends `count` simultaneous requests and returns how many of them get a reply.
  private func sendRequests(
    _ responder: inout Layer2Responder, from sender: MACAddress, count: Int, at time: Duration
  ) -> Int {
    let frame = request(from: sender)
    var bytes: [UInt8] = []
    return (0..<count).count { _ in
      responder.handleFrame(frame.span.bytes, receivedOn: 1, now: start + time, into: &bytes)
        != .ignored(.rateLimited)
    }
  }

  @Test func `A flooding host is rate-limited without affecting other hosts`() throws {
    var limit = ReplyRateLimit()
    limit.repliesPerSecond = 100
    limit.burst = 10
    var responder = Layer2Responder(requesterLimit: limit)
    responder.update(
      ResponderInterface(index: 1, name: "eth0", macAddress: mac(0x0d)), now: start)
    responder.announce(try address("10.98.0.150"), on: .all, now: start)
    #expect(sendRequests(&responder, from: mac(0x64), count: 1000, at: .zero) == 10)
    #expect(sendRequests(&responder, from: mac(0x65), count: 5, at: .zero) == 5)
    #expect(sendRequests(&responder, from: mac(0x64), count: 1000, at: .milliseconds(50)) == 5)
    #expect(sendRequests(&responder, from: mac(0x64), count: 1000, at: .seconds(60)) == 10)
  }

  @Test func `A flood of forged MAC addresses does not throttle other hosts`() throws {
    var responder = Layer2Responder(requesterLimit: ReplyRateLimit())
    responder.update(
      ResponderInterface(index: 1, name: "eth0", macAddress: mac(0x0d)), now: start)
    responder.announce(try address("10.98.0.150"), on: .all, now: start)
    for number in 0..<20_000 as Range<UInt64> {
      let sender = try #require(MACAddress(number: 0x0200_0001_0000 + number))
      #expect(sendRequests(&responder, from: sender, count: 1, at: .zero) == 1)
    }
    #expect(sendRequests(&responder, from: mac(0x64), count: 1, at: .zero) == 1)
  }
}
