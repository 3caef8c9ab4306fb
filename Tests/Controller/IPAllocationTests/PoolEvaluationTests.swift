import NetworkAddresses
import Testing

@testable import IPAllocation

/// A set of pools and their expected outcomes for a Service in the namespace `ns`.
struct EvaluationCase: CustomTestStringConvertible {
  var testDescription: String
  var pools: [Pool]
  var families = FamilyRequirement.single(.ipv4)
  var expected: [PoolEvaluation]

  init(
    _ description: String, _ pools: [Pool], of families: FamilyRequirement = .single(.ipv4),
    _ expected: [(String, PoolEvaluation.Outcome)]
  ) {
    testDescription = description
    self.pools = pools
    self.families = families
    self.expected = expected.map { PoolEvaluation(pool: $0.0, outcome: $0.1) }
  }
}

@Suite struct PoolEvaluationTests {
  static let goldTierSelector = ServiceSelector([.isIn(key: "tier", values: ["gold"])])

  static let cases = [
    EvaluationCase(
      "candidate pools are listed first",
      [
        pool("a-manual", "10.0.0.1", autoAssign: false), pool("b", "10.0.0.2"),
        pool("c-other", "10.0.0.3", allocation: ServiceAllocation(namespaces: ["office", "it"])),
        pool("d-pinned", "10.0.0.4", allocation: ServiceAllocation(namespaces: ["ns"])),
      ],
      [
        ("d-pinned", .available(addresses("10.0.0.4"))), ("b", .available(addresses("10.0.0.2"))),
        ("c-other", .rejected(.namespaceMismatch(["it", "office"]))),
        ("a-manual", .rejected(.autoAssignDisabled)),
      ]),
    EvaluationCase(
      "selectors",
      [pool("a", "10.0.0.1", allocation: ServiceAllocation(serviceSelectors: [goldTierSelector]))],
      [("a", .rejected(.labelMismatch))]),
    EvaluationCase(
      "families", [pool("a", "10.0.0.1")], of: .single(.ipv6),
      [("a", .rejected(.missingFamilies([.ipv6])))]),
    EvaluationCase(
      "only avoided addresses", [pool("a", "10.0.0.0", avoidBuggyIPs: true)],
      [("a", .rejected(.onlyAvoidedLeft))]),
    EvaluationCase(
      "one of two families", [pool("a", "10.0.0.1")], of: .preferDual(first: .ipv6),
      [("a", .available(addresses("10.0.0.1")))]),
  ]

  @Test(arguments: cases)
  func `Reports an outcome for each pool`(testCase: EvaluationCase) {
    var allocator = Allocator()
    _ = allocator.setPools(testCase.pools)
    #expect(allocator.evaluatePools(for: request("new", testCase.families)) == testCase.expected)
  }

  @Test func `Reports why a pool has no address left`() throws {
    var allocator = Allocator(
      pool("full", "10.0.0.1-10.0.0.2"), pool("sole", "10.0.1.1"),
      pool("avoided", "10.0.2.0-10.0.2.1", avoidBuggyIPs: true),
      pool("quarantined", "10.0.3.1-10.0.3.2"))
    for index in 1...6 { try allocator.allocate(request("s\(index)")) }
    let last = try #require(IPAddress("10.0.3.2"))
    for service in allocator.services(on: last) { allocator.release(service) }
    _ = allocator.quarantine(last)
    let holder = try #require(allocator.services(on: addresses("10.0.1.1")[0]).first)
    #expect(
      allocator.evaluatePools(for: request("new")).map(\.outcome) == [
        .rejected(.onlyAvoidedLeft), .rejected(.full([.ipv4], count: 2)),
        .rejected(.onlyQuarantinedLeft),
        .rejected(.held(addresses("10.0.1.1")[0], by: holder, .holderDoesNotShare)),
      ])
  }

  @Test func `Evaluates only the requested pool if the Service requests one`() {
    let allocator = Allocator(pool("a", "10.0.0.1"), pool("b", "10.0.0.2", autoAssign: false))
    #expect(
      allocator.evaluatePools(for: request("new", pool: "b")) == [
        PoolEvaluation(pool: "b", outcome: .available(addresses("10.0.0.2")))
      ])
    #expect(allocator.evaluatePools(for: request("new", pool: "c")) == [])
  }
}
