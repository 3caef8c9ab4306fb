import BGP
import BGPTransport
import CoreMetrics
import Logging
import NamespaceTesting
import NetworkAddresses
import Testing

/// A node and a router on one link, each in its own network namespace.
///
/// | | node, `eth0` | router, `r0` |
/// |---|---|---|
/// | IPv4 | 10.99.0.1 | 10.99.0.2 |
/// | IPv6 | fd99::1 | fd99::2 |
/// | on its loopback | 10.99.1.1 | 10.99.1.2 |
struct RouterLink: Sendable {
  let node: TestNamespace
  let router: TestNamespace

  static func with(_ body: @Sendable (RouterLink) async throws -> Void) async throws {
    try await TestNamespace.with(2) { namespaces in
      let link = RouterLink(node: namespaces[0], router: namespaces[1])
      for namespace in namespaces {
        // Disable duplicate address detection, so that addresses are usable immediately.
        try await namespace.run(
          "sysctl", "-qw", "net.ipv6.conf.all.accept_dad=0", "net.ipv6.conf.default.accept_dad=0")
      }
      try await TestNamespace.connect(
        (link.node, "eth0", "02:00:00:00:00:01"), (link.router, "r0", "02:00:00:00:00:02"))
      for (namespace, interface, host, other) in [
        (link.node, "eth0", 1, 2), (link.router, "r0", 2, 1),
      ] {
        try await namespace.ip("addr", "add", "10.99.0.\(host)/24", "dev", interface)
        try await namespace.ip("addr", "add", "fd99::\(host)/64", "dev", interface, "nodad")
        try await namespace.ip("addr", "add", "10.99.1.\(host)/32", "dev", "lo")
        // FRR 10 rejects an IPv4 session that carries IPv6 unless the session's interface has an IPv6 address.
        try await namespace.ip("addr", "add", "fd99:1::\(host)/128", "dev", "lo", "nodad")
        try await namespace.ip("route", "add", "10.99.1.\(other)/32", "via", "10.99.0.\(other)")
      }
      try await body(link)
    }
  }

  /// Returns the speaker's settings for a session with `router`.
  static func peerSettings(for router: Router) throws -> PeerSettings {
    let endpoint: PeerSettings.Endpoint =
      router.neighborAddress == nil
      ? .interface("eth0") : .address(try #require(IPAddress(router.address)))
    var settings = PeerSettings(
      name: "router", endpoint: endpoint, localAS: ASNumber(router.peerAS),
      remoteAS: .number(ASNumber(router.asNumber)),
      identifier: try #require(IPv4Address("10.99.0.1")),
      families: [.ipv4, .ipv6])
    settings.holdTime = .seconds(router.holdTime)
    settings.connection.password = router.password.map { BGPPassword($0) }
    settings.connection.ttlSecurityHops = router.hasTTLSecurity ? 1 : nil
    return settings
  }

  /// Runs a speaker on the node until `body` returns. Any sessions that are still open are then closed in restart mode.
  func runSpeaker<Result: Sendable>(
    _ peers: [PeerSettings], routes: [RouteAnnouncement] = [],
    hasAllRoutes: Bool = true, log: any LogHandler = SwiftLogNoOpLogHandler(),
    _ body: @Sendable @escaping (BGPDaemon) async throws -> Result
  ) async throws -> Result {
    var configuration = BGPDaemon.Configuration()
    configuration.namespace = node.networkNamespace
    let logger = Logger(label: "bgp") { _ in log }
    let speaker = BGPDaemon(
      configuration, metrics: NOOPMetricsHandler.instance, logger: logger)
    speaker.setPeers(peers)
    speaker.setRoutes(routes, of: Self.service)
    if hasAllRoutes { speaker.completeInitialRoutes() }
    return try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await speaker.run() }
      let result: Result
      do {
        result = try await body(speaker)
      } catch let failure as TestProcess.Failure {
        throw TestProcess.Failure(
          description: "\(failure.description); the speaker's peers: \(speaker.peers)")
      }
      tasks.cancelAll()
      try await tasks.waitForAll()
      return result
    }
  }

  /// The number of BGP connections that the router has not closed.
  func routerConnectionCount() async throws -> Int {
    try await router.run(
      "ss", "-Htn", "state", "established", "state", "close-wait", "( sport = 179 or dport = 179 )"
    ).split(separator: "\n").count
  }

  /// Returns once the router has processed everything that the speaker has sent so far.
  ///
  /// Advertises one more route and waits until the router has installed it in its kernel.
  func waitUntilRouterCatchesUp(with speaker: BGPDaemon, marker: String) async throws {
    try await speaker.waitForPeer("all routes to be sent") {
      $0.announcedPrefixCount > 0 && $0.pendingPrefixCount == 0
    }
    speaker.setRoutes(
      [try Self.route(marker)], of: RouteSource(namespace: "default", name: "marker"))
    try await TestProcess.waitUntil("a kernel route for \(marker)") {
      try await !router.ip("route", "show", marker).isEmpty
    }
  }

  static let service = RouteSource(namespace: "default", name: "web")

  static func route(
    _ prefix: String, _ attributes: AnnouncementAttributes = AnnouncementAttributes()
  ) throws -> RouteAnnouncement {
    RouteAnnouncement(prefix: try #require(CIDRBlock(prefix)), attributes: attributes)
  }
}

extension BGPDaemon {
  /// Waits until the status of the only peer satisfies a condition.
  func waitForPeer(
    _ description: String, within limit: Duration = .seconds(40),
    _ condition: @Sendable (PeerStatus) -> Bool
  ) async throws {
    try await TestProcess.waitUntil(description, within: limit) {
      let peers = peers
      return peers.first.map(condition) == true
    }
  }
}
