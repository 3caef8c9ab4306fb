import NodeRules
import KubernetesAPI
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests the bypass with real packets. A rule in place of kube-proxy's translates every connection to Pod 1.
@Suite(
  .tags(.namespaces), .timeLimit(.minutes(2)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct BypassTableTests {
  private struct Network {
    let family: AddressFamily
    let node: TestNamespace
    let client: TestNamespace

    var service: String { family == .ipv4 ? "192.0.2.200" : "fd00:2::200" }
    func host(_ number: Int) -> String { (family == .ipv4 ? "10.0.0." : "fd00:1::") + "\(number)" }
    func pod(_ number: Int) -> String { host(10 + number) }

    /// The node has the addresses of Pods 1 to 4, and accepts translated connections only with the mark.
    func setUp() async throws {
      try await TestNamespace.connect(
        (node, "eth0", "02:00:00:00:00:01"), (client, "eth0", "02:00:00:00:00:02"))
      let (ip, length) = family == .ipv4 ? ("ip", "24") : ("ip6", "64 nodad")
      try await node.run(
        "sh", "-ec",
        """
        for a in \(host(1)) \((1...4).map(pod).joined(separator: " ")); do
          ip address add $a/\(length) dev eth0
        done
        nft 'table \(ip) proxy {
          chain services { type nat hook prerouting priority dstnat
            \(ip) daddr \(service) meta mark set 0x20 dnat to \(pod(1)); }
          chain input { type filter hook input priority 0; ct status dnat meta mark != 0x20 drop; }
        }'
        """)
      try await client.run(
        "sh", "-ec",
        "ip address add \(host(2))/\(length) dev eth0; ip route add \(service) via \(host(1))")
    }

    /// Returns the table for a Service with TCP and UDP port 80, whose Pod 1 is on a failed node.
    func table(pods: Int = 4, sourceRanges: [String] = []) throws -> Bypass {
      var spec = Service.Spec()
      spec.ports = [.init(name: "t", port: 80), .init(name: "u", protocol: .udp, port: 80)]
      var bypass = Bypass()
      // Another Service has more backends.
      for (address, count) in [(service, pods), (host(200), 9)] {
        let slice = EndpointSlice(
          metadata: ObjectMeta(), addressType: family == .ipv4 ? "IPv4" : "IPv6",
          endpoints: (1...count).map { .init(addresses: [pod($0)], nodeName: "node-\($0)") },
          ports: [.init(name: "t", port: 8080), .init(name: "u", port: 8080, protocol: .udp)])
        let added = Bypass(
          addresses: [try #require(IPAddress(address))],
          ports: Service(metadata: ObjectMeta(), spec: spec).bypassablePorts,
          sourceRanges: sourceRanges, slices: [BackendSlice(slice, ports: slice.namedPorts)],
          removed: [], failedNodes: ["node-1"], at: .init(node: "node-2", labels: [:]))
        bypass.translations.merge(added.translations) { $1 }
      }
      return bypass
    }

    func install(_ bypass: Bypass, lifetime: Duration = BypassTable.elementLifetime) async throws {
      try await NetworkThread.run(name: "table", in: node.networkNamespace) {
        var (writer, report) = (TableWriter<Bypass.Frontend, Bypass.Translation>(), WriteReport())
        let table = BypassTable.table(for: bypass, masqueradeMark: 0x20, lifetime: lifetime)
        try writer.write(table, through: NetfilterSocket(), now: .now, report: &report)
        let routes = bypass.translations.flatMap { frontend, translation in
          translation.avoidedPods.keys.map { Bypass.Route(frontend, to: $0) }
        }
        try KernelRules.restart(.translated(Set(routes)))
      }
    }

    /// Sends datagrams from new ports, and counts how often each target is chosen.
    func targets(ofFlows count: Int) async throws -> [String: Int] {
      try await node.run("conntrack", "--flush")
      try await client.run(
        "python3", "-c",
        """
        import socket
        family = socket.AF_INET6 if ":" in "\(service)" else socket.AF_INET
        for port in range(20000, 20000 + \(count)):
          with socket.socket(family, socket.SOCK_DGRAM) as flow:
            flow.bind(("", port)); flow.settimeout(30); flow.connect(("\(service)", 80)); flow.send(b"x")
            try: flow.recv(1)
            except ConnectionRefusedError: pass
        """)
      return Dictionary(try await entries().values.map { ($0, 1) }, uniquingKeysWith: +)
    }

    /// Returns the translated destination of each conntrack entry, keyed by the client's port.
    func entries() async throws -> [Int: String] {
      let rows = try await node.run("sh", "-c", "conntrack -L -d \(service) 2>/dev/null")
      return rows.split(separator: "\n").reduce(into: [:]) { entries, row in
        func values(_ name: String) -> [Substring] {
          row.split(separator: " ").filter { $0.hasPrefix(name) }.map { $0.dropFirst(name.count) }
        }
        guard let port = values("sport=").first.flatMap({ Int($0) }) else { return }
        entries[port] = "\(values("src=")[1]) \(values("sport=")[1])"
      }
    }
  }

  private func withNetwork(
    _ family: AddressFamily, _ body: @escaping @Sendable (Network) async throws -> Void
  ) async throws {
    try await TestNamespace.with(2) { namespaces in
      let network = Network(family: family, node: namespaces[0], client: namespaces[1])
      try await network.setUp()
      // Each datagram is answered with an ICMP error.
      try await network.node.run(
        "sysctl", "-qw", "net.ipv4.icmp_ratemask=0", "net.ipv6.icmp.ratemask=255")
      try await body(network)
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `New connections are spread evenly over the other Pods`(family: AddressFamily) async throws {
    try await withNetwork(family) { network in
      try await network.install(network.table())
      let targets = try await network.targets(ofFlows: 900)
      #expect(Set(targets.keys) == Set([2, 3, 4].map { "\(network.pod($0)) 8080" }))
      // The standard deviation is 14.
      #expect(targets.values.allSatisfy { 200...400 ~= $0 }, "\(targets)")
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `Clients outside the source ranges are left to kube-proxy`(family: AddressFamily)
    async throws
  {
    try await withNetwork(family) { network in
      let length = family.bitWidth
      let others = ["\(network.host(3))/\(length)", "198.18.0.0/24"]
      try await network.install(network.table(pods: 2, sourceRanges: others))
      #expect(try await network.targets(ofFlows: 3) == ["\(network.pod(1)) 80": 3])
      try await network.install(
        network.table(pods: 2, sourceRanges: others + ["\(network.host(2))/\(length)"]))
      #expect(try await network.targets(ofFlows: 3) == ["\(network.pod(2)) 8080": 3])
      // An administrator's saved ruleset must load again.
      try await network.node.run(
        "sh", "-ec", "rules=$(nft list ruleset); nft flush ruleset; echo \"$rules\" | nft -f -")
      #expect(try await network.targets(ofFlows: 3) == ["\(network.pod(2)) 8080": 3])
    }
  }

  @Test(arguments: AddressFamily.allCases)
  func `Only handshakes and UDP flows to the avoided Pods start again`(family: AddressFamily)
    async throws
  {
    try await withNetwork(family) { network in
      let entries = [
        (1, 80, "tcp --state SYN_SENT", 1), (1, 80, "udp --status SEEN_REPLY", 2),
        (1, 80, "tcp --state ESTABLISHED --status SEEN_REPLY", 3),
        (1, 80, "tcp --state ESTABLISHED", 4), (2, 80, "udp", 5),
        (2, 80, "tcp --state SYN_SENT", 6), (1, 81, "udp", 7),
      ]
      let script = entries.map { pod, port, kind, source in
        """
        conntrack --create --timeout 100 --orig-src \(network.host(2)) --orig-dst \(network.service) \
        --dst-nat \(network.pod(pod)) --proto \(kind) --sport \(source) --dport \(port)
        """
      }
      try await network.node.run("sh", "-ec", script.joined(separator: "\n"))
      #expect(try await network.entries().count == entries.count)
      try await network.install(network.table())
      #expect(try await network.entries().keys.sorted() == [3, 4, 5, 6, 7])
    }
  }

  /// The stand-in for kube-proxy masquerades nothing, as if its mark had changed.
  @Test(arguments: AddressFamily.allCases)
  func `A translated connection is masqueraded without the help of kube-proxy`(
    family: AddressFamily
  ) async throws {
    try await withNetwork(family) { network in
      let length = family == .ipv4 ? "24" : "64 nodad"
      try await network.node.run(
        "sh", "-ec",
        """
        sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
        ip address delete \(network.pod(2))/\(family == .ipv4 ? 24 : 64) dev eth0
        """)
      try await network.client.run(
        "sh", "-c", "ip address add \(network.pod(2))/\(length) dev eth0")
      try await network.install(network.table(pods: 2))
      try await network.client.run("bash", "-c", "echo >/dev/udp/\(network.service)/80")
      var rows = ""
      while rows.isEmpty {
        rows = try await network.node.run(
          "sh", "-c", "conntrack -L -d \(network.service) 2>/dev/null")
      }
      #expect(
        rows.contains("src=\(network.pod(2)) dst=") && !rows.contains("dst=\(network.host(2)) "),
        "\(rows)")
    }
  }

  @Test func `A renewal writes no translation again`() async throws {
    try await withNetwork(.ipv4) { network in
      var table = BypassTable.table(for: try network.table(), masqueradeMark: 0x20)
      table.elements = { _, _ in
        Issue.record("a translation was written")
        return []
      }
      #expect(!TableWriter.update(from: table, to: table, isRenewal: true).isEmpty)
      #expect(TableWriter.update(from: table, to: table, isRenewal: false).isEmpty)
    }
  }

  @Test func `The translations expire without a speaker`() async throws {
    try await withNetwork(.ipv4) { network in
      try await network.install(network.table(), lifetime: .milliseconds(1))
      #expect(try await network.targets(ofFlows: 3) == ["\(network.pod(1)) 80": 3])
    }
  }
}
