import BGP
import NamespaceTesting
import Testing

/// Tests sessions with routers that the node reaches through a VRF.
@Suite(.tags(.namespaces), .needsNamespaces, .needsVRFs, .timeLimit(.minutes(3)))
struct RouterVRFTests {
  private static let prefix = "203.0.113.1/32"

  /// The kernel can deliver connections from all VRFs to one listener, a setting that FRR's manual recommends.
  @Test(arguments: [false, true])
  func `A router may connect from inside a VRF`(acceptsFromAllVRFs: Bool) async throws {
    try await RouterLink.with { link in
      try await link.node.addVRF("red")
      try await link.node.ip("link", "set", "eth0", "master", "red")
      try await link.node.run(
        "sysctl", "-qw", "net.ipv4.tcp_l3mdev_accept=\(acceptsFromAllVRFs ? 1 : 0)")
      // Block the speaker's outgoing connections.
      try await link.node.run(
        "nft",
        "add table ip t; add chain ip t c { type filter hook output priority 0; }; "
          + "add rule ip t c tcp dport 179 drop")
      var router = Router(implementation: .bird)
      router.password = "secret"
      try await router.run(in: link.router) { [router] in
        var settings = try RouterLink.peerSettings(for: router)
        settings.connection.device = "red"
        settings.acceptsConnections = true
        try await link.runSpeaker([settings], routes: [try RouterLink.route(Self.prefix)]) { _ in
          try await router.waitForRoute(Self.prefix, in: link.router)
        }
      }
    }
  }
}
