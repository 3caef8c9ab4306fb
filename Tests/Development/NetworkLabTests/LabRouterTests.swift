import NetworkAddresses
import TestEnvironment
import Testing

@testable import NetworkLab

struct RouterConfigurationTests {
  static func configuration(usesBFD: Bool) throws -> RouterConfiguration {
    RouterConfiguration(
      address: try #require(IPv4Address("192.0.2.1")), asn: 64512,
      neighbors: [
        .init(address: try #require(IPAddress("192.0.2.11")), asn: 64513),
        .init(address: try #require(IPAddress("2001:db8::11")), asn: 64514),
      ],
      networks: [
        try #require(CIDRBlock("198.51.100.1/32")), try #require(CIDRBlock("2001:db8:1::/64")),
      ],
      usesBFD: usesBFD)
  }

  @Test func `FRR accepts routes from its neighbors and balances traffic between them`() throws {
    #expect(
      try Self.configuration(usesBFD: false).text(for: .frr) == """
        log stdout informational
        !
        router bgp 64512
         bgp router-id 192.0.2.1
         ! By default, FRR accepts eBGP routes only with an import policy (RFC 8212).
         no bgp ebgp-requires-policy
         ! Use ECMP even if the nodes have different ASNs.
         bgp bestpath as-path multipath-relax
         no bgp network import-check
         neighbor 192.0.2.11 remote-as 64513
         neighbor 2001:db8::11 remote-as 64514
         !
         address-family ipv4 unicast
          network 198.51.100.1/32
          neighbor 192.0.2.11 activate
          neighbor 2001:db8::11 activate
         exit-address-family
         !
         address-family ipv6 unicast
          network 2001:db8:1::/64
          neighbor 192.0.2.11 activate
          neighbor 2001:db8::11 activate
         exit-address-family

        """)
  }

  /// The samples are for users who set up a router for `samples/bgp.yaml`. The lab verifies that they work.
  @Test(arguments: RouterSoftware.allCases)
  func `The samples match the configuration of lab routers`(software: RouterSoftware) throws {
    let configuration = RouterConfiguration(
      address: try #require(IPv4Address("192.0.2.1")), asn: 64512,
      neighbors: try (11...13).map {
        .init(address: try #require(IPAddress("192.0.2.\($0)")), asn: 64513)
      })
    let directory = #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
    let sample = try LabFiles.read("/\(directory)/samples/routers/\(software.rawValue).conf")
    #expect(configuration.text(for: software) == sample)
  }

  @Test func `The sample and the guide list the sysctls of lab routers`() throws {
    let root = #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
    for file in ["samples/routers/sysctl.conf", "docs/configuration/routers.md"] {
      let lines = try LabFiles.read("/\(root)/\(file)").split(separator: "\n").map(String.init)
      #expect(
        lines.filter { $0.hasPrefix("net.") }
          == RouterConfiguration.sysctls.map { "\($0.key) = \($0.value)" }, "\(file)")
    }
  }

  @Test func `BFD is configured only when it is enabled`() throws {
    for (software, line) in [
      (RouterSoftware.frr, " neighbor 192.0.2.11 bfd\n"), (.bird, "  bfd on;\n"),
    ] {
      #expect(try Self.configuration(usesBFD: true).text(for: software).contains(line))
      #expect(try !Self.configuration(usesBFD: false).text(for: software).contains("bfd"))
    }
  }

  @Test(arguments: [
    (
      "198.51.100.1 nhid 12 proto bgp metric 20 \\\tnexthop via 192.0.2.11 dev eth0 weight 1 \\\tnexthop via 192.0.2.12 dev eth0 weight 1",
      ["192.0.2.11", "192.0.2.12"]
    ),
    ("198.51.100.1 via 192.0.2.11 dev eth0 proto bird metric 32", ["192.0.2.11"]), ("", []),
  ])
  func `Next hops are parsed from the output of ip`(text: String, expected: [String]) {
    #expect(LabRouter.nextHops(inRoutes: text) == Set(expected.compactMap { IPAddress($0) }))
  }
}

/// Tests with real routers on one link. Two act as nodes and announce the same address, and the third learns it.
@Suite(
  .tags(.namespaces),
  .enabled(
    if: TestEnvironment.allowsServers
      && LabRequirements.unmetRequirement(additionalTools: RouterSoftware.allCases.flatMap(\.tools))
        == nil,
    "\(TestEnvironment.skipReason)"),
  .timeLimit(.minutes(2)))
struct LabRouterTests {
  @Test(arguments: RouterSoftware.allCases)
  func `Connections are balanced across both nodes`(software: RouterSoftware) async throws {
    try await withRoutedNetwork(software) { _ in }
  }

  @Test func `When a node dies, BIRD sends all connections to the other one`() async throws {
    try await withRoutedNetwork(.bird) { network in
      // Until BFD is up, only the hold timer would detect a dead node.
      try await network.waitForBFD()
      try await network.nodes[0].namespace.setLink("eth0", up: false)
      try await network.waitForNextHops([network.nodes[1]])
      #expect(try await network.unexpectedResponders(expecting: [network.nodes[1]]).isEmpty)
    }
  }

  private func withRoutedNetwork(
    _ software: RouterSoftware, _ body: @escaping @Sendable (RoutedTestNetwork) async throws -> Void
  ) async throws {
    try await withLab { lab in
      let network = try await RoutedTestNetwork(software, in: lab)
      try await withThrowingTaskGroup(of: Void.self) { group in
        for router in network.nodes + [network.router] { group.addTask { try await router.run() } }
        for server in network.servers { group.addTask { _ = try await server.run() } }
        group.addTask {
          try await network.waitForNextHops(network.nodes)
          #expect(try await network.unexpectedResponders(expecting: network.nodes).isEmpty)
          try await body(network)
          throw CancellationError()
        }
        // If a router exits on its own, the test fails with the router's error.
        do { while try await group.next() != nil {} } catch is CancellationError {}
        group.cancelAll()
      }
    }
  }
}

/// A test network with a client, a router, and two nodes that announce the same address, one with FRR and one with
/// BIRD.
private struct RoutedTestNetwork: Sendable {
  let address: IPAddress
  let client: LabNamespace
  let router: LabRouter
  let nodes: [LabRouter]
  /// HTTP servers that respond with the name of their node.
  let servers: [LabCommand]

  init(_ software: RouterSoftware, in lab: Lab) async throws {
    address = try #require(IPAddress("198.51.100.1"))
    let bridge = try await lab.addNamespace("switch")
    try await lab.addBridge("lan", in: bridge)
    func host(_ name: String, _ number: Int) async throws -> (LabNamespace, IPv4Address) {
      let namespace = try await lab.addNamespace(name)
      let hostAddress = try #require(LabAddress("192.0.2.\(number)/24"))
      try await lab.connect(
        LinkEnd(bridge, name, bridge: "lan"), LinkEnd(namespace, "eth0", addresses: [hostAddress]))
      return (namespace, try #require(IPv4Address("192.0.2.\(number)")))
    }
    client = try await host("client", 2).0
    let (hostNamespace, gateway) = try await host("router", 1)
    var nodes: [LabRouter] = []
    var servers: [LabCommand] = []
    for (index, kind) in RouterSoftware.allCases.enumerated() {
      let (namespace, hostAddress) = try await host("node-\(index)", 11 + index)
      try await namespace.addAddress(
        try #require(LabAddress("\(address)/32")), to: "lo")
      let directory = "\(lab.directory)/files-\(index)"
      try LabFiles.makeDirectory(directory)
      try LabFiles.write(namespace.label, to: "\(directory)/name")
      servers.append(
        LabCommand(
          in: namespace, ["python3", "-m", "http.server", "--directory", directory, "80"],
          environment: ["PATH": "/usr/bin:/bin"]))
      nodes.append(
        LabRouter(
          kind, in: namespace, of: lab,
          configuration: .init(
            address: hostAddress, asn: 64513 + UInt32(index),
            neighbors: [.init(address: .v4(gateway), asn: 64512)],
            networks: [CIDRBlock(address)])))
    }
    self.nodes = nodes
    self.servers = servers
    router = LabRouter(
      software, in: hostNamespace, of: lab,
      configuration: .init(
        address: gateway, asn: 64512,
        neighbors: nodes.map {
          .init(address: .v4($0.configuration.address), asn: $0.configuration.asn)
        }))
    for member in nodes + [router] { try await member.applySysctls() }
    try await client.addRoute(to: CIDRBlock(address), via: .v4(gateway))
  }

  func waitForNextHops(_ expected: [LabRouter]) async throws {
    let addresses = Set(expected.map { IPAddress.v4($0.configuration.address) })
    while try await router.nextHops(of: address) != addresses {
      try await Task.sleep(for: .milliseconds(50))
    }
  }

  /// Waits until the router has BFD sessions with both nodes.
  func waitForBFD() async throws {
    let query =
      router.software == .frr ? "vtysh -c 'show bfd peers brief'" : "birdc show bfd sessions"
    let command = "\(try await router.nsenterPrefix()) \(query)"
    while true {
      let response = try await CommandRunner.runUnchecked(["sh", "-c", command]).output.lowercased()
      if response.split(whereSeparator: \.isWhitespace).count(where: { $0 == "up" }) == nodes.count
      {
        return
      }
      try await Task.sleep(for: .milliseconds(50))
    }
  }

  /// Sends requests until all of these nodes have responded, and returns any other nodes that responded.
  func unexpectedResponders(expecting expected: [LabRouter]) async throws -> Set<String> {
    let labels = Set(expected.map(\.namespace.label))
    var seen: Set<String> = []
    while !labels.isSubset(of: seen) {
      let result = try await client.runUnchecked([
        "curl", "--silent", "--fail", "--max-time", "1", "http://\(address)/name",
      ])
      if result.status.isSuccess { seen.insert(result.output) }
    }
    return seen.subtracting(labels)
  }
}
