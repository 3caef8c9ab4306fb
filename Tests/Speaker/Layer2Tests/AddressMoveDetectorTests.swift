import Layer2
import NetworkAddresses
import Testing

/// Tests what a passive listener can infer about address ownership.
@Suite struct AddressMoveDetectorTests {
  private let start = ContinuousClock.now
  private let target = IPv4Address(rawValue: 0x0a62_0096)
  private let client = mac(0x64)
  private let firstOwner = mac(0x0c)
  private let secondOwner = mac(0x0d)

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
  private func detectMove(in packets: [(Double, ARPPacket)]) -> AddressMoveDetector.Move? {
    var owners = AddressMoveDetector()
    return packets.map { owners.receive($1, now: start + .seconds($0)) }.last ?? nil
  }

  @Test func `Only an announcement by a different host is a move`() {
    let before = (0.0, announcement(by: firstOwner))
    #expect(
      detectMove(in: [before]) == .init(address: target, previousOwner: nil, newOwner: firstOwner))
    #expect(detectMove(in: [before, (1, announcement(by: firstOwner))]) == nil)
    #expect(
      detectMove(in: [before, (1, announcement(by: secondOwner))])
        == .init(address: target, previousOwner: firstOwner, newOwner: secondOwner))
  }

  @Test func `Repeated requests show how long an address was unanswered`() {
    let before = (0.0, announcement(by: firstOwner))
    #expect(
      detectMove(in: [
        before, (10, request()), (11, request()), (12, request()),
        (12.5, announcement(by: secondOwner)),
      ])
        == .init(
          address: target, previousOwner: firstOwner, newOwner: secondOwner, outage: .seconds(2.5)))
    // The same owner returns after an outage.
    #expect(
      detectMove(in: [
        before, (10, request()), (11, request()), (11.5, announcement(by: firstOwner)),
      ])
        == .init(
          address: target, previousOwner: firstOwner, newOwner: firstOwner, outage: .seconds(1.5)))
  }

  @Test func `A request that is not repeated counts as answered`() {
    let before = (0.0, announcement(by: firstOwner))
    let after = (10.5, announcement(by: secondOwner))
    #expect(detectMove(in: [before, (10, request()), after])?.outage == nil)
    #expect(detectMove(in: [before, (5, request()), (10, request()), after])?.outage == nil)
    // The client has given up.
    #expect(
      detectMove(in: [before, (5, request()), (6, request()), (10, announcement(by: secondOwner))])?
        .outage
        == nil)
    // Probes are repeated even though no client is waiting.
    #expect(
      detectMove(in: [
        before, (5, request(from: 0)), (6, request(from: 0)), (6.5, announcement(by: secondOwner)),
      ]
      )?.outage == nil)
  }
}
