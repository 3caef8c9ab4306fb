import ClusterConfiguration
import KubernetesAPI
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

  private func annotation(of service: Service) -> String? {
    ServiceAnnotations(service.metadata).configuredOnNodes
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

  @Test func `A requested node address gets a warning, and the annotation tracks its node`() {
    var convergence = ServiceConvergence(gold)
    _ = convergence.setOccupiedAddresses(occupiedAddresses(["a": ["203.0.113.0"], "b": []]))
    let decision = convergence.converge(requestingService)
    #expect(decision.reasons.contains(.addressOfNode))
    #expect(decision.update?.ingressIPs == ["203.0.113.0"])
    #expect(decision.update.flatMap(annotation) == "203.0.113.0=a")
    var web = convergence.settle(requestingService).service
    #expect(
      convergence.setOccupiedAddresses(occupiedAddresses(["a": [], "b": ["203.0.113.0"]])).count
        == 1)
    web = convergence.settle(web).service
    #expect(annotation(of: web) == "203.0.113.0=b")
    #expect(convergence.setOccupiedAddresses(occupiedAddresses(["a": [], "b": []])).count == 1)
    web = convergence.settle(web).service
    #expect(annotation(of: web) == nil && web.ingressIPs == ["203.0.113.0"])
  }

  @Test(arguments: [(["a": []], ["a", "b"]), ([:], ["b"])] as [([String: [String]], [String])])
  func `The annotation survives restarts until the node reports again or is deleted`(
    reports: [String: [String]], nodes: [String]
  ) {
    var convergence = ServiceConvergence(gold)
    _ = convergence.setOccupiedAddresses(occupiedAddresses(["a": ["203.0.113.0"]]))
    let web = convergence.settle(requestingService).service
    var restarted = ServiceConvergence(gold)
    _ = restarted.setOccupiedAddresses(occupiedAddresses(["b": []]))
    #expect(annotation(of: restarted.settle(web).service) == "203.0.113.0=a")
    #expect(restarted.setOccupiedAddresses(occupiedAddresses(reports, nodes: nodes)).count == 1)
    #expect(annotation(of: restarted.settle(web).service) == nil)
  }

  @Test func `The annotation is removed with the address`() {
    var convergence = ServiceConvergence(gold)
    _ = convergence.setOccupiedAddresses(occupiedAddresses(["a": ["203.0.113.0"]]))
    var web = convergence.settle(requestingService).service
    web.spec?.type = "ClusterIP"
    #expect(annotation(of: convergence.settle(web).service) == nil)
  }
}
