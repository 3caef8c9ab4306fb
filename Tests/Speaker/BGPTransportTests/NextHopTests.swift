import BGP
import BGPTransport
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests the next hops that routers receive as the node's addresses change.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct NextHopTests {
  private static let prefix = "2001:db8:1::1/128"

  private func withSession(
    _ router: Router, from source: String? = nil,
    prepare: @Sendable @escaping (RouterLink) async throws -> Void = { _ in },
    _ body: @Sendable @escaping (RouterLink, BGPDaemon) async throws -> Void
  ) async throws {
    try await RouterLink.with { link in
      try await prepare(link)
      try await router.run(in: link.router) {
        var settings = try RouterLink.peerSettings(for: router)
        settings.connection.sourceAddress = source.flatMap { IPAddress($0) }
        let routes = [
          try RouterLink.route(Self.prefix), try RouterLink.route("203.0.113.1/32"),
        ]
        try await link.runSpeaker([settings], routes: routes) { try await body(link, $0) }
      }
    }
  }

  @Test(arguments: [Router.Implementation.bird, .frr])
  func `The next hop follows addresses that are added to and removed from the node`(
    implementation: Router.Implementation
  ) async throws {
    let router = Router(implementation: implementation)
    try await withSession(
      router, prepare: { _ = try await $0.node.ip("addr", "del", "fd99::1/64", "dev", "eth0") }
    ) { link, speaker in
      try await router.waitForRoute("203.0.113.1/32", in: link.router)
      try await speaker.waitForPeer("a missing next hop") { $0.withheldFamilies == [.ipv6] }
      // An address that may move between nodes is not used as the next hop.
      try await link.node.ip("addr", "add", "fd99::4/128", "dev", "eth0", "nodad")
      try await link.node.ip("addr", "add", "fd99::5/64", "dev", "eth0", "nodad")
      try await router.waitForRoute(Self.prefix, ["fd99::5"], in: link.router)
      try await link.node.ip("addr", "add", "fd99::7/64", "dev", "eth0", "nodad")
      try await link.node.ip("addr", "del", "fd99::5/64", "dev", "eth0")
      try await router.waitForRoute(Self.prefix, ["fd99::7"], in: link.router)
      try await speaker.waitForPeer("no withheld families") { $0.withheldFamilies.isEmpty }
      #expect(speaker.peers.map(\.sessionCount) == [1])
    }
  }

  @Test func `A session from a loopback address uses the link's address as the IPv6 next hop`()
    async throws
  {
    let router = Router(implementation: .frr, neighborAddress: "10.99.1.1", isMultihop: true)
    try await withSession(router, from: "10.99.1.1") { link, _ in
      try await router.waitForRoute(Self.prefix, ["fd99::1"], in: link.router)
      try await router.waitForRoute("203.0.113.1/32", ["10.99.1.1"], in: link.router)
    }
  }
}
