import ClusterConfiguration
import FoundationEssentials
import NodeRules
import KubernetesAPI
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests return paths with real packets.
///
///     client ── router ─┬─ dmz ── eth1  node ── local Pod, host-network Pod
///                       └─ lan ─┬ eth0
///                               └ remote Pod, which the node reaches through VXLAN
///
/// The node's default route uses eth0, and the router drops packets whose source belongs to another network. NAT rules
/// stand in for kube-proxy, and neighbor entries on the router for the layer 2 responder.
@Suite(
  .tags(.namespaces), .timeLimit(.minutes(2)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct ReturnPathInstallerTests {
  private static let setup = """
    for host in $client $router $node $pod $remote; do
      on $host sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.{all,default}.accept_dad=0 \\
        net.ipv4.conf.{all,default}.rp_filter=0 net.ipv4.icmp_ratelimit=0 net.ipv6.icmp.ratelimit=0
    done
    link() { ip -n $1 link add name $2 up type veth peer name $4 netns $3; ip -n $3 link set $4 up; }
    address() { ip -n $1 address add $3/24 dev $2; ip -n $1 address add $4/64 dev $2; }
    default() { ip -n $1 route add default via $2; ip -n $1 route add default via $3; }
    tunnel() { ip -n $1 link add overlay up type vxlan id 1 dstport 4789 remote $2; }
    link $router out $client eth0; link $router dmz $node eth1; link $node pods $pod eth0
    link $router to-node $node eth0; link $router to-remote $remote eth0
    ip -n $router link add name lan address 02:00:00:00:00:01 up type bridge mcast_snooping 0
    for port in to-node to-remote; do ip -n $router link set $port master lan; done
    tunnel $node 192.0.2.12; tunnel $remote 192.0.2.11
    address $router out 203.0.113.1 fd00:c::1; address $client eth0 203.0.113.2 fd00:c::2
    address $router lan 192.0.2.1 fd00:a::1; address $node eth0 192.0.2.11 fd00:a::11; address $remote eth0 192.0.2.12 fd00:a::12
    address $router dmz 10.50.0.1 fd00:50::1; address $node eth1 10.50.0.11 fd00:50::11
    address $node pods 10.244.1.1 fd00:f1::1; address $pod eth0 10.244.1.2 fd00:f1::2
    address $node overlay 10.244.2.1 fd00:f2::1; address $remote overlay 10.244.2.2 fd00:f2::2
    default $client 203.0.113.1 fd00:c::1; default $node 192.0.2.1 fd00:a::1; default $pod 10.244.1.1 fd00:f1::1
    for address in {10.50.0.,fd00:50::}{200,250}; do
      ip -n $router neighbor add $address lladdr $(on $node cat /sys/class/net/eth1/address) dev dmz
    done
    on $router nft 'table inet firewall { chain forward { type filter hook forward priority 0; oifname out fib saddr . iif oif missing drop; }; }'
    on $node nft 'table inet proxy {
      chain prerouting {
        type nat hook prerouting priority dstnat
        ip daddr { 10.50.0.200, 10.50.0.250 } meta l4proto { tcp, udp } dnat ip to th dport map {
          1 : 10.244.1.2 . 7, 2 : 10.244.2.2 . 7, 3 : 192.0.2.11 . 7, 4 : 10.244.1.2 . 9 }
        ip6 daddr { fd00:50::200, fd00:50::250 } meta l4proto { tcp, udp } dnat ip6 to th dport map {
          1 : fd00:f1::2 . 7, 2 : fd00:f2::2 . 7, 3 : fd00:a::11 . 7, 4 : fd00:f1::2 . 9 }
      }
      chain postrouting { type nat hook postrouting priority srcnat; ct status dnat ip daddr 10.244.2.2 masquerade; ct status dnat ip6 daddr fd00:f2::2 masquerade; }
    }'
    """

  /// Runs TCP and UDP echo servers on port 7 in each namespace that is named as an argument.
  private static let servers = """
    import ctypes, os, select, socket, sys
    listeners, datagrams, connections = [], [], []
    for name in sys.argv[1:]:
      assert ctypes.CDLL(None).setns(os.open("/run/netns/" + name, os.O_RDONLY), 0) == 0
      # A UDP server on the node must reply from the address that kube-proxy has chosen.
      for host in ("::ffff:192.0.2.11", "fd00:a::11") if name == sys.argv[-1] else ("::",):
        datagrams.append(socket.socket(socket.AF_INET6, socket.SOCK_DGRAM))
        datagrams[-1].setsockopt(socket.SOL_IP, 15, 1)  # IP_FREEBIND
        datagrams[-1].bind((host, 7))
      listeners.append(socket.create_server(("::", 7), family=socket.AF_INET6, dualstack_ipv6=True))
    while True:
      for link in select.select(listeners + datagrams + connections, [], [])[0]:
        try:
          if link in listeners: connections.append(link.accept()[0])
          elif link in datagrams: link.sendto(*link.recvfrom(9))
          elif not link.send(link.recv(9)): connections.remove(link)
        except OSError:
          if link in connections: connections.remove(link)
    """

  /// Tries the three Pods and a closed port at each address, with TCP and UDP. Prints the combinations that fail, or
  /// `all`. The arguments are the timeout and the addresses.
  private static let probe = """
    import socket, sys
    from concurrent.futures import ThreadPoolExecutor
    def works(address, kind, port):
      link = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
      link.settimeout(float(sys.argv[1]))
      try: link.connect((address, port)); link.send(b"x"); return link.recv(1) == b"x"
      except ConnectionRefusedError: return port == 4
      except OSError: return False
    cases = [(a, k, p) for a in sys.argv[2:] for k in (socket.SOCK_STREAM, socket.SOCK_DGRAM) for p in (1, 2, 3, 4)]
    failed = [case for case, ok in zip(cases, ThreadPoolExecutor(16).map(lambda case: works(*case), cases)) if not ok]
    print("all" if failed == cases else failed, end="")
    """

  private struct Network: Sendable {
    let namespaces: [TestNamespace]
    var installer = ReturnPathInstaller(node: "node-1", settings: ReturnPathSettings())

    /// Runs a Bash script in which `$client`, `$router`, `$node`, `$pod` and `$remote` name the namespaces.
    @discardableResult
    func run(_ script: String, _ arguments: String...) async throws -> String {
      let names = zip(["client", "router", "node", "pod", "remote"], namespaces).map {
        "\($0)=\($1.name)"
      }
      return try await TestProcess.run(
        "env",
        names + ["bash", "-ec", "on() { ip netns exec \"$@\"; }\n\(script)", "bash"] + arguments)
    }

    /// Performs one round on the node, and returns the warnings.
    @discardableResult
    mutating func update(_ requests: [ReturnPathRequest]) async throws -> [String] {
      let (updated, warnings) = try await NetworkThread.run(
        name: "paths", in: namespaces[2].networkNamespace
      ) { [installer] in
        var (installer, report) = (installer, WriteReport())
        let rules = ReturnPathRules(requests, settings: installer.settings)
        let warnings = try installer.update(rules, now: .now, report: &report)
        return (installer, warnings)
      }
      installer = updated
      return warnings.map(\.message)
    }

    /// Performs rounds until there are no warnings, because a probe can time out on a busy machine.
    mutating func install(_ requests: [ReturnPathRequest]) async throws {
      var warnings = try await update(requests)
      for _ in 1...40 where !warnings.isEmpty { warnings = try await update(requests) }
      #expect(warnings == [])
      try await namespaces[2].expectSavedRulesToLoadAtBoot()
    }

    /// Checks that the client reaches all Pods of the Service, or none.
    func expectService(
      at addresses: String = "10.50.0.200 fd00:50::200", works: Bool,
      sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
      let failed = try await run(
        "on $client python3 -c \"$1\" \(works ? 15 : 0.5) \(addresses)", probe)
      #expect(failed == (works ? "[]" : "all"), sourceLocation: sourceLocation)
    }

    /// Everything that return paths can leave in the kernel.
    var kernelState: String {
      get async throws {
        try await run(
          """
          for family in -4 -6; do ip -n $node $family rule; ip -n $node $family route show table all proto 109; done
          ip -n $node neighbor show nud permanent; on $node nft list tables
          """)
      }
    }
  }

  private func withNetwork(_ body: @escaping @Sendable (inout Network) async throws -> Void)
    async throws
  {
    try await TestNamespace.with(5) { namespaces in
      let network = Network(namespaces: namespaces)
      try await network.run(Self.setup)
      for interface in ["eth0", "eth1", "pods"] {
        try await namespaces[2].waitForCarrier(interface)
      }
      try await TestProcess.run(
        ["python3", "-c", Self.servers] + [3, 4, 2].map { namespaces[$0].name }
      ) {
        try await TestProcess.waitUntil("the servers to listen") {
          try await namespaces[2].run("ss", "-ltn").contains(":7 ")
        }
        var network = network
        try await body(&network)
      }
    }
  }

  private static func request(_ router: ReturnPathRequest.Router) throws -> ReturnPathRequest {
    let source = ObjectReference(
      apiVersion: "metallb.io/v1beta1", kind: "L2Advertisement", name: "dmz")
    var request = ReturnPathRequest(source: .init(reference: source), router: router, ranges: [])
    let prefix = request.address.family == .ipv4 ? "10.50.0." : "fd00:50::"
    request.ranges = [try #require(AddressRange("\(prefix)200-\(prefix)239"))]
    return request
  }

  private static func gateways(
    _ texts: [String] = ["10.50.0.1/24", "fd00:50::1/64"], on interfaces: [String] = ["eth1"]
  ) throws -> [ReturnPathRequest] {
    try texts.map { try request(.gateway(try #require(Gateway($0)), interfaces: interfaces)) }
  }

  @Test func `Replies leave through the gateway, and other traffic keeps its route`() async throws {
    try await withNetwork { network in
      let before = try await network.kernelState
      try await network.expectService(works: false)
      try await network.install(try Self.gateways(on: []))
      try await network.expectService(works: true)
      // These addresses belong to another pool.
      try await network.expectService(at: "10.50.0.250 fd00:50::250", works: false)
      // A client on the other network is answered there.
      try await network.run(
        """
        ip -n $remote route add 10.50.0.200 via 192.0.2.11; ip -n $remote route add fd00:50::200 via fd00:a::11
        on $router nft add rule inet firewall forward iifname dmz drop
        for address in 10.50.0.200 fd00:50::200; do on $remote timeout 15 bash -c ": </dev/tcp/$address/1"; done
        """)

      try await network.update([])
      #expect(try await network.kernelState == before)
    }
  }

  @Test func `A node without an address resolves a strict router itself`() async throws {
    try await withNetwork { network in
      try await network.run(
        """
        ip -n $node address flush dev eth1 scope global
        on $router sysctl -qw net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.dmz.arp_ignore=2
        """)
      let (before, requests) = (try await network.kernelState, try Self.gateways())
      try await network.install(requests)
      try await network.expectService(works: true)

      try await network.run("ip -n $router link set dmz address 02:00:00:00:00:99")
      // Changing its MAC address has cleared the router's neighbor table.
      try await network.run(
        "ip -n $router neighbor replace 10.50.0.200 lladdr $(on $node cat /sys/class/net/eth1/address) dev dmz"
      )
      for _ in 1...40 where try await !network.kernelState.contains("02:00:00:00:00:99") {
        try await network.update(requests)
      }
      try await network.expectService(at: "10.50.0.200", works: true)
      try await network.update([])
      #expect(try await network.kernelState == before)
    }
  }

  @Test func `Strict reverse path filtering is reported until src_valid_mark is set`() async throws
  {
    try await withNetwork { network in
      let requests = try Self.gateways(["10.50.0.1/24"])
      try await network.install(requests)
      try await network.run("on $node sysctl -qw net.ipv4.conf.all.rp_filter=1")
      let warnings = try await network.update(requests)
      #expect(warnings.map { $0.hasSuffix("set net.ipv4.conf.eth1.src_valid_mark to 1") } == [true])
      try await network.expectService(at: "10.50.0.200", works: false)
      // wg-quick sets the value for all interfaces.
      for interface in ["eth1", "all"] {
        try await network.run("on $node sysctl -qw net.ipv4.conf.\(interface).src_valid_mark=1")
        #expect(try await network.update(requests) == [])
        try await network.expectService(at: "10.50.0.200", works: true)
      }
    }
  }

  @Test func `A reply from a Pod on the gateway's network goes to the gateway`() async throws {
    try await withNetwork { network in
      // Move the remote Pod behind the router's DMZ interface.
      try await network.run(
        """
        ip -n $node link delete overlay; ip -n $remote link delete overlay; ip -n $remote address flush dev eth0 scope global
        for hosts in "10.244.2.2 10.50.0.1 192.0.2.1" "fd00:f2::2 fd00:50::1 fd00:a::1"; do
          set $hosts
          ip -n $node route add $1 via $2; ip -n $router route add $1 dev lan
          ip -n $remote address add $1 dev eth0; ip -n $remote route add default via $3 dev eth0 onlink
        done
        """)
      try await network.install(try Self.gateways())
      try await network.expectService(works: true)
    }
  }

  @Test func `A connection keeps its path when its packets are handed over on another network`()
    async throws
  {
    try await withNetwork { network in
      try await network.install(try Self.gateways())
      let replies = try await network.run(
        """
        for family in -4 -6; do ip -n $router $family rule add ipproto tcp dport 1 table 7; done
        for pair in "10.50.0.200 192.0.2.11" "fd00:50::200 fd00:a::11"; do
          on $client timeout 15 bash -ec 'exec 3<>/dev/tcp/$1/1; printf a >&3; head -c 1 <&3
            ip -n $router route add $1 via $2 table 7; printf b >&3; head -c 1 <&3' bash $pair
        done
        """)
      #expect(replies == "abab")
    }
  }

  @Test func `Replies go to the peer that forwarded the request`() async throws {
    try await withNetwork { network in
      // The remote host becomes a second peer on the DMZ, which has no route to the client.
      try await network.run(
        """
        ip -n $router link set to-remote nomaster; ip -n $router address flush dev dmz
        ip -n $router link add name switch address 02:00:00:00:00:02 up type bridge
        for port in dmz to-remote; do ip -n $router link set $port master switch; done
        ip -n $router address add 10.50.0.1/24 dev switch; ip -n $remote address add 10.50.0.2/24 dev eth0
        ip -n $router route add 10.50.0.200 via 10.50.0.11
        """)
      try await network.install(
        try ["10.50.0.2", "10.50.0.1"].map { try Self.request(.peer(try #require(IPAddress($0)))) })
      try await network.run("on $client timeout 15 bash -c ': </dev/tcp/10.50.0.200/1'")
    }
  }

  @Test func `Paths survive a restart, and are restored after they have been removed`() async throws
  {
    try await withNetwork { network in
      try await network.run("ip -n $node address flush dev eth1 scope global")
      let requests = try Self.gateways()
      try await network.install(requests)
      let installed = try await network.kernelState.split(separator: "\n").sorted()
      let disruptions = [
        "ip -n $node link set eth1 down; ip -n $node link set eth1 up",
        // systemd-networkd removes the rules and routes of other software when it restarts.
        "for family in -4 -6; do ip -n $node $family rule flush protocol 109; ip -n $node $family route flush table 20100; done",
        "on $node nft flush table inet metallb-return-path",
      ]
      for disruption in disruptions {
        try await network.run(disruption)
        try await network.namespaces[2].waitForCarrier("eth1")
        try await network.install(requests)
        #expect(try await network.kernelState.split(separator: "\n").sorted() == installed)
      }
      try await network.run("on $client timeout 15 bash -c ': </dev/tcp/10.50.0.200/1'")

      // The next speaker keeps the paths, although the router does not answer it.
      try await network.run("ip -n $router address flush dev dmz")
      network.installer = ReturnPathInstaller(node: "node-1", settings: ReturnPathSettings())
      try await network.update(requests)
      #expect(try await network.kernelState.split(separator: "\n").sorted() == installed)

      let inheritance = try await NetworkThread.run(
        name: "paths", in: network.namespaces[2].networkNamespace
      ) {
        KernelRules.inheritance(of: [.returnPaths])
      }
      #expect(inheritance.hasReturnPaths)
    }
  }

  @Test(arguments: [
    "route add 198.18.0.0/24 dev eth0 table 20100", "rule add to 198.18.0.0/24 table 20100",
  ])
  func `A table that is in use is left alone`(command: String) async throws {
    try await withNetwork { network in
      try await network.run("ip -n $node \(command)")
      let (before, requests) = (try await network.kernelState, try Self.gateways(["10.50.0.1/24"]))
      var warnings: [String] = []
      for _ in 1...40 where warnings.first?.contains("already uses routing table 20100") != true {
        warnings = try await network.update(requests)
      }
      #expect(warnings.map { $0.contains("firstTable") } == [true])
      #expect(try await network.kernelState == before)

      let settings = ReturnPathSettings(firstMarkBit: 27, firstTable: 70_000, firstRulePriority: 9)
      network.installer = ReturnPathInstaller(node: "node-1", settings: try #require(settings))
      try await network.install(requests)
      try await network.expectService(at: "10.50.0.200", works: true)
    }
  }
}
