import NamespaceTesting
import NetworkAddresses
import Testing

@testable import LinuxNetwork

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(1)))
struct NetfilterSocketTests {
  private static let tableName = "trial"

  /// A transaction with every kind of expression, set and chain.
  private var fullTransaction: NetfilterTransaction {
    var transaction = NetfilterTransaction(table: Self.tableName)
    transaction.addTable()
    transaction.add(NetfilterSet(name: "hosts", keyFields: [.ipv4Address], timeout: .seconds(60)))
    transaction.add(
      NetfilterSet(
        name: "ports", keyFields: [.ipv6Address, .transportProtocol, .port], timeout: .seconds(60)))
    transaction.add(
      NetfilterSet(
        name: "sources", keyFields: [.ipv4Address, .ipv4Address], timeout: .seconds(60),
        hasIntervals: true))
    transaction.add(
      NetfilterChain(name: "entry", hook: .init(.filter, .prerouting, priority: -95)))
    transaction.add(NetfilterChain(name: "echo", hook: .init(.nat, .output, priority: -105)))
    transaction.add(NetfilterChain(name: "refusal"))
    transaction.addRule(
      NetfilterExpression.matchFamily(.ipv6) + [
        .load(.connectionState), .mask(.hostOrder(8)), .compare(.hostOrder(0), isEqual: false),
        .load(.destination(.ipv6)), .load(.transportProtocol, at: 16),
        .load(.transportHeader(offset: 2, length: 2), at: 20),
        .lookup(set: "ports", isContained: false), .verdict(.goto(chain: "refusal")),
      ], to: "entry")
    transaction.addRule(
      NetfilterExpression.matchFamily(.ipv4) + [
        .load(.destination(.ipv4)), .load(.source(.ipv4), at: 4), .lookup(set: "sources"),
        .verdict(.drop),
      ], to: "entry")
    transaction.addRule(
      NetfilterExpression.matchFamily(.ipv4) + [
        .load(.destination(.ipv4)), .lookup(set: "hosts"), .redirect,
      ], to: "echo")
    transaction.addRule(
      [.load(.destinationAddressType), .compare(.hostOrder(2)), .verdict(.return)], to: "refusal")
    transaction.addRule(
      [.load(.transportProtocol), .compare([6]), .reject(.tcpReset)], to: "refusal")
    transaction.addRule(
      [.load(.transportProtocol), .compare([17]), .reject(.portUnreachable)], to: "refusal")
    transaction.add([NetfilterElement([192, 0, 2, 1])], to: "hosts")
    transaction.add(
      [NetfilterElement(Array(repeating: 0, count: 15) + [1, 6, 0, 0, 0, 0, 80, 0, 0])], to: "ports"
    )
    transaction.add(
      [NetfilterElement([192, 0, 2, 1, 10, 0, 0, 0], through: [192, 0, 2, 1, 10, 255, 255, 255])],
      to: "sources")
    return transaction
  }

  private func withSocket<Value: Sendable>(
    in namespace: TestNamespace,
    _ body: @escaping @Sendable (borrowing NetfilterSocket) throws -> Value
  ) async throws -> Value {
    try await NetworkThread.run(name: "nftables", in: namespace.networkNamespace) {
      try body(try NetfilterSocket())
    }
  }

  @Test func `nft lists every kind of rule and set as intended`() async throws {
    try await TestNamespace.with { namespaces in
      let transaction = fullTransaction
      try await withSocket(in: namespaces[0]) { try $0.commit(transaction) }
      let text = try await namespaces[0].run("nft", "-n", "list", "table", "inet", Self.tableName)
      for line in [
        "type ipv4_addr", "type ipv6_addr . inet_proto . inet_service",
        "type ipv4_addr . ipv4_addr", "flags interval,timeout", "timeout 60s",
        "type filter hook prerouting priority -95; policy accept;",
        "type nat hook output priority -105; policy accept;",
        "ct state 0x8 ip6 daddr . meta l4proto . th dport != @ports goto refusal",
        "ip daddr . ip saddr @sources drop", "ip daddr @hosts redirect", "fib daddr type 2 return",
        "meta l4proto 6 reject with tcp reset", "meta l4proto 17 reject",
        "192.0.2.1 . 10.0.0.0/8", "::1 . 6 . 80",
      ] {
        #expect(text.contains(line), "\(line) in \(text)")
      }
    }
  }

  @Test func `A transaction whose last command fails changes nothing`() async throws {
    try await TestNamespace.with { namespaces in
      var transaction = fullTransaction
      transaction.remove([NetfilterElement([192, 0, 2, 9])], from: "hosts")
      let rejected = transaction
      let error = try await withSocket(in: namespaces[0]) { socket in
        #expect(throws: LinuxError.self) { try socket.commit(rejected) }
      }
      #expect(error?.isNotFound == true)
      #expect(error?.operation == "nftables: remove elements from set hosts")
      #expect(try await withSocket(in: namespaces[0]) { try $0.ruleCount(in: Self.tableName) } == 0)
    }
  }

  @Test func `Elements can be listed, and renewed by removing and adding them in one transaction`()
    async throws
  {
    try await TestNamespace.with { namespaces in
      let transaction = fullTransaction
      // Use enough elements to need several messages and several datagrams.
      let elements = (0..<5000).map { NetfilterElement([10, 1, UInt8($0 / 256), UInt8($0 % 256)]) }
      try await withSocket(in: namespaces[0]) { socket in
        try socket.commit(transaction)
        var addition = NetfilterTransaction(table: Self.tableName)
        addition.add(elements, to: "hosts")
        try socket.commit(addition)
        var renewal = NetfilterTransaction(table: Self.tableName)
        renewal.remove(elements, from: "hosts")
        renewal.add(elements, to: "hosts")
        try socket.commit(renewal)
      }
      // The listing is briefly inconsistent while the kernel resizes the set.
      try await TestProcess.waitUntil("all elements are listed once") {
        let keys = try await withSocket(in: namespaces[0]) {
          try $0.keys(of: "hosts", in: Self.tableName)
        }
        return keys.count == 5001 && Set(keys) == Set(elements.map(\.key) + [[192, 0, 2, 1]])
      }
      let range = NetfilterElement(
        [192, 0, 2, 1, 10, 0, 0, 0], through: [192, 0, 2, 1, 10, 255, 255, 255])
      try await withSocket(in: namespaces[0]) { socket in
        var renewal = NetfilterTransaction(table: Self.tableName)
        renewal.remove([range], from: "sources")
        renewal.add([range], to: "sources")
        try socket.commit(renewal)
      }
    }
  }

  @Test func `Only unreplied connections are listed, and they can be deleted individually`()
    async throws
  {
    try await TestNamespace.with(2) { namespaces in
      let (node, client) = (namespaces[0], namespaces[1])
      try await TestNamespace.connect(
        (node, "eth0", "02:00:00:00:00:01"), (client, "eth0", "02:00:00:00:00:02"))
      for (namespace, host) in [(node, 1), (client, 2)] {
        try await namespace.ip("addr", "add", "10.0.0.\(host)/24", "dev", "eth0")
        try await namespace.ip("addr", "add", "fd00:1::\(host)/64", "dev", "eth0", "nodad")
      }
      // A rule that matches on connection state enables connection tracking.
      try await node.run(
        "nft",
        """
        table inet tracking {
          chain entry { type filter hook prerouting priority 0; ct state invalid accept; }
        }
        """)
      try await node.run(
        "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
      try await node.ip("link", "add", "nowhere", "type", "veth", "peer", "name", "end")
      for interface in ["nowhere", "end"] { try await node.ip("link", "set", interface, "up") }
      for network in ["192.0.2.0/24", "fd00:2::/64"] {
        try await node.ip("route", "add", network, "dev", "nowhere")
      }
      try await client.ip("route", "add", "192.0.2.0/24", "via", "10.0.0.1")
      try await client.ip("route", "add", "fd00:2::/64", "via", "fd00:1::1")
      try await client.run("python3", "-c", Self.connectionScript)

      func list() async throws -> [RestartableConnection] {
        try await withSocket(in: node) {
          try $0.restartableConnections(isTranslated: false) { _ in true }
        }
      }
      func summary(_ connections: [RestartableConnection]) -> Set<String> {
        Set(
          connections.map {
            let address = IPAddress(bytes: $0.destination)?.description ?? "?"
            return
              "\(address) \($0.isEchoRequest ? "echo" : "\($0.transportProtocol)/\($0.destinationPort ?? 0)")"
          })
      }
      let all = try await list()
      #expect(
        summary(all) == ["192.0.2.1 echo", "fd00:2::1 echo", "192.0.2.1 17/53", "fd00:2::1 6/80"])
      let datagrams = all.filter { $0.destinationPort == 53 }
      try await withSocket(in: node) { try $0.deleteConnections(datagrams) }
      #expect(try await summary(list()) == ["192.0.2.1 echo", "fd00:2::1 echo", "fd00:2::1 6/80"])
      // Deleting an entry that no longer exists is not an error.
      try await withSocket(in: node) { try $0.deleteConnections(all) }
      #expect(try await list().isEmpty)
    }
  }

  /// A script that starts five connections, of which only the second gets a reply from the node.
  private static let connectionScript = """
    import socket
    def send(kind, protocol, address, message=None):
      link = socket.socket(socket.AF_INET6 if ":" in address[0] else socket.AF_INET, kind, protocol)
      link.setblocking(False)
      try: link.sendto(message, address) if message else link.connect(address)
      except BlockingIOError: pass
      return link
    echo = bytes([8, 0, 0xf7, 0xfd, 0, 1, 0, 1])
    links = [
      send(socket.SOCK_RAW, 1, ("192.0.2.1", 0), echo),
      send(socket.SOCK_RAW, 1, ("10.0.0.1", 0), echo),
      send(socket.SOCK_RAW, 58, ("fd00:2::1", 0), bytes([128, 0, 0, 0, 0, 1, 0, 1])),
      send(socket.SOCK_DGRAM, 0, ("192.0.2.1", 53), b"x"),
      send(socket.SOCK_STREAM, 0, ("fd00:2::1", 80)),
    ]
    """

  @Test func `Chains and rules that drop forwarded packets are found`() async throws {
    try await TestNamespace.with { namespaces in
      try await namespaces[0].run(
        "nft",
        """
        table ip filter {
          chain FORWARD { type filter hook forward priority 0; policy drop; tcp dport 80 accept; }
          chain INPUT { type filter hook input priority 0; policy drop; }
        }
        table inet guard {
          chain entry {
            type filter hook prerouting priority -300;
            ip daddr 192.0.2.1 drop
            ip6 daddr fd00::1 tcp dport 80 reject
            ip daddr 192.0.2.2 accept
          }
        }
        """)
      let chains = try await withSocket(in: namespaces[0]) { try $0.droppingChains() }
      #expect(
        Set(chains.map(\.description)) == ["ip filter FORWARD", "inet guard entry"], "\(chains)")
      #expect(chains.first { $0.name == "FORWARD" }?.matchedValues == nil)
      let compared = chains.filter { $0.name == "entry" }.compactMap(\.matchedValues)
      #expect(compared.count == 2)
      #expect(compared.contains { $0.contains([192, 0, 2, 1]) })
      #expect(compared.contains { $0.contains([0xfd, 0] + Array(repeating: 0, count: 13) + [1]) })
    }
  }

  @Test func `Flushing the ruleset removes the rules and changes the generation`()
    async throws
  {
    try await TestNamespace.with { namespaces in
      let transaction = fullTransaction
      let (rules, generation) = try await withSocket(in: namespaces[0]) { socket in
        try socket.commit(transaction)
        return (try socket.ruleCount(in: Self.tableName), try socket.generation())
      }
      #expect(rules == 6)
      #expect(try await withSocket(in: namespaces[0]) { try $0.generation() } == generation)
      try await namespaces[0].run("nft", "flush", "ruleset")
      #expect(try await withSocket(in: namespaces[0]) { try $0.generation() } != generation)
      #expect(try await withSocket(in: namespaces[0]) { try $0.ruleCount(in: Self.tableName) } == 0)
      await #expect(throws: LinuxError.self) {
        try await withSocket(in: namespaces[0]) { _ = try $0.keys(of: "hosts", in: Self.tableName) }
      }
    }
  }
}

extension [UInt8] {
  fileprivate static func hostOrder(_ value: UInt32) -> [UInt8] {
    Swift.withUnsafeBytes(of: value) { Array($0) }
  }
}
