import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import NodeRules

struct ReturnPathPlannerTests {
  /// A node whose `eth0` is in 192.0.2.0/24, and whose `eth1.50` has no address.
  private struct Node {
    var planner = ReturnPathPlanner(node: "node-1", settings: ReturnPathSettings())
    var now = ContinuousClock.now
    var sysctls: [String: Int] = [:]
    var routersAnswer = true
    var probes: [ReturnPathPlanner.Probe] = []

    mutating func round(_ gateways: [String], on names: [String] = []) throws
      -> ReturnPathPlanner.Plan
    {
      let source = ObjectReference(
        apiVersion: "metallb.io/v1beta1", kind: "L2Advertisement", name: "dmz")
      let requests = try gateways.map {
        ReturnPathRequest(
          source: .init(reference: source),
          router: .gateway(try #require(Gateway($0)), interfaces: names),
          ranges: [])
      }
      let (subnet, address) = (
        try #require(CIDRBlock("192.0.2.0/24")), try #require(IPAddress("192.0.2.100"))
      )
      let interfaces = [
        ReturnPathInterface(
          index: 2, name: "eth0",
          addresses: [InterfaceAddress(address: address, prefixLength: subnet.prefixLength)]),
        ReturnPathInterface(index: 3, name: "eth1.50", addresses: []),
      ]
      now += ReturnPathPlanner.interval
      probes = planner.update(requests: requests, interfaces: interfaces, now: now)
      for probe in probes {
        planner.record(routersAnswer ? MACAddress("02:00:00:00:00:01") : nil, from: probe.nextHop)
      }
      return planner.plan(
        installed: [:], isTableInUse: { _, _ in false }, sysctl: { [sysctls] in sysctls[$0] })
    }
  }

  @Test(arguments: [
    ([String](), "has no active interface in the subnet of 10.50.0.1"),
    (["eth7"], "has no active interface named eth7"),
    (["eth1.50"], "gets no ARP reply from 10.50.0.1 on eth1.50"),
  ])
  func `A gateway on no network of the node has one warning and no path`(
    names: [String], text: String
  )
    throws
  {
    var node = Node(routersAnswer: false)
    let plan = try node.round(["10.50.0.1/24"], on: names)
    #expect(plan.paths == [])
    #expect(plan.warnings.map { $0.message.contains("node \"node-1\" \(text)") } == [true])
  }

  /// The marks for the node's SNAT, user-defined networks, egress IPs and the Local internal traffic policy.
  @Test(
    arguments: [0x3f0...0x3f0, 0x1001...0x2000, 50_000...55_000, 0x1745ec...0x1745ec]
      as [ClosedRange<UInt32>])
  func `The default marks do not overlap those of OVN-Kubernetes`(marks: ClosedRange<UInt32>) {
    var settings = ReturnPathSettings()
    settings.avoidsOVNMarks = true
    let mask = settings.mask
    #expect(marks.allSatisfy { $0 & mask == 0 })
  }

  @Test func `A configured mark bit also applies with OVN-Kubernetes`() {
    var settings = ReturnPathSettings(firstMarkBit: 2, firstTable: nil, firstRulePriority: nil)
    settings?.avoidsOVNMarks = true
    #expect(settings?.mask == 0x7c)
  }

  @Test func `A path stays when its router falls silent`() throws {
    var node = Node()
    let paths = try node.round(["10.50.0.1/24"], on: ["eth1.50"]).paths
    #expect(paths.map(\.staticMACAddress) == [MACAddress("02:00:00:00:00:01")])
    #expect(paths.flatMap(\.subnets).map(\.description) == ["10.50.0.0/24"])
    node.routersAnswer = false
    for round in 1...3 {
      let plan = try node.round(["10.50.0.1/24"], on: ["eth1.50"])
      #expect(plan.paths == paths)
      #expect(plan.warnings.isEmpty == (round < 3))
      // A broadcast finds a router that has a new MAC address.
      #expect(node.probes.map { $0.destination == nil } == [round > 1])
    }
  }

  @Test
  func `In the node's own subnet, the kernel resolves the router and the prefix length is ignored`()
    throws
  {
    var node = Node()
    let paths = try node.round(["192.0.2.1/8"], on: ["eth0", "eth1.50"]).paths
    #expect(paths.map(\.interfaceName) == ["eth0"])
    #expect(paths.map(\.staticMACAddress) == [nil])
    #expect(paths.flatMap(\.subnets).map(\.description) == ["192.0.2.0/24"])
    _ = try node.round(["192.0.2.1/8"])
    #expect(node.probes == [])
  }

  @Test func `A path keeps its number, and a node has at most 15 per family`() throws {
    var node = Node()
    let gateways = (1...16).map { "192.0.2.\($0)/24" }
    _ = try node.round(gateways)
    #expect(node.probes.count == 8)
    let full = try node.round(gateways)
    #expect(full.paths.map(\.number) == Array(1...15))
    #expect(full.warnings.map { $0.message.contains("maximum") } == [true])
    #expect(try node.round(Array(gateways.dropFirst())).paths.map(\.number) == Array(2...15) + [1])
  }

  @Test(
    arguments: [
      ("192.0.2.1/24", ["ipv4/conf/all/rp_filter": 1], "net.ipv4.conf.eth0.src_valid_mark"),
      ("192.0.2.1/24", ["ipv4/conf/all/rp_filter": 1, "ipv4/conf/eth0/rp_filter": 2], nil),
      ("192.0.2.1/24", ["ipv4/conf/eth0/rp_filter": 1, "ipv4/conf/all/src_valid_mark": 1], nil),
      ("10.50.0.1/24", ["ipv4/conf/all/rp_filter": 2], "net.ipv4.conf.eth1/50.src_valid_mark"),
      ("192.0.2.1/24", ["ipv4/conf/eth0/forwarding": 0], "net.ipv4.conf.eth0.forwarding"),
      ("fe80::1/64", ["ipv6/conf/all/forwarding": 0], "net.ipv6.conf.all.forwarding"),
      ("fe80::1/64", ["ipv4/conf/all/rp_filter": 1], nil),
    ] as [(String, [String: Int], String?)])
  func `A warning names the sysctl that has to change`(
    gateway: String, sysctls: [String: Int], setting: String?
  ) throws {
    var node = Node()
    for (key, value) in sysctls { node.sysctls["net/\(key)"] = value }
    let plan = try node.round([gateway], on: gateway.hasPrefix("192") ? [] : ["eth1.50"])
    #expect(plan.paths.count == 1)
    #expect(
      plan.warnings.map { $0.message.hasSuffix("set \(setting ?? "") to 1") }
        == (setting == nil ? [] : [true]))
  }

  @Test func `Settings that are out of range are rejected`() {
    #expect(
      ReturnPathSettings(firstMarkBit: nil, firstTable: nil, firstRulePriority: nil)?.mask == 0x7c)
    #expect(ReturnPathSettings(firstMarkBit: 28, firstTable: nil, firstRulePriority: nil) == nil)
    #expect(ReturnPathSettings(firstMarkBit: nil, firstTable: 254, firstRulePriority: nil) == nil)
    #expect(ReturnPathSettings(firstMarkBit: nil, firstTable: nil, firstRulePriority: 0) == nil)
  }
}
