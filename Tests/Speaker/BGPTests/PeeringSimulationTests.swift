import BGP
import BGPSimulation
import Foundation
import Testing

/// Speakers and a model router on a virtual clock.
struct PeeringSimulationTests {
  /// A node with one route that the router has.
  private func simulation(
    _ behavior: BGPSimulation.Behavior,
    watch: @escaping (inout BGPSimulation) throws -> Void = { _ in }
  ) throws -> BGPSimulation {
    var simulation = BGPSimulation(nodes: 1, router: behavior, seed: 1, watch: watch)
    simulation.want(AnnouncementAttributes(), for: 1, on: 0)
    simulation.boot(0)
    try simulation.run(for: .seconds(2))
    #expect(simulation.routes(of: 0) == [1])
    return simulation
  }

  /// How long the route was away, and how long until the session was back.
  private func outage(
    _ simulation: inout BGPSimulation, _ event: (inout BGPSimulation) throws -> Void
  ) throws -> (route: Duration, session: Duration) {
    try event(&simulation)
    let start = simulation.now
    var route = Duration.zero
    var session = Duration.zero
    while simulation.now - start < .seconds(120) {
      try simulation.run(for: .milliseconds(100))
      if simulation.routes(of: 0).isEmpty { route += .milliseconds(100) }
      if !simulation.isEstablished(0) { session = simulation.now - start }
    }
    #expect(simulation.routes(of: 0) == [1])
    return (route, session)
  }

  @Test(arguments: BGPSimulation.Behavior.all)
  func `A quick restart costs no route where the router can keep it`(
    behavior: BGPSimulation.Behavior
  )
    throws
  {
    var simulation = try simulation(behavior)
    let outage = try outage(&simulation) {
      $0.end(.restart, on: 0)
      try $0.run(for: .milliseconds(50))
      $0.kill(0)
      try $0.run(for: .seconds(5))
      $0.boot(0)
    }
    if behavior.refusesWhileKeeping {
      // It holds the old session against us until the restart time is over, and learns the route anew then.
      #expect(outage.session < .seconds(12))
      #expect(outage.route < .seconds(1))
    } else {
      #expect(outage.session < .seconds(2))
      #expect(behavior.keepsRoutes ? outage.route == .zero : outage.route < .seconds(7))
    }
  }

  @Test(arguments: BGPSimulation.Behavior.all)
  func `A dead node draws no traffic after the hold time`(behavior: BGPSimulation.Behavior) throws {
    var simulation = try simulation(behavior)
    simulation.cutPower(0)
    try simulation.run(for: .milliseconds(9100))
    #expect(simulation.routes(of: 0).isEmpty)
  }

  @Test(arguments: BGPSimulation.Behavior.all)
  func `A process that dies for good draws no traffic after the restart time`(
    behavior: BGPSimulation.Behavior
  ) throws {
    var simulation = try simulation(behavior)
    simulation.kill(0)
    try simulation.run(for: .milliseconds(15_200))
    #expect(simulation.routes(of: 0).isEmpty)
  }

  @Test(arguments: BGPSimulation.Behavior.all)
  func `A node that leaves for good draws no traffic at once`(behavior: BGPSimulation.Behavior)
    throws
  {
    var simulation = try simulation(behavior)
    simulation.end(.goodbye, on: 0)
    try simulation.run(for: .milliseconds(10))
    #expect(simulation.routes(of: 0).isEmpty)
  }

  @Test(arguments: BGPSimulation.Behavior.all)
  func `A node back from a power loss is let in as soon as the router can`(
    behavior: BGPSimulation.Behavior
  ) throws {
    var simulation = try simulation(behavior)
    let outage = try outage(&simulation) {
      $0.cutPower(0)
      try $0.run(for: .seconds(3))
      $0.boot(0)
    }
    // Without graceful restart the old session must break first: the router's next message meets a RST.
    #expect(outage.session < (behavior.replacesSessions ? .seconds(2) : .seconds(5)))
  }

  /// `METALLB_SIMULATIONS` lives, 100 by default; the seed is in the failure's message.
  @Test func `Random lives end well (long)`() {
    let environment = ProcessInfo.processInfo.environment
    let count = environment["METALLB_SIMULATIONS"].flatMap { UInt64($0) } ?? 100
    let first =
      environment["METALLB_SIMULATION_SEED"].flatMap { UInt64($0) } ?? 2_080_800_000
    for seed in first..<first + count {
      do {
        try RandomPeering.run(seed: seed)
      } catch {
        Issue.record("\(error)")
      }
    }
  }
}
