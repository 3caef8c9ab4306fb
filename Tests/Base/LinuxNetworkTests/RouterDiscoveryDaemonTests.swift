import NamespaceTesting
import NetworkAddresses
import Testing

@testable import LinuxNetwork

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct RouterDiscoveryDaemonNamespaceTests {
  /// Runs a router discovery daemon in each namespace while `body` runs.
  private func withDaemons(
    in namespaces: [TestNamespace], interface: String,
    _ body: ([RouterDiscoveryDaemon]) async throws -> Void
  ) async throws {
    let discoveries = try namespaces.map {
      try RouterDiscoveryDaemon(interfaces: [interface], namespace: $0.networkNamespace)
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      for discovery in discoveries { group.addTask { try await discovery.run() } }
      try await body(discoveries)
      for discovery in discoveries { discovery.signal.stop() }
      try await group.waitForAll()
    }
  }

  private func waitForLinkState(
    of discovery: RouterDiscoveryDaemon, until isReached: (RouterDiscoveryDaemon.LinkState?) -> Bool
  ) async {
    for await links in discovery.changes where isReached(links["x0"]) { return }
    Issue.record("the discovery ended")
  }

  private func routerAddress(in link: RouterDiscoveryDaemon.LinkState?) -> String? {
    if case .found(let address, _) = link { "\(address)" } else { nil }
  }

  @Test func `Both ends of a link discover each other whenever the link comes up`() async throws {
    try await TestNamespace.with(2) { namespaces in
      for namespace in namespaces {
        try await namespace.run(
          "sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad")
      }
      try await withDaemons(in: namespaces, interface: "x0") { discoveries in
        await waitForLinkState(of: discoveries[0]) { $0 == .noInterface }
        try await TestNamespace.connect(
          (namespaces[0], "x0", "02:00:00:00:00:01"), (namespaces[1], "x0", "02:00:00:00:00:02"))
        await waitForLinkState(of: discoveries[0]) { routerAddress(in: $0) == "fe80::ff:fe00:2" }
        await waitForLinkState(of: discoveries[1]) { routerAddress(in: $0) == "fe80::ff:fe00:1" }
        // Verify with an independent tool that the advertisement does not offer a gateway.
        let output = try await namespaces[1].run("rdisc6", "-1", "-r", "10", "x0")
        #expect(output.contains("Router lifetime           :            0"))
        #expect(output.contains("fe80::ff:fe00:1"))
        #expect(try await namespaces[1].ip("-6", "route", "show", "default") == "")
        try await namespaces[1].ip("link", "set", "x0", "down")
        await waitForLinkState(of: discoveries[0]) { $0 == .down }
        try await namespaces[1].ip("link", "set", "x0", "up")
        await waitForLinkState(of: discoveries[0]) { routerAddress(in: $0) == "fe80::ff:fe00:2" }
        discoveries[0].setInterfaces([])
        await waitForLinkState(of: discoveries[0]) { $0 == nil }
      }
    }
  }
}
