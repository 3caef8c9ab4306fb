import Announcement
import Glibc
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import NodeRules
import Testing

@testable import MetalLBSpeaker

/// A client and three nodes on a bridge. Each node translates port 80 of the Service address to a local listener, as
/// kube-proxy does.
///
/// Nodes are numbered from 1. The client also acts as the router, so its route determines which node receives its
/// packets.
final class HandoverNetwork {
  /// Both ends of a TCP connection through one node.
  struct Connection {
    var clientSocket: Int32
    var serverSocket: Int32
    var clientPort: UInt16
  }

  let family: AddressFamily
  let serviceAddress: IPAddress
  let client: TestNamespace
  private let nodes: [TestNamespace]
  private var tables: [HandoverTables]
  private var nodesThatCountProbes: Set<Int> = []
  private var listeners: [Int32] = []
  private var descriptors: [Int32] = []

  private init(_ family: AddressFamily, _ namespaces: [TestNamespace]) throws {
    self.family = family
    serviceAddress = try #require(IPAddress(family == .ipv4 ? "192.0.2.200" : "fd00:2::200"))
    client = namespaces[0]
    nodes = Array(namespaces.dropFirst())
    tables = nodes.map { _ in HandoverTables() }
  }

  deinit { for descriptor in descriptors + listeners { close(descriptor) } }

  static func with(
    _ family: AddressFamily, _ body: @escaping @Sendable (HandoverNetwork) async throws -> Void
  ) async throws {
    try await TestNamespace.with(4) { namespaces in
      let network = try HandoverNetwork(family, namespaces)
      try await network.setUp()
      try await body(network)
    }
  }

  subscript(node: Int) -> TestNamespace { nodes[node - 1] }

  /// Returns the address of a node. The client is host 9.
  func address(of host: Int) -> String { (family == .ipv4 ? "10.0.0." : "fd00:1::") + "\(host)" }

  private func setUp() async throws {
    let (ip, length) = family == .ipv4 ? ("ip", "24") : ("ip6", "64 nodad")
    try await client.run(
      "sh", "-ec",
      """
      sysctl -qew net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0
      sysctl -qw net.ipv6.conf.default.accept_dad=0
      ip link add br0 address 02:00:00:00:00:09 type bridge mcast_snooping 0
      ip address add \(address(of: 9))/\(length) dev br0; ip link set br0 up
      """)
    for number in 1...nodes.count {
      let node = self[number]
      try await node.run("sysctl", "-qw", "net.ipv6.conf.default.accept_dad=0")
      try await TestNamespace.connect(
        (node, "eth0", "02:00:00:00:00:0\(number)"),
        (client, "node\(number)", "02:00:00:00:01:0\(number)"))
      try await client.ip("link", "set", "node\(number)", "master", "br0")
      let target = family == .ipv4 ? address(of: number) : "[\(address(of: number))]"
      try await node.run(
        "sh", "-ec",
        """
        ip address add \(address(of: number))/\(length) dev eth0
        ip route add default via \(address(of: 9))
        sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
        nft 'table \(ip) test {
          counter visits {}; counter related {}; counter routed {}
          chain arrival { type filter hook prerouting priority -160
            \(ip) daddr \(serviceAddress) counter name visits
            \(ip) daddr \(serviceAddress) ct state related counter name related; }
          chain services { type nat hook prerouting priority dstnat
            \(ip) daddr \(serviceAddress) tcp dport 80 dnat to \(target):8080; }
          chain routing { type filter hook forward priority 10; counter name routed; }
        }'
        """)
      let listener = try await makeSocket(in: node)
      listeners.append(listener)
      try #require(
        withSocketAddress(address(of: number), port: 8080) { bind(listener, $0, $1) } == 0)
      try #require(listen(listener, 16) == 0)
    }
    try await client.waitForCarrier("br0")
  }

  /// Points the client's route for the Service address at a node.
  func route(to node: Int) async throws {
    try await client.ip("route", "replace", "\(serviceAddress)", "via", address(of: node))
  }

  /// Returns each node's packet count for an nftables counter: `visits`, `related` or `routed`.
  func packetCounts(of counter: String) async throws -> [Int] {
    var counts: [Int] = []
    for node in nodes {
      let words = try await node.run(
        "nft", "list", "counter", family == .ipv4 ? "ip" : "ip6", "test", counter
      ).split(whereSeparator: \.isWhitespace)
      counts.append(
        try #require(words.drop { $0 != "packets" }.dropFirst().first.flatMap { Int($0) }))
    }
    return counts
  }

  // MARK: Rules

  /// Simulates a speaker restart by discarding the node's in-memory record of its nftables table.
  func restartSpeaker(on node: Int, lifetime: Duration = .seconds(60)) {
    tables[node - 1] = HandoverTables()
    tables[node - 1].elementLifetime = lifetime
  }

  /// Returns whether a speaker that starts on a node finds rules that still forward packets.
  func hasInheritedRules(on node: Int) async throws -> Bool {
    try await NetworkThread.run(name: "table", in: self[node].networkNamespace) { [family] in
      KernelRules.inheritance(of: [.handover]).forwardingFamilies == [family]
    }
  }

  /// Installs the handover rules for a chain of `members` on each node in `targets`, and returns the update results.
  @discardableResult
  func installRules(
    _ members: [Int], silent: [Int] = [], fallback: Int? = nil, on targets: [Int] = [1, 2, 3],
    now: ContinuousClock.Instant = .now
  ) async throws -> [WriteReport] {
    func member(_ node: Int) throws -> HandoverChain.Member {
      HandoverChain.Member(
        node: "node\(node)", address: try #require(IPAddress(address(of: node))),
        isSilent: silent.contains(node))
    }
    let chain = HandoverChain(
      try (members + silent).map(member), fallback: try fallback.map(member))
    var reports: [WriteReport] = []
    for node in targets {
      var rules = HandoverRules()
      rules.policies[serviceAddress] = chain.policy(of: try member(node))
      if nodesThatCountProbes.contains(node) { rules.probeDestinations = [serviceAddress] }
      let (table, report) = try await NetworkThread.run(
        name: "table", in: self[node].networkNamespace
      ) { [old = tables[node - 1], rules, link = try link(of: node)] in
        var (table, rules, report) = (old, rules, WriteReport())
        rules.setInterfaces(try NodeInterface.all(), links: [link.address])
        try table.write(rules, through: NetfilterSocket(), now: now, report: &report)
        return (table, report)
      }
      tables[node - 1] = table
      reports.append(report)
    }
    return reports
  }

  /// Returns a node's link.
  func link(of node: Int) throws -> LinkAddress {
    let address = try #require(IPAddress(address(of: node)))
    return try #require(LinkAddress(address, prefixLength: family == .ipv4 ? 24 : 64))
  }

  /// Makes a node count the probes for the Service, once ``installRules(_:silent:fallback:on:now:)`` is called.
  func expectProbes(on node: Int) { nodesThatCountProbes.insert(node) }

  func sendProbe(from sender: Int, to receiver: Int) async throws {
    let probe = HandoverProbe(via: try link(of: receiver).address, to: serviceAddress, port: 80)
    try await NetworkThread.run(name: "probe", in: self[sender].networkNamespace) { probe.send() }
  }

  func probeCount(on node: Int) async throws -> UInt64? {
    try await NetworkThread.run(name: "table", in: self[node].networkNamespace) {
      [destinations = [try link(of: node): serviceAddress]] in
      try HandoverTables.probeCounts(to: destinations, NetfilterSocket()).values.first
    }
  }

  // MARK: Connections

  /// Opens a connection to the Service through a node.
  func connect(through node: Int, from clientPort: UInt16? = nil) async throws -> Connection {
    try await route(to: node)
    let (descriptor, listener) = (try await makeSocket(in: client), listeners[node - 1])
    let port = clientPort ?? UInt16(20_000 + descriptors.count)
    descriptors.append(descriptor)
    var isOn: Int32 = 1
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
    try #require(withSocketAddress(address(of: 9), port: port) { bind(descriptor, $0, $1) } == 0)
    _ = withSocketAddress("\(serviceAddress)", port: 80) { Glibc.connect(descriptor, $0, $1) }
    let server = try await NetworkThread.run(name: "accept") {
      var event = pollfd(fd: listener, events: Int16(POLLIN), revents: 0)
      return poll(&event, 1, 30_000) == 1 ? accept(listener, nil, nil) : -1
    }
    try #require(server >= 0)
    descriptors.append(server)
    return Connection(clientSocket: descriptor, serverSocket: server, clientPort: port)
  }

  /// Sends a byte from the client.
  func send(on connection: Connection) throws {
    try #require(Glibc.send(connection.clientSocket, [UInt8(1)], 1, Int32(MSG_NOSIGNAL)) == 1)
  }

  /// Returns whether the client's byte or FIN reaches the server. Returns false if the client receives a reset first.
  func isDelivered(on connection: Connection) async throws -> Bool {
    try await NetworkThread.run(name: "receive") {
      var events = [connection.serverSocket, connection.clientSocket].map {
        pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
      }
      try #require(poll(&events, 2, 30_000) > 0)
      var byte: UInt8 = 0
      return events[0].revents != 0 && recv(connection.serverSocket, &byte, 1, 0) >= 0
    }
  }

  /// Returns whether a byte from the client reaches the server.
  func isAlive(_ connection: Connection) async throws -> Bool {
    try send(on: connection)
    return try await isDelivered(on: connection)
  }

  private func makeSocket(in namespace: TestNamespace) async throws -> Int32 {
    let domain = family == .ipv4 ? AF_INET : AF_INET6
    let type = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
    return try await NetworkThread.run(name: "socket", in: namespace.networkNamespace) {
      Glibc.socket(domain, Int32(type), 0)
    }
  }

  private func withSocketAddress(
    _ address: String, port: UInt16, _ body: (UnsafePointer<sockaddr>?, socklen_t) -> Int32
  ) -> Int32 {
    var (hints, result): (addrinfo, UnsafeMutablePointer<addrinfo>?) = (addrinfo(), nil)
    hints.ai_flags = AI_NUMERICHOST
    guard getaddrinfo(address, "\(port)", &hints, &result) == 0, let result else { return -1 }
    defer { freeaddrinfo(result) }
    return body(result.pointee.ai_addr, result.pointee.ai_addrlen)
  }
}
