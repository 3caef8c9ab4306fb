import Layer2
import Layer2Transport
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite struct CarrierLossDebouncerTests {
  /// Applies a series of (time in seconds, carrier state) changes to an interface, and returns the states that are
  /// published without delay.
  private func publishedStates(gossipAddress: String, changes: [(Int, Bool)]) -> [Bool] {
    var debouncer = CarrierLossDebouncer()
    var interface = ResponderInterface(index: 1, name: "eth0", macAddress: .zero)
    interface.ipv4Address = IPv4Address("192.0.2.1")
    let start = ContinuousClock.now
    return changes.compactMap { second, hasCarrier in
      interface.hasCarrier = hasCarrier
      let delay = debouncer.delay(
        for: [InterfaceStatus(index: 1, name: "eth0", usability: .usable(interface))],
        gossipAddress: IPAddress(gossipAddress), kernel: KernelAddresses(),
        now: start + .seconds(second))
      return delay == nil ? hasCarrier : nil
    }
  }

  @Test func `Short carrier losses on the gossip interface are not published`() {
    let changes = [(0, false), (2, true), (3, false), (6, false), (6, true)]
    #expect(publishedStates(gossipAddress: "192.0.2.1", changes: changes) == [true, true])
  }

  @Test func `A lasting carrier loss on the gossip interface is published`() {
    #expect(
      publishedStates(gossipAddress: "192.0.2.1", changes: [(0, false), (4, false)]) == [false])
  }

  @Test func `A carrier loss on another interface is published immediately`() {
    #expect(publishedStates(gossipAddress: "198.51.100.1", changes: [(0, false)]) == [false])
  }
}
