import Announcement
import ClusterConfiguration
package import KubernetesAPI
import Layer2
package import Membership
package import NetworkAddresses
package import SeededRandomness

/// Speakers with their real cores (membership, election, ownership, responder) on a virtual clock, the networks between them,
/// the API server and a client on the link. The same seed gives the same run.
package struct SpeakerSimulation {
  package let start = ContinuousClock.now
  package internal(set) var now: ContinuousClock.Instant
  package var network = SimulatedNetwork()
  package var generator: SeededGenerator
  package internal(set) var services: [NamespacedName: SimulatedService] = [:]
  /// Who began to answer for an address, and when.
  package internal(set) var moves: [Move] = []
  package internal(set) var gratuitousFrames = 0
  /// How often a claim seemed to come from a host that is no node. There is none.
  package internal(set) var strangers = 0
  /// How many addresses were given up for that.
  package private(set) var lostAddresses = 0
  /// Grows whenever the answers of a node may have changed.
  var revision = 0
  var speakers: [SimulatedSpeaker] = []
  var client = SimulatedClient()
  let parameters: MemberlistParameters
  let configuration: ValidatedConfiguration
  let peerKnowledge: PeerKnowledge
  /// Whether speakers ask the kernels of silent nodes, and answer for speakers that restart.
  let isGraceful: Bool
  private var agenda = Agenda<Planned>()
  var lastSetting = 0
  var version = 0
  /// The nodes whose speaker is ready, as the API server has it.
  var readyNodes: Set<Int> = []
  /// The other end of each open stream, and when the last bytes on their way arrive there.
  var links: [StreamEnd: (other: StreamEnd, busyUntil: ContinuousClock.Instant)] = [:]
  var firstBytes: [StreamEnd: [UInt8]] = [:]
  var nodesByAddress: [MemberAddress: Int] = [:]
  /// All nodes, those that come first for an address first: the election of some of them is the first of those.
  private var orders: [IPAddress: [Int]] = [:]

  /// How nodes know each other's frames.
  package enum PeerKnowledge: Sendable, Hashable, CaseIterable {
    /// By the addresses of their Nodes, which they use on this link, too.
    case nodeAddresses
    /// By what they tell of themselves alone: this is another link, on which their kernels answer for nothing else.
    case gossip
    /// By what their kernels answer when they are asked: this is another link, and they tell nothing.
    case questions
  }

  package struct Move: Sendable, Hashable {
    package var time: ContinuousClock.Instant
    package var address: IPAddress
    package var node: Int
  }

  enum Planned {
    case node(Int, process: Int, SimulatedSpeaker.Occurrence)
    case clientFrame([UInt8])
    case clientTurn
    /// The kubelet looks at a speaker.
    case readiness(Int)
  }

  /// How long a newcomer waits for answers before it takes itself for the only one.
  static let joinTimeout = Duration.seconds(2)
  private static let clientInterval = Duration.milliseconds(500)

  /// - Parameters:
  ///   - mixesFamilies: whether every other node gossips at an IPv6 address.
  ///   - isGraceful: whether speakers ask the kernels of silent nodes, and answer for speakers that restart.
  package init(
    nodes count: Int, services serviceCount: Int, parameters: MemberlistParameters = .fast,
    peerKnowledge: PeerKnowledge = .nodeAddresses, mixesFamilies: Bool = false,
    isGraceful: Bool = false, seed: UInt64
  ) throws(Memberlist.ConfigurationError) {
    now = start
    self.isGraceful = isGraceful
    self.peerKnowledge = peerKnowledge
    generator = SeededGenerator(seed: seed)
    var parameters = parameters
    // It costs most of the time, and has its own tests.
    parameters.compresses = false
    self.parameters = parameters
    let advertisement = ConfiguredL2Advertisement(source: Self.source)
    configuration = ValidatedConfiguration(pools: [
      ConfiguredPool(
        name: "pool", source: Self.source,
        ranges: [AddressRange("10.99.0.0/16")].compactMap(\.self),
        l2Advertisements: [advertisement])
    ])
    for index in 0..<count {
      let prefix: [UInt8] =
        mixesFamilies && index % 2 == 1 ? [0xfd] + Array(repeating: 0, count: 14) : [10, 0, 0]
      guard let address = MemberAddress(bytes: prefix + [UInt8(index + 1)], port: 7946) else {
        continue
      }
      nodesByAddress[address] = speakers.count
      speakers.append(
        SimulatedSpeaker(
          name: "node\(index)", address: address,
          hardwareAddress: MACAddress(number: 0x0200_0000_0100 + UInt64(index)) ?? .broadcast))
    }
    for _ in 0..<serviceCount { makeService() }
    plan(.clientTurn, after: Self.clientInterval)
  }

  private mutating func makeService() {
    services[NamespacedName(namespace: "ns", name: "web\(services.count)")] = SimulatedService(
      address: makeAddress())
  }

  private mutating func makeAddress() -> IPAddress {
    let address = IPAddress.v4(IPv4Address(rawValue: 0x0a63_0001 + UInt32(orders.count)))
    orders[address] = Layer2Election.order(
      of: address, among: speakers.map { .init(node: $0.name) }
    ).compactMap { name in speakers.firstIndex { $0.name == name } }
    return address
  }

  private static let source = ConfigurationObject(
    reference: ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "Test", name: "test"))

  package var nodeCount: Int { speakers.count }
  package var elapsed: Duration { now - start }

  // MARK: What is

  /// The nodes that answer for an address on the link.
  package func owners(of address: IPAddress) -> [Int] {
    speakers.indices.filter { network.isOnLink($0) && speakers[$0].answers(address) }
  }

  /// The names of the nodes that answers on the link name for an address, and that forward its traffic.
  func nodesInAnswers(for address: IPAddress) -> Set<String> {
    var names: Set<String> = []
    for index in speakers.indices where network.isOnLink(index) && isRunning(index) {
      if speakers[index].answers(address) {
        names.insert(speakers[index].name)
      } else if speakers[index].responder.assists(address),
        let owner = speakers[index].ownership.assistedAddresses[address],
        speakers.contains(where: { $0.name == owner && $0.power != .off })
      {
        names.insert(owner)
      }
    }
    return names
  }

  package func isAnswered(_ address: IPAddress) -> Bool { !nodesInAnswers(for: address).isEmpty }

  package func isRunning(_ node: Int) -> Bool { speakers[node].power == .running }

  /// Whether the process of a node is on its way out.
  package func isTerminating(_ node: Int) -> Bool {
    speakers[node].power == .running && speakers[node].ownership.isStopped
  }

  /// The node whose turn it is while exactly these nodes stand.
  package func leader(of address: IPAddress, among nodes: [Int]) -> Int? {
    orders[address]?.first(where: nodes.contains)
  }

  /// Which node the client sends to.
  package func nodeKnownToClient(for address: IPAddress) -> Int? {
    guard let known = client.cache[address] else { return nil }
    return speakers.firstIndex { $0.hardwareAddress == known }
  }

  // MARK: Time

  package mutating func run(for duration: Duration) {
    let end = now + duration
    while let time = agenda.nextTime, time <= end { step() }
    now = end
  }

  /// Runs until something holds; false when it does not in time.
  package mutating func run(until holds: (SpeakerSimulation) -> Bool, within limit: Duration)
    -> Bool
  {
    let end = now + limit
    while !holds(self) {
      guard now < end else { return false }
      run(for: .milliseconds(10))
    }
    return true
  }

  mutating func plan(_ planned: Planned, after delay: Duration) {
    agenda.insert(planned, at: now + delay)
  }

  mutating func schedule(_ occurrence: SimulatedSpeaker.Occurrence, at index: Int) {
    schedule(occurrence, at: index, after: randomDelay())
  }

  mutating func schedule(_ occurrence: SimulatedSpeaker.Occurrence, at end: StreamEnd) {
    plan(.node(end.node, process: end.process, occurrence), after: randomDelay())
  }

  mutating func schedule(
    _ occurrence: SimulatedSpeaker.Occurrence, at index: Int, after delay: Duration
  ) {
    plan(.node(index, process: speakers[index].process, occurrence), after: delay)
  }

  private mutating func randomDelay() -> Duration {
    let range = network.delay
    let nanoseconds = Int64.random(
      in: Int64(range.lowerBound / .nanoseconds(1))...Int64(range.upperBound / .nanoseconds(1)),
      using: &generator)
    return .nanoseconds(nanoseconds)
  }

  mutating func isLost() -> Bool {
    network.loss > 0 && Double.random(in: 0..<1, using: &generator) < network.loss
  }

  private mutating func step() {
    guard let (time, planned) = agenda.popFirst() else { return }
    now = max(now, time)
    switch planned {
    case .clientTurn:
      takeClientTurn()
      plan(.clientTurn, after: Self.clientInterval)
    case .clientFrame(let frame):
      client.receive(frame)
    case .node(let index, let process, let occurrence):
      if case .frame(let frame) = occurrence { answerAsKernel(frame, at: index) }
      guard speakers[index].process == process else {
        if case .accept(let dialler) = occurrence { refuse(dialler, at: index) }
        return
      }
      switch speakers[index].power {
      case .paused: speakers[index].waiting.append(occurrence)
      case .running, .stopped, .off: deliver(occurrence, to: index)
      }
    case .readiness(let index):
      let isReady = isRunning(index) && !isTerminating(index)
      guard isReady != readyNodes.contains(index) else { return }
      if isReady { readyNodes.insert(index) } else { readyNodes.remove(index) }
      publish()
    }
  }

  // MARK: The API server

  package mutating func setEndpoint(_ exists: Bool, of service: NamespacedName) {
    services[service]?.hasEndpoint = exists
    publish()
  }

  /// A Service gets an address that nobody had before.
  package mutating func addService() {
    makeService()
    publish()
  }

  /// What the controller does when a speaker says that a foreign host has an address.
  mutating func giveAnotherAddress(insteadOf address: IPAddress) {
    guard let service = services.first(where: { $0.value.address == address })?.key else { return }
    lostAddresses += 1
    let other = makeAddress()
    services[service]?.address = other
    publish()
  }

  mutating func publish() {
    version += 1
    for index in speakers.indices where !network.cutAPI.contains(index) {
      schedule(
        .services(version: version), at: index,
        after: .milliseconds(Int64.random(in: 1...50, using: &generator)))
    }
  }

  // MARK: The client

  private mutating func takeClientTurn() {
    for service in services.values.sorted(by: { $0.address < $1.address }) {
      let known = nodeKnownToClient(for: service.address)
      // A neighbour that does not answer is asked for anew.
      if let known, !owners(of: service.address).contains(known) { client.forget(service.address) }
      if client.cache[service.address] == nil {
        broadcast(client.request(for: service.address), from: nil)
      }
    }
  }

  // MARK: The link

  mutating func broadcast(_ frame: [UInt8], from sender: Int?) {
    if let sender, !network.isOnLink(sender) { return }
    for index in speakers.indices where index != sender && network.isOnLink(index) {
      if !isLost() { schedule(.frame(frame), at: index) }
    }
    if sender != nil, !isLost() { plan(.clientFrame(frame), after: randomDelay()) }
  }

  /// Sends a frame to whom it is for.
  mutating func send(_ frame: [UInt8], from sender: Int) {
    guard let header = EthernetHeader(decoding: frame.span.bytes) else { return }
    if header.destination.isGroup { return broadcast(frame, from: sender) }
    guard network.isOnLink(sender), !isLost() else { return }
    if header.destination == SimulatedClient.hardwareAddress {
      plan(.clientFrame(frame), after: randomDelay())
    } else if let target = speakers.firstIndex(where: { $0.hardwareAddress == header.destination }),
      network.isOnLink(target)
    {
      schedule(.frame(frame), at: target)
    }
  }
}
