import ClusterConfiguration
import KubernetesAPI
import IPAllocation
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ServiceAssignment

/// Tests the handling of addresses that are configured on node interfaces.
struct NodeInterfaceAddressesTests {
  private let gold = pool("gold", ["203.0.113.0/29"])
  private let requestingService = service(annotations: ["metallb.io/loadBalancerIPs": "203.0.113.0"]
  )

  /// - Parameter reports: The addresses that each speaker reports, by node.
  private func occupiedAddresses(
    _ reports: [String: [String]], nodes: [String] = ["a", "b"], subnets: [String]? = nil
  ) -> OccupiedAddresses {
    let states = reports.map { node, addresses in
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-\(node)"), status: .init())
      state.status?.extensions = .init()
      state.status?.extensions?.nodeAddresses = addresses
      state.status?.extensions?.nodeSubnets = subnets
      return state
    }
    var occupied = OccupiedAddresses()
    occupied.interfaceAddresses = NodeInterfaceAddresses(
      states, nodes: nodes.map { Node(metadata: ObjectMeta(name: $0)) })
    return occupied
  }

  @Test func `A node's address is not auto-assigned, even while its speaker restarts`() {
    var convergence = ClockedConvergence(gold)
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses(["a": ["203.0.113.0"]]))
    #expect(convergence.settle(service("first")).service.ingressIPs == ["203.0.113.1"])
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses([:]))
    #expect(convergence.settle(service("second")).service.ingressIPs == ["203.0.113.2"])
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses(["a": []]))
    #expect(convergence.settle(service("third")).service.ingressIPs == ["203.0.113.0"])
  }

  @Test(arguments: [true, false])
  func `An address on a node causes only a warning`(isRequested: Bool) {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(isRequested ? requestingService : service()).service
    let affected = convergence.base.setOccupiedAddresses(occupiedAddresses(["a": ["203.0.113.0"]]))
    #expect(affected.map(\.name) == ["web"])
    let decision = convergence.converge(web)
    #expect(decision.reasons == [.addressOfNode] && decision.update == nil)
  }

  /// Returns a controller with the pool `203.0.113.0/30`, whose nodes are attached to a subnet.
  private func convergence(subnet: String, layer2: Bool = true, bgp: Bool = false)
    -> ClockedConvergence
  {
    let metadata = ObjectMeta(name: "all", namespace: testNamespace)
    var sources = ConfigurationSources(
      ipAddressPools: [pool("gold", ["203.0.113.0/30"])],
      l2Advertisements: layer2 ? [L2Advertisement(metadata: metadata)] : [],
      bgpAdvertisements: bgp ? [BGPAdvertisement(metadata: metadata)] : [])
    sources.occupiedAddresses = occupiedAddresses(["a": []], subnets: [subnet])
    var (assembler, convergence) = (ConfigurationAssembler(), ClockedConvergence())
    _ = convergence.configure(assembler.assemble(sources))
    return convergence
  }

  @Test(
    arguments: [
      ("203.0.113.0/30", true, false, [1, 2]), ("203.0.113.0/30", true, true, [1, 2]),
      ("203.0.113.0/30", false, false, [1, 2]), ("203.0.113.0/30", false, true, [0, 1, 2, 3]),
      ("203.0.113.0/24", true, false, [1, 2, 3]), ("203.0.112.0/23", true, false, [0, 1, 2, 3]),
      ("203.0.113.0/31", true, false, [0, 1, 2, 3]), ("invalid", true, false, [0, 1, 2, 3]),
    ] as [(String, Bool, Bool, [Int])])
  func `Network and broadcast addresses are not auto-assigned for layer 2`(
    subnet: String, layer2: Bool, bgp: Bool, expected: [Int]
  ) {
    var convergence = convergence(subnet: subnet, layer2: layer2, bgp: bgp)
    let assigned = (0..<4).flatMap { convergence.settle(service("s\($0)")).service.ingressIPs }
    #expect(assigned == expected.map { "203.0.113.\($0)" })
  }

  @Test func `A network or broadcast address can be requested and kept`() {
    var convergence = convergence(subnet: "203.0.113.0/30")
    #expect(convergence.settle(requestingService).service.ingressIPs == ["203.0.113.0"])
    let existing = service("old", addresses: ["203.0.113.3"], pool: "gold")
    #expect(convergence.settle(existing).service.ingressIPs == ["203.0.113.3"])
  }

  @Test func `A network address stays reserved while the only speaker restarts`() {
    var convergence = convergence(subnet: "203.0.113.0/30")
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses([:]))
    #expect(convergence.settle(service("first")).service.ingressIPs == ["203.0.113.1"])
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses(["a": []], subnets: []))
    #expect(convergence.settle(service("second")).service.ingressIPs == ["203.0.113.0"])
  }

  @Test func `A pool that has only addresses of nodes is used`() {
    var convergence = ClockedConvergence()
    var occupied = occupiedAddresses(["a": ["203.0.113.1"], "b": ["203.0.113.2"]])
    occupied.apiServers = [ip("203.0.113.1")]
    var assembler = ConfigurationAssembler()
    for (range, expected) in [
      ("203.0.113.1-203.0.113.3", "203.0.113.3"), ("203.0.113.1-203.0.113.2", "203.0.113.1"),
    ] {
      var assessment = assembler.assemble(
        ConfigurationSources(ipAddressPools: [pool("own", [range])]))
      assessment.occupiedAddresses = occupied
      _ = convergence.configure(assessment)
      #expect(convergence.settle(service(expected)).service.ingressIPs == [expected])
    }
  }
}
