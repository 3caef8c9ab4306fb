import Layer2
import NetworkAddresses
import Testing

/// What a passive listener can infer about the owners of addresses.
@Suite struct LinkOwnersTests {
  private let start = ContinuousClock.now
  private let wanted = IPv4Address(rawValue: 0x0a62_0096)
  private let client = mac(0x64)
  private let first = mac(0x0c)
  private let second = mac(0x0d)

  private func announcement(by owner: MACAddress) -> ARPPacket {
    .gratuitous(.reply, for: wanted, from: owner)
  }

  private func question(from address: UInt32 = 0x0a62_0064) -> ARPPacket {
    ARPPacket(
      operation: .request, senderHardwareAddress: client,
      senderProtocolAddress: IPv4Address(rawValue: address), targetHardwareAddress: .zero,
      targetProtocolAddress: wanted)
  }

  /// Feeds packets, each with the seconds at which it comes, and returns the last move.
  private func move(_ packets: [(Double, ARPPacket)]) -> LinkOwners.Move? {
    var owners = LinkOwners()
    return packets.map { owners.receive($1, now: start + .seconds($0)) }.last ?? nil
  }

  @Test func `Only an announcement by a different host is a move`() {
    let before = (0.0, announcement(by: first))
    #expect(move([before]) == .init(address: wanted, from: nil, to: first))
    #expect(move([before, (1, announcement(by: first))]) == nil)
    #expect(
      move([before, (1, announcement(by: second))])
        == .init(address: wanted, from: first, to: second))
  }

  @Test func `Repeated requests show how long an address was unanswered`() {
    let before = (0.0, announcement(by: first))
    #expect(
      move([
        before, (10, question()), (11, question()), (12, question()),
        (12.5, announcement(by: second)),
      ]) == .init(address: wanted, from: first, to: second, silence: .seconds(2.5)))
    // The same owner returns after an outage.
    #expect(
      move([before, (10, question()), (11, question()), (11.5, announcement(by: first))])
        == .init(address: wanted, from: first, to: first, silence: .seconds(1.5)))
  }

  @Test func `A request that is not repeated counts as answered`() {
    let before = (0.0, announcement(by: first))
    let after = (10.5, announcement(by: second))
    #expect(move([before, (10, question()), after])?.silence == nil)
    #expect(move([before, (5, question()), (10, question()), after])?.silence == nil)
    // The client has given up.
    #expect(
      move([before, (5, question()), (6, question()), (10, announcement(by: second))])?.silence
        == nil)
    // Probes are repeated even though no client is waiting.
    #expect(
      move([
        before, (5, question(from: 0)), (6, question(from: 0)), (6.5, announcement(by: second)),
      ]
      )?.silence == nil)
  }
}
