import BFD
import BFDTransport
import BGP
import BGPTransport
import CoreMetrics
import Foundation
import Logging
import NamespaceTesting
import NetworkAddresses

/// The disruption that a trial inflicts on the node.
enum Incident: String, CaseIterable {
  case restart = "restarts its speaker (3 s)"
  case death = "dies"
  case powerLoss = "loses power for 5 s"
  case drain = "leaves"
}

/// The resilience features (graceful restart and BFD) that are enabled on a BGP session.
struct ResilienceFeatures: Hashable {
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
    [false, true].map { ResilienceFeatures(usesGracefulRestart: $0, usesBFD: usesBFD) }
  }
}

/// One run of an incident, which starts with a healthy session and ends when the routes have settled again.
struct Trial {
  let incident: Incident
  let resilienceFeatures: ResilienceFeatures
  let router: BenchmarkRouter

  private static let holdTime = Duration.seconds(90)

  /// Returns how long the router's route was incorrect.
  func run() async throws -> Duration {
    try await Topology.with { topology in
      let timeline = RouteTimeline()
      return try await router.run(in: topology.router, usesBFD: resilienceFeatures.usesBFD) {
        try await router.monitor(timeline, in: topology.router) {
          try await triggerIncident(in: topology, timeline)
        }
      }
    }
  }

  /// Triggers the incident and waits until it is over.
  private func triggerIncident(in topology: Topology, _ timeline: RouteTimeline) async throws
    -> Duration
  {
    let startTime = ContinuousClock.now
    var transitions = [startTime]
    var begin = startTime
    switch incident {
    case .restart:
      return try await topology.withNode { node in
        try await runSpeaker(on: node, shutdown: .restart) {
          try await timeline.waitUntilStable(isRouted: true)
          begin = .now
        }
        try await Task.sleep(for: .seconds(3))
        return try await runSpeaker(on: node, shutdown: nil) {
          try await timeline.waitUntilStable(isRouted: true)
          return timeline.misroutedTime(transitions, in: begin...(.now))
        }
      }
    case .death, .powerLoss:
      begin = try await topology.withNode { node in
        try await runSpeaker(on: node, shutdown: nil) {
          try await timeline.waitUntilStable(isRouted: true)
          try await topology.disconnect(node)
          return .now
        }
      }
      transitions.append(begin)
      guard incident == .powerLoss else {
        try await timeline.waitUntilStable(isRouted: false)
        return timeline.misroutedTime(transitions, in: begin...(.now))
      }
      try await Task.sleep(for: .seconds(5))
      return try await topology.withNode { node in
        transitions.append(.now)
        return try await runSpeaker(on: node, shutdown: nil) {
          try await timeline.waitUntilStable(isRouted: true)
          return timeline.misroutedTime(transitions, in: begin...(.now))
        }
      }
    case .drain:
      return try await topology.withNode { node in
        try await runSpeaker(on: node, shutdown: .drain) {
          try await timeline.waitUntilStable(isRouted: true)
        }
        // Start measuring only now, because the node kept serving traffic during the drain.
        begin = .now
        transitions.append(begin)
        try await timeline.waitUntilStable(isRouted: false)
        return timeline.misroutedTime(transitions, in: begin...(.now))
      }
    }
  }

  // MARK: The speaker

  /// Runs a node's BGP and BFD speakers while `body` runs, and then shuts them down gracefully. If `shutdown` is nil,
  /// they stop without notifying the router.
  private func runSpeaker<Result>(
    on node: TestNamespace, shutdown: BGPShutdownMode?, _ body: () async throws -> Result
  ) async throws -> Result {
    let logger = Logger(label: "routers") { _ in SwiftLogNoOpLogHandler() }
    var configuration = BGPDaemon.Configuration()
    configuration.namespace = node.networkNamespace
    let bgp = BGPDaemon(
      configuration, metrics: NOOPMetricsHandler.instance, logger: logger)
    bgp.setPeers([peerSettings])
    bgp.setRoutes(
      [RouteAnnouncement(prefix: CIDRBlock(.v4(Topology.serviceAddress)))],
      of: RouteSource(namespace: "default", name: "web"))
    bgp.completeInitialRoutes()
    var bfdConfiguration = BFDDaemon.Configuration()
    bfdConfiguration.namespace = node.networkNamespace
    let bfd = try BFDDaemon(
      configuration: bfdConfiguration, logger: logger, metricsFactory: NOOPMetricsHandler.instance)
    if resilienceFeatures.usesBFD {
      bfd.setSessions([SessionSettings(SessionKey(peer: .v4(Topology.router)))])
    }
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await bgp.run() }
      group.addTask { try await bfd.run() }
      group.addTask {
        for await report in bfd.transitions
        where report.event != .down(.neighborAdministrativelyDown) {
          bgp.bfdChanged(peer: "router", to: report.event == .up ? .up : .down)
        }
      }
      let result = try await body()
      if let shutdown {
        await bgp.shutDown(shutdown, within: .seconds(5))
        await bfd.shutDown(.adminDown)
      } else {
        await bfd.shutDown(.silent)
      }
      group.cancelAll()
      try? await group.waitForAll()
      return result
    }
  }

  private var peerSettings: PeerSettings {
    var settings = PeerSettings(
      name: "router", endpoint: .address(.v4(Topology.router)), localAS: 64512,
      remoteAS: .number(64513), identifier: Topology.nodeAddress, families: [.ipv4])
    settings.holdTime = Self.holdTime
    if !resilienceFeatures.usesGracefulRestart { settings.restartTime = nil }
    return settings
  }
}
