import BGP
import BGPTransport
import CoreMetrics
import Logging
import NamespaceTesting
import NetworkAddresses

/// A BGP session between a node's speaker and a router that resets the session several times per second. The router
/// receives all routes after every reset.
enum FlappingSession {
  private static let flapInterval = Duration.milliseconds(125)
  private static let (nodeAddress, routerAddress) = ("fd98::1", "fd98::100")

  /// Runs the speaker and the router until `body` returns. Returns the number of sessions that were established.
  static func with(
    _ routes: Int, from node: (namespace: TestNamespace, interface: String),
    to router: (namespace: TestNamespace, interface: String), _ body: () async throws -> Void
  ) async throws -> Int {
    for (end, address) in [(node, nodeAddress), (router, routerAddress)] {
      try await end.namespace.ip("addr", "add", "\(address)/64", "dev", end.interface, "nodad")
    }
    let speaker = makeDaemon(in: node.namespace)
    speaker.setPeers([try peerSettings(routerAddress, localAS: 64512, remoteAS: 64513)])
    speaker.setRoutes(
      (0..<routes).map { number in
        let address = IPAddress.v6(IPv6Address(rawValue: 0xfd99 << 112 | UInt128(number)))
        return RouteAnnouncement(prefix: CIDRBlock(address), attributes: AnnouncementAttributes())
      }, of: RouteSource(namespace: "default", name: "web"))
    speaker.completeInitialRoutes()
    let other = self.makeDaemon(in: router.namespace)
    let peer = try peerSettings(nodeAddress, localAS: 64513, remoteAS: 64512)
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await speaker.run() }
      group.addTask { try await other.run() }
      group.addTask {
        while !Task.isCancelled {
          other.setPeers([peer])
          try? await Task.sleep(for: flapInterval)
          other.setPeers([])
          try? await Task.sleep(for: flapInterval)
        }
      }
      async let sessions = speaker.peerReports.reduce(into: 0) { count, report in
        if case .established = report.event { count += 1 }
      }
      try await body()
      group.cancelAll()
      try await group.waitForAll()
      return await sessions
    }
  }

  private static func makeDaemon(in namespace: TestNamespace) -> BGPDaemon {
    var configuration = BGPDaemon.Configuration()
    configuration.namespace = namespace.networkNamespace
    return BGPDaemon(
      configuration, metrics: NOOPMetricsHandler.instance,
      logger: Logger(label: "arp-benchmark") { _ in SwiftLogNoOpLogHandler() })
  }

  private static func peerSettings(
    _ peer: String, localAS: UInt32, remoteAS: UInt32
  ) throws -> PeerSettings {
    guard let address = IPAddress(peer), let identifier = IPv4Address("10.98.0.\(remoteAS % 256)")
    else { throw TestProcess.Failure(description: "no address: \(peer)") }
    var settings = PeerSettings(
      name: peer, endpoint: .address(address), localAS: ASNumber(localAS),
      remoteAS: .number(ASNumber(remoteAS)), identifier: identifier, families: [.ipv6])
    settings.connectRetryTime = .milliseconds(50)
    return settings
  }
}
