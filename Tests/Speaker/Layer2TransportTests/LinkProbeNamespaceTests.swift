import Layer2
import Layer2Transport
import Logging
import MetricsTestKit
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests link probes with two speakers on a link: one announces an address, and the other probes it.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct LinkProbeNamespaceTests {
  /// Runs `body` with a second daemon in the client's namespace.
  private func withProber(
    _ link: Layer2Link, _ body: (Layer2Daemon) async throws -> Void
  ) async throws {
    var configuration = Layer2Daemon.Configuration()
    configuration.namespace = link.client.networkNamespace
    let prober = try Layer2Daemon(
      configuration: configuration,
      logger: Logger(label: "layer2") { _ in SwiftLogNoOpLogHandler() },
      metricsFactory: TestMetrics())
    try await withThrowingTaskGroup { group in
      group.addTask { try await prober.run() }
      for await statuses in prober.interfaceChanges
      where statuses.first(where: { $0.name == "c0" })?.responderInterface?.linkLocalAddress != nil
      {
        break
      }
      try await body(prober)
      group.cancelAll()
      try await group.waitForAll()
    }
  }

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `A link probe finds the owner of an address and a closed port`(text: String) async throws {
    try await Layer2Link.with { link in
      let address = try address(text)
      let node = try #require(MACAddress(Layer2Link.nodeMAC))
      try await link.node.ip("addr", "add", "\(address)/\(address.family.bitWidth)", "dev", "lo")
      try await link.node.ip("route", "add", "10.98.0.0/24", "dev", "eth0")
      try await link.node.ip("route", "add", "fd98::/64", "dev", "eth0")
      // Set `arp_ignore`, so that the kernel does not reply to ARP requests for the address on `lo`.
      try await link.node.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore")
      try await withProber(link) { prober in
        let request = LinkProbeRequest(addresses: [address], ports: [9], interfaces: .named(["c0"]))
        let emptyResult = await prober.probeLinks(request)
        #expect(emptyResult.interfaces == ["c0"])
        #expect(emptyResult.replies.isEmpty)
        #expect(emptyResult.connections.isEmpty)

        link.daemon.announce(address, interfaces: .all)
        // A link probe waits only 500 ms for replies, so repeat the probe if either daemon stalled.
        var probeResult = LinkProbeResult()
        try await TestProcess.waitUntil("a link probe with three replies") {
          let repliesBefore = link.daemon.sentFrameCount(for: [address]).replies
          probeResult = await prober.probeLinks(request)
          return !probeResult.replies.isEmpty
            && link.daemon.sentFrameCount(for: [address]).replies >= repliesBefore + 3
        }
        #expect(probeResult.replies.map(\.macAddress) == [node])
        #expect(probeResult.replies.map(\.address) == [address])
        #expect(probeResult.connections.map(\.port) == [9])
        guard case .refused? = probeResult.connections.first?.outcome else {
          Issue.record("\(probeResult)")
          return
        }
      }
    }
  }

  /// An entry that was created without the service proxy's rules would make a later probe bypass them.
  @Test func `No link probe reuses the conntrack entry of an earlier one`() async throws {
    try await Layer2Link.with { link in
      let address = try address("10.98.0.150")
      try await link.node.ip("addr", "add", "\(address)/24", "dev", "eth0")
      // Only the first packet of an entry passes a NAT chain. The entries stay, because conntrack sees no reply.
      try await link.node.run(
        "nft",
        """
        table ip probes {
          chain requests { type nat hook prerouting priority dstnat; ct state new tcp dport 9 counter; }
          chain replies { type filter hook output priority raw; notrack; }
        }
        """)
      try await withProber(link) { prober in
        var request = LinkProbeRequest(addresses: [address], ports: [9], interfaces: .named(["c0"]))
        request.stopsAtFirstReply = true
        // With random source ports, about seven of these probes would reuse one.
        var count = 0
        while count < 250 { count += await prober.probeLinks(request).connections.count }
        let rules = try await link.node.run("nft", "list", "chain", "ip", "probes", "requests")
        #expect(rules.contains("packets \(count) "))
      }
    }
  }

  @Test func `A link probe does not wait for unanswered probes`() async throws {
    try await Layer2Link.with { link in
      let (owned, unowned) = (try address("10.98.0.150"), try address("10.98.0.151"))
      link.daemon.announce(owned, interfaces: .all)
      try await withProber(link) { prober in
        // The probes take half a second each, so they would exceed the time limit if they ran one at a time.
        let replies = await withTaskGroup { group in
          for target in [owned] + Array(repeating: unowned, count: 400) {
            let request = LinkProbeRequest(
              addresses: [target], ports: [], interfaces: .named(["c0"]))
            group.addTask { await prober.probeLinks(request).replies }
          }
          return await group.reduce([], +)
        }
        #expect(replies.allSatisfy { $0.address == owned })
      }
    }
  }

  @Test func `A link probe without a matching interface returns an empty result`() async throws {
    try await Layer2Link.with { link in
      let probeResult = await link.daemon.probeLinks(
        LinkProbeRequest(
          addresses: [try address("10.98.0.150")], ports: [80], interfaces: .named(["eth9"])))
      #expect(probeResult == LinkProbeResult())
    }
  }
}
