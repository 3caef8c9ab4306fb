import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@Suite struct OccupiedAddressesTests {
  private func node(_ name: String, _ addresses: String..., pods: String? = nil) -> Node {
    var (spec, status) = (Node.Spec(), Node.Status())
    spec.podCIDRs = pods.map { [$0] }
    status.addresses =
      [NodeAddress(type: "Hostname", address: name)]
      + addresses.map { NodeAddress(type: "InternalIP", address: $0) }
    return Node(metadata: ObjectMeta(name: name), spec: spec, status: status)
  }

  @Test func `An address that several Nodes report is not attributed to any of them`() throws {
    let nodes = NodeAddresses([
      node("a", "10.0.0.1", "203.0.113.1"), node("b", "10.0.0.2", "203.0.113.1"), node("c"),
    ])
    #expect(nodes.nodeByAddress.count == 2)
    #expect(nodes[try #require(IPAddress("10.0.0.2"))] == "b")
  }

  @Test func `Pools with node, Pod or Service addresses are valid but cause a warning`() throws {
    let names = [
      "fine": "192.0.2.0/28", "nodes": "10.0.0.0/28", "pods": "10.244.1.7", "web": "10.96.0.0/16",
    ]
    var sources = ConfigurationSources(
      ipAddressPools: names.sorted { $0.key < $1.key }.map { name, addresses in
        IPAddressPool(
          metadata: ObjectMeta(name: name, namespace: "metallb-system"),
          spec: IPAddressPool.Spec(addresses: [addresses]))
      })
    var spec = Service.Spec(type: "ClusterIP")
    spec.clusterIPs = ["10.96.0.1"]
    sources.occupiedAddresses = OccupiedAddresses(
      [node("a", "10.0.0.1", pods: "10.244.0.0/24"), node("b", "10.0.0.2", pods: "10.244.1.0/24")],
      services: [Service(metadata: ObjectMeta(name: "kubernetes"), spec: spec)])
    var assembler = ConfigurationAssembler()
    let assessment = assembler.assemble(sources)
    #expect(assessment.isValid && assessment.configuration.pools.count == 4)
    let warnings = assessment.warnings.filter { $0.reason == .occupiedAddresses }
    #expect(warnings.map(\.object.reference.name) == ["nodes", "pods", "web"])
    #expect(warnings.first?.message.contains("10.0.0.1 of node a, 10.0.0.2 of node b") == true)
  }
}
