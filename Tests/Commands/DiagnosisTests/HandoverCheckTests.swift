import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests of the `handover` line of `metallb explain`.
@Suite struct HandoverCheckTests {
  /// Returns the handover check, given the coverage that each node's speaker reports.
  private func handoverCheck(
    _ reports: [String: SpeakerResponse.Coverage],
    _ change: (inout ShopCluster) -> Void = { _ in }
  ) throws -> Finding {
    var shop = ShopCluster(change)
    shop.metalLB = MetalLB(metadata: ObjectMeta(name: "metallb"), spec: MetalLB.Spec())
    shop.metalLB?.spec?.extensions = .init(failover: .init(connections: .handover))
    let responses = reports.mapValues { coverage in
      var response = SpeakerResponse(id: "1")
      response.handover = .init(coverage: coverage)
      return response
    }
    let checks = shop.explain(ProbeReport(queryFailure: nil, responses: responses)).checks
    return try #require(checks.first { $0.step == .handover })
  }

  @Test func `A Service is covered only if a speaker confirms it`() throws {
    let covered = try handoverCheck(["worker-2": .covered(chain: ["worker-2", "worker-3"])])
    #expect(covered.state == .ok && covered.message.mentions("worker-2", "worker-3"))
    #expect(try handoverCheck([:]).state == .unknown)
  }

  @Test func `Each limitation has its own warning, which does not change the result`() throws {
    let checks = try HandoverLimitation.allCases.map {
      try handoverCheck([
        "worker-1": .covered(chain: ["worker-1"]), "worker-2": .notCovered(reason: $0),
      ])
    }
    #expect(checks.allSatisfy { $0.reason == .handoverLimited && !$0.isInconclusive })
    #expect(Set(checks.map(\.message)).count == checks.count)
  }

  @Test(arguments: [16, 17])
  func `maxNextHops is suggested for a chain of more than 16 nodes`(length: Int) throws {
    let check = try handoverCheck(["worker-2": .covered(chain: (1...length).map { "worker-\($0)" })]
    )
    #expect(check.reason == (length > 16 ? .longHandoverChain : nil))
    #expect(check.advice.text(.plain).description.contains("maxNextHops") == (length > 16))
  }

  @Test(arguments: [nil, MetalLB.ConnectionPolicy.reset])
  func `Handover that the user has not asked for is never a problem`(
    policy: MetalLB.ConnectionPolicy?
  ) {
    var shop = ShopCluster()
    shop.metalLB = ShopCluster.metalLB(("PlatformSupported", .true, "NetAdminRejected", "rejected"))
    shop.metalLB?.spec = MetalLB.Spec()
    shop.metalLB?.spec?.extensions = .init(failover: .init(connections: policy))
    func state(_ coverage: SpeakerResponse.Coverage?) -> CheckState? {
      var response = SpeakerResponse(id: "1")
      response.handover = .init(coverage: coverage)
      let checks = shop.explain(ProbeReport(queryFailure: nil, responses: ["worker-2": response]))
        .checks
      return checks.first { $0.step == .handover }?.state
    }
    #expect(state(nil) == nil)
    #expect(state(.covered(chain: [])) == (policy == nil ? .ok : nil))
    for limitation in HandoverLimitation.allCases {
      #expect(state(.notCovered(reason: limitation)) == (policy == nil ? .skipped : nil))
    }
    let inventory = ServiceInventory([shop.service], in: shop.snapshot)
    #expect(StatusReport(shop.snapshot, inventory: inventory).problems == [])
  }

  @Test func `Upstream speakers are reported without a query`() throws {
    let check = try handoverCheck([:]) { $0.runUpstreamSpeakers() }
    #expect(check.reason == .handoverLimited && check.message.contains("upstream"))
  }
}
