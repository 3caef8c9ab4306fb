import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Testing

@Suite struct OccupiedAddressAllocationTests {
  private func occupiedAddresses(serviceNetwork: String) -> OccupiedAddresses {
    OccupiedAddresses(
      [], services: [service("kubernetes", clusterIPs: ["10.96.0.0"])],
      serviceCIDRs: [ServiceCIDR(metadata: ObjectMeta(name: "main"), cidrs: [serviceNetwork])])
  }

  @Test func `Only the part of a pool outside the Service network is assigned automatically`() {
    var convergence = ClockedConvergence(pool("gold", ["10.96.0.0/29"]))
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses(serviceNetwork: "10.96.0.0/30"))
    let assigned = (0..<5).flatMap { convergence.settle(service("s\($0)")).service.ingressIPs }
    #expect(assigned == ["10.96.0.4", "10.96.0.5", "10.96.0.6", "10.96.0.7"])
    #expect(
      convergence.converge(service("s4")).outcome
        == .failed(.allocation(.onlyReservedLeft(ip("10.96.0.1")))))
    // The waiting Service gets an address when the network is removed.
    _ = convergence.base.setOccupiedAddresses(OccupiedAddresses())
    let served = convergence.base.retryPending()
    #expect(served.map(\.name) == ["s4"])
  }

  @Test(arguments: [
    ("metallb.io/address-pool", "gold"), ("metallb.io/loadBalancerIPs", "10.96.0.1"),
  ])
  func `An address in the Service network is assigned on request, with a warning`(
    key: String, value: String
  ) {
    var convergence = ClockedConvergence(pool("gold", ["10.96.0.0/29"]))
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses(serviceNetwork: "10.96.0.0/12"))
    let (decision, granted) = convergence.settle(service(annotations: [key: value]))
    #expect(granted.ingressIPs == ["10.96.0.1"])
    #expect(decision.reasons == [.ipAllocated, .addressInServiceNetwork])
    // Releasing the address does not make it available to automatic allocation.
    convergence.forget(ServiceKey(granted.namespacedName))
    #expect(convergence.settle(service("other")).service.ingressIPs == [])
  }

  @Test func `A Service keeps an address that turns out to be in the Service network`() {
    var convergence = ClockedConvergence(pool("gold", ["10.96.0.4/30"]))
    let old = convergence.settle(service()).service
    _ = convergence.base.setOccupiedAddresses(occupiedAddresses(serviceNetwork: "10.96.0.0/12"))
    let decision = convergence.converge(old)
    #expect(decision.update == nil && decision.reasons == [.addressInServiceNetwork])
  }
}
