import SeededRandomness
import Testing

@testable import Membership

/// Runs seeded simulations in which members crash, leave, stall, are partitioned or are falsely accused, and checks
/// what the other members observe and when.
struct SimulatedFaultTests {
  // MARK: Crashes

  @Test(arguments: SimulatedProfile.allCases, 0..<sampleSize(of: 10))
  func `All members detect a crash in time`(profile: SimulatedProfile, seed: Int)
    throws
  {
    let parameters = profile.parameters
    var simulation = try Simulation.converged(nodes: 3, parameters: parameters, seed: seed)
    simulation.run(for: .milliseconds(Int.random(in: 0...5000, using: &simulation.randomness)))
    let time = simulation.now
    if seed % 2 == 0 { simulation.kill(2) } else { simulation.powerOff(2) }
    simulation.run(for: parameters.probeInterval * 20)
    let departures = simulation.departures(of: 2, since: time)
    #expect(departures.map(\.state) == [.dead, .dead])
    for departure in departures {
      // A suspicion never ends before its minimum timeout.
      let minimum = parameters.probeInterval * parameters.suspicionMultiplier
      #expect(departure.delay > minimum)
      // Each survivor probes the node every second interval, and a probe lasts one interval. The suspicion timeout and
      // the gossip delay follow.
      let maximum =
        minimum + parameters.probeInterval * 3 + parameters.gossipInterval * 2
      #expect(departure.delay <= maximum)
    }
    #expect(simulation.allDepartures.count == 2)
  }

  @Test func `The fast profile detects a crash within a second`() throws {
    var delays: [Duration] = []
    for seed in 0..<100 {
      var simulation = try Simulation.converged(nodes: 3, parameters: .fast, seed: seed)
      simulation.run(for: .milliseconds(Int.random(in: 0...1000, using: &simulation.randomness)))
      let time = simulation.now
      simulation.powerOff(1)
      simulation.run(for: .seconds(3))
      delays += simulation.departures(of: 1, since: time).map(\.delay)
    }
    #expect(delays.count == 200)
    delays.sort()
    #expect(delays[100] < .milliseconds(750))
    #expect(try #require(delays.last) < .seconds(1))
  }

  @Test(arguments: [10, 30], 0..<2)
  func `A crash is also detected quickly in larger clusters`(count: Int, seed: Int) throws {
    for profile in [SimulatedProfile.lan, .fast] {
      var simulation = try Simulation.converged(
        nodes: count, parameters: profile.parameters, seed: seed)
      let time = simulation.now
      simulation.powerOff(0)
      simulation.run(for: .seconds(20))
      let departures = simulation.departures(of: 0, since: time)
      #expect(departures.count == count - 1)
      let limit: Duration = profile == .lan ? .seconds(13) : .milliseconds(2000)
      for departure in departures { #expect(departure.delay < limit) }
    }
  }

  @Test(arguments: SimulatedProfile.allCases, 0..<2)
  func `A restarted member rejoins immediately`(profile: SimulatedProfile, seed: Int) throws {
    var simulation = try Simulation.converged(
      nodes: 3, parameters: profile.parameters, seed: seed)
    simulation.kill(2)
    // Restart before the crash is detected, after it is detected, and after the member has been removed.
    for wait in [Duration.milliseconds(100), .seconds(5), .seconds(100)] {
      simulation.run(for: wait)
      try simulation.boot(2)
      try simulation.run(
        until: { $0.isConverged && $0.nodes.allSatisfy { $0.memberState(of: "node2") == .alive } },
        within: .seconds(2))
      simulation.run(for: .seconds(10))
      #expect(simulation.isConverged)
      simulation.kill(2)
    }
  }

  // MARK: Leaving

  @Test(arguments: SimulatedProfile.allCases, 0..<sampleSize(of: 5))
  func `A leave is detected immediately`(profile: SimulatedProfile, seed: Int) throws {
    var simulation = try Simulation.converged(
      nodes: 5, parameters: profile.parameters, seed: seed)
    let time = simulation.now
    simulation.callStateMachine(of: 3) { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    simulation.run(for: .milliseconds(2))
    let departures = simulation.departures(of: 3, since: time)
    #expect(departures.count == 4)
    for departure in departures {
      #expect(departure.state == .left)
      #expect(departure.delay <= .milliseconds(1))
    }
    try simulation.run(
      until: { $0.nodes[3].reportedEvents.contains { $0.event == .hasLeft } }, within: .seconds(1))
    simulation.kill(3)
    simulation.run(for: .seconds(60))
    #expect(simulation.isConverged)
    // The member can rejoin, even at another address.
    simulation.move(3, to: try address("10.9.9.9"))
    try simulation.boot(3)
    try simulation.run(until: { $0.isConverged }, within: .seconds(2))
  }

  @Test(arguments: 0..<sampleSize(of: 10))
  func `A leave is detected quickly with 50 percent datagram loss`(seed: Int) throws {
    var simulation = try Simulation.converged(nodes: 5, seed: seed)
    simulation.network.lossRate = 0.5
    simulation.callStateMachine(of: 3) { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    simulation.run(for: .seconds(1))
    simulation.kill(3)
    try simulation.run(
      until: { simulation in
        [0, 1, 2, 4].allSatisfy { simulation.nodes[$0].memberState(of: "node3")?.isPresent != true }
      }, within: .seconds(3))
  }

  @Test func `A lone member leaves immediately`() throws {
    var simulation = try Simulation(nodes: 1, seed: 1)
    try simulation.boot(0)
    simulation.callStateMachine(of: 0) { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    #expect(simulation.nodes[0].reportedEvents.map(\.event) == [.hasLeft])
  }

  // MARK: Refutations

  @Test(arguments: SimulatedProfile.allCases, 0..<sampleSize(of: 5))
  func `A falsely suspected member stays alive`(profile: SimulatedProfile, seed: Int) throws {
    var simulation = try Simulation.converged(
      nodes: 5, parameters: profile.parameters, seed: seed)
    let accusation = Accusation(incarnation: 1, node: "node1", accuser: "node9")
    simulation.inject(.suspect(accusation), into: 0)
    simulation.run(for: .milliseconds(1))
    #expect(simulation.nodes[0].memberState(of: "node1") == .suspect)
    simulation.run(for: profile.parameters.gossipInterval * 6)
    #expect(simulation.allDepartures == [])
    for node in simulation.nodes {
      let member = node.stateMachine?.members.first { $0.name == "node1" }
      #expect(member?.state == .alive)
      #expect(member?.incarnation == 2)
    }
  }

  @Test(arguments: SimulatedProfile.allCases, 0..<sampleSize(of: 5))
  func `A member falsely declared dead rejoins`(profile: SimulatedProfile, seed: Int) throws {
    var simulation = try Simulation.converged(
      nodes: 5, parameters: profile.parameters, seed: seed)
    simulation.inject(.dead(Accusation(incarnation: 1, node: "node1", accuser: "node9")), into: 0)
    simulation.run(for: .milliseconds(1))
    #expect(simulation.nodes[0].memberState(of: "node1") == .dead)
    try simulation.run(
      until: {
        $0.isConverged && $0.nodes.allSatisfy { $0.memberState(of: "node1") == .alive }
      }, within: profile.parameters.gossipInterval * 10)
    #expect(simulation.nodes[1].reportedEvents.contains { $0.event == .refuted(incarnation: 2) })
  }

  // MARK: Partitions and pauses

  @Test(arguments: [20, 100], 0..<2)
  func `A partitioned cluster merges again`(seconds: Int, seed: Int) throws {
    for profile in [SimulatedProfile.lan, .fast] {
      var simulation = try Simulation.converged(
        nodes: 6, parameters: profile.parameters, seed: seed)
      simulation.network.partition([0, 1, 2], from: [3, 4, 5])
      simulation.run(for: .seconds(seconds))
      if seconds > 60 {
        #expect(simulation.nodes[0].presentMembers == ["node0", "node1", "node2"])
        #expect(simulation.nodes[5].presentMembers == ["node3", "node4", "node5"])
      }
      simulation.network.heal()
      try simulation.run(until: { $0.isConverged }, within: .seconds(25))
      simulation.run(for: .seconds(10))
      #expect(simulation.isConverged)
    }
  }

  @Test(arguments: [1, 5, 60], [false, true])
  func `A stalled node rejoins and declares no other member dead`(
    seconds: Int, timersFirst: Bool
  ) throws {
    for profile in [SimulatedProfile.lan, .fast] {
      for seed in 0..<2 {
        var simulation = try Simulation.converged(
          nodes: 4, parameters: profile.parameters, seed: seed)
        simulation.pause(2)
        simulation.run(for: .seconds(seconds))
        simulation.resume(2, timersFirst: timersFirst)
        try simulation.run(
          until: {
            $0.isConverged && $0.nodes.allSatisfy { $0.memberState(of: "node2") == .alive }
          }, within: .seconds(5))
        simulation.run(for: .seconds(10))
        #expect(simulation.isConverged)
        // Other members may have declared it dead, but it declared no member dead.
        #expect(!simulation.allDepartures.contains { $0.hasPrefix("node2") })
      }
    }
  }

  @Test(arguments: 0..<sampleSize(of: 3))
  func `A node that stalls during a suspicion does not declare the suspect dead`(
    seed: Int
  ) throws {
    for timersFirst in [false, true] {
      var simulation = try Simulation.converged(nodes: 3, seed: seed)
      // node0 receives a suspicion of node1 and then stalls for longer than the suspicion timeout.
      simulation.inject(.suspect(Accusation(incarnation: 1, node: "node1", accuser: "x")), into: 0)
      simulation.pause(0)
      simulation.run(for: .seconds(20))
      simulation.resume(0, timersFirst: timersFirst)
      simulation.run(for: .seconds(10))
      #expect(!simulation.allDepartures.contains { $0.hasPrefix("node0") })
      #expect(simulation.isConverged)
    }
  }
}
