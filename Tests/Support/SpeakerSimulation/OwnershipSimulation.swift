import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import SeededRandomness

/// Simulates speakers with `ownership: Balanced` on a virtual clock.
///
/// Changes to members, tenures, Services and records reach each speaker after a random delay. Links are not modeled
/// here; see ``SpeakerSimulation``.
struct OwnershipSimulation {
  struct SimulatedNode {
    let name: String
    var isAlive = false
    /// Identifies the current process, so that events for an earlier process are dropped.
    var processGeneration = 0
    var ownership: Layer2Ownership
    var tenureTracker = TenureTracker(now: .now)
    var hasJoined = false
    var members: [Int: SpeakerMetadata.Tenure] = [:]
    var drainedNodes: Set<Int> = []
    var services: [NamespacedName: [IPAddress]] = [:]
    var records: [NamespacedName: [Int: [IPAddress: Int64]]] = [:]
    var isAssignmentScheduled = false
    /// The arrival time of the last pending event from the API server, used to keep events in order.
    var lastArrivalTime: ContinuousClock.Instant
  }

  enum Event {
    case joined
    case member(Int, SpeakerMetadata.Tenure?)
    case tenure
    case service(NamespacedName, [IPAddress]?)
    case record(NamespacedName, Int, [IPAddress: Int64]?)
    case drained(Int, Bool)
    case assignOwners
    case write(NamespacedName)
  }

  struct Move: Hashable {
    var time: ContinuousClock.Instant
    var address: IPAddress
    var node: Int
  }

  let start = ContinuousClock.now
  private(set) var now: ContinuousClock.Instant
  var generator: SeededGenerator
  private(set) var nodes: [SimulatedNode]
  private(set) var services: [NamespacedName: [IPAddress]] = [:]
  /// The ownership records on the API server, keyed by Service and node.
  private(set) var records: [NamespacedName: [Int: [IPAddress: Int64]]] = [:]
  private(set) var drainedNodes: Set<Int> = []
  /// The time at which each dead node stopped.
  private var stopTimes: [Int: ContinuousClock.Instant] = [:]
  private(set) var moves: [Move] = []
  private(set) var writeCount = 0
  private var eventQueue = EventQueue<(node: Int, process: Int, Event)>()
  private var lastServiceNumber = 0
  private let configuration: ValidatedConfiguration

  init(nodes count: Int, seed: UInt64) {
    now = start
    generator = SeededGenerator(seed: seed)
    var advertisement = ConfiguredL2Advertisement(source: Self.configurationSource)
    advertisement.isBalanced = true
    advertisement.drainTriggers = [.cordoned]
    configuration = ValidatedConfiguration(pools: [
      ConfiguredPool(
        name: "pool", source: Self.configurationSource,
        ranges: [AddressRange("10.99.0.0/16")].compactMap(\.self),
        l2Advertisements: [advertisement])
    ])
    nodes = (0..<count).map { [start] index in
      SimulatedNode(
        name: "node\(index)",
        ownership: Layer2Ownership(policy: Layer2Policy(node: "node\(index)")),
        lastArrivalTime: start)
    }
  }

  private static let configurationSource = ConfigurationObject(
    reference: ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "Test", name: "test"))

  // MARK: State

  var elapsed: Duration { now - start }

  var liveNodes: [Int] { nodes.indices.filter { nodes[$0].isAlive } }

  /// The nodes that announce an address.
  func owners(of address: IPAddress) -> [Int] {
    liveNodes.filter { nodes[$0].ownership.announcedAddresses.contains(address) }
  }

  /// The number of addresses that each live node announces, keyed by node index.
  var addressCountsByNode: [Int: Int] {
    Dictionary(
      uniqueKeysWithValues: liveNodes.map { ($0, nodes[$0].ownership.announcedAddresses.count) })
  }

  // MARK: Cluster events

  mutating func boot(_ index: Int) {
    guard !nodes[index].isAlive else { return }
    let old = nodes[index]
    var fresh = SimulatedNode(
      name: old.name, ownership: Layer2Ownership(policy: Layer2Policy(node: old.name)),
      lastArrivalTime: now)
    fresh.processGeneration = old.processGeneration + 1
    fresh.isAlive = true
    fresh.tenureTracker = TenureTracker(now: now)
    fresh.services = services
    fresh.records = records
    fresh.drainedNodes = drainedNodes
    nodes[index] = fresh
    stopTimes[index] = nil
    enqueue(.joined, at: index, after: randomDuration(milliseconds: 20...200))
    for other in liveNodes where other != index {
      enqueue(.member(index, .starting), at: other, after: randomDuration(milliseconds: 10...400))
    }
    enqueue(.tenure, at: index, after: TenureTracker.startupPeriod)
  }

  /// Stops a speaker.
  ///
  /// - Parameter gracefully: Whether it leaves gracefully, so that the others are notified immediately.
  mutating func stop(_ index: Int, gracefully: Bool) {
    guard nodes[index].isAlive else { return }
    nodes[index].isAlive = false
    nodes[index].processGeneration += 1
    stopTimes[index] = now
    for other in liveNodes {
      enqueue(
        .member(index, nil), at: other,
        after: randomDuration(milliseconds: gracefully ? 1...50 : 400...1200))
    }
  }

  mutating func addService(addresses count: Int = 1) {
    lastServiceNumber += 1
    let addresses = (0..<count).map { number in
      IPAddress.v4(IPv4Address(rawValue: 0x0a63_0000 + UInt32(lastServiceNumber * 4 + number)))
    }
    setService(NamespacedName(namespace: "ns", name: "web\(lastServiceNumber)"), addresses)
  }

  mutating func removeService(_ name: NamespacedName) { setService(name, nil) }

  private mutating func setService(_ name: NamespacedName, _ addresses: [IPAddress]?) {
    services[name] = addresses
    publish(.service(name, addresses))
  }

  mutating func setDrained(_ index: Int, _ isDrained: Bool) {
    if isDrained { drainedNodes.insert(index) } else { drainedNodes.remove(index) }
    publish(.drained(index, isDrained))
  }

  // MARK: Time

  mutating func run(for duration: Duration) {
    let end = now + duration
    while let time = eventQueue.nextTime, time <= end, let next = eventQueue.popFirst() {
      now = max(now, next.time)
      let (index, process, event) = next.entry
      if nodes[index].processGeneration == process { handle(event, at: index) }
    }
    now = end
  }

  mutating func randomDuration(milliseconds range: ClosedRange<Int>) -> Duration {
    .milliseconds(Int.random(in: range, using: &generator))
  }

  private mutating func enqueue(_ event: Event, at index: Int, after delay: Duration) {
    eventQueue.insert((index, nodes[index].processGeneration, event), at: now + delay)
  }

  /// Delivers an API event to all live speakers, preserving the order of events.
  private mutating func publish(_ event: Event) {
    for index in liveNodes {
      let time = max(nodes[index].lastArrivalTime, now + randomDuration(milliseconds: 1...60))
      nodes[index].lastArrivalTime = time
      enqueue(event, at: index, after: time - now)
    }
  }

  // MARK: One speaker

  private mutating func handle(_ event: Event, at index: Int) {
    switch event {
    case .joined:
      for other in liveNodes {
        nodes[index].members[other] = nodes[other].tenureTracker.tenure(now: now)
      }
      nodes[index].hasJoined = true
      applyView(index)
      nodes[index].ownership.finishInitialSync()
      assignOwners(on: index)
    case .member(let other, let tenure):
      // Ignore stale updates about an earlier process.
      guard nodes[other].isAlive == (tenure != nil), nodes[index].members[other] != tenure else {
        return
      }
      nodes[index].members[other] = tenure
      applyView(index)
    case .tenure:
      let tenure = nodes[index].tenureTracker.tenure(now: now)
      for other in liveNodes {
        enqueue(.member(index, tenure), at: other, after: randomDuration(milliseconds: 1...300))
      }
      if let next = nodes[index].tenureTracker.timeUntilChange(now: now) {
        enqueue(.tenure, at: index, after: next)
      }
    case .drained(let other, let isDrained):
      if isDrained {
        nodes[index].drainedNodes.insert(other)
      } else {
        nodes[index].drainedNodes.remove(other)
      }
      applyView(index)
    case .service(let name, let addresses):
      nodes[index].services[name] = addresses
      reconcile(name, on: index)
    case .record(let name, let node, let terms):
      nodes[index].records[name, default: [:]][node] = terms
      reconcile(name, on: index)
      enqueue(.write(name), at: index, after: randomDuration(milliseconds: 1...10))
    case .assignOwners:
      nodes[index].isAssignmentScheduled = false
      assignOwners(on: index)
    case .write(let name): writeStatus(of: name, on: index)
    }
  }

  private func view(of index: Int) -> ClusterView {
    let node = nodes[index]
    let info = nodes.indices.map { other in
      (
        nodes[other].name,
        NodeInfo(drainTriggers: node.drainedNodes.contains(other) ? [.cordoned] : [])
      )
    }
    var view = ClusterView(
      nodes: Dictionary(uniqueKeysWithValues: info),
      members: Set(node.members.keys.map { nodes[$0].name }),
      extensions: [.draining, .balancedOwnership])
    for (other, tenure) in node.members where tenure != .settled {
      view.tenures[nodes[other].name] = tenure
    }
    return view
  }

  /// Applies a new view by assigning owners and then reconciling every Service.
  private mutating func applyView(_ index: Int) {
    guard nodes[index].hasJoined else { return }
    assignOwners(on: index)
    for name in nodes[index].services.keys.sorted() { reconcile(name, on: index) }
  }

  private mutating func assignOwners(on index: Int) {
    guard nodes[index].hasJoined else { return }
    for name in nodes[index].ownership.assignOwners(view(of: index)).sorted() {
      reconcile(name, on: index)
    }
  }

  private mutating func reconcile(_ name: NamespacedName, on index: Int) {
    guard nodes[index].hasJoined else { return }
    let info = nodes[index].services[name].map { addresses in
      var info = ServiceInfo(key: name, addresses: addresses)
      info.hasMultipleAddresses = addresses.count > 1
      return info
    }
    let records = (nodes[index].records[name] ?? [:]).map { node, terms in
      AddressOwners.Record(node: nodes[node].name, terms: terms)
    }
    _ = nodes[index].ownership.setRecords(records, for: name)
    let change = nodes[index].ownership.reconcile(
      ServiceSnapshot(
        name, info, endpoints: UsableEndpoints(hasAny: true, nodes: []),
        configuration: configuration),
      cluster: view(of: index), interfaces: LocalInterfaces(["eth0": .usable([.ipv4])]), now: now)
    for case .announce(let address, _, _) in change?.commands ?? [] {
      moves.append(Move(time: now, address: address, node: index))
    }
    if nodes[index].ownership.owners.needsAssignment, !nodes[index].isAssignmentScheduled {
      nodes[index].isAssignmentScheduled = true
      enqueue(.assignOwners, at: index, after: .milliseconds(20))
    }
    if let change, change.previousOutcome != change.outcome || change.togglesOwnerRecording {
      enqueue(.write(name), at: index, after: randomDuration(milliseconds: 1...10))
    }
  }

  /// Models the status writer.
  private mutating func writeStatus(of name: NamespacedName, on index: Int) {
    let status = nodes[index].ownership.desiredStatus(
      of: name, exists: nodes[index].services[name] != nil, now: now)
    switch status {
    case .unchanged: return
    case .absent: setRecord(for: name, node: index, terms: nil)
    case .standby(let terms): setRecord(for: name, node: index, terms: terms)
    case .announced(_, let terms):
      setRecord(for: name, node: index, terms: terms)
      for (other, theirs) in records[name] ?? [:] where other != index {
        let record = AddressOwners.Record(node: nodes[other].name, terms: theirs)
        guard nodes[index].ownership.owners.isOutdated(record, for: name) else { continue }
        // The Node object reports the failure after 40 seconds.
        if let death = stopTimes[other], now - death > .seconds(40) {
          setRecord(for: name, node: other, terms: nil)
        } else {
          enqueue(.write(name), at: index, after: .seconds(30))
        }
      }
    }
  }

  private mutating func setRecord(
    for name: NamespacedName, node index: Int, terms: [IPAddress: Int64]?
  ) {
    guard records[name]?[index] != terms else { return }
    records[name, default: [:]][index] = terms
    writeCount += 1
    publish(.record(name, index, terms))
  }
}
