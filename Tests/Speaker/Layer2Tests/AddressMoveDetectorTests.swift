import Layer2
import NetworkAddresses
import Testing

/// Tests what a passive listener can infer about address ownership.
@Suite struct AddressMoveDetectorTests {
  private let start = ContinuousClock.now
  private let target = IPv4Address(rawValue: 0x0a62_0096)
  private let client = mac(0x64)
  private let first = mac(0x0c)
  private let second = mac(0x0d)

  private func announcement(by owner: MACAddress) -> ARPPacket {
    .gratuitous(.reply, for: target, from: owner)
  }

  private func request(from address: UInt32 = 0x0a62_0064) -> ARPPacket {
    ARPPacket(
      operation: .request, senderHardwareAddress: client,
      senderProtocolAddress: IPv4Address(rawValue: address), targetHardwareAddress: .zero,
      targetProtocolAddress: target)
  }

  /// Passes packets to a new detector, each at the given time in seconds, and returns the result for the last packet.
  private func move(_ packets: [(Double, ARPPacket)]) -> AddressMoveDetector.Move? {
    var owners = AddressMoveDetector()
    return packets.map { owners.receive($1, now: start + .seconds($0)) }.last ?? nil
  }

  @Test func `Only an announcement by a different host is a move`() {
    let before = (0.0, announcement(by: first))
    #expect(move([before]) == .init(address: target, from: nil, to: first))
    #expect(move([before, (1, announcement(by: first))]) == nil)
    #expect(
      move([before, (1, announcement(by: second))])
        == .init(address: target, from: first, to: second))
  }

  @Test func `Repeated requests show how long an address was unanswered`() {
    let before = (0.0, announcement(by: first))
    #expect(
      move([
        before, (10, request()), (11, request()), (12, request()),
        (12.5, announcement(by: second)),
      ]) == .init(address: target, from: first, to: second, outage: .seconds(2.5)))
    // The same owner returns after an outage.
    #expect(
      move([before, (10, request()), (11, request()), (11.5, announcement(by: first))])
        == .init(address: target, from: first, to: first, outage: .seconds(1.5)))
  }

  @Test func `A request that is not repeated counts as answered`() {
    let before = (0.0, announcement(by: first))
    let after = (10.5, announcement(by: second))
    #expect(move([before, (10, request()), after])?.outage == nil)
    #expect(move([before, (5, request()), (10, request()), after])?.outage == nil)
    // The client has given up.
    #expect(
      move([before, (5, request()), (6, request()), (10, announcement(by: second))])?.outage
        == nil)
    // Probes are repeated even though no client is waiting.
    #expect(
      move([
        before, (5, request(from: 0)), (6, request(from: 0)), (6.5, announcement(by: second)),
      ]
      )?.outage == nil)
  }
}
