import Announcement
import Layer2
import MetalLBAPI
import NetworkAddresses
import Testing

@Suite struct ServingStatusTests {
  private func metadata(_ change: (inout SpeakerMetadata) -> Void = { _ in }) -> [UInt8] {
    var metadata = SpeakerMetadata(
      version: "1", capabilities: .supported, interfaces: ["eth0": [.ipv4]])
    metadata.interfaceMACAddresses = NodeMACAddresses([
      "eth0": MACAddress(number: 0x0200_0000_0001) ?? .zero
    ])
    change(&metadata)
    return metadata.encoded
  }

  private let nodes = ["a": NodeInfo(), "b": NodeInfo(), "c": NodeInfo()]

  @Test(arguments: KubeProxyFailure.allCases)
  func `Round-trips through gossip metadata`(failure: KubeProxyFailure) {
    var status = ServingStatus()
    (status.proxyFailure, status.isStopping) = (failure, true)
    status.setFailedOwners(Set((0..<10).map { "node\($0)" }))
    #expect(
      SpeakerMetadata(decoding: metadata { $0.servingStatus = status })?.servingStatus == status)
  }

  @Test func `A node reported as failed stays a member while its speaker is healthy`() {
    var all = ["a": metadata(), "b": metadata { $0.servingStatus.setFailedOwners(["a"]) }]
    #expect(ClusterView(nodes: nodes, metadata: all).members == ["a", "b"])
    #expect(ClusterView(nodes: nodes, metadata: all, suspects: ["a"]).members == ["b"])
    let view = ClusterView(nodes: nodes, metadata: all, absentMembers: ["a"])
    #expect(view.members == ["b"] && view.restartingMembers.isEmpty)
    all["a"] = metadata { $0.servingStatus.isStopping = true }
    #expect(ClusterView(nodes: nodes, metadata: all).members == ["b"])
  }

  @Test func `Failure reports do not affect the election while an older speaker is a member`() {
    var all = [
      "a": metadata { $0.servingStatus.proxyFailure = .rulesMissing },
      "b": metadata {
        $0.servingStatus.proxyFailure = .notResponding
        $0.servingStatus.setFailedOwners(["a"])
      },
    ]
    #expect(ClusterView(nodes: nodes, metadata: all).kubeProxyFailedMembers == ["a"])
    all["c"] = metadata { $0.capabilities.remove(.servingChecks) }
    let view = ClusterView(nodes: nodes, metadata: all, suspects: ["a"])
    #expect(view.kubeProxyFailedMembers == [] && view.members == ["a", "b", "c"])
  }
}
