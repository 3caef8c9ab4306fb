import Announcement
import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import NodeRules
import Testing

@testable import MetalLBSpeaker

/// Tests what all four features have in common, with a real kernel.
@Suite(
  .tags(.namespaces), .timeLimit(.minutes(2)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct KernelRulesTests {
  /// Returns typical rules for a Service with the address 192.0.2.N, on the node 10.0.0.1.
  static func rules(of feature: NodeFeature, host: Int = 200) throws -> RuleSet {
    let address = try #require(IPAddress("192.0.2.\(host)"))
    switch feature {
    case .bypass:
      let slice = EndpointSlice(
        metadata: ObjectMeta(), addressType: "IPv4",
        endpoints: (1...3).map { .init(addresses: ["10.244.\($0).2"], nodeName: "node-\($0)") },
        ports: [.init(name: "", port: 80)])
      let bypass = Bypass(
        addresses: [address], ports: slice.namedPorts, sourceRanges: ["203.0.113.\(host)/32"],
        slices: [BackendSlice(slice, ports: slice.namedPorts)], removed: [],
        failedNodes: ["node-3"],
        at: .init(node: "node-1", labels: [:]))
      return .bypass(bypass, masqueradeMark: 0x4000)
    case .handover:
      let members = try [1, 2, host].map {
        HandoverChain.Member(node: "node-\($0)", address: try #require(IPAddress("10.0.0.\($0)")))
      }
      let bridge = NodeInterface(
        name: "cni0", kind: "bridge", macAddress: MACAddress(number: 0x0200_0000_0009),
        addresses: [
          InterfaceAddress(address: try #require(IPAddress("10.244.1.1")), prefixLength: 24)
        ])
      var rules = HandoverRules()
      rules.policies[address] = HandoverChain(members).policy(of: members[0])
      rules.probeDestinations = [try #require(IPAddress("192.0.2.1"))]
      rules.setInterfaces(
        [
          NodeInterface(name: "eth0", addresses: []),
          NodeInterface(name: "cali1", kind: "veth", addresses: []), bridge,
        ], links: [])
      return .handover(rules)
    case .ping:
      return .ping(
        [
          address: [.address(address), .echo(address), .port(address, HostPort(.tcp, 80))]
        ], rejectsClosedPorts: true)
    case .returnPaths:
      let request = ReturnPathRequest(
        source: ConfigurationObject(
          reference: ObjectReference(
            apiVersion: "metallb.io/v1beta2", kind: "BGPPeer", name: "router")),
        router: .peer(try #require(IPAddress("10.0.0.9"))),
        ranges: [try #require(AddressRange("\(address)/32"))])
      return .returnPaths(ReturnPathRules([request], settings: ReturnPathSettings()))
    }
  }

  private func withNode(
    _ body: @escaping @Sendable (TestNamespace, KernelRules) async throws -> Void
  ) async throws {
    try await TestNamespace.with(2) { namespaces in
      let (node, router) = (namespaces[0], namespaces[1])
      try await TestNamespace.connect(
        (node, "eth0", "02:00:00:00:00:01"), (router, "eth0", "02:00:00:00:00:02"))
      try await node.ip("address", "add", "10.0.0.1/24", "dev", "eth0")
      try await router.ip("address", "add", "10.0.0.9/24", "dev", "eth0")
      try await body(node, KernelRules(node: "node-1"))
    }
  }

  private func listing(of node: TestNamespace) async throws -> String {
    try await node.run("nft", "--stateless", "list", "ruleset")
  }

  /// Writes rules until the table exists, because a router can miss a probe on a busy machine.
  private func install(
    _ feature: NodeFeature, on node: TestNamespace, _ kernel: KernelRules,
    now: ContinuousClock.Instant = .now
  ) async throws {
    repeat {
      try await node.set(Self.rules(of: feature), of: feature, with: kernel, now: now)
    } while try await listing(of: node).isEmpty
  }

  private func generation(of node: TestNamespace) async throws -> UInt32 {
    try await NetworkThread.run(name: "table", in: node.networkNamespace) {
      try NetfilterSocket().generation()
    }
  }

  @Test(arguments: NodeFeature.allCases)
  func `A table has its golden text after a change, a repair and a restart, and is removed`(
    feature: NodeFeature
  ) async throws {
    try await withNode { node, kernel in
      try await install(feature, on: node, kernel)
      let text = try await listing(of: node)
      try expectGolden(text, "\(feature.rawValue).nft")

      try await node.set(Self.rules(of: feature, host: 201), of: feature, with: kernel)
      let changed = try await listing(of: node)
      #expect(changed != text && !changed.contains("192.0.2.200"))
      #expect(
        try await node.set(Self.rules(of: feature), of: feature, with: kernel).restoredTables
          .isEmpty)
      #expect(try await listing(of: node) == text)

      try await node.run("nft", "flush", "ruleset")
      #expect(
        try await node.set(Self.rules(of: feature), of: feature, with: kernel).restoredTables.count
          == 1)
      #expect(try await listing(of: node) == text)

      try await node.set(Self.rules(of: feature), of: feature)
      #expect(try await listing(of: node) == text)
      try await node.set(nil, of: feature)
      #expect(try await listing(of: node).isEmpty)
    }
  }

  @Test(arguments: [(NodeFeature.bypass, 7), (.handover, 1), (.ping, 3), (.returnPaths, 0)])
  func `Unchanged rules cause no commit, except to renew their elements`(
    feature: NodeFeature, commitsPerMinute: Int
  ) async throws {
    try await withNode { node, kernel in
      let start = ContinuousClock.now
      try await install(feature, on: node, kernel, now: start)
      let first = try await generation(of: node)
      for second in stride(from: 2, through: 60, by: 2) {
        try await node.set(
          Self.rules(of: feature), of: feature, with: kernel, now: start + .seconds(second))
      }
      #expect(try await Int(generation(of: node) - first) == commitsPerMinute)
    }
  }

  @Test func `The kernel's support for the bypass is checked without a commit`() async throws {
    try await withNode { node, _ in
      let first = try await generation(of: node)
      try await node.set(.bypass(Bypass(), masqueradeMark: 1), of: .bypass)
      #expect(try await generation(of: node) == first)
      // `dup` does not exist in the family `inet`.
      var layout = HandoverTable(family: .ipv4, elementLifetime: .seconds(1)).sample
      layout.family = .inet
      await #expect(throws: LinuxError.self) {
        try await NetworkThread.run(name: "table", in: node.networkNamespace) { [layout] in
          try layout.check(with: NetfilterSocket())
        }
      }
    }
  }
}

extension TestNamespace {
  /// Writes the rules of a feature, by default as a speaker that has just started, and expects that to succeed.
  @discardableResult
  func set(
    _ rules: RuleSet?, of feature: NodeFeature,
    with kernel: KernelRules = KernelRules(node: "node-1"),
    now: ContinuousClock.Instant = .now
  ) async throws -> WriteReport {
    let outcome = try await NetworkThread.run(name: "table", in: networkNamespace) {
      kernel.set(rules, of: feature, now: now)
    }
    try #require(outcome.failure == nil)
    return outcome.report
  }
}
