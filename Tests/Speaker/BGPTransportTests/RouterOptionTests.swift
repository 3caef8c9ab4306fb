import BGP
import BGPMessages
import BGPTransport
import NamespaceTesting
import NetworkAddresses
import Testing

/// Session options, tested against the routers that support them.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct RouterOptionTests {
  private static let prefix = "203.0.113.1/32"

  private func withSession(
    _ router: Router, _ change: @Sendable @escaping (inout PeerSettings) -> Void = { _ in },
    attributes: AnnouncementAttributes = AnnouncementAttributes(),
    _ body: @Sendable @escaping (RouterLink, BGPDaemon) async throws -> Void
  ) async throws {
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        var settings = try RouterLink.peerSettings(for: router)
        change(&settings)
        let routes = [try RouterLink.route(Self.prefix, attributes)]
        try await link.runSpeaker([settings], routes: routes) { try await body(link, $0) }
      }
    }
  }

  @Test func `Without a hold timer, the route returns after the router has lost power`()
    async throws
  {
    let router = Router(implementation: .bird, holdTime: 0)
    try await RouterLink.with { link in
      let routes = [try RouterLink.route(Self.prefix)]
      try await link.runSpeaker([RouterLink.peerSettings(for: router)], routes: routes) { _ in
        try await router.run(in: link.router) {
          try await router.waitForRoute(Self.prefix, in: link.router)
          // A retransmission would reveal the loss of the connection, too.
          try await TestProcess.waitUntil("an idle connection") {
            try await !link.node.run("ss", "-Htno").contains("timer:(on")
          }
          // The node receives no NOTIFICATION and no FIN. Its next segment is answered with a reset.
          let port = try await link.node.run("sh", "-c", "ss -Htn | awk '{print $4}' | cut -d: -f2")
            .filter(\.isNumber)
          _ = try await link.router.run(
            "nft",
            """
            table ip power {
              chain out { type filter hook output priority 0; tcp dport \(port) tcp flags & rst == 0 drop; }
              chain in { type filter hook input priority 0; tcp sport \(port) reject with tcp reset; }
            }
            """)
        }
        try await router.run(in: link.router) {
          try await router.waitForRoute(Self.prefix, in: link.router)
        }
      }
    }
  }

  @Test(arguments: Router.all)
  func `TCP MD5 requires the correct password`(router: Router) async throws {
    var router = router
    router.password = "right"
    // OpenBGPD 7 on Linux does not accept signed connections, so it has to initiate the connection.
    let isInitiator = router.implementation == .openbgpd
    try await withSession(router) {
      $0.connection.password = BGPPassword("wrong")
      $0.acceptsConnections = isInitiator
    } _: {
      [router] link, speaker in
      try await speaker.waitForPeer("a connection timeout") {
        $0.lastFailure == .notConnected(.timedOut) && $0.state != .established
      }
      var settings = try RouterLink.peerSettings(for: router)
      settings.acceptsConnections = isInitiator
      speaker.setPeers([settings])
      try await router.waitForRoute(Self.prefix, in: link.router)
    }
  }

  @Test(arguments: [Router.Implementation.bird, .frr, .gobgp, .openbgpd])
  func `A session comes up with GTSM on both sides`(implementation: Router.Implementation)
    async throws
  {
    let router = Router(implementation: implementation, hasTTLSecurity: true)
    try await withSession(router) { link, _ in
      try await router.waitForRoute(Self.prefix, in: link.router)
    }
  }

  @Test(arguments: [Router.Implementation.bird, .frr, .gobgp, .openbgpd])
  func `Multihop sessions come up`(implementation: Router.Implementation) async throws {
    let router = Router(implementation: implementation, address: "10.99.1.2", isMultihop: true)
    try await withSession(router) { link, _ in
      try await router.waitForRoute(Self.prefix, in: link.router)
    }
  }

  /// OpenBGPD resets an iBGP session if a route has no LOCAL_PREF.
  @Test(arguments: Router.Implementation.allCases)
  func `iBGP routes have a LOCAL_PREF and an empty path`(implementation: Router.Implementation)
    async throws
  {
    let router = Router(implementation: implementation, asNumber: 64512)
    try await withSession(router, attributes: AnnouncementAttributes(localPref: 150)) { link, _ in
      let text =
        switch implementation {
        case .bird: "local_pref: 150"
        case .frr: "localpref 150"
        case .gobgp: "{LocalPref: 150}"
        case .openbgpd: "localpref 150"
        case .exabgp: "\"local-preference\": 150"
        }
      try await router.waitForRoute(Self.prefix, [text], in: link.router)
      let emptyPath =
        switch implementation {
        case .bird: #/as_path: *\n/#
        case .frr: #/\n  Local\n/#
        case .gobgp: #/10\.99\.0\.1 +\d\d:\d\d:\d\d/#
        case .openbgpd: #/\/32\s+Nexthop/#
        case .exabgp: #/"origin": "igp", (?:"as-path": \[ *\]|"local-preference")/#
        }
      let route = try await router.route(Self.prefix, in: link.router)
      #expect(route.contains(emptyPath), "\(route)")
    }
  }

  @Test(arguments: Router.Implementation.allCases)
  func `AS numbers may have four octets`(implementation: Router.Implementation) async throws {
    let router = Router(
      implementation: implementation, asNumber: 4_200_000_002, peerAS: 4_200_000_001)
    try await withSession(router) { link, _ in
      try await router.waitForRoute(Self.prefix, ["4200000001"], in: link.router)
    }
  }

  @Test func `A session comes up over an unnumbered link`() async throws {
    let router = Router(implementation: .frr, neighborAddress: nil)
    try await withSession(router) { link, _ in
      try await router.waitForRoute(Self.prefix, in: link.router)
      try await TestProcess.waitUntil("a route of the kernel over the link", within: .seconds(20)) {
        try await link.router.ip("route", "show", Self.prefix).contains("fe80::")
      }
    }
  }

  // MARK: Misconfigurations

  @Test func `An AS mismatch is reported whichever side detects it`() async throws {
    let router = Router(implementation: .frr)
    try await withSession(router) {
      $0.localAS = 64999
    } _: { _, speaker in
      try await speaker.waitForPeer("the router to reject the AS") {
        let text = $0.lastFailure?.description ?? ""
        return $0.lastNotification?.code == 2 && text.contains("Bad Peer AS (2/2)")
          && text.contains("spec.myASN")
      }
    }
    try await withSession(router) {
      $0.remoteAS = .number(64999)
    } _: { _, speaker in
      try await speaker.waitForPeer("the speaker to reject the AS") {
        $0.lastFailure == .unexpectedAS(64513)
      }
    }
  }

  @Test(arguments: [Router.Implementation.bird, .frr, .gobgp, .openbgpd])
  func `The failure mentions TTL security when only the router uses it`(
    implementation: Router.Implementation
  )
    async throws
  {
    try await withSession(Router(implementation: implementation, hasTTLSecurity: true)) {
      $0.connection.ttlSecurityHops = nil
    } _: { _, speaker in
      try await speaker.waitForPeer("the cause") {
        $0.mostRelevantFailure?.description.contains("ttlSecurityHops") == true
      }
    }
  }

  @Test(arguments: [Router.Implementation.bird, .frr])
  func `The failure mentions the password when only the router has one`(
    implementation: Router.Implementation
  )
    async throws
  {
    try await withSession(Router(implementation: implementation, password: "secret")) {
      $0.connection.password = nil
    } _: { _, speaker in
      try await speaker.waitForPeer("the cause") {
        $0.mostRelevantFailure?.description.contains("password") == true
      }
    }
  }

  @Test func `A router without a neighbor entry for the node is not reported as shut down`()
    async throws
  {
    let router = Router(implementation: .bird)
    try await RouterLink.with { link in
      try await link.runSpeaker([RouterLink.peerSettings(for: router)]) { speaker in
        try await router.run(in: link.router) {
          try await speaker.waitForPeer("a session") { $0.state == .established }
        }
        var other = router
        other.neighborAddress = "10.99.0.77"
        try await other.run(in: link.router) {
          try await speaker.waitForPeer("the cause") {
            switch $0.mostRelevantFailure {
            case .rejected, .rejectedAfterCease: $0.lastFailure == .rejected
            default: false
            }
          }
        }
      }
    }
  }

  @Test func `A missing source address or device is reported`() async throws {
    let missing = try #require(IPAddress("10.99.0.77"))
    try await withSession(Router(implementation: .bird)) {
      $0.connection.sourceAddress = missing
    } _: {
      _, speaker in
      try await speaker.waitForPeer("the address") {
        $0.lastFailure == .notConnected(.noSourceAddress(missing))
      }
    }
    try await withSession(Router(implementation: .bird)) {
      $0.connection.device = "red"
    } _: { _, speaker in
      try await speaker.waitForPeer("the device") {
        $0.lastFailure == .notConnected(.noDevice("red"))
      }
    }
  }
}
