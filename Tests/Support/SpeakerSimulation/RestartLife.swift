import Membership
import NetworkAddresses
import SeededRandomness

/// A randomized scenario in which speakers restart and crash and nodes lose power, often at the same time. One node
/// stays up.
///
/// | Property of graceful restart | Limit |
/// |---|---|
/// | longest time an address is unanswered | ``failover``, or the time without graceful restart plus ``tolerance`` |
/// | longest time replies point to two nodes for one address | ``takeover`` |
/// | each address has one owner, and the client sends to it | at the end |
package struct RestartLife {
  private enum Fault: CaseIterable {
    case terminate, kill, powerCut
  }

  /// A fault on a node, or the node's next start if `fault` is nil.
  private struct Event {
    var time: Duration
    var node: Int
    var fault: Fault?
  }

  /// The longest time for which a condition has held for any address.
  private struct Stretch {
    private var current: [IPAddress: Duration] = [:]
    private(set) var longest = Duration.zero

    mutating func note(_ holds: Bool, for address: IPAddress) {
      current[address] = holds ? current[address, default: .zero] + RestartLife.tick : nil
      longest = max(longest, current[address] ?? .zero)
    }
  }

  private static let tick = Duration.milliseconds(20)
  /// A speaker that has just started relies on gossip for failure detection, and gossip probes in a different order in
  /// each run.
  private static let tolerance = MemberlistParameters.lan.probeInterval
  /// The former owner answers until it sees the next owner, for at most 3 seconds.
  private static let takeover = Duration.milliseconds(3200)
  /// The longest time from the last start to one owner for each address.
  private static let recovery = Duration.seconds(25)

  private let seed: UInt64
  private let nodes: Int
  private var parameters = MemberlistParameters.lan
  private var events: [Event] = []

  private init(seed: UInt64) {
    self.seed = seed
    // Half of the scenarios use the timing of `nodeFailure: Fast`.
    if seed % 2 == 0 { parameters.toleratedSilence = .zero }
    var generator = SeededGenerator(seed: seed ^ 0x11fe)
    nodes = .random(in: 2...5, using: &generator)
    var time = Duration.zero
    var starts = Array(repeating: Duration.zero, count: nodes)
    for _ in 0..<Int.random(in: 1...4, using: &generator) {
      let node = Int.random(in: 1..<nodes, using: &generator)
      time = max(time, starts[node]) + .milliseconds(Int.random(in: 50...6000, using: &generator))
      starts[node] = time + .milliseconds(Int.random(in: 2500...15_000, using: &generator))
      events += [
        Event(time: time, node: node, fault: Fault.allCases.randomElement(using: &generator)),
        Event(time: starts[node], node: node),
      ]
    }
    events.sort { $0.time < $1.time }
  }

  private var failover: Duration { parameters.toleratedSilence + .seconds(1) }

  /// - Throws: ``RandomLife/Violation``
  package static func run(seed: UInt64) throws {
    let life = RestartLife(seed: seed)
    let now = try life.run(isGraceful: true)
    if now.silence > life.failover, case let before = try life.run(isGraceful: false),
      now.silence > before.silence + tolerance
    {
      throw life.fails("no answer for \(now.silence), and \(before.silence) in upstream's way")
    }
    guard now.ambiguity <= takeover else {
      throw life.fails("two nodes were named for \(now.ambiguity)")
    }
  }

  private func run(isGraceful: Bool) throws -> (silence: Duration, ambiguity: Duration) {
    var simulation = try SpeakerSimulation(
      nodes: nodes, services: 6, parameters: parameters, isGraceful: isGraceful, seed: seed)
    for node in 0..<nodes { try simulation.boot(node) }
    simulation.run(for: .seconds(5))
    let start = simulation.now
    let addresses = simulation.services.values.map(\.address)
    var (silence, ambiguity) = (Stretch(), Stretch())
    var (revision, named) = (-1, [Int]())
    func watch(until time: Duration) {
      while simulation.now < start + time {
        simulation.run(for: Self.tick)
        if revision != simulation.revision {
          revision = simulation.revision
          named = addresses.map { simulation.nodesInAnswers(for: $0).count }
        }
        for (address, count) in zip(addresses, named) {
          silence.note(count == 0, for: address)
          ambiguity.note(count > 1, for: address)
        }
      }
    }
    for event in events {
      watch(until: event.time)
      switch event.fault {
      // With graceful restart, other speakers answer on this speaker's behalf, so it does not wait for a handover.
      case .terminate:
        simulation.terminate(event.node, after: isGraceful ? .milliseconds(300) : .seconds(2))
      case .kill: simulation.kill(event.node)
      case .powerCut: simulation.cutPower(event.node)
      case nil: try simulation.boot(event.node)
      }
    }
    let end = simulation.now + Self.recovery
    repeat {
      guard simulation.now < end else { throw fails("at the end: \(simulation.picture)") }
      watch(until: simulation.now - start + .seconds(5))
    } while !simulation.isAsItShouldBe
      || addresses.contains(where: {
        simulation.nodeKnownToClient(for: $0) != simulation.owners(of: $0).first
      })
    return (silence.longest, ambiguity.longest)
  }

  private func fails(_ what: String) -> RandomLife.Violation {
    RandomLife.Violation(
      seed: seed, what: "\(nodes) nodes restart: \(what)",
      faults: events.map { "\($0.time): \($0.fault.map { "\($0)" } ?? "start") of node\($0.node)" })
  }
}
