import Announcement
import Glibc
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import NodeRules
import Testing

@testable import MetalLBSpeaker

/// Tests the connection handover rules with real packets.
@Suite(
  .tags(.namespaces), .timeLimit(.minutes(2)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct HandoverTableTests {
  /// A script that sends crafted packets. `CLIENT SERVICE ack TTL…` sends a stray ACK with each TTL and waits for its
  /// reset. `CLIENT SERVICE closed` sends a stray ACK to a port without a DNAT rule. `CLIENT SERVICE icmp PORT` reports
  /// that a packet to the client's port was too big. `CLIENT SERVICE window PORT` sends an ACK from that port whose
  /// sequence number is beyond the window.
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
    if kind == "window":
      # One of the two is ahead of the window. The acknowledgment numbers are arbitrary.
      for sequence in 1, 1 << 31:
        segment = struct.pack("!HHIIHHHH", int(numbers[0]), 80, sequence, 1, 0x5010, 1000, 0, 0)
        raw.sendto(segment[:16] + checksum(source + target + b"\\0\\6\\0\\24" + segment) + segment[18:], (service, 0))
      sys.exit()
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
        try NodeInterface.all()
      }
      let own = try #require(IPAddress(network.address(of: 2)))
      var node = NodeState()
      node.addresses = [own]
      let links = HandoverLinks(interfaces: interfaces, node: node, serviceAddresses: [own])
      #expect(links.links.map(\.address) == [own])
      let scan = ConnectionScan(addresses: [network.serviceAddress], network: links)
      let held = try await NetworkThread.run(name: "count", in: network[2].networkNamespace) {
        try scan.run().counts
      }
      #expect(held == [network.serviceAddress: 1])

      shutdown(connections[1].clientSocket, Int32(SHUT_WR))
      #expect(try await network.isDelivered(on: connections[1]))
      try await network.installRules([3])
      #expect(try await !network.isAlive(connections[0]))
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A stray ACK passes through the chain at most once, whatever its TTL, and is reset`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      try await network.installRules([1, 2, 3])
      try await network.route(to: 2)
      try await inject(["ack", "1", "64", "128", "221", "255"], into: network)
      #expect(try await network.packetCounts(of: "visits") == [5, 10, 5])
      for node in [1, 3] {
        let entries = try await network[node].run(
          "cat", "/proc/sys/net/netfilter/nf_conntrack_count")
        #expect(entries == "0\n")
      }

      // Three of these TTLs are the tags of the nodes, and each such packet ends at that node.
      let (tags, expired) = (HandoverPolicy.tags, HandoverPolicy.expiredTags)
      try await inject(["ack"] + (Array(expired) + tags).map { "\($0)" }, into: network)
      #expect(
        try await network.packetCounts(of: "visits")
          == [5 + 1, 10 + expired.count + tags.count + 1, 5 + tags.count])
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A connection survives the loss of its conntrack entry, as it does without handover`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      try await network.installRules([1, 2, 3])
      let connection = try await network.connect(through: 1)
      try await network[1].run("conntrack", "--flush")
      #expect(try await network.isAlive(connection))
    }
  }

  /// Most network plugins put a Pod behind a bridge, or behind a veth device without a subnet.
  @Test(arguments: AddressFamily.allCases, [false, true])
  func `A segment from the node's own Pod is not forwarded`(family: AddressFamily, hasBridge: Bool)
    async throws
  {
    try await HandoverNetwork.with(family) { network in
      let (gateway, pod) =
        family == .ipv4 ? ("10.244.1.1", "10.244.1.2") : ("fd00:f::1", "fd00:f::2")
      let (subnet, host) = family == .ipv4 ? ("24", "32") : ("64 nodad", "128 nodad")
      // Node 3 stands in for the Pod.
      try await TestNamespace.connect(
        (network[1], "pod", "02:00:00:00:02:01"), (network[3], "node", "02:00:00:00:02:02"))
      let bridged =
        "ip link add cni0 up type bridge mcast_snooping 0; ip link set pod master cni0; ip address add \(gateway)/\(subnet) dev cni0"
      let routed = "ip address add \(gateway)/\(host) dev pod; ip route add \(pod) dev pod"
      try await network[1].run("sh", "-ec", hasBridge ? bridged : routed)
      if hasBridge { try await network[1].waitForCarrier("cni0") }
      try await network[3].run(
        "sh", "-ec",
        "nft flush ruleset; ip address add \(pod)/\(subnet) dev node; ip route add \(network.serviceAddress) via \(gateway)"
      )
      try await network.installRules([1, 2], on: [1, 2])
      // The script returns once the segment has been reset.
      try await network[3].run(
        "python3", "-c", Self.injectionScript, pod, "\(network.serviceAddress)", "ack", "64")
      #expect(
        try await network.installRules([1, 2], on: [1, 2]).map(\.forwardedPackets) == [0, 0])
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A packet that no node translates is not routed back`(family: AddressFamily) async throws {
    try await HandoverNetwork.with(family) { network in
      try await network.installRules([1, 2, 3])
      try await network.route(to: 3)
      try await inject(["closed"], into: network)
      try await waitForCounts(of: "visits", [1, 1, 2], in: network)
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
  func `A connection is not reset while the nodes disagree whether its node is silent`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      let connection = try await network.connect(through: 1)
      try await network.installRules([1, 2, 3], on: [1, 3])
      try await network.installRules([2, 3], silent: [1], on: [2])
      try await network.route(to: 2)
      try network.send(on: connection)
      while try await network.packetCounts(of: "visits")[2] == 0 { try Task.checkCancellation() }
      try await network.installRules([1, 2, 3])
      #expect(try await network.isDelivered(on: connection))
    }
  }

  @Test(arguments: AddressFamily.allCases, [2, 3])
  func `A connection survives if another node has a TIME_WAIT entry for its port`(
    family: AddressFamily, origin: Int
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      // The server closes first, so that the client can reuse the port.
      let closed = try await network.connect(through: origin == 2 ? 2 : 1)
      shutdown(closed.serverSocket, Int32(SHUT_WR))
      while try await !network.client.run("ss", "-tn").contains("CLOSE-WAIT") {}
      shutdown(closed.clientSocket, Int32(SHUT_WR))
      while try await !network.client.run("ss", "-Htn", "state", "last-ack").isEmpty {}
      // The initial sequence number grows with time, and has to be beyond the window of the closed connection.
      try await Task.sleep(for: .milliseconds(100))

      // With origin 3, the entry is on a node in the middle of the packet's path.
      let connection = try await network.connect(
        through: origin == 2 ? 1 : 2, from: closed.clientPort)
      try await network.installRules([1, 2, 3])
      try await network.route(to: origin)
      #expect(try await network.isAlive(connection))
    }
  }

  @Test(arguments: AddressFamily.allCases, [1, 2])
  func `No node resets a connection for a segment that is out of its window`(
    family: AddressFamily, origin: Int
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      let connection = try await network.connect(through: 1)
      try await network.installRules([1, 2, 3])
      try await network.route(to: origin)
      try await inject(["window", "\(connection.clientPort)"], into: network)
      while try await network.packetCounts(of: "visits")[2] == 0 { try Task.checkCancellation() }
      // A node that accepted the segment would have created an entry, and its listener would have sent a reset.
      for node in [2, 3] {
        let entries = try await network[node].run(
          "cat", "/proc/sys/net/netfilter/nf_conntrack_count")
        #expect(entries == "0\n")
      }
      #expect(try await network.isAlive(connection))
    }
  }

  @Test(arguments: AddressFamily.allCases, [false, true])
  func `Connections survive on a node without a speaker`(family: AddressFamily, hasRules: Bool)
    async throws
  {
    try await HandoverNetwork.with(family) { network in
      var connections: [HandoverNetwork.Connection] = []
      for node in 1...3 { connections.append(try await network.connect(through: node)) }
      if hasRules { try await network.installRules([1, 2, 3], on: [1]) }
      try await network.installRules([2, 3], fallback: 1, on: [2, 3])
      for node in 2...3 {
        try await network.route(to: node)
        for connection in connections { #expect(try await network.isAlive(connection)) }
      }
      try await inject(["ack", "64"], into: network)
      shutdown(connections[0].clientSocket, Int32(SHUT_WR))
      #expect(try await network.isDelivered(on: connections[0]))
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `A probe is counted unless it is filtered, or translated before netfilter`(
    family: AddressFamily
  ) async throws {
    try await HandoverNetwork.with(family) { network in
      network.expectProbes(on: 2)
      try await network.installRules([])
      try await network.sendProbe(from: 1, to: 2)
      while try await network.probeCount(on: 2) != 1 { try Task.checkCancellation() }
      #expect(try await network.packetCounts(of: "visits") == [0, 1, 0])
      #expect(try await network.packetCounts(of: "routed") == [0, 0, 0])

      let ip = family == .ipv4 ? "ip" : "ip6"
      // Like a hypervisor, this chain accepts only the sender's own addresses and those of Services.
      try await network[2].run(
        "nft",
        """
        table netdev filter { chain ingress { type filter hook ingress device eth0 priority 0
          meta l4proto tcp \(ip) saddr != { \(network.address(of: 1)), \(network.serviceAddress) } counter drop; }; }
        """)
      try await network.sendProbe(from: 1, to: 2)
      while try await !network[2].run("nft", "list table netdev filter").contains("packets 1") {
        try #require(try await network.probeCount(on: 2) == 1)
      }
      try await network[2].run("nft", "delete table netdev filter")

      // Like Cilium, this chain rewrites the destination at the interface.
      try await network[2].run(
        "nft",
        """
        table netdev proxy { chain ingress { type filter hook ingress device eth0 priority 0
          \(ip) daddr \(network.serviceAddress) \(ip) daddr set \(network.address(of: 2)) counter; }; }
        """)
      try await network.sendProbe(from: 1, to: 2)
      while try await !network[2].run("nft", "list table netdev proxy").contains("packets 1") {}
      #expect(try await network.probeCount(on: 2) == 1)
    }
  }

  @Test func `Only the strict reverse path filters of a firewall are detected`() async throws {
    let nft = "nft add rule inet firewall prerouting"
    let cases: [(command: String, families: Set<AddressFamily>)] = [
      ("\(nft) fib saddr . iif oif missing drop", [.ipv4, .ipv6]),
      ("\(nft) fib saddr . iif oif exists accept", [.ipv4, .ipv6]),
      ("\(nft) meta nfproto ipv6 fib saddr . mark . iif oif missing drop", [.ipv6]),
      ("\(nft) meta nfproto ipv6 fib saddr . mark oif missing drop", []),
      ("\(nft) fib saddr . iif type local drop", []),
      ("\(nft) meta mark 4 fib saddr . iif oif missing drop", []),
      ("iptables-nft -t raw -A PREROUTING -m mark --mark 4/4 -m rpfilter --invert -j DROP", []),
      ("iptables-nft -t raw -A PREROUTING -m rpfilter --invert -j DROP", [.ipv4]),
      ("ip6tables-nft -t raw -A PREROUTING -m rpfilter --invert -j DROP", [.ipv6]),
      ("ip6tables-nft -t raw -A PREROUTING -m rpfilter --loose --invert -j DROP", []),
    ]
    try await HandoverNetwork.with(.ipv4) { network in
      for (command, expected) in cases {
        try await network[1].run(
          "nft",
          "flush ruleset; table inet firewall { chain prerouting { type filter hook prerouting priority 10; }; }"
        )
        try await network[1].run("sh", "-c", command)
        let families = try await NetworkThread.run(name: "rules", in: network[1].networkNamespace) {
          try NetfilterSocket().reversePathFilterFamilies()
        }
        #expect(families == expected, "\(command)")
      }
    }
  }

  @Test func `Strict reverse path filtering is detected if clients use another interface`()
    async throws
  {
    try await HandoverNetwork.with(.ipv4) { network in
      let (link, service) = (try network.link(of: 1), network.serviceAddress)
      let client = try #require(IPAddress("198.51.100.7"))
      typealias Links = [LinkAddress: ConnectionScan.AddressPair]
      func scan(previous: Links = [:], of addresses: [IPAddress] = []) async throws
        -> ConnectionScan.Result
      {
        try await NetworkThread.run(name: "routes", in: network[1].networkNamespace) {
          var node = NodeState()
          node.addresses = [link.address]
          let links = HandoverLinks(
            interfaces: try NodeInterface.all(), node: node, serviceAddresses: addresses)
          return try ConnectionScan(
            addresses: [service], network: links, filteredLinks: previous,
            looksForStrictFilter: true
          ).run()
        }
      }
      func filteredLinks() async throws -> Links {
        try await scan(previous: [link: .init(client: client, service: service)]).filteredLinks
      }
      try await network[1].run(
        "sysctl", "-qw", "net.ipv4.conf.all.rp_filter=1", "net.ipv4.conf.eth0.rp_filter=0")
      #expect(try await filteredLinks().isEmpty)

      try await network[1].run(
        "sh", "-ec",
        """
        ip link add eth1 up type veth peer name router; ip link set router up
        ip address add 10.0.1.1/24 dev eth1
        ip route add 198.51.100.0/24 via 10.0.1.9
        """)
      #expect(try await Array(filteredLinks().keys) == [link])

      try await network[1].run("sysctl", "-qw", "net.ipv4.conf.eth0.rp_filter=2")
      #expect(try await filteredLinks().isEmpty)

      // The default route shows where the clients of a routed address are, before any has connected.
      func withoutClients() async throws -> (isStrict: Bool, isFiltered: Bool) {
        let result = try await scan(of: [service])
        return (result.hasStrictFilter, !result.filteredLinks.isEmpty)
      }
      #expect(try await withoutClients() == (false, false))
      try await network[1].run("sysctl", "-qw", "net.ipv4.conf.eth0.rp_filter=1")
      #expect(try await withoutClients() == (true, false))
      try await network[1].ip("route", "replace", "default", "via", "10.0.1.9")
      #expect(try await withoutClients() == (true, true))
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
      reports += try await network.installRules([1, 2], now: .now + HandoverTable.renewalInterval)
      #expect(try await network.isAlive(connection))
      // The table was updated in place, and the first policy was removed.
      let rules = try await listing()
      #expect(rules.ranges(of: "chain policy-").count == 1)

      network.restartSpeaker(on: 2)
      #expect(try await network.hasInheritedRules(on: 2))
      reports += try await network.installRules([1, 2])
      #expect(try await network.isAlive(connection))
      #expect(reports.allSatisfy { $0.restoredTables.isEmpty })

      try await network[2].run("nft", "flush table \(table)")
      #expect(try await network.installRules([1, 2]).map(\.restoredTables) == [[], [table], []])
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

  @Test func `A table at rest is committed once a minute`() async throws {
    try await HandoverNetwork.with(.ipv4) { network in
      func generation() async throws -> UInt32 {
        try await NetworkThread.run(name: "table", in: network[2].networkNamespace) {
          try NetfilterSocket().generation()
        }
      }
      let start = ContinuousClock.now
      try await network.installRules([1, 2], on: [2], now: start)
      let first = try await generation()
      for check in 1...6 {
        let now = start + PathVerifier.intervals.upperBound * check
        try await network.installRules([1, 2], on: [2], now: now)
      }
      #expect(try await generation() - first == 3)
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `Saved rules load at boot`(family: AddressFamily) async throws {
    try await HandoverNetwork.with(family) { network in
      try await network[1].ip("link", "add", "cni0", "up", "type", "bridge")
      network.expectProbes(on: 1)
      try await network.installRules([1, 2, 3])
      for node in 1...3 { try await network[node].expectSavedRulesToLoadAtBoot() }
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
