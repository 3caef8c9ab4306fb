import GoldenFiles
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ServiceAssignment

struct AssignmentPlanTests {
  static func assessment(
    of pools: [IPAddressPool], isAdvertised: Bool = true
  ) -> ConfigurationAssessment {
    var assembler = ConfigurationAssembler()
    let all = L2Advertisement(metadata: ObjectMeta(name: "all", namespace: testNamespace))
    return assembler.assemble(
      ConfigurationSources(ipAddressPools: pools, l2Advertisements: isAdvertised ? [all] : []))
  }

  static let services = [
    service("a", created: 1, addresses: ["10.0.0.0"], pool: "gold"),
    service("b", created: 2, addresses: ["10.0.0.5"], pool: "gold"),
    service("c", created: 3),
    service("other", addresses: ["10.0.0.9"]) { $0.spec?.loadBalancerClass = "x.example/y" },
  ]

  static func plan(
    _ before: [IPAddressPool], _ after: [IPAddressPool], advertised: Bool = true,
    services: [Service] = Self.services
  ) -> AssignmentPlan {
    AssignmentPlan(
      services: services, before: assessment(of: before),
      after: assessment(of: after, isAdvertised: advertised))
  }

  @Test func `A change that affects no Service produces an empty plan`() {
    let plan = Self.plan([pool("gold", ["10.0.0.0/24"])], [pool("silver", ["10.0.0.0/23"])])
    #expect(plan.changes == [])
    #expect(!plan.isDisruptive)
  }

  @Test func `Affected Services are listed with the reason, most disruptive first`() throws {
    let plan = Self.plan([pool("gold", ["10.0.0.0-10.0.0.5"])], [pool("gold", ["10.0.0.4/31"])])
    // The current configuration would assign an address to c, so c has one before the change and none after.
    #expect(plan.changes.map(\.service.name) == ["c", "a"])
    #expect(plan.changes.map(\.kind) == [.loses, .changes])
    #expect(plan.changes.last?.before == ["10.0.0.0"])
    #expect(plan.changes.last?.after == ["10.0.0.4"])
    #expect(plan.changes.last?.reason.contains("10.0.0.0") == true)
    #expect(plan.changes.first?.reason.contains("no available IPs") == true)
    #expect(plan.isDisruptive)
    let lines = plan.changes.map(\.description) + plan.warnings() + plan.warnings(limit: 1)
    try expectGolden(lines.map { "\($0)\n" }.joined(), "plan-warnings.txt")
  }

  @Test(arguments: [false, true])
  func `A lost advertisement is a disruption only with speakers`(areSpeakersDisabled: Bool) {
    let plan = AssignmentPlan(
      services: Array(Self.services.prefix(2)),
      before: Self.assessment(of: [pool("gold", ["10.0.0.0-10.0.0.5"])]),
      after: Self.assessment(of: [pool("gold", ["10.0.0.4/31"])], isAdvertised: false),
      areSpeakersDisabled: areSpeakersDisabled)
    #expect(
      plan.changes.map(\.kind) == (areSpeakersDisabled ? [.changes] : [.changes, .notAnnounced]))
  }

  @Test func `Deleting the last pool stops all announcements`() {
    let plan = Self.plan([pool("gold", ["10.0.0.0/24"])], [])
    #expect(plan.changes.map(\.kind) == [.notAnnounced, .notAnnounced, .notAnnounced])
    #expect(plan.changes.allSatisfy { $0.after == $0.before && $0.poolsAfter == [] })
  }

  @Test func `Changing the load balancer class changes which Services are handled`() {
    let gold = Self.assessment(of: [pool("gold", ["10.0.0.0/24"])])
    let plan = AssignmentPlan(
      services: Self.services + [service("new") { $0.spec?.loadBalancerClass = "x.example/y" }],
      before: gold, after: gold, newLoadBalancerClass: "x.example/y")
    // A Service of the new class keeps its address. Services that are no longer handled keep theirs, but are not
    // announced.
    #expect(plan.changes.map(\.service.name) == ["a", "b", "c", "new"])
    #expect(plan.changes.map(\.kind) == [.notAnnounced, .notAnnounced, .notAnnounced, .gains])
    #expect(plan.changes.first?.reason.contains("x.example/y") == true)
    #expect(plan.changes.first?.poolsBefore == ["gold"])
    #expect(plan.changes.first?.poolsAfter == [])
    // The addresses of Services that are no longer handled are not assigned to other Services.
    #expect(plan.changes.last?.after == ["10.0.0.2"])
    #expect(plan.changes.last?.poolsAfter == ["gold"])
    #expect(plan.isDisruptive)
    let same = AssignmentPlan(
      services: Self.services, before: gold, after: gold, newLoadBalancerClass: "")
    #expect(same.changes == [])
  }

  @Test func `A new pool gives pending Services addresses without disruption`() {
    let plan = Self.plan(
      [pool("gold", ["10.0.0.0", "10.0.0.5"])],
      [pool("gold", ["10.0.0.0", "10.0.0.5"]), pool("silver", ["10.1.0.0/24"])])
    #expect(plan.changes.map(\.kind) == [.gains])
    #expect(plan.changes.map(\.after) == [["10.1.0.0"]])
    #expect(!plan.isDisruptive)
    #expect(plan.warnings() == [])
  }

  @Test func `Addresses that would no longer be announced are listed`() {
    let gold = pool("gold", ["10.0.0.0/24"])
    let plan = Self.plan([gold], [gold], advertised: false)
    #expect(plan.changes.map(\.kind) == [.notAnnounced, .notAnnounced, .notAnnounced])
    #expect(plan.isDisruptive)
  }

  @Test func `No Service loses its address while a pool is invalid`() {
    let plan = Self.plan([pool("gold", ["10.0.0.0/24"])], [pool("gold", ["nonsense"])])
    #expect(!plan.changes.contains { $0.kind == .loses || $0.kind == .changes })
  }

  @Test func `Reassignments that the current configuration would cause anyway are not listed`() {
    let plan = Self.plan(
      [pool("gold", ["10.1.0.0/24"])], [pool("gold", ["10.1.0.0/24", "10.2.0.0/24"])])
    #expect(plan.changes == [])
  }

  @Test func `A plan handles thousands of Services`() {
    let services = (0..<2_000).map { index in
      service(
        "s\(index)", created: Int64(index), addresses: ["10.0.\(index / 256).\(index % 256)"],
        pool: "gold")
    }
    let plan = Self.plan(
      [pool("gold", ["10.0.0.0/16"])], [pool("gold", ["10.0.0.0/20"])], services: services)
    #expect(plan.changes == [])
    let shrunk = Self.plan(
      [pool("gold", ["10.0.0.0/16"])], [pool("gold", ["10.0.0.0/22"])], services: services)
    #expect(shrunk.changes.count == 2_000 - 1024)
    #expect(shrunk.changes.allSatisfy { $0.kind == .loses })
  }
}
