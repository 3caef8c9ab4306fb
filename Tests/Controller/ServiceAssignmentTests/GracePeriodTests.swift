import IPAllocation
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ServiceAssignment

/// Tests that an address changes only for a lasting reason.
@Suite struct GracePeriodTests {
  /// A configuration that does not allow the addresses 203.0.113.0 and 2001:db8::.
  struct Change: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var pools: [IPAddressPool]

    init(_ name: String, _ pools: IPAddressPool...) {
      testDescription = name
      self.pools = pools + [pool("spare", ["198.51.100.0/29", "2001:db8:1::/125"])]
    }
  }

  private static let ranges = ["203.0.113.0/29", "2001:db8::/125"]
  private static let selector = [LabelSelector(matchLabels: ["tier": "gold"])]
  private let gold = pool("gold", Self.ranges)

  static let changes = [
    Change("pool deleted"),
    Change("range removed", pool("gold", ["203.0.113.4/30", "2001:db8::/125"])),
    Change("families split", pool("gold", [ranges[0]]), pool("six", [ranges[1]])),
    Change("address avoided", pool("gold", ranges, avoidBuggyIPs: true)),
    Change("namespace excluded", pool("gold", ranges, allocation: .init(namespaces: ["team"]))),
    Change("labels excluded", pool("gold", ranges, allocation: .init(serviceSelectors: selector))),
  ]

  /// Assigns addresses to a Service, and applies the change at time 100.
  private func apply(
    _ change: Change, restarts: Bool = false, to service: Service = dualStackService()
  )
    -> (ClockedConvergence, Service)
  {
    var convergence = ClockedConvergence(gold)
    let web = convergence.settle(service).service
    if restarts { convergence = ClockedConvergence() }
    convergence.now = Timestamp(seconds: 100)
    convergence.configure(change.pools)
    convergence.adopt([web])
    return (convergence, web)
  }

  @Test(arguments: changes, [false, true])
  func `A change that is reverted in time changes no address`(change: Change, restarts: Bool) {
    var (convergence, web) = apply(change, restarts: restarts)
    let decision = convergence.settle(web).decision
    #expect(decision.update == nil && decision.reasons == [.addressExpiring])
    #expect(decision.retryAfter == .seconds(10))
    let rival = convergence.settle(
      service("rival", labels: ["tier": "gold"]) {
        $0.metadata.namespace = "team"
        $0.spec?.loadBalancerIP = "203.0.113.0"
      })
    #expect(rival.service.ingressIPs == [])
    convergence.now = Timestamp(seconds: 109)
    convergence.configure([gold])
    convergence.adopt([web])
    #expect(convergence.settle(web).decision.update == nil)
  }

  @Test(arguments: changes)
  func `A lasting change takes effect once the API server confirms it`(change: Change) {
    var (convergence, web) = apply(change)
    _ = convergence.settle(web)
    _ = convergence.base.confirmConfiguration(at: Timestamp(seconds: 109))
    convergence.now = Timestamp(seconds: 500)
    let waiting = convergence.settle(web).decision
    #expect(waiting.update == nil && waiting.needsConfigurationCheck)
    #expect(
      convergence.base.confirmConfiguration(at: Timestamp(seconds: 500)).map(\.name) == ["web"])
    // The second decision follows a failed write, and does not wait again.
    for _ in 1...2 {
      let addresses = convergence.converge(web).update?.ingressIPs
      #expect(addresses != nil && addresses != web.ingressIPs)
    }
  }

  @Test func `A Service that requests its pool by name survives a split of the pool`() {
    let requesting = dualStackService(annotations: ["metallb.io/address-pool": "gold"])
    var (convergence, web) = apply(Change("renamed", pool("other", Self.ranges)), to: requesting)
    #expect(convergence.settle(web).decision.reasons == [.addressExpiring])
  }

  @Test(
    arguments: changes,
    [
      ["metallb.io/address-pool": "spare"],
      ["metallb.io/loadBalancerIPs": "198.51.100.0,2001:db8:1::"],
    ])
  func `A new request takes effect during the grace period`(
    change: Change, request: [String: String]
  ) {
    var (convergence, web) = apply(change)
    _ = convergence.settle(web)
    web.metadata.annotations.merge(request) { $1 }
    #expect(convergence.settle(web).service.ingressIPs == ["198.51.100.0", "2001:db8:1::"])
  }

  @Test func `A change of labels takes effect immediately`() {
    var convergence = ClockedConvergence(
      pool("gold", Self.ranges, allocation: .init(serviceSelectors: Self.selector)))
    convergence.now = Timestamp(seconds: 100)
    var web = convergence.settle(service(labels: ["tier": "gold"])).service
    web.metadata.labels = [:]
    #expect(convergence.settle(web).decision.update?.ingressIPs == [])
  }

  @Test(arguments: [
    (["203.0.113.9", "2001:db8::1"], ["203.0.113.0", "2001:db8::1"]),
    (["2001:db8::9", "203.0.113.1"], ["2001:db8::", "203.0.113.1"]),
    (["203.0.113.1", "2001:db8::9"], ["203.0.113.1", "2001:db8::"]),
  ])
  func `A dual-stack Service that loses one address gets a warning and keeps its order`(
    before: [String], after: [String]
  ) {
    var convergence = ClockedConvergence(gold)
    let (decision, web) = convergence.settle(dualStackService(addresses: before, pool: "gold"))
    #expect(web.ingressIPs == after && decision.reasons.contains(.addressLost))
  }

  @Test(arguments: ["203.0.113.3", "2001:db8::3"], [false, true])
  func `A Service that prefers two families can request one address`(address: String, exists: Bool)
  {
    var convergence = ClockedConvergence(gold)
    var web = exists ? convergence.settle(dualStackService()).service : dualStackService()
    web.metadata.annotations["metallb.io/loadBalancerIPs"] = address
    #expect(convergence.settle(web).service.ingressIPs == [address])
  }
}
