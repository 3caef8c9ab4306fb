import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite struct UntranslatedFlowsTests {
  // Captured with kernel 6.18 and kube-proxy 1.34. The addresses are from the documentation ranges.
  private static let conntrackTable = """
    ipv4     2 udp      17 25 src=192.0.2.7 dst=192.0.2.200 sport=5000 dport=514 [UNREPLIED] src=192.0.2.200 dst=192.0.2.7 sport=514 dport=5000 mark=0 zone=0 use=2
    ipv4     2 udp      17 25 src=192.0.2.8 dst=192.0.2.200 sport=5000 dport=514 [UNREPLIED] src=10.42.1.7 dst=10.42.1.1 sport=5140 dport=41234 mark=0 zone=0 use=2
    ipv4     2 udp      17 25 src=192.0.2.7 dst=192.0.2.201 sport=5000 dport=514 [UNREPLIED] src=192.0.2.201 dst=192.0.2.7 sport=514 dport=5000 mark=0 zone=0 use=2
    ipv4     2 tcp      6 118 SYN_SENT src=192.0.2.7 dst=192.0.2.200 sport=5000 dport=80 [UNREPLIED] src=192.0.2.200 dst=192.0.2.7 sport=80 dport=5000 mark=0 zone=0 use=2
    ipv6     10 udp      17 25 src=2001:0db8:0000:0000:0000:0000:0000:0007 dst=2001:0db8:0000:0000:0000:0000:0000:0200 sport=5000 dport=514 [UNREPLIED] src=2001:0db8:0000:0000:0000:0000:0000:0200 dst=2001:0db8:0000:0000:0000:0000:0000:0007 sport=514 dport=5000 mark=0 zone=0 use=2
    ipv4     2 icmp     1 29 src=192.0.2.7 dst=192.0.2.200 type=8 code=0 id=4711 src=192.0.2.200 dst=192.0.2.7 type=0 code=0 id=4711 mark=0 zone=0 use=2
    ipv4     2 udp      17 25 src= dst=192.0.2.200
    """

  @Test func `Reports only UDP flows that are not translated`() {
    let addresses = ["192.0.2.200", "2001:db8::200"].compactMap { IPAddress($0) }
    let flows = UntranslatedFlows.flows(to: addresses, in: Array(Self.conntrackTable.utf8))
    #expect(
      flows == [
        UntranslatedFlows.Flow(from: "192.0.2.7", fromPort: 5000, to: "192.0.2.200", port: 514),
        UntranslatedFlows.Flow(
          from: "2001:0db8:0000:0000:0000:0000:0000:0007", fromPort: 5000, to: "2001:db8::200",
          port: 514),
      ])
    let message = UntranslatedFlows.finding(for: flows, on: "worker-2")?.message ?? ""
    #expect(["worker-2", "192.0.2.7", "5000", "514"].allSatisfy(message.contains))
  }
}
