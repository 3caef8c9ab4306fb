import BGP
import BGPTransport
import CoreMetrics
import FoundationEssentials
import LinuxNetwork
import Logging
import NamespaceTesting
import NetworkAddresses
import ServiceLifecycle
import UnixSignals

/// Measures how long a BGP speaker takes to advertise many routes to routers, compared with other implementations.
struct RouteAdvertisementMeasurement: Sendable {
  enum Speaker: String, CaseIterable, CustomStringConvertible {
    case ours = "This project"
    case bird = "BIRD"
    case gobgp = "GoBGP"

    var description: String { rawValue }
  }

  /// The time from the first `connect` until the last route arrives, with one router and with two.
  var timeToOneRouter: Duration
  var timeToTwoRouters: Duration
  var resourceUsage: ResourceUsage

  /// The addresses of the speaker and the routers. The last router is used only to detect that all routes are loaded.
  private static let speakerAddress = IPv4Address(rawValue: 0xc000_0201)
  private static let routers = (11...14).map { IPv4Address(rawValue: 0xc000_0200 + $0) }
  /// The peer that sends the routes to GoBGP, which cannot read them from a file.
  private static let routeSourceAddress = IPv4Address(rawValue: 0xc000_020a)
  private static let asNumber = ASNumber(64512)

  init(_ speaker: Speaker, _ count: Int, _ executable: Executable) async throws {
    for address in Self.routers + [Self.routeSourceAddress] {
      try await TestProcess.run("ip", "address", "replace", "\(address)/32", "dev", "lo")
    }
    (timeToOneRouter, timeToTwoRouters, resourceUsage) = try await Self.withSpeaker(
      speaker, count, executable
    ) { processID in
      // Keep the sessions open, so that closing one causes no work during the next measurement.
      var sessions: [RouteSinks] = []
      func time(_ routers: ArraySlice<IPv4Address>) async throws -> Duration {
        let start = ContinuousClock.now
        let sinks = try await RouteSinks.openSessions(to: Self.speakerAddress, from: Array(routers))
        sessions.append(sinks)
        let end = try await NetworkThread.run(name: "routers") {
          try sinks.waitForRoutes(count, sendsKeepalives: true)
        }
        guard let end else { throw BenchmarkError(description: "\(speaker): routes are missing") }
        return end - start
      }
      _ = try await time(Self.routers[3...])
      return try await (
        time(Self.routers[2...2]), time(Self.routers[..<2]), ResourceUsage(process: processID)
      )
    }
  }

  private static func withSpeaker<Result: Sendable>(
    _ speaker: Speaker, _ count: Int, _ executable: Executable,
    _ body: (Int32) async throws -> Result
  ) async throws -> Result {
    switch speaker {
    case .ours:
      let own = Executable(binary: CommandLine.arguments[0], directory: executable.directory)
      return try await own.withProcess(["announce", "\(count)"], log: "announce", body)
    case .bird:
      return try await withBIRD(
        "bird", at: Self.speakerAddress, port: 179, count, neighbors: routers, executable, body)
    case .gobgp:
      let configuration = """
        [global.config]
          as = \(asNumber)
          router-id = "\(speakerAddress)"
        """
      let neighbors = routers.map {
        goBGPNeighborConfiguration(
          $0, asNumber: RouteSinks.asNumber, transport: "passive-mode = true")
      }
      let path = "\(executable.directory)/gobgp.toml"
      try
        ([configuration] + neighbors + [
          goBGPNeighborConfiguration(
            routeSourceAddress, asNumber: asNumber, transport: "remote-port = 1790")
        ])
        .joined(separator: "\n").write(toFile: path, atomically: true, encoding: .utf8)
      return try await withBIRD(
        "source", at: routeSourceAddress, port: 1790, count, neighbors: [speakerAddress], executable
      ) { _ in
        try await Executable(binary: "gobgpd", directory: executable.directory).withProcess(
          ["-f", path, "--api-hosts", "127.0.0.1:50051"], log: "gobgp"
        ) { process in
          // GoBGP closes all connections during its first few seconds.
          try await Task.sleep(for: .seconds(8))
          return try await body(process)
        }
      }
    }
  }

  private static func goBGPNeighborConfiguration(
    _ address: IPv4Address, asNumber number: ASNumber, transport: String
  ) -> String {
    """
    [[neighbors]]
      [neighbors.config]
        neighbor-address = "\(address)"
        peer-as = \(number)
      [neighbors.transport.config]
        local-address = "\(speakerAddress)"
        \(transport)
    """
  }

  /// Runs BIRD with `count` static routes while `body` runs. BIRD waits for its neighbors to connect.
  private static func withBIRD<Result: Sendable>(
    _ name: String, at address: IPv4Address, port: Int, _ count: Int, neighbors: [IPv4Address],
    _ executable: Executable, _ body: (Int32) async throws -> Result
  ) async throws -> Result {
    let isSource = neighbors == [speakerAddress]
    let sessions = neighbors.map { neighbor in
      """
      protocol bgp {
        local \(address) port \(port) as \(asNumber);
        neighbor \(neighbor) as \(isSource ? asNumber : RouteSinks.asNumber);
        multihop; passive;
        ipv4 { import none; export all; next hop self; };
      }
      """
    }
    let routes = (0..<count).map { "route \(Self.routeAddress($0))/32 blackhole;" }
    let configuration =
      ["router id \(address);", "protocol device {}", "protocol static { ipv4;"] + routes + ["}"]
      + sessions
    let path = "\(executable.directory)/\(name).conf"
    try configuration.joined(separator: "\n").write(toFile: path, atomically: true, encoding: .utf8)
    return try await Executable(binary: "/usr/sbin/bird", directory: executable.directory)
      .withProcess(
        ["-f", "-c", path, "-s", "\(executable.directory)/\(name).socket"], log: name, body)
  }

  private static func routeAddress(_ index: Int) -> IPv4Address {
    IPv4Address(rawValue: 0x0a00_0000 + UInt32(index))
  }

  /// Runs this project's BGP daemon with `count` routes until SIGTERM. Like BIRD and GoBGP, it runs as a separate
  /// process.
  static func runAdvertisingDaemon(routeCount count: Int) async throws {
    let logger = Logger(label: "announce") { StreamLogHandler.standardError(label: $0) }
    let speaker = BGPDaemon(metrics: NOOPMetricsHandler.instance, logger: logger)
    speaker.setPeers(
      routers.map { router in
        var peer = PeerSettings(
          name: "\(router)", endpoint: .address(.v4(router)), localAS: asNumber,
          remoteAS: .number(RouteSinks.asNumber), identifier: speakerAddress, families: [.ipv4])
        peer.connection.sourceAddress = .v4(speakerAddress)
        peer.acceptsConnections = true
        return peer
      })
    // As in a real speaker, the routes are added while the daemon is running.
    async let running: Void = ServiceGroup(
      services: [speaker], gracefulShutdownSignals: [.sigterm], logger: logger
    ).run()
    for index in 0..<count {
      if index % 1000 == 0 { try await Task.sleep(for: .milliseconds(5)) }
      speaker.setRoutes(
        [RouteAnnouncement(prefix: CIDRBlock(.v4(routeAddress(index))))],
        of: RouteSource(namespace: "default", name: "web-\(index)"))
    }
    speaker.completeInitialRoutes()
    try await running
  }
}
