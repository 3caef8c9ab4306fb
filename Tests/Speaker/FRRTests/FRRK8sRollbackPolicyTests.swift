import MetalLBAPI
import Testing

@testable import FRR

@Suite struct FRRK8sRollbackPolicyTests {
  /// Simulates frr-k8s and a node's object over time.
  private struct Node {
    var policy = FRRK8sRollbackPolicy()
    var appliedSpec: FRRConfiguration.Spec?
    var now = ContinuousClock.now

    /// Returns the AS number in the resulting spec, followed by the reported error, if any.
    mutating func apply(
      _ asn: UInt32, errorMessage: String? = nil, after seconds: Int = 0
    ) -> [String] {
      now += .seconds(seconds)
      let result = policy.chooseSpec(
        FRRK8sRollbackPolicyTests.spec(asn), current: appliedSpec, errorMessage: errorMessage,
        now: now)
      appliedSpec = result.spec
      let number = result.spec.bgp?.routers?.first?.asn ?? 0
      return ["\(number)"] + (result.errorMessage.map { [$0] } ?? [])
    }
  }

  fileprivate static func spec(_ asn: UInt32) -> FRRConfiguration.Spec {
    FRRConfiguration.Spec(bgp: FRRConfiguration.BGP(routers: [FRRConfiguration.Router(asn: asn)]))
  }

  @Test func `A rejected spec is rolled back to the last good spec and retried later`() {
    var node = Node()
    #expect(node.apply(1) == ["1"])
    #expect(node.apply(1, after: 6) == ["1"])
    #expect(node.apply(2, after: 1) == ["2"])
    #expect(node.apply(2, errorMessage: "no Secret", after: 1) == ["1", "no Secret"])
    #expect(node.apply(2, after: 2) == ["1", "no Secret"])
    #expect(node.apply(2, after: 200) == ["1", "no Secret"])
    #expect(node.apply(2, after: 100) == ["2"])
    #expect(node.apply(2, after: 6) == ["2"])
    // A different spec is tried immediately.
    #expect(node.apply(3) == ["3"])
    #expect(node.apply(3, errorMessage: "x", after: 1) == ["2", "x"])
    #expect(node.apply(4, after: 1) == ["4"])
  }

  @Test func `An error that persists after a rollback is attributed to other objects`() {
    var node = Node()
    _ = node.apply(1)
    _ = node.apply(1, after: 6)
    #expect(node.apply(2) == ["2"])
    #expect(node.apply(2, errorMessage: "x", after: 1) == ["1", "x"])
    #expect(node.apply(2, errorMessage: "x", after: 2) == ["1", "x"])
    #expect(node.apply(2, errorMessage: "x", after: 30) == ["2", "x"])
    #expect(node.apply(2, errorMessage: "x", after: 30) == ["2", "x"])
    #expect(node.apply(3, errorMessage: "x", after: 30) == ["3", "x"])
    #expect(node.apply(3, errorMessage: "x", after: 30) == ["3", "x"])
    #expect(node.apply(3, after: 1) == ["3"])
  }

  @Test func `There is no rollback without a known good spec`() {
    var node = Node()
    #expect(node.apply(1, errorMessage: "x") == ["1", "x"])
    #expect(node.apply(1, errorMessage: "x", after: 60) == ["1", "x"])
  }
}
