import Glibc
import Layer2
import Layer2Transport
import LinuxNetwork
import Logging
import MetricsTestKit
import NamespaceTesting
import NetworkAddresses
import Testing

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct Layer2DaemonNamespaceTests {
  private static let arpEtherType = EthernetHeader.arp
  private static let ipv6EtherType = EthernetHeader.ipv6

  // MARK: Node addresses

  @Test(arguments: [
    ("fd98::1/64", "", 64),
    ("fd98::1/64 nodad preferred_lft 0", "change fd98::1/64 preferred_lft forever", 64),
    ("fd98::1/64 nodad", "change fd98::1/64 preferred_lft 0", 0),
  ])
  func `The end of duplicate address detection and a change of deprecation are published`(
    initial: String, change: String, prefixLength: Int
  ) async throws {
    try await Layer2Link.with { link in
      let own = try address("fd98::1")
      try await link.node.run(
        "sh", "-c",
        "echo 1 > /proc/sys/net/ipv6/conf/eth0/accept_dad; ip addr add \(initial) dev eth0")
      var isChangePending = !change.isEmpty
      for await _ in link.daemon.interfaceChanges {
        let kernel = link.daemon.kernelAddresses
        guard kernel.configuredAddresses.contains(own) else { continue }
        if kernel.primaryAddresses["eth0"]?[own] ?? 0 == prefixLength { return }
        if isChangePending { try await link.node.run("sh", "-c", "ip addr \(change) dev eth0") }
        isChangePending = false
      }
      Issue.record("the change was not published")
    }
  }

  // MARK: Replies

  @Test func `arping gets replies for an address until it is withdrawn`() async throws {
    try await Layer2Link.with { link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      let found = try await link.client.run("arping", "-c", "3", "-I", "c0", "10.98.0.150")
      #expect(found.contains("Received 3 response(s)"))
      #expect(found.lowercased().contains(Layer2Link.nodeMAC))
      let probe = try await link.client.run(
        "sh", "-c", "arping -D -c 1 -w 1 -I c0 10.98.0.150 || true")
      #expect(probe.contains("Received 1 response(s)"))
      link.daemon.perform(.withdraw(try address("10.98.0.150")))
      let lost = try await link.client.run(
        "sh", "-c", "arping -c 1 -w 1 -I c0 10.98.0.150 || true")
      #expect(lost.contains("Received 0 response(s)"))
      #expect(try link.counterValue("requests_received", forAddress: "10.98.0.150") == 4)
      #expect(try link.counterValue("responses_sent", forAddress: "10.98.0.150") == 4)
    }
  }

  @Test func `The client's kernel reaches an announced IPv4 address`() async throws {
    try await Layer2Link.with { link in
      // Put the address on the loopback interface and set `arp_ignore`, so that the kernel accepts its traffic but does
      // not reply to ARP requests for it.
      try await link.node.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore")
      try await link.node.ip("addr", "add", "10.98.0.150/32", "dev", "lo")
      try await link.node.ip("route", "add", "10.98.0.0/24", "dev", "eth0")
      #expect(try await !link.canReach("10.98.0.150"))
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      #expect(try await link.canReach("10.98.0.150"))
      #expect(try await link.neighborEntry(for: "10.98.0.150").contains(Layer2Link.nodeMAC))
    }
  }

  @Test func `The client's kernel reaches an announced IPv6 address`() async throws {
    try await Layer2Link.with { link in
      try await link.node.ip("addr", "add", "fd98::1000/128", "dev", "lo")
      try await link.node.ip("route", "add", "fd98::/64", "dev", "eth0")
      #expect(try await !link.canReach("fd98::1000"))
      link.daemon.announce(try address("fd98::1000"), interfaces: .all)
      #expect(try await link.canReach("fd98::1000"))
      #expect(try await link.neighborEntry(for: "fd98::1000").contains(Layer2Link.nodeMAC))
    }
  }

  @Test func `Unicast solicitations to an address that the kernel does not own are answered`()
    async throws
  {
    try await Layer2Link.with(rounds: 0) { link in
      link.daemon.announce(try address("fd98::1000"), interfaces: .all)
      // The client's kernel sends unicast solicitations for a neighbor entry in state PROBE. Disable multicast
      // solicitations so that it sends no others.
      try await link.client.run(
        "sh", "-c", "echo 0 > /proc/sys/net/ipv6/neigh/c0/mcast_solicit")
      try await link.capture(Self.ipv6EtherType) { frames in
        try await link.client.ip(
          "neigh", "replace", "fd98::1000", "lladdr", Layer2Link.nodeMAC, "dev", "c0",
          "nud", "probe")
        let answer = try #require(await frames.nextAdvertisement(for: "fd98::1000"))
        #expect(answer.isSolicited && answer.isOverride)
      }
    }
  }

  @Test func `The solicited-node group is joined while an IPv6 address is announced`() async throws
  {
    try await Layer2Link.with { link in
      let groups = { try await link.node.run("cat", "/proc/net/igmp6") }
      let group = "ff0200000000000000000001ff001000"
      try await link.capture(Self.ipv6EtherType) { frames in
        link.daemon.announce(try address("fd98::1000"), interfaces: .all)
        _ = await frames.nextAdvertisement(for: "fd98::1000")
        try await TestProcess.waitUntil("the group to be joined") {
          try await groups().contains(group)
        }
        link.daemon.perform(.withdraw(try address("fd98::1000")))
        link.daemon.announce(try address("fd98::2000"), interfaces: .all)
        _ = await frames.nextAdvertisement(for: "fd98::2000")
        try await TestProcess.waitUntil("the group to be left") {
          try await !groups().contains(group)
        }
      }
    }
  }

  @Test func `Requests for ten thousand addresses all get replies`() async throws {
    try await Layer2Link.with(rounds: 0) { link in
      let first = UInt32(0x0a63_0000)
      for number in 0..<10_000 as Range<UInt32> {
        link.daemon.announce(
          .v4(IPv4Address(rawValue: first + number)), interfaces: .named(["eth0"]))
      }
      let replyCount = try await NetworkThread.run(
        name: "client", in: link.client.networkNamespace
      ) {
        try ARPClient(interface: "c0").sendRequests(
          for: (0..<10_000).map { IPv4Address(rawValue: first + $0) }, maxInFlight: 64)
      }
      #expect(replyCount == 10_000)
    }
  }

  // MARK: Gratuitous frames

  @Test func `A burst has exactly the expected bytes`() async throws {
    try await Layer2Link.with { link in
      try await link.capture(Self.arpEtherType) { frames in
        link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
        // As recorded from upstream: a request and a reply, padded to 60 bytes.
        let mac: [UInt8] = [2, 0, 0, 0, 0, 0x0d]
        let ip: [UInt8] = [10, 98, 0, 150]
        let all = [UInt8](repeating: 0xff, count: 6)
        for _ in 0..<5 {
          for operation in [1, 2] as [UInt8] {
            let expected =
              all + mac + [8, 6, 0, 1, 8, 0, 6, 4, 0, operation] + mac + ip + all + ip
              + [UInt8](repeating: 0, count: 18)
            #expect(await frames.next() == expected)
          }
          // The third frame is a request for the dummy address 192.0.0.8, which upstream does not send.
          let request = try #require(await frames.next())
          #expect(Array(request[20..<32]) == [0, 1] + mac + ip)
          #expect(request[38..<42] == [192, 0, 0, 8])
        }
        // Announcing the address again sends nothing; the next frame belongs to another address.
        link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
        link.daemon.announce(try address("10.98.0.151"), interfaces: .all)
        #expect(await frames.next()?[28..<32] == [10, 98, 0, 151])
      }
      #expect(try link.counterValue("gratuitous_sent", forAddress: "10.98.0.150") == 15)
    }
  }

  @Test func `An IPv6 burst has one advertisement in each round`() async throws {
    try await Layer2Link.with(rounds: 3) { link in
      try await link.capture(Self.ipv6EtherType) { frames in
        link.daemon.announce(try address("fd98::1000"), interfaces: .all)
        for _ in 0..<3 {
          let advertisement = try #require(await frames.nextAdvertisement(for: "fd98::1000"))
          #expect(advertisement.destination == .allNodes)
          #expect(advertisement.isOverride && !advertisement.isSolicited)
          #expect(advertisement.source == advertisement.target)
        }
      }
      // A frame is counted after it is sent.
      try await TestProcess.waitUntil("the last frame to be counted") {
        try link.counterValue("gratuitous_sent", forAddress: "fd98::1000") == 6
      }
    }
  }

  @Test func `A client that cached the old owner learns the new one`() async throws {
    try await Layer2Link.with { link in
      for ip in ["10.98.0.150", "fd98::1000"] {
        try await link.client.ip(
          "neigh", "replace", ip, "lladdr", "02:00:00:00:00:aa", "dev", "c0", "nud", "stale")
        link.daemon.announce(try address(ip), interfaces: .all)
        try await TestProcess.waitUntil("the client to update its entry for \(ip)") {
          try await link.neighborEntry(for: ip).contains(Layer2Link.nodeMAC)
        }
      }
    }
  }

  // MARK: Interfaces

  @Test func `An interface added later is used for bursts and replies`() async throws {
    try await Layer2Link.with { link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .named(["eth1"]))
      let silent = try await link.client.run(
        "sh", "-c", "arping -c 1 -w 1 -I c0 10.98.0.150 || true")
      #expect(silent.contains("Received 0 response(s)"))
      try await link.client.ip("link", "add", "c1", "type", "veth", "peer", "name", "p1")
      try await link.client.ip("link", "set", "c1", "up")
      try await link.capture(Self.arpEtherType, on: "c1") { frames in
        try await link.client.ip("link", "set", "p1", "netns", link.node.name)
        try await link.node.ip("link", "set", "p1", "name", "eth1")
        try await link.node.ip("link", "set", "eth1", "up")
        #expect(await frames.next()?[28..<32] == [10, 98, 0, 150])
      }
      try await link.client.ip("addr", "add", "10.98.1.100/24", "dev", "c1")
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c1", "10.98.0.150")
      #expect(found.contains("Received 1 response(s)"))
      try await link.node.ip("link", "del", "eth1")
      try await link.waitForInterface("eth1") { $0 == nil }
      // The interface goes down before it is removed.
      try await TestProcess.waitUntil("no interface") {
        !link.daemon.interfaces.contains { $0.name == "eth1" }
      }
    }
  }

  @Test func `A new MAC address triggers a burst and is used in replies`() async throws {
    try await Layer2Link.with(rounds: 1) { link in
      try await link.capture(Self.arpEtherType) { frames in
        link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
        for _ in 0..<3 { _ = await frames.next() }
        try await link.node.ip("link", "set", "eth0", "address", "02:00:00:00:00:77")
        for _ in 0..<2 {
          #expect(await frames.next()?[6..<12] == [2, 0, 0, 0, 0, 0x77])
        }
      }
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      #expect(found.contains("02:00:00:00:00:77"))
    }
  }

  @Test func `An interface that goes down and up again gets a new burst`() async throws {
    try await Layer2Link.with(rounds: 1) { link in
      try await link.capture(Self.arpEtherType) { frames in
        link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
        for _ in 0..<3 { _ = await frames.next() }
        try await link.node.ip("link", "set", "eth0", "down")
        try await link.waitForInterface("eth0") { $0 == nil }
        #expect(
          link.daemon.interfaces.first { $0.name == "eth0" }?.usability == .unusable(.isDown))
        try await link.node.ip("link", "set", "eth0", "up")
        #expect(await frames.next()?[28..<32] == [10, 98, 0, 150])
      }
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      #expect(found.contains("Received 1 response(s)"))
    }
  }

  @Test func `A restored carrier triggers a burst`() async throws {
    try await Layer2Link.with(rounds: 1) { link in
      try await link.capture(Self.arpEtherType) { frames in
        link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
        for _ in 0..<3 { _ = await frames.next() }
        try await link.client.ip("link", "set", "c0", "down")
        try await link.waitForInterface("eth0") { $0?.hasCarrier == false }
        try await link.client.ip("link", "set", "c0", "up")
        for _ in 0..<2 {
          #expect(await frames.next()?[28..<32] == [10, 98, 0, 150])
        }
      }
    }
  }

  @Test func `A bridge is used, its ports are not, and excluded interfaces are not listed`()
    async throws
  {
    try await Layer2Link.with { link in
      try await link.node.ip("link", "add", "br0", "type", "bridge")
      try await link.node.ip("link", "set", "br0", "up")
      try await link.node.ip("link", "set", "eth0", "master", "br0")
      try await link.waitForInterface("eth0") { $0 == nil }
      let port = link.daemon.interfaces.first { $0.name == "eth0" }
      #expect(port?.usability == .unusable(.hasMaster))
      #expect(port?.masterName == "br0")
      try await link.node.ip("link", "add", "veth9", "type", "veth", "peer", "name", "lxc9")
      link.daemon.announce(try address("10.98.0.150"), interfaces: .named(["br0"]))
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      #expect(found.contains("Received 1 response(s)"))
      #expect(link.daemon.interfaces.map(\.name) == ["br0", "eth0"])
    }
  }

  @Test func `A Pod's interface is not listed and has no sockets unless it is named`() async throws
  {
    try await Layer2Link.with { link in
      let name = "eni3f2a9c01b7e"
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      try await TestNamespace.connect(
        (link.node, name, "02:00:00:00:01:01"), (link.client, "pod0", "02:00:00:00:01:02"))
      // Notifications arrive in order, so the daemon has seen the Pod's interface when it reports this change.
      try await link.node.ip("addr", "add", "10.98.0.13/24", "dev", "eth0")
      try await link.waitForInterface("eth0") { $0?.ipv4Addresses.isEmpty == false }
      #expect(link.daemon.interfaces.map(\.name) == ["eth0"])
      #expect(link.daemon.kernelAddresses.networks["eth0"]?.contains { $0.family == .ipv4 } == true)
      #expect(try await !link.node.run("ss", "-H0a").contains(name))

      link.daemon.setNamedInterfaces([name])
      try await link.waitForInterface(name) { $0 != nil }
      try await link.client.ip("addr", "add", "10.98.1.100/24", "dev", "pod0")
      try await link.client.run("arping", "-f", "-w", "20", "-I", "pod0", "10.98.0.150")
      #expect(try await link.node.run("ss", "-H0a").contains(name))
      link.daemon.setNamedInterfaces([])
      try await link.waitForInterface(name) { $0 == nil }
    }
  }

  @Test(arguments: ["layer2", "addresses"])
  func `A thread does not wake up for each change of a Pod`(thread: String) async throws {
    try await Layer2Link.with { link in
      let watcher = try InterfaceWatcher(namespace: link.node.networkNamespace)
      async let _ = watcher.run()
      var changes = watcher.changes.makeAsyncIterator()
      _ = await changes.next()
      let script = """
        for task in /proc/\(getpid())/task/*; do
          if [ $task/ns/net -ef /proc/self/ns/net ] && grep -qx \(thread) $task/comm; then status=$task/status; fi
        done
        wakeups() { sed -n 's/^voluntary_ctxt_switches:\\s*//p' "$status"; }
        ip link add eni00000001 type veth peer name eni00000002
        before=$(wakeups)
        for mtu in $(seq 1301 1500); do ip link set eni00000001 mtu $mtu; sleep 0.005; done
        printf %d $(($(wakeups) - before))
        """
      let start = ContinuousClock.now
      let wakeups = try #require(Int(try await link.node.run("sh", "-ec", script)))
      // Each batch takes two wakeups. The margin is for locks, and for host interfaces that are still coming up.
      let batches = Int((.now - start) / HostChangeSignal.batchInterval)
      #expect(wakeups < 100 + 2 * batches)
    }
  }

  @Suite struct Long {
    @Test func `The daemon catches up after a burst of Pods and a flapping interface`() async throws
    {
      try await Layer2Link.with { link in
        link.daemon.announce(try #require(IPAddress("10.98.0.150")), interfaces: .all)
        let script = """
          { for i in $(seq 1000 1999); do
              echo link add eni0000$i type veth peer name pod0000$i
            done
            for i in $(seq 30); do echo link set eth0 arp off; echo link set eth0 arp on; done
            echo link set eth0 address 02:00:00:00:00:77
          } | ip -batch -
          """
        try await link.node.run("sh", "-c", script)
        try await link.waitForInterface("eth0") {
          $0?.macAddress.description == "02:00:00:00:00:77"
        }
        let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
        #expect(found.contains("02:00:00:00:00:77"))
        #expect(link.daemon.interfaces.map(\.name) == ["eth0"])

        // Keep changing all Pod interfaces until a client has received a reply.
        async let changes = link.node.run(
          "sh", "-c",
          """
          while ip link show eni00001000 >/dev/null 2>&1; do
            for mtu in 1400 1450; do seq -f "link set eni0000%g mtu $mtu" 1001 1999; done | ip -batch -
          done
          """)
        try await TestProcess.waitUntil("the changes to begin") {
          try await !link.node.run("ip", "link", "show", "eni00001999").contains("mtu 1500")
        }
        try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
        try await link.node.ip("link", "del", "eni00001000")
        _ = try await changes
      }
    }
  }

  // MARK: Lifecycle

  @Test func `Interface monitoring recovers after losing the netlink socket`() async throws {
    try await Layer2Link.with(
      configure: { $0.resynchronizationInterval = .milliseconds(100) }
    ) { link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      let monitor = try #require(try await findNetlinkSocket(in: link.node))
      let other = open("/dev/null", O_RDWR | O_CLOEXEC)
      #expect(dup2(other, monitor) == monitor)
      close(other)
      try await link.node.ip("link", "add", "eth1", "type", "veth", "peer", "name", "p1")
      try await link.node.ip("link", "set", "eth1", "up")
      try await link.waitForInterface("eth1") { $0 != nil }
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      #expect(found.contains("Received 1 response(s)"))
      #expect(try link.metrics.expectCounter("metallb_layer2_failures_total").totalValue > 0)
    }
  }

  /// Returns this process's netlink socket that monitors the interfaces of a namespace.
  private func findNetlinkSocket(in namespace: TestNamespace) async throws -> Int32? {
    try await NetworkThread.run(name: "search", in: namespace.networkNamespace) {
      // Option 71 is SO_NETNS_COOKIE, which identifies the socket's network namespace.
      func cookie(_ descriptor: Int32) -> UInt64? {
        var (cookie, size) = (UInt64(0), socklen_t(MemoryLayout<UInt64>.size))
        return getsockopt(descriptor, SOL_SOCKET, 71, &cookie, &size) == 0 ? cookie : nil
      }
      func isNetlink(_ descriptor: Int32) -> Bool {
        var (domain, size) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        return getsockopt(descriptor, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0
          && domain == AF_NETLINK
      }
      let own = socket(AF_NETLINK, Int32(SOCK_RAW.rawValue), 0)
      defer { close(own) }
      let target = try #require(cookie(own))
      return (0..<4096 as Range<Int32>).first {
        $0 != own && isNetlink($0) && cookie($0) == target
      }
    }
  }

  @Test func `A stopped daemon exits and no longer replies`() async throws {
    try await Layer2Link.with { link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      _ = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      link.daemon.stop()
      for await _ in link.daemon.interfaceChanges {}
      let lost = try await link.client.run(
        "sh", "-c", "arping -c 1 -w 1 -I c0 10.98.0.150 || true")
      #expect(lost.contains("Received 0 response(s)"))
    }
  }
}

@Suite struct Layer2DaemonTests {
  @Test func `A namespace that does not exist is an error`() async throws {
    var configuration = Layer2Daemon.Configuration()
    configuration.namespace = NetworkNamespace(path: "/run/netns/mlb-no-such")
    let daemon = try Layer2Daemon(
      configuration: configuration, logger: Logger(label: "layer2"), metricsFactory: TestMetrics())
    let error = await #expect(throws: LinuxError.self) { try await daemon.run() }
    #expect(error?.isNotFound == true)
  }

  @Test func `An invalid pattern is rejected by the initializer`() {
    var configuration = Layer2Daemon.Configuration()
    configuration.excludedInterfaces = ["("]
    #expect(throws: InterfaceExclusion.InvalidPattern.self) {
      try Layer2Daemon(
        configuration: configuration, logger: Logger(label: "layer2"),
        metricsFactory: TestMetrics())
    }
  }
}
