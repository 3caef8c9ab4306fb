import BFD
import BFDTransport
import CoreMetrics
import Glibc
import LinuxNetwork
import Logging
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests two BFD daemons that run in separate network namespaces and share a link.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(2)))
struct BFDDaemonNamespaceTests {
  @Test func `An unnumbered peer has the same metrics before and after it is discovered`()
    async throws
  {
    try await BFDLink.with { link in
      try await RunningBFDDaemon.with(in: link.node, []) { node in
        node.daemon.setUnnumberedPeers([BFDMetricLabels(peer: "a0", vrf: nil)])
        try await TestProcess.waitUntil("the series exists") {
          node.counterValue("control_packet_output", peer: "a0") == 0
        }
        let address = try #require(IPAddress("fe80::ff:fe00:2"))
        node.daemon.setSessions([
          SessionSettings(SessionKey(peer: address, interface: "a0"), kind: .singleHop)
        ])
        try await TestProcess.waitUntil("the series counts the session's packets") {
          (node.counterValue("control_packet_output", peer: "a0") ?? 0) > 0
        }
        node.daemon.setSessions([])
        node.daemon.setUnnumberedPeers([])
        try await TestProcess.waitUntil("the series is gone") {
          node.counterValue("control_packet_output", peer: "a0") == nil
        }
      }
    }
  }

  private func withBothEnds(
    _ link: BFDLink, _ near: SessionSettings, _ far: SessionSettings,
    _ body: (RunningBFDDaemon, RunningBFDDaemon) async throws -> Void
  ) async throws {
    try await RunningBFDDaemon.with(in: link.node, [near]) { node in
      try await RunningBFDDaemon.with(in: link.router, [far]) { router in
        try await body(node, router)
      }
    }
  }

  @Test func `The thread runs only while there are sessions`() async throws {
    try await BFDLink.with { link in
      // No other test has a thread in this namespace.
      let namespace = try await link.node.run("readlink", "/proc/self/ns/net")
      func waitForThread(isRunning: Bool) async throws {
        try await TestProcess.waitUntil("the thread to start or exit") {
          try await link.router.run("sh", "-c", "readlink /proc/\(getpid())/task/*/ns/net || true")
            .contains(namespace) == isRunning
        }
      }
      try await RunningBFDDaemon.with(in: link.node, []) { node in
        for _ in 0..<2 {
          node.daemon.setSessions([try session("192.0.2.2")])
          try await node.waitUntil("a session") { $0.count == 1 }
          try await waitForThread(isRunning: true)
          node.daemon.setSessions([])
          try await waitForThread(isRunning: false)
          #expect(node.daemon.statuses.isEmpty)
        }
      }
    }
  }

  @Test(arguments: [("192.0.2.1", "192.0.2.2"), ("fd00::1", "fd00::2")])
  func `The session goes down and comes back up with its link`(
    near: String, far: String
  ) async throws {
    try await BFDLink.with { link in
      try await withBothEnds(link, try session(far), try session(near)) { node, router in
        #expect(await node.nextEvent() == .up)
        #expect(await router.nextEvent() == .up)
        #expect(node.daemon.statuses.map(\.state) == [.up])
        try await node.waitUntil("the slow startup interval to end") {
          $0.first?.detectionTime == .seconds(3)
        }
        try await link.router.ip("link", "set", "b0", "down")
        #expect(await node.nextEvent() == .down(.detectionTimeExpired))
        #expect(node.daemon.statuses.map(\.diagnostic) == [.detectionTimeExpired])
        try await link.router.ip("link", "set", "b0", "up")
        // The kernel removed the IPv6 address when the link went down.
        try await link.router.ip("addr", "replace", "fd00::2/64", "dev", "b0", "nodad")
        #expect(await node.nextEvent() == .up)
        try await TestProcess.waitUntil("metrics") {
          node.counterValue("session_up_events", peer: far) == 2
            && node.counterValue("session_down_events", peer: far) == 1
            && node.counterValue("zebra_notifications", peer: far) == 3
        }
        // A session can be up after the first packet from its peer, so wait for more.
        try await TestProcess.waitUntil("packets") {
          (node.counterValue("control_packet_input", peer: far) ?? 0) > 3
        }
      }
    }
  }

  @Test func `Link-local peers are reached through their interface`() async throws {
    try await BFDLink.with { link in
      try await withBothEnds(
        link, try session("fe80::ff:fe00:2", interface: "a0"),
        try session("fe80::ff:fe00:1", interface: "b0")
      ) { node, _ in
        #expect(await node.nextEvent() == .up)
      }
    }
  }

  @Test func `A session comes up once its local address is added`() async throws {
    try await BFDLink.with { link in
      try await withBothEnds(
        link, try session(local: "192.0.2.77"), try session("192.0.2.77")
      ) { node, _ in
        try await node.waitUntil("a problem") {
          $0.first?.socketError?.contains("Cannot assign requested address") == true
        }
        try await link.node.ip("addr", "add", "192.0.2.77/24", "dev", "a0")
        #expect(await node.nextEvent() == .up)
        #expect(node.daemon.statuses.map(\.socketError) == [nil])
      }
    }
  }

  /// Occupies the BFD port on a node while `body` runs.
  private func withPortInUse<Result>(
    on node: TestNamespace, _ body: () async throws -> Result
  ) async throws -> Result {
    let signal = try ThreadSignal()
    let (taken, isTaken) = AsyncStream.makeStream(of: Void.self)
    let namespace = node.networkNamespace
    let holder = Task {
      defer { isTaken.finish() }
      try await NetworkThread.run(name: "holder", in: namespace, signal: signal) {
        let socket = try DatagramSocket(on: TransportAddress(.v4(.unspecified), port: 3784))
        isTaken.finish()
        let poller = try Poller()
        try poller.add(signal.descriptor, token: 0)
        var tokens: [UInt64] = []
        while !signal.isStopped { try poller.wait(timeout: nil, into: &tokens) }
        _ = socket.descriptor
      }
    }
    for await _ in taken {}
    let result = try await body()
    signal.stop()
    try await holder.value
    return result
  }

  private static let portConflictMessage = "UDP port 3784"

  @Test func `A port in use is reported and bound once it is free`() async throws {
    try await BFDLink.with { link in
      try await RunningBFDDaemon.with(in: link.router, [try session("192.0.2.1")]) { _ in
        try await withDaemonAfterPortConflict(link, portReuseDelay: .zero) { node in
          #expect(await node.nextEvent() == .up)
          #expect(node.daemon.statuses.map(\.socketError) == [nil])
        }
      }
    }
  }

  @Test func `Another process can reclaim the BFD port after it restarts`() async throws {
    try await BFDLink.with { link in
      try await withDaemonAfterPortConflict(link, portReuseDelay: .seconds(60)) { _ in
        // The daemon checks the port once per second.
        try await Task.sleep(for: .milliseconds(1500))
        try await withPortInUse(on: link.node) {}
      }
    }
  }

  /// Starts a daemon while its port is in use, frees the port, and then runs `body`.
  private func withDaemonAfterPortConflict(
    _ link: BFDLink, portReuseDelay: Duration, _ body: (RunningBFDDaemon) async throws -> Void
  ) async throws {
    try await RunningBFDDaemon.with(in: link.node, [], portReuseDelay: portReuseDelay) { node in
      try await withPortInUse(on: link.node) {
        node.daemon.setSessions([try session()])
        try await node.waitUntil("the reason") {
          $0.first?.socketError?.contains(Self.portConflictMessage) == true
        }
        #expect(node.daemon.statuses.map(\.conflictingPort) == [3784])
      }
      try await body(node)
    }
  }

  @Test func `No port is bound without sessions`() async throws {
    try await BFDLink.with { link in
      let sockets = { try await link.node.run("ss", "-Hlun") }
      try await RunningBFDDaemon.with(in: link.node, []) { node in
        node.daemon.setSessions([try session()])
        try await TestProcess.waitUntil("listeners") { try await sockets().contains(":3784 ") }
        node.daemon.setSessions([])
        try await TestProcess.waitUntil("no listeners") { try await sockets().isEmpty }
      }
    }
  }

  @Test func `Interval changes and session removal reach the peer`() async throws {
    try await BFDLink.with { link in
      try await withBothEnds(link, try session(), try session("192.0.2.1")) { node, router in
        #expect(await router.nextEvent() == .up)
        node.daemon.setSessions([try session { $0.transmitInterval = .milliseconds(200) }])
        try await router.waitUntil("the detection time") {
          $0.first?.detectionTime == .milliseconds(30 * 200)
        }
        node.daemon.setSessions([])
        #expect(await router.nextEvent() == .down(.neighborAdministrativelyDown))
        try await node.waitUntil("no session") { $0.isEmpty }
      }
    }
  }

  @Test func `Dropped packets are counted and shown in the status`() async throws {
    try await BFDLink.with { link in
      // One multihop end requires TTL 255, and the other end's packets are rewritten as if they had been routed.
      let strict = try session(kind: .multihop) { $0.minimumTimeToLive = 255 }
      try await link.node.run(
        "nft",
        "add table ip t; add chain ip t c { type filter hook input priority 0; }; "
          + "add rule ip t c udp dport 4784 ip ttl set 250")
      try await withBothEnds(link, strict, try session("192.0.2.1", kind: .multihop)) { node, _ in
        try await node.waitUntil("a dropped packet") {
          $0.first?.lastDrop?.reason == .timeToLive && $0.first?.lastDrop?.timeToLive == 250
        }
        try await TestProcess.waitUntil("metrics") {
          node.dropCount(reason: "timeToLive") > 0
        }
      }
    }
  }

  @Test func `Echo packets start when the peer's host turns on forwarding later`() async throws {
    try await BFDLink.with { link in
      try await link.router.run("sysctl", "-qw", "net.ipv4.ip_forward=0")
      let near = try session { $0.isEchoEnabled = true }
      try await withBothEnds(link, near, try session("192.0.2.1")) { node, _ in
        try await node.waitUntil("the session is up") { $0.first?.state == .up }
        #expect(node.daemon.statuses.first?.counters.echoPacketsSent == 0)
        try await link.router.run("sysctl", "-qw", "net.ipv4.ip_forward=1")
        try await node.waitUntil("an echo packet is sent") { statuses in
          statuses.contains { $0.counters.echoPacketsSent > 0 }
        }
      }
    }
  }

  @Test func `Echo packets are sent at an interval of several seconds`() async throws {
    try await BFDLink.with { link in
      let near = try session { ($0.isEchoEnabled, $0.echoInterval) = (true, .seconds(3)) }
      try await withBothEnds(link, near, try session("192.0.2.1")) { node, _ in
        // Sending 150 Control packets takes more than three echo intervals.
        try await node.waitUntil("an echo packet or 150 Control packets are sent") { statuses in
          statuses.contains {
            $0.counters.echoPacketsSent > 0 || $0.counters.controlPacketsSent >= 150
          }
        }
        let status = try #require(node.daemon.statuses.first)
        #expect(status.counters.echoPacketsSent > 0)
      }
    }
  }
}

struct BFDDaemonTests {
  @Test func `A daemon that is stopped before it starts does not run`() async throws {
    let speaker = try BFDDaemon(
      logger: Logger(label: "bfd") { _ in SwiftLogNoOpLogHandler() },
      metricsFactory: NOOPMetricsHandler.instance)
    speaker.setSessions([try session()])
    await speaker.shutDown(.adminDown)
    try await speaker.run()
    for await report in speaker.transitions { Issue.record("\(report)") }
    await speaker.shutDown(.silent)
  }
}
