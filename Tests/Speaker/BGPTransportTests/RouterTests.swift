import BGP
import BGPTransport
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests interoperability with the BGP daemons that Debian packages.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct RouterTests {
  private static let ipv4Prefix = "203.0.113.1/32"
  private static let ipv6Prefix = "2001:db8:1::1/128"

  private static let attributes = AnnouncementAttributes(
    multiExitDiscriminator: 7, asPathPrepend: 1,
    communities: [.standard(65001, 100), .large(64512, 1, 2)], linkBandwidth: 2)

  /// Returns the strings that a router prints for `attributes`.
  private static func expectedOutput(of implementation: Router.Implementation) -> [String] {
    switch implementation {
    case .bird:
      [
        "as_path: 64512 64512", "origin: IGP", "med: 7", "(65001,100)", "(64512, 1, 2)",
        "next_hop: 10.99.0.1", "0x4, 64512, 1215570944",
      ]
    case .frr:
      [
        "64512 64512", "Origin IGP, metric 7", "Community: 65001:100", "LB:64512:250000",
        "Large Community: 64512:1:2", "10.99.0.1 from 10.99.0.1 (10.99.0.1)",
      ]
    case .gobgp:
      [
        "64512 64512", "{Med: 7}", "{Communities: 65001:100}", "[64512:250000]", "64512:1:2",
        "10.99.0.1 ",
      ]
    case .openbgpd:
      [
        "64512 64512", "Origin IGP, metric 7", "Communities: 65001:100", "64512:1215570944",
        "Large Communities: 64512:1:2", "Nexthop 10.99.0.1",
      ]
    case .exabgp:
      [
        "\"as-path\": [ 64512, 64512 ]", "\"med\": 7", "[ 65001, 100 ]", "[ 64512, 1 , 2 ]",
        "\"10.99.0.1\": [ { \"nlri\": \"203.0.113.1/32\" } ]",
      ]
    }
  }

  @Test func `Routes that arrive one by one during startup are batched into few UPDATEs`()
    async throws
  {
    let router = Router(implementation: .bird)
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        try await link.runSpeaker([RouterLink.peerSettings(for: router)], hasAllRoutes: false) {
          speaker in
          try await speaker.waitForPeer("a session") { $0.state == .established }
          let start = ContinuousClock.now
          for index in 1...200 {
            speaker.setRoutes(
              [try RouterLink.route("203.0.113.\(index)/32")],
              of: RouteSource(namespace: "shop", name: "web-\(index)"))
            try await Task.sleep(for: .milliseconds(1))
          }
          let batches = Int((.now - start) / .milliseconds(20)) + 2
          try await speaker.waitForPeer("all routes") { $0.announcedPrefixCount == 200 }
          #expect(try #require(speaker.peers.first).counters.sent.updates <= batches)
        }
      }
    }
  }

  @Test(arguments: Router.all)
  func `Every router receives the announced attributes and later changes without a session reset`(
    router: Router
  ) async throws {
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        let routes = [
          try RouterLink.route(Self.ipv4Prefix, Self.attributes),
          try RouterLink.route(Self.ipv6Prefix),
        ]
        try await link.runSpeaker([RouterLink.peerSettings(for: router)], routes: routes) {
          speaker in
          try await router.waitForRoute(
            Self.ipv4Prefix, Self.expectedOutput(of: router.implementation), in: link.router)
          try await router.waitForRoute(Self.ipv6Prefix, in: link.router)
          #expect(
            await speaker.peers(receivingRoutesFrom: [RouterLink.service])
              == [RouterLink.service: ["router"]])
          let changed = AnnouncementAttributes(communities: [.standard(65001, 200)])
          speaker.setRoutes(
            [try RouterLink.route(Self.ipv4Prefix, changed)], of: RouterLink.service)
          try await router.waitForRoute(
            Self.ipv4Prefix,
            [
              router.implementation == .exabgp
                ? "[ 65001, 200 ]" : router.implementation == .bird ? "(65001,200)" : "65001:200"
            ],
            in: link.router)
          try await router.waitForWithdrawal(Self.ipv6Prefix, in: link.router)
          var settings = try RouterLink.peerSettings(for: router)
          settings.holdTime = .seconds(30)
          speaker.setPeers([settings])
          speaker.setRoutes([], of: RouterLink.service)
          try await router.waitForWithdrawal(Self.ipv4Prefix, in: link.router)
          #expect(speaker.peers.map(\.sessionCount) == [1])
          #expect(speaker.peers.map(\.state) == [.established])
        }
      }
    }
  }

  @Test(arguments: Router.all)
  func `Sessions over IPv6 carry both families`(router: Router) async throws {
    var router = router
    (router.neighborAddress, router.address) = ("fd99::1", "fd99::2")
    try await expectRoutes(router)
  }

  /// Expects a session to deliver both the IPv4 and the IPv6 route.
  private func expectRoutes(_ router: Router) async throws {
    let router = router
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        let routes = [try RouterLink.route(Self.ipv4Prefix), try RouterLink.route(Self.ipv6Prefix)]
        try await link.runSpeaker([RouterLink.peerSettings(for: router)], routes: routes) {
          speaker in
          try await router.waitForRoute(Self.ipv4Prefix, in: link.router)
          try await router.waitForRoute(Self.ipv6Prefix, in: link.router)
        }
      }
    }
  }
}
