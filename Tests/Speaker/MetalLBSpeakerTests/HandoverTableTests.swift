import Announcement
import Glibc
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests the connection handover rules with real packets.
@Suite(
  .tags(.namespaces), .timeLimit(.minutes(2)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct HandoverTableTests {
  /// A script that sends crafted packets. `CLIENT SERVICE ack TTL…` sends a stray ACK with each TTL and waits for its
  /// reset. `CLIENT SERVICE closed` sends a stray ACK to a port without a DNAT rule. `CLIENT SERVICE icmp PORT` reports
  /// that a packet to the client's port was too big.
  private static let injectionScript = """
    import socket, struct, sys
    client, service, kind, *numbers = sys.argv[1:]
    six = ":" in client
    family = socket.AF_INET6 if six else socket.AF_INET
    source, target = socket.inet_pton(family, client), socket.inet_pton(family, service)
    def checksum(data):
      total = sum(struct.unpack(f"!{len(data) // 2}H", data))
      while total >> 16: total = (total & 0xffff) + (total >> 16)
      return struct.pack("!H", total ^ 0xffff)
    def ack(port, to): return struct.pack("!HHIIHHHH", port, to, 1, 1, 0x5010, 1000, 0, 0)
    if kind == "icmp":
      raw = socket.socket(family, socket.SOCK_RAW, 58 if six else 1)
      header = struct.pack("!IHBB", 6 << 28, 1460, 6, 64) if six else struct.pack("!HHIBBH", 0x4500, 1500, 0x4000, 64, 6, 0)
      rest = struct.pack("!I", 1400) + header + target + source + ack(80, int(numbers[0]))
      raw.sendto(b"\\2\\0\\0\\0" + rest if six else b"\\3\\4" + checksum(b"\\3\\4" + rest) + rest, (service, 0))
      sys.exit()
    raw = socket.socket(family, socket.SOCK_RAW, 6)
    raw.settimeout(30)
    for ttl in map(int, numbers or [64]):
      raw.setsockopt(*((41, socket.IPV6_UNICAST_HOPS) if six else (0, socket.IP_TTL)), ttl)
      segment = ack(30000 + ttl, 80 if numbers else 81)
      raw.sendto(segment[:16] + checksum(source + target + b"\\0\\6\\0\\24" + segment) + segment[18:], (service, 0))
      while numbers:
        reply = raw.recv(99)[0 if six else 20:]
        if reply[2:4] == segment[:2] and reply[13] & 4: break
    """

  private func inject(_ arguments: [String], into network: HandoverNetwork) async throws {
    try await TestProcess.run(
      "ip",
      ["netns", "exec", network.client.name, "python3", "-c", Self.injectionScript]
        + [network.address(of: 9), "\(network.serviceAddress)"] + arguments)
  }

  private func waitForCounts(
    of counter: String, _ expected: [Int], in network: HandoverNetwork
  ) async throws {
    while try await network.packetCounts(of: counter) != expected { try Task.checkCancellation() }
  }

  @Test(arguments: AddressFamily.allCases)
  func `Connections survive a move to any node, and are reset without the rules`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      try await network.installRules([1, 2, 3])
      var connections: [HandoverNetwork.Connection] = []
      for node in 1...3 { connections.append(try await network.connect(through: node)) }
      #expect(try await network.installRules([1, 2, 3]).map(\.forwardedPackets) == [0, 0, 0])
      for node in 1...3 {
        try await network.route(to: node)
        for connection in connections { #expect(try await network.isAlive(connection)) }
      }
      #expect(try await network.installRules([1, 2, 3]).allSatisfy { $0.forwardedPackets > 0 })
      let interfaces = try await NetworkThread.run(name: "links", in: network[2].networkNamespace) {
        try NetworkInterface.all()
      }
      let own = try #require(IPAddress(network.address(of: 2)))
      let links = [LinkAddress](
        interfaces: interfaces, nodeAddresses: [own], serviceAddresses: [own])
      #expect(links.map(\.address) == [own])
      let (held, withoutClient) = try await NetworkThread.run(
        name: "count", in: network[2].networkNamespace
      ) {
        var counter = ConnectionCounter()
        try NetfilterSocket().forEachTranslatedConnection {
          counter.add(from: $0.source, to: $0.destination)
        }
        return (
          try counter.externalConnectionCounts(links: links),
          counter.connectionCounts(excluding: { "\($0)".hasSuffix("9") })
        )
      }
      #expect(held == [network.serviceAddress: 1])
      #expect(withoutClient.isEmpty)

      shutdown(connections[1].clientSocket, Int32(SHUT_WR))
      #expect(try await network.isDelivered(on: connections[1]))
      try await network.installRules([3])
      #expect(try await !network.isAlive(connections[0]))
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A stray ACK visits each node at most once, whatever its TTL, and is reset`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      try await network.installRules([1, 2, 3])
      try await network.route(to: 2)
      try await inject(["ack", "1", "64", "128", "221", "255"], into: network)
      #expect(try await network.packetCounts(of: "visits") == [5, 5, 5])
      for node in [1, 2] {
        let entries = try await network[node].run(
          "cat", "/proc/sys/net/netfilter/nf_conntrack_count")
        #expect(entries == "0\n")
      }

      // One of these TTLs is the tag of node 3, which is then skipped.
      let (tags, expired) = (HandoverPolicy.tags, HandoverPolicy.expiredTags)
      try await inject(["ack"] + (Array(expired) + tags).map { "\($0)" }, into: network)
      #expect(
        try await network.packetCounts(of: "visits")
          == [5, 5 + expired.count + tags.count, 5 + tags.count - 1])
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A packet that no node translates is not routed back`(family: AddressFamily) async throws {
    try await HandoverNetwork.with(family) { network in
      try await network.installRules([1, 2, 3])
      try await network.route(to: 3)
      try await inject(["closed"], into: network)
      try await waitForCounts(of: "visits", [1, 1, 1], in: network)
      #expect(try await network.packetCounts(of: "routed") == [0, 0, 0])
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A packet-too-big error reaches the node that has the connection`(family: AddressFamily)
    async throws
  {
    try await HandoverNetwork.with(family) { network in
      try await network.installRules([1, 2, 3])
      let connection = try await network.connect(through: 3)
      try await network.route(to: 2)
      try await inject(["icmp", "\(connection.clientPort)"], into: network)
      try await waitForCounts(of: "related", [0, 0, 1], in: network)
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A silent node's connections stall when its MAC address changes and then recover`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      let connection = try await network.connect(through: 1)
      try await network.installRules([2], silent: [1])
      try await network.route(to: 2)
      #expect(try await network.isAlive(connection))

      try await network[1].ip("link", "set", "eth0", "address", "02:00:00:00:00:77")
      let visits = try await network.packetCounts(of: "visits")
      try network.send(on: connection)
      while try await network.packetCounts(of: "visits")[1] == visits[1] {
        try Task.checkCancellation()
      }
      // This datagram stands in for a gossip message. Node 1 has to resolve node 2's address, so node 2 learns node 1's
      // new MAC address.
      try await network[1].run("bash", "-c", "echo >/dev/udp/\(network.address(of: 2))/7946")
      #expect(try await network.isDelivered(on: connection))
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `The rules survive changes, renewal, a restart and a flush, and expire without a speaker`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      let table = "\(family == .ipv4 ? "ip" : "ip6") \(HandoverTable.name)"
      func listing() async throws -> String {
        try await network[2].run("nft", "list table \(table)")
      }
      let connection = try await network.connect(through: 1)
      try await network.installRules([2, 3])
      var reports = try await network.installRules([1, 2])
      try await network.route(to: 2)
      #expect(try await network.isAlive(connection))
      reports += try await network.installRules([1, 2], now: .now + .seconds(20))
      #expect(try await network.isAlive(connection))
      // The table was updated in place, and the first policy was removed.
      let rules = try await listing()
      #expect(rules.contains("policy-2") && !rules.contains("policy-1"))

      network.restartSpeaker(on: 2)
      #expect(try await network.hasInheritedRules(on: 2))
      reports += try await network.installRules([1, 2])
      #expect(try await !network.hasInheritedRules(on: 2))
      #expect(try await network.isAlive(connection))
      #expect(!reports.contains { $0.wasRestored })

      try await network[2].run("nft", "flush table \(table)")
      #expect(try await network.installRules([1, 2]).map(\.wasRestored) == [false, true, false])
      #expect(try await network.isAlive(connection))

      network.restartSpeaker(on: 2, lifetime: .milliseconds(50))
      try await network.installRules([1, 2])
      while try await listing().contains("\(network.serviceAddress)") {
        try Task.checkCancellation()
      }
      #expect(try await !network.isAlive(connection))
      network.restartSpeaker(on: 2)
      #expect(try await !network.hasInheritedRules(on: 2))
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A node with a bridge does not forward a flooded frame again`(family: AddressFamily)
    async throws
  {
    try await HandoverNetwork.with(family) { network in
      try await network[1].run(
        "sh", "-ec",
        """
        ip address flush dev eth0
        ip link add br0 address 02:00:00:00:00:01 up type bridge mcast_snooping 0
        ip link set eth0 master br0
        ip address add \(network.address(of: 1))/\(family == .ipv4 ? "24" : "64 nodad") dev br0
        """)
      try await network[1].waitForCarrier("br0")
      // No port has this MAC address, so the frames for node 3 are flooded.
      try await network[2].ip(
        "neighbor", "replace", network.address(of: 3), "lladdr", "02:00:00:00:00:77", "dev", "eth0")
      try await network.installRules([1, 2, 3])
      try await network.route(to: 1)
      try await inject(["closed"], into: network)
      let hasBridgeNetfilter = access("/proc/sys/net/bridge", F_OK) == 0
      try await waitForCounts(of: "visits", [hasBridgeNetfilter ? 2 : 1, 1, 0], in: network)
      #expect(try await network.installRules([1, 2, 3]).map(\.forwardedPackets) == [1, 1, 0])
    }
  }
}
