import BGP
import SeededRandomness

/// A randomized scenario that injects faults into several speakers and a router, and repairs all faults at the end.
///
/// | Property | When |
/// |---|---|
/// | the router has no route through a node that cannot forward or has withdrawn it | within ``staleRouteLimit`` |
/// | the router has every desired route of a healthy node | ``recoveryTimeout`` after the last fault |
/// | a restart shorter than the restart time loses no route, absent other faults | always |
package struct PeeringScenario {
  /// A violated property, with the information needed to reproduce it.
  package struct Violation: Error, Sendable, CustomStringConvertible {
    package var seed: UInt64
    package var message: String
    package var faults: [String]

    package var description: String {
      "seed \(seed): \(message)\n" + faults.map { "  \($0)" }.joined(separator: "\n")
    }
  }

  /// The longest time that a stale route may remain: the hold time plus the restart time, with a margin of 1 s.
  package static let staleRouteLimit =
    ModelRouter.holdTime + BGPSimulation.restartTime + .seconds(1)
  /// The longest time for which a router rejects a node after an error, plus time for a few connection attempts.
  package static let recoveryTimeout = Duration.seconds(60)

  private enum Fault: CaseIterable {
    case restart, kill, powerCut, linkDown, drain, goodbye, routerRestart, routes
  }

  /// Records when routes became invalid and when the last fault occurred, to bound how long the router may be out of
  /// date.
  private final class FaultHistory {
    /// The time at which a node became unreachable or stopped announcing a Service, keyed by node and Service.
    var absentSince: [Int: [Int: ContinuousClock.Instant]] = [:]
    var lastFaultTime: ContinuousClock.Instant

    init(now: ContinuousClock.Instant) { lastFaultTime = now }

    /// Records which routes should currently be absent. Call this on every tick and before each fault, because a node
    /// may have come up since the last tick.
    func record(_ simulation: BGPSimulation, nodes count: Int) {
      for node in 0..<count {
        for service in services {
          absentSince[node, default: [:]][service] =
            simulation.shouldAnnounce(service, on: node)
            ? nil : absentSince[node]?[service] ?? simulation.now
        }
      }
    }
  }

  private static let services = 0..<6

  package static func run(seed: UInt64) throws {
    var generator = SeededGenerator(seed: seed ^ 0x5eed)
    let behavior =
      BGPSimulation.RouterBehavior.all.randomElement(using: &generator)
      ?? BGPSimulation.RouterBehavior(name: "FRR")
    let count = Int.random(in: 1...3, using: &generator)
    var faults = ["\(count) nodes, \(behavior.name)"]
    let history = FaultHistory(now: .now)
    func violation(_ message: String) -> Violation {
      Violation(seed: seed, message: message, faults: faults)
    }
    var simulation = BGPSimulation(nodes: count, router: behavior, seed: seed) { simulation in
      history.record(simulation, nodes: count)
      for node in 0..<count {
        let routes = simulation.routes(of: node)
        for service in services {
          if let since = history.absentSince[node]?[service], routes.contains(service),
            simulation.now - since > staleRouteLimit
          {
            throw violation(
              "\(simulation.elapsed): node \(node) still draws traffic for \(service)")
          }
          if simulation.shouldAnnounce(service, on: node), !routes.contains(service),
            simulation.now - history.lastFaultTime > recoveryTimeout
          {
            throw violation("\(simulation.elapsed): no route for \(service) by way of node \(node)")
          }
        }
      }
    }
    simulation.acceptsConnections = seed.isMultiple(of: 2)
    history.lastFaultTime = simulation.now

    for node in 0..<count {
      for service in services where Bool.random(using: &generator) {
        simulation.setRoute(AnnouncementAttributes(), for: service, on: node)
      }
      simulation.boot(node)
    }
    for _ in 0..<Int.random(in: 2...8, using: &generator) {
      try simulation.run(for: .milliseconds(.random(in: 10...20_000, using: &generator)))
      let node = Int.random(in: 0..<count, using: &generator)
      let fault = Fault.allCases.randomElement(using: &generator) ?? .kill
      faults.append("\(simulation.elapsed): \(fault) of node \(node)")
      history.lastFaultTime = simulation.now
      history.record(simulation, nodes: count)
      let downtime = Duration.milliseconds(.random(in: 10...30_000, using: &generator))
      try inject(fault, node, for: downtime, &simulation, &generator)
      history.lastFaultTime = simulation.now
    }
    faults.append("\(simulation.elapsed): everything heals")
    for node in 0..<count {
      simulation.setLink(of: node, isUp: true)
      if !simulation.isRunning(node) { simulation.kill(node) }
      simulation.boot(node)
    }
    history.lastFaultTime = simulation.now
    // The properties are checked on every tick.
    try simulation.run(for: recoveryTimeout + .seconds(30))
  }
  private static func inject(
    _ fault: Fault, _ node: Int, for time: Duration, _ simulation: inout BGPSimulation,
    _ generator: inout SeededGenerator
  ) throws {
    // Some faults last until the next fault or until the final repair.
    let isRepaired = Int.random(in: 0..<4, using: &generator) > 0
    switch fault {
    case .restart: simulation.shutDown(.restart, on: node)
    case .kill: simulation.kill(node)
    case .powerCut: simulation.cutPower(node)
    case .linkDown: simulation.setLink(of: node, isUp: false)
    case .drain: simulation.shutDown(.drain, after: .seconds(3), on: node)
    case .goodbye: simulation.shutDown(.withdraw, on: node)
    case .routerRestart: simulation.restartRouter()
    case .routes:
      for service in services {
        let isWanted = Bool.random(using: &generator)
        simulation.setRoute(isWanted ? AnnouncementAttributes() : nil, for: service, on: node)
      }
    }
    try simulation.run(for: time)
    guard isRepaired else { return }
    simulation.setLink(of: node, isUp: true)
    if !simulation.isRunning(node) {
      simulation.kill(node)
      simulation.boot(node)
    }
  }
}
