import NetworkAddresses
import TestEnvironment
import Testing

@testable import NetworkLab

struct RouterConfigurationTests {
  private func read(_ path: String) throws -> String {
    try LabFiles.read("\(LabFiles.checkoutDirectory)/\(path)")
  }

  @Test(arguments: RouterSoftware.allCases)
  func `A lab changes only the addresses and ASNs of a sample`(software: RouterSoftware) throws {
    let configuration = RouterConfiguration(
      address: try #require(IPv4Address("203.0.113.1")), asn: 65002,
      neighbors: try (11...13).map {
        .init(address: try #require(IPAddress("203.0.113.\($0)")), asn: 65003)
      })
    let expected = try read("samples/routers/\(software.rawValue).conf")
      .replacing("192.0.2.", with: "203.0.113.").replacing("6451", with: "6500")
    #expect(try configuration.text(for: software) == expected)
  }

  @Test func `A lab applies every sysctl of the sample`() throws {
    let settings = try read("samples/routers/sysctl.conf").split(separator: "\n").map(String.init)
      .filter { !$0.hasPrefix("#") }
    #expect(try RouterConfiguration.sysctls().map { "\($0.key) = \($0.value)" } == settings)
  }

  @Test func `The guide shows every sample in full`() throws {
    let guide = try read("docs/configuration/routers.md")
    let names = LabFiles.list("\(LabFiles.checkoutDirectory)/samples/routers")
    #expect(!names.isEmpty)
    for name in names {
      let sample = try read("samples/routers/\(name)")
      let isShown = guide.contains("```text\n\(sample)```\n")
      #expect(isShown, "\(name)")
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
  /// The nodes as the router knows them, in the same order.
  let neighbors: [RouterConfiguration.Neighbor]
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
    var neighbors: [RouterConfiguration.Neighbor] = []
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
      let asn = 64513 + UInt32(index)
      let sample = try RouterConfiguration(
        address: hostAddress, asn: asn, neighbors: [.init(address: .v4(gateway), asn: 64512)]
      ).text(for: kind)
      let configuration = Self.announcing(address, in: sample, for: kind)
      nodes.append(LabRouter(kind, in: namespace, of: lab, configuration: configuration))
      neighbors.append(.init(address: .v4(hostAddress), asn: asn))
    }
    self.nodes = nodes
    self.neighbors = neighbors
    self.servers = servers
    let configuration = RouterConfiguration(address: gateway, asn: 64512, neighbors: neighbors)
    router = LabRouter(
      software, in: hostNamespace, of: lab, configuration: try configuration.text(for: software))
    for member in nodes + [router] { try await member.applySysctls() }
    try await client.addRoute(to: CIDRBlock(address), via: .v4(gateway))
  }

  /// Changes a router's configuration so that it announces an address of its loopback interface.
  private static func announcing(
    _ address: IPAddress, in configuration: String, for software: RouterSoftware
  ) -> String {
    switch software {
    case .frr:
      configuration.replacing(
        " address-family ipv4 unicast\n",
        with:
          " no bgp network import-check\n address-family ipv4 unicast\n  network \(address)/32\n")
    case .bird:
      configuration.replacing("export none", with: "export where source = RTS_STATIC")
        + "protocol static { ipv4 { preference 250; }; route \(address)/32 blackhole; }\n"
    }
  }

  func waitForNextHops(_ expected: [LabRouter]) async throws {
    let labels = expected.map(\.namespace.label)
    let addresses = Set(
      zip(nodes, neighbors).compactMap { node, neighbor in
        labels.contains(node.namespace.label) ? neighbor.address : nil
      })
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
