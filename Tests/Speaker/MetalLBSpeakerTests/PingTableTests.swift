import FoundationEssentials
import NodeRules
import KubernetesAPI
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests the host rules with real packets. A client is on the node's link, and nftables translates port 80 of the
/// Service addresses to a server, as kube-proxy does.
@Suite(
  .tags(.namespaces), .timeLimit(.minutes(1)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct PingTableTests {
  private let addresses: [String] = ["192.0.2.200", "fd00:2::200"]
  private let serviceName = NamespacedName(namespace: "shop", name: "web")

  private func makeService(
    _ change: (inout PingService) -> Void = { _ in }
  ) throws -> PingService {
    let addresses = Set(try addresses.map { try #require(IPAddress($0)) })
    // Port 81 also belongs to the Service, but kube-proxy has no rules for it yet.
    var service = PingService(
      addresses: addresses, announcedAddresses: addresses,
      ports: [HostPort(.tcp, 80), HostPort(.tcp, 81)])
    change(&service)
    return service
  }

  private func installRules(for service: PingService, on node: TestNamespace) async throws {
    var rules = PingPlanner()
    let now = ContinuousClock.now
    // Backdate the update, so that a Service without endpoints appears to have had none for a long time.
    rules.update(service, of: serviceName, now: now - .seconds(10))
    let entries = rules.plan(now: now)
    try await node.set(.ping(entries, rejectsClosedPorts: true), of: .ping)
    try await node.expectSavedRulesToLoadAtBoot()
  }

  private func withNode(
    _ body:
      @escaping @Sendable (_ node: TestNamespace, _ client: TestNamespace) async throws -> Void
  )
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
      try await client.ip("route", "add", "192.0.2.0/24", "via", "10.0.0.1")
      try await client.ip("route", "add", "fd00:2::/64", "via", "fd00:1::1")
      try await node.run(
        "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
      try await node.run(
        "nft",
        """
        table inet proxy {
          chain services {
            type nat hook prerouting priority dstnat;
            ip daddr 192.0.2.200 tcp dport 80 dnat ip to 10.0.0.1:8080
            ip6 daddr fd00:2::200 tcp dport 80 dnat ip6 to [fd00:1::1]:8080
          }
        }
        """)
      try await TestProcess.run(
        ["ip", "netns", "exec", node.name, "python3", "-c", Self.serverScript]
      ) {
        try await TestProcess.waitUntil("the server to listen") {
          try await node.run("ss", "-ltn").contains(":8080")
        }
        try await body(node, client)
      }
    }
  }

  /// A line-based echo server on port 8080 of all addresses.
  private static let serverScript = """
    import socketserver
    class Echo(socketserver.StreamRequestHandler):
      def handle(self):
        for line in self.rfile: self.wfile.write(line)
    class Server(socketserver.ThreadingTCPServer):
      address_family = socketserver.socket.AF_INET6
      allow_reuse_address = True
      request_queue_size = 128
    Server(("::", 8080), Echo).serve_forever()
    """

  /// A script that probes `ADDRESS PORT` and prints one word per probe. The port `udp` sends a datagram, and `ping`
  /// sends an echo request.
  private static let probe = """
    import socket, sys
    def try_(address, port):
      six = ":" in address
      family = socket.AF_INET6 if six else socket.AF_INET
      if port == "ping":
        link = socket.socket(family, socket.SOCK_RAW, 58 if six else 1)
        link.settimeout(0.3)
        link.sendto(bytes([128 if six else 8, 0, 0xf7, 0xfd, 0, 1, 0, 1]), (address, 0))
        while link.recv(99)[0 if six else 20] != (129 if six else 0): pass
        return "answered"
      link = socket.socket(family, socket.SOCK_DGRAM if port == "udp" else socket.SOCK_STREAM)
      link.settimeout(0.3)
      link.connect((address, 9 if port == "udp" else int(port)))
      if port == "udp": link.send(b"x"); link.recv(9)
      return "open"
    for address in sys.argv[1].split(","):
      for port in sys.argv[2:]:
        try: print(try_(address, port))
        except ConnectionRefusedError: print("refused")
        except OSError: print("silent")
    """

  /// Returns the probe results for both addresses, in the order of the ports.
  private func probe(_ client: TestNamespace, _ ports: String...) async throws -> [String] {
    let text = try await TestProcess.run(
      "ip",
      [
        "netns", "exec", client.name, "python3", "-c", Self.probe, addresses.joined(separator: ","),
      ]
        + ports)
    return text.split(separator: "\n").map(String.init)
  }

  private func forBothAddresses(_ words: String...) -> [String] { words + words }

  @Test func `An address responds to ping and rejects ports that no Service uses`() async throws {
    try await withNode { node, client in
      try await installRules(for: try makeService(), on: node)
      #expect(
        try await probe(client, "ping", "80", "81", "8080", "udp")
          == forBothAddresses("answered", "open", "silent", "refused", "refused"))
    }
  }

  @Test func `An address without endpoints rejects connections and ignores ping`() async throws {
    try await withNode { node, client in
      let idle = try makeService { ($0.hasEndpoints, $0.hasUsableEndpoint) = (false, false) }
      try await installRules(for: idle, on: node)
      #expect(
        try await probe(client, "ping", "81", "8080")
          == forBothAddresses("silent", "refused", "refused"))
    }
  }

  @Test func `Clients outside the source ranges get no response`() async throws {
    try await withNode { node, client in
      let outside = try [CIDRBlock("10.9.0.0/16"), CIDRBlock("fd00:9::/64")]
        .map { try #require($0) }
      try await installRules(for: try makeService { $0.sourceRanges = Set(outside) }, on: node)
      #expect(
        try await probe(client, "ping", "8080", "udp")
          == forBothAddresses("silent", "silent", "silent"))
      let inside = try [CIDRBlock("10.0.0.0/24"), CIDRBlock("fd00:1::/64")]
        .map { try #require($0) }
      try await installRules(for: try makeService { $0.sourceRanges = Set(inside) }, on: node)
      #expect(
        try await probe(client, "ping", "8080", "udp")
          == forBothAddresses("answered", "refused", "refused"))
    }
  }

  @Test func `Ports on an address that is assigned to the node stay reachable`() async throws {
    try await withNode { node, client in
      for address in addresses { try await node.ip("addr", "add", address, "dev", "lo") }
      try await installRules(for: try makeService(), on: node)
      #expect(try await probe(client, "ping", "8080") == forBothAddresses("answered", "open"))
    }
  }

  @Test func `Established connections survive any change to the table`() async throws {
    try await withNode { node, client in
      // The Service has no known ports, so the host rules would reject all of its packets.
      let unknown = try makeService { $0.ports = [] }
      let script = """
        import socket, sys, time
        links = [socket.create_connection((a, 80)) for a in sys.argv[1].split(",") for _ in range(50)]
        open(sys.argv[2], "w").close()
        end = time.time() + 1
        while time.time() < end:
          for link in links:
            link.sendall(b"x\\n")
            assert link.recv(9) == b"x\\n"
        print(len(links))
        """
      let file = FileManager.default.temporaryDirectory.appending(path: "\(client.name)-open").path
      async let count = client.run(
        "python3", "-c", script, addresses.joined(separator: ","), file)
      try await TestProcess.waitUntil("the connections to open") {
        FileManager.default.fileExists(atPath: file)
      }
      for _ in 0..<10 { try await installRules(for: unknown, on: node) }
      #expect(try await count == "100\n")
      try await TestProcess.run("rm", file)
    }
  }
}
