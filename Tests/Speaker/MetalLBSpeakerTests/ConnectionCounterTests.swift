import NetworkAddresses
import NodeRules
import Testing

@testable import MetalLBSpeaker

@Suite struct ConnectionCounterTests {
  private func address(_ number: Int) -> IPAddress { .v4(IPv4Address(rawValue: UInt32(number))) }

  @Test func `Local clients are excluded, and clients beyond the limit are still counted`() {
    let (web, mail, pod) = (address(1), address(2), address(3))
    let clientCount = ConnectionCounter.pairLimit + 10
    var counter = ConnectionCounter()
    for service in [web, mail] { counter.add(from: pod, to: service) }
    for client in 0..<clientCount { counter.add(from: address(100 + client), to: web) }
    counter.add(from: pod, to: web)
    #expect(counter.connectionCounts(excluding: { $0 == pod }) == [web: clientCount])
  }
}
