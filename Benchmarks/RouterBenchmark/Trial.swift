import BFD
import BFDTransport
import BGP
import BGPTransport
import CoreMetrics
import Foundation
import Logging
import NamespaceTesting
import NetworkAddresses

/// What happens to the node.
enum Incident: String, CaseIterable {
  case restart = "restarts its speaker (3 s)"
  case death = "dies"
  case powerLoss = "loses power for 5 s"
  case drain = "leaves"
}

/// The protection mechanisms that both ends have negotiated.
struct Protection: Hashable {
  var usesGracefulRestart: Bool
  var usesBFD: Bool

  var title: String {
    switch (usesGracefulRestart, usesBFD) {
    case (false, false): "plain"
    case (true, false): "graceful restart"
    case (false, true): "BFD"
    case (true, true): "both"
    }
  }

  static let all = [false, true].flatMap { usesBFD in
    [false, true].map { Protection(usesGracefulRestart: $0, usesBFD: usesBFD) }
  }
}

/// One incident, from a healthy session until the routes have settled again.
struct Trial {
  let incident: Incident
  let protection: Protection
  let router: BenchmarkRouter

  private static let holdTime = Duration.seconds(90)

  /// Returns how long the router's route was incorrect.
  func run() async throws -> Duration {
    try await Topology.with { topology in
      let timeline = Timeline()
      return try await router.run(in: topology.router, usesBFD: protection.usesBFD) {
        try await router.follow(timeline, in: topology.router) {
          try await incur(in: topology, timeline)
        }
      }
    }
  }

  /// Triggers the incident and waits until it is over.
  private func incur(in topology: Topology, _ timeline: Timeline) async throws -> Duration {
    let came = ContinuousClock.now
    var turns = [came]
    var begin = came
    switch incident {
    case .restart:
      return try await topology.withNode { node in
        try await speak(on: node, ending: .restart) {
          try await timeline.settle(true)
          begin = .now
        }
        try await Task.sleep(for: .seconds(3))
        return try await speak(on: node, ending: nil) {
          try await timeline.settle(true)
          return timeline.wrongTime(turns, in: begin...(.now))
        }
      }
    case .death, .powerLoss:
      begin = try await topology.withNode { node in
        try await speak(on: node, ending: nil) {
          try await timeline.settle(true)
          try await topology.cutOff(node)
          return .now
        }
      }
      turns.append(begin)
      guard incident == .powerLoss else {
        try await timeline.settle(false)
        return timeline.wrongTime(turns, in: begin...(.now))
      }
      try await Task.sleep(for: .seconds(5))
      return try await topology.withNode { node in
        turns.append(.now)
        return try await speak(on: node, ending: nil) {
          try await timeline.settle(true)
          return timeline.wrongTime(turns, in: begin...(.now))
        }
      }
    case .drain:
      return try await topology.withNode { node in
        try await speak(on: node, ending: .drain) { try await timeline.settle(true) }
        // Up to this point other nodes were taking over, and the node still served traffic that had not moved yet.
        begin = .now
        turns.append(begin)
        try await timeline.settle(false)
        return timeline.wrongTime(turns, in: begin...(.now))
      }
    }
  }

  // MARK: The speaker

  /// Runs a node's BGP and BFD speakers while `body` runs, and then shuts them down gracefully. If `ending` is nil,
  /// they stop without notifying the router.
  private func speak<Result>(
    on node: TestNamespace, ending: BGPShutdown?, _ body: () async throws -> Result
  ) async throws -> Result {
    let logger = Logger(label: "routers") { _ in SwiftLogNoOpLogHandler() }
    var configuration = BGPDaemon.Configuration()
    configuration.namespace = node.networkNamespace
    let bgp = BGPDaemon(
      configuration, metrics: NOOPMetricsHandler.instance, logger: logger)
    bgp.setPeers([peer])
    bgp.setRoutes(
      [RouteAnnouncement(prefix: CIDRBlock(.v4(Topology.service)))],
      of: RouteSource(namespace: "default", name: "web"))
    bgp.completeInitialRoutes()
    var bfdConfiguration = BFDDaemon.Configuration()
    bfdConfiguration.namespace = node.networkNamespace
    let bfd = try BFDDaemon(
      configuration: bfdConfiguration, logger: logger, metricsFactory: NOOPMetricsHandler.instance)
    if protection.usesBFD {
      bfd.setSessions([SessionSettings(SessionKey(peer: .v4(Topology.router)))])
    }
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await bgp.run() }
      group.addTask { try await bfd.run() }
      group.addTask {
        for await report in bfd.reports where report.event != .down(.neighborAdministrativelyDown) {
          bgp.bfdChanged(peer: "router", to: report.event == .up ? .up : .down)
        }
      }
      let result = try await body()
      if let ending {
        await bgp.end(ending, within: .seconds(5))
        await bfd.end(.adminDown)
      } else {
        await bfd.end(.silent)
      }
      group.cancelAll()
      try? await group.waitForAll()
      return result
    }
  }

  private var peer: PeerSettings {
    var settings = PeerSettings(
      name: "router", endpoint: .address(.v4(Topology.router)), localAS: 64512,
      remoteAS: .number(64513), identifier: Topology.node, families: [.ipv4])
    settings.holdTime = Self.holdTime
    if !protection.usesGracefulRestart { settings.restartTime = nil }
    return settings
  }
}
