import SeededRandomness
import Testing

@testable import Membership

/// Runs real state machines on a virtual clock and a simulated network with configurable loss, delay and partitions.
/// The same seed produces the same run.
struct Simulation {
  struct Network {
    var delay: ClosedRange<Duration> = .microseconds(100)...(.milliseconds(1))
    /// The fraction of datagrams that are lost.
    var lossRate = 0.0
    /// The one-way paths on which datagrams are dropped.
    var blockedDatagrams: Set<DirectedPath> = []
    /// The one-way paths on which new and existing streams are blocked.
    var blockedStreams: Set<DirectedPath> = []
    /// Whether a firewall drops kernel probes.
    var dropsKernelProbes = false

    struct DirectedPath: Hashable {
      var from: Int
      var to: Int
    }

    /// Blocks all traffic between two groups of nodes.
    mutating func partition(_ left: [Int], from right: [Int]) {
      for (one, other) in left.flatMap({ one in right.map { (one, $0) } }) {
        for pair in [DirectedPath(from: one, to: other), DirectedPath(from: other, to: one)] {
          blockedDatagrams.insert(pair)
          blockedStreams.insert(pair)
        }
      }
    }

    mutating func heal() {
      blockedDatagrams = []
      blockedStreams = []
    }
  }

  struct Node {
    enum RunState {
      /// The process is gone: connections are refused.
      case stopped
      /// The host is down and does not respond.
      case off
      case running
      /// The process is stalled, and its input is queued.
      case paused
    }

    var configuration: MembershipStateMachine.Configuration
    var stateMachine: MembershipStateMachine?
    var runState = RunState.stopped
    /// Incremented when the process starts or stops, so that events scheduled for an earlier process are dropped.
    var processGeneration = 0
    var timerGenerations: [MembershipStateMachine.Timer: Int] = [:]
    var queuedEvents: [SimulationEvent] = []
    var reportedEvents: [(time: ContinuousClock.Instant, event: MembershipStateMachine.Event)] = []
    var bytesSent = 0
    var failureDetectorWakeups = 0
    /// The number of datagrams and connection attempts that were addressed to the node.
    var packetsAddressed = 0

    func memberState(of name: String) -> MemberState? {
      stateMachine?.members.first { $0.name == name }?.state
    }

    var presentMembers: Set<String> {
      Set(stateMachine?.members.filter(\.state.isPresent).map(\.name) ?? [])
    }
  }

  enum SimulationEvent {
    case datagram([UInt8], from: MemberAddress)
    case timer(MembershipStateMachine.Timer, generation: Int)
    case accept(ConnectionEnd)
    case bytes([UInt8], StreamID)
    case closed(StreamID)
    case kernelProbeResult(KernelProbeResult, KernelProbeID)
  }

  /// One end of a stream.
  struct ConnectionEnd: Hashable {
    var node: Int
    var processGeneration: Int
    var stream: StreamID
  }

  struct Entry {
    var time: ContinuousClock.Instant
    var sequenceNumber: Int
    var node: Int
    var processGeneration: Int
    var event: SimulationEvent
  }

  let start = ContinuousClock.now
  private(set) var now: ContinuousClock.Instant
  var network = Network()
  private(set) var nodes: [Node] = []
  /// The index of each node, keyed by its address.
  private var nodesByAddress: [MemberAddress: Int] = [:]
  /// Every datagram sent so far, or nil if recording is off.
  var recordedDatagrams: [[UInt8]]?
  var generator: SeededGenerator
  private var eventQueue = EventQueue()
  private var lastSequenceNumber = 0
  /// The other end of each open stream, and when the bytes in flight arrive there.
  private var connections:
    [ConnectionEnd: (other: ConnectionEnd, busyUntil: ContinuousClock.Instant)] =
      [:]

  init(
    nodes count: Int, parameters: MemberlistParameters = .lan, seed: Int,
    configure: (inout MembershipStateMachine.Configuration, Int) throws -> Void = { _, _ in }
  ) throws {
    now = start
    generator = SeededGenerator(seed: UInt64(seed))
    for index in 0..<count {
      var configuration = MembershipStateMachine.Configuration(
        name: "node\(index)",
        address: try #require(
          MemberAddress(bytes: [10, 0, UInt8(index / 250), UInt8(index % 250 + 1)], port: 7946)))
      configuration.parameters = parameters
      // Compression dominates the run time and has its own tests.
      configuration.parameters.isCompressionEnabled = seed == 0
      try configure(&configuration, index)
      nodesByAddress[configuration.address] = index
      nodes.append(Node(configuration: configuration))
    }
  }

  /// Returns a cluster in which all members have joined each other.
  static func converged(
    nodes count: Int, parameters: MemberlistParameters = .lan, seed: Int,
    configure: (inout MembershipStateMachine.Configuration, Int) throws -> Void = { _, _ in }
  ) throws -> Simulation {
    var simulation = try Simulation(
      nodes: count, parameters: parameters, seed: seed, configure: configure)
    for node in 0..<count { try simulation.boot(node) }
    try simulation.run(until: { $0.isConverged }, within: .seconds(30))
    // Let pending broadcasts drain.
    simulation.run(for: parameters.gossipInterval * 40)
    simulation.clearEvents()
    return simulation
  }

  /// Returns a cluster with prefilled member tables. Simulating thousands of individual joins would take hours.
  static func prepopulated(
    nodes count: Int, parameters: MemberlistParameters = .lan, seed: Int
  ) throws -> Simulation {
    var simulation = try Simulation(nodes: count, parameters: parameters, seed: seed)
    for node in 0..<count { try simulation.boot(node, peers: 0..<0) }
    let records = simulation.nodes.compactMap { $0.stateMachine?.table[$0.configuration.name] }
    for node in 0..<count {
      try simulation.boot(node, peers: 0..<0, with: records)
      simulation.nodes[node].stateMachine?.broadcastQueue = BroadcastQueue()
    }
    return simulation
  }

  var elapsed: Duration { now - start }

  /// Whether every running node lists exactly the running nodes as present members.
  var isConverged: Bool {
    let running = nodes.filter { $0.runState == .running }
    let names = Set(running.map(\.configuration.name))
    return running.allSatisfy { $0.presentMembers == names }
  }

  mutating func clearEvents() {
    for index in nodes.indices { nodes[index].reportedEvents = [] }
  }

  /// Returns the number of UDP and TCP payload bytes that all nodes have sent since the last call.
  mutating func takeBytesSent() -> Int {
    nodes.indices.reduce(0) { sum, index in
      defer { nodes[index].bytesSent = 0 }
      return sum + nodes[index].bytesSent
    }
  }

  // MARK: Power

  /// Starts the process of a node with the given peers, or with all nodes as peers.
  ///
  /// - Parameter members: The records with which to prefill its table.
  mutating func boot(
    _ index: Int, peers: Range<Int>? = nil, with members: [MemberTable.Record] = []
  ) throws {
    let addresses = nodes[peers ?? nodes.indices].map(\.configuration.address)
    nodes[index].processGeneration += 1
    nodes[index].runState = .running
    var stateMachine = try MembershipStateMachine(nodes[index].configuration)
    for record in members where record.member.name != stateMachine.name {
      stateMachine.table.insert(record, using: &generator)
    }
    nodes[index].stateMachine = stateMachine
    nodes[index].timerGenerations = [:]
    nodes[index].queuedEvents = []
    callStateMachine(of: index) { stateMachine, now, generator in
      stateMachine.start(now: now, using: &generator)
    }
    callStateMachine(of: index) { stateMachine, now, generator in
      stateMachine.setPeers(addresses, now: now, using: &generator)
    }
  }

  mutating func kill(_ index: Int) {
    terminateProcess(index)
    nodes[index].runState = .stopped
  }

  mutating func powerOff(_ index: Int) {
    terminateProcess(index)
    nodes[index].runState = .off
  }

  private mutating func terminateProcess(_ index: Int) {
    nodes[index].stateMachine = nil
    nodes[index].processGeneration += 1
    let ends = connections.keys.filter { $0.node == index }
    for end in ends.sorted(by: { $0.stream.number < $1.stream.number }) {
      guard let link = connections[end] else { continue }
      connections[end] = nil
      connections[link.other] = nil
      schedule(
        .closed(link.other.stream), at: link.other.node, process: link.other.processGeneration)
    }
  }

  /// Changes the configuration with which a node next boots.
  mutating func reconfigure(
    _ index: Int, _ change: (inout MembershipStateMachine.Configuration) throws -> Void
  ) rethrows {
    try change(&nodes[index].configuration)
  }

  /// Changes the address of a stopped node.
  mutating func move(_ index: Int, to address: MemberAddress) {
    nodesByAddress[nodes[index].configuration.address] = nil
    nodesByAddress[address] = index
    nodes[index].configuration.address = address
  }

  mutating func pause(_ index: Int) {
    nodes[index].runState = .paused
  }

  /// Resumes a stalled process. Its queued input is delivered either before or after its timers.
  mutating func resume(_ index: Int, timersFirst: Bool) {
    nodes[index].runState = .running
    let waiting = nodes[index].queuedEvents
    nodes[index].queuedEvents = []
    func isTimer(_ event: SimulationEvent) -> Bool {
      if case .timer = event { true } else { false }
    }
    let order =
      waiting.filter { isTimer($0) == timersFirst }
      + waiting.filter { isTimer($0) != timersFirst }
    for event in order { deliver(event, to: index) }
  }

  // MARK: Time

  mutating func run(for duration: Duration) {
    run(to: now + duration)
  }

  private mutating func run(to end: ContinuousClock.Instant) {
    while let time = eventQueue.nextTime, time <= end { processNextEvent() }
    now = end
  }

  /// Runs until a condition holds, and fails the test on timeout.
  mutating func run(
    until condition: (Simulation) -> Bool, within limit: Duration,
    sourceLocation: SourceLocation = #_sourceLocation
  ) throws {
    let end = now + limit
    while !condition(self) {
      try #require(now < end, "does not hold after \(limit)", sourceLocation: sourceLocation)
      run(to: now + .milliseconds(5))
    }
  }

  private mutating func processNextEvent() {
    guard let entry = eventQueue.popFirst() else { return }
    now = max(now, entry.time)
    guard nodes[entry.node].processGeneration == entry.processGeneration else {
      if case .accept(let initiator) = entry.event {
        refuseConnection(from: initiator, at: entry.node)
      }
      return
    }
    if nodes[entry.node].runState == .paused {
      nodes[entry.node].queuedEvents.append(entry.event)
    } else {
      deliver(entry.event, to: entry.node)
    }
  }

  private mutating func schedule(_ event: SimulationEvent, at node: Int, process: Int) {
    let delay = Duration.nanoseconds(
      Int64.random(
        in: Int64(
          network.delay.lowerBound / .nanoseconds(1))...Int64(
            network.delay.upperBound / .nanoseconds(1)), using: &generator))
    schedule(event, at: node, process: process, time: now + delay)
  }

  private mutating func schedule(
    _ event: SimulationEvent, at node: Int, process: Int, time: ContinuousClock.Instant
  ) {
    lastSequenceNumber += 1
    eventQueue.insert(
      Entry(
        time: time, sequenceNumber: lastSequenceNumber, node: node, processGeneration: process,
        event: event))
  }

  // MARK: Events and actions

  /// Calls a node's state machine and performs the resulting actions.
  mutating func callStateMachine(
    of index: Int,
    _ event: (inout MembershipStateMachine, ContinuousClock.Instant, inout SeededGenerator) ->
      [MembershipStateMachine
      .Action]
  ) {
    guard var stateMachine = nodes[index].stateMachine else { return }
    nodes[index].stateMachine = nil
    let actions = event(&stateMachine, now, &generator)
    nodes[index].stateMachine = stateMachine
    for action in actions { perform(action, for: index) }
  }

  private mutating func deliver(_ event: SimulationEvent, to index: Int) {
    switch event {
    case .kernelProbeResult(let kernelProbeResult, let probeID):
      callStateMachine(of: index) { stateMachine, now, generator in
        stateMachine.kernelProbeCompleted(
          kernelProbeResult, for: probeID, now: now, using: &generator)
      }
    case .datagram(let bytes, let sender):
      callStateMachine(of: index) { stateMachine, now, generator in
        stateMachine.receive(datagram: bytes, from: sender, now: now, using: &generator)
      }
    case .timer(let timer, let generation):
      guard nodes[index].timerGenerations[timer] == generation else { return }
      nodes[index].timerGenerations[timer] = nil
      if timer == .failureDetector { nodes[index].failureDetectorWakeups += 1 }
      callStateMachine(of: index) { stateMachine, now, generator in
        stateMachine.timerFired(timer, now: now, using: &generator)
      }
    case .accept(let initiator):
      var accepted: StreamID?
      callStateMachine(of: index) { stateMachine, now, generator in
        let (id, actions) = stateMachine.acceptStream(now: now, using: &generator)
        accepted = id
        return actions
      }
      guard let accepted else { return refuseConnection(from: initiator, at: index) }
      let end = ConnectionEnd(
        node: index, processGeneration: nodes[index].processGeneration, stream: accepted)
      let early = connections[initiator]?.busyUntil ?? now
      connections[end] = (initiator, now)
      connections[initiator] = (end, early)
      sendInitialBytes(from: initiator, to: end)
    case .bytes(let bytes, let stream):
      callStateMachine(of: index) { stateMachine, now, generator in
        stateMachine.receive(bytes, on: stream, now: now, using: &generator)
      }
    case .closed(let stream):
      connections[
        ConnectionEnd(
          node: index, processGeneration: nodes[index].processGeneration, stream: stream)] = nil
      callStateMachine(of: index) { stateMachine, now, generator in
        stateMachine.streamClosed(stream, now: now, using: &generator)
      }
    }
  }

  private var pendingInitialBytes: [ConnectionEnd: [UInt8]] = [:]

  private mutating func sendInitialBytes(from initiator: ConnectionEnd, to end: ConnectionEnd) {
    transmit(pendingInitialBytes.removeValue(forKey: initiator) ?? [], from: initiator)
  }

  private mutating func refuseConnection(from initiator: ConnectionEnd, at index: Int) {
    pendingInitialBytes[initiator] = nil
    guard nodes[index].runState != .off else { return }
    schedule(.closed(initiator.stream), at: initiator.node, process: initiator.processGeneration)
  }

  private mutating func transmit(_ bytes: [UInt8], from end: ConnectionEnd, thenClose: Bool = false)
  {
    guard let link = connections[end] else { return }
    let pair = Network.DirectedPath(from: end.node, to: link.other.node)
    guard !network.blockedStreams.contains(pair) else { return }
    let time = max(now + network.delay.upperBound, link.busyUntil)
    connections[end]?.busyUntil = time
    schedule(
      .bytes(bytes, link.other.stream), at: link.other.node, process: link.other.processGeneration,
      time: time
    )
    if thenClose {
      schedule(
        .closed(link.other.stream), at: link.other.node, process: link.other.processGeneration,
        time: time)
    }
  }

  private mutating func perform(_ action: MembershipStateMachine.Action, for index: Int) {
    let process = nodes[index].processGeneration
    switch action {
    case .send(_, let address), .openStream(_, let address, _), .probeKernel(_, let address):
      if let target = nodesByAddress[address] { nodes[target].packetsAddressed += 1 }
    case .finishStream, .closeStream, .setTimer, .cancelTimer, .report: break
    }
    switch action {
    case .send(let bytes, let address):
      nodes[index].bytesSent += bytes.count
      recordedDatagrams?.append(bytes)
      guard let target = nodesByAddress[address],
        !network.blockedDatagrams.contains(Network.DirectedPath(from: index, to: target)),
        network.lossRate == 0 || Double.random(in: 0..<1, using: &generator) >= network.lossRate
      else { return }
      schedule(
        .datagram(bytes, from: nodes[index].configuration.address), at: target,
        process: nodes[target].processGeneration)
    case .openStream(let id, let address, let bytes):
      nodes[index].bytesSent += bytes.count
      let initiator = ConnectionEnd(node: index, processGeneration: process, stream: id)
      guard let target = nodesByAddress[address],
        !network.blockedStreams.contains(Network.DirectedPath(from: index, to: target))
      else { return }
      pendingInitialBytes[initiator] = bytes
      schedule(
        .accept(initiator), at: target,
        process: nodes[target].runState == .running || nodes[target].runState == .paused
          ? nodes[target].processGeneration : -1)
    case .finishStream(let id, let bytes):
      nodes[index].bytesSent += bytes.count
      let end = ConnectionEnd(node: index, processGeneration: process, stream: id)
      transmit(bytes, from: end, thenClose: true)
      schedule(.closed(id), at: index, process: process)
    case .closeStream(let id):
      let end = ConnectionEnd(node: index, processGeneration: process, stream: id)
      if let link = connections.removeValue(forKey: end) {
        schedule(
          .closed(link.other.stream), at: link.other.node, process: link.other.processGeneration,
          time: max(now + network.delay.upperBound, link.busyUntil))
      }
    case .probeKernel(let probeID, let address):
      guard let target = nodesByAddress[address], nodes[target].runState != .off,
        !network.dropsKernelProbes,
        network.blockedStreams.isDisjoint(with: [
          Network.DirectedPath(from: index, to: target),
          Network.DirectedPath(from: target, to: index),
        ])
      else { return }
      let kernelProbeResult =
        nodes[target].runState == .stopped ? KernelProbeResult.refused : .accepted
      schedule(.kernelProbeResult(kernelProbeResult, probeID), at: index, process: process)
    case .setTimer(let timer, let delay):
      lastSequenceNumber += 1
      let generation = lastSequenceNumber
      nodes[index].timerGenerations[timer] = generation
      schedule(
        .timer(timer, generation: generation), at: index, process: process, time: now + delay)
    case .cancelTimer(let timer):
      nodes[index].timerGenerations[timer] = nil
    case .report(let event):
      nodes[index].reportedEvents.append((now, event))
    }
  }
}
