import MetalLBAPI
import Testing

@testable import FRR

@Suite struct FRRK8sChoiceTests {
  /// Simulates frr-k8s and a node's object over time.
  private struct Node {
    var choice = FRRK8sChoice()
    var held: FRRConfiguration.Spec?
    var now = ContinuousClock.now

    /// Returns the AS number in the resulting spec, followed by the reported error, if any.
    mutating func want(
      _ asn: UInt32, complaint: String? = nil, after seconds: Int = 0
    ) -> [String] {
      now += .seconds(seconds)
      let answer = choice.choose(
        FRRK8sChoiceTests.spec(asn), held: held, complaint: complaint, now: now)
      held = answer.spec
      let number = answer.spec.bgp?.routers?.first?.asn ?? 0
      return ["\(number)"] + (answer.complaint.map { [$0] } ?? [])
    }
  }

  fileprivate static func spec(_ asn: UInt32) -> FRRConfiguration.Spec {
    FRRConfiguration.Spec(bgp: FRRConfiguration.BGP(routers: [FRRConfiguration.Router(asn: asn)]))
  }

  @Test func `A rejected spec is rolled back to the last good spec and retried later`() {
    var node = Node()
    #expect(node.want(1) == ["1"])
    #expect(node.want(1, after: 6) == ["1"])
    #expect(node.want(2, after: 1) == ["2"])
    #expect(node.want(2, complaint: "no Secret", after: 1) == ["1", "no Secret"])
    #expect(node.want(2, after: 2) == ["1", "no Secret"])
    #expect(node.want(2, after: 200) == ["1", "no Secret"])
    #expect(node.want(2, after: 100) == ["2"])
    #expect(node.want(2, after: 6) == ["2"])
    // A different spec is tried immediately.
    #expect(node.want(3) == ["3"])
    #expect(node.want(3, complaint: "x", after: 1) == ["2", "x"])
    #expect(node.want(4, after: 1) == ["4"])
  }

  @Test func `An error that persists after a rollback is attributed to other objects`() {
    var node = Node()
    _ = node.want(1)
    _ = node.want(1, after: 6)
    #expect(node.want(2) == ["2"])
    #expect(node.want(2, complaint: "x", after: 1) == ["1", "x"])
    #expect(node.want(2, complaint: "x", after: 2) == ["1", "x"])
    #expect(node.want(2, complaint: "x", after: 30) == ["2", "x"])
    #expect(node.want(2, complaint: "x", after: 30) == ["2", "x"])
    #expect(node.want(3, complaint: "x", after: 30) == ["3", "x"])
    #expect(node.want(3, complaint: "x", after: 30) == ["3", "x"])
    #expect(node.want(3, after: 1) == ["3"])
  }

  @Test func `There is no rollback without a known good spec`() {
    var node = Node()
    #expect(node.want(1, complaint: "x") == ["1", "x"])
    #expect(node.want(1, complaint: "x", after: 60) == ["1", "x"])
  }
}
