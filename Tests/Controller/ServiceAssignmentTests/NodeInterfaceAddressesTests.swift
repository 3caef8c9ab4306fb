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
    _ reports: [String: [String]], nodes: [String] = ["a", "b"]
  ) -> OccupiedAddresses {
    let states = reports.map { node, addresses in
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-\(node)"), status: .init())
      state.status?.extensions = .init()
      state.status?.extensions?.nodeAddresses = addresses
      return state
    }
    var occupied = OccupiedAddresses()
    occupied.interfaceAddresses = NodeInterfaceAddresses(
      states, nodes: nodes.map { Node(metadata: ObjectMeta(name: $0)) })
    return occupied
  }

  @Test func `A node's address is not auto-assigned, even while its speaker restarts`() {
    var convergence = ServiceConvergence(gold)
    _ = convergence.setOccupiedAddresses(occupiedAddresses(["a": ["203.0.113.0"]]))
    #expect(convergence.settle(service("first")).service.ingressIPs == ["203.0.113.1"])
    _ = convergence.setOccupiedAddresses(occupiedAddresses([:]))
    #expect(convergence.settle(service("second")).service.ingressIPs == ["203.0.113.2"])
    _ = convergence.setOccupiedAddresses(occupiedAddresses(["a": []]))
    #expect(convergence.settle(service("third")).service.ingressIPs == ["203.0.113.0"])
  }

  @Test(arguments: [true, false])
  func `An address on a node causes only a warning`(isRequested: Bool) {
    var convergence = ServiceConvergence(gold)
    let web = convergence.settle(isRequested ? requestingService : service()).service
    let affected = convergence.setOccupiedAddresses(occupiedAddresses(["a": ["203.0.113.0"]]))
    #expect(affected.map(\.name) == ["web"])
    let decision = convergence.converge(web)
    #expect(decision.reasons == [.addressOfNode] && decision.update == nil)
  }

  @Test func `A pool that has only addresses of nodes is used`() {
    var convergence = ServiceConvergence()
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
