import Announcement
import ClusterConfiguration
package import KubernetesAPI
import Layer2
package import Membership
package import NetworkAddresses
package import SeededRandomness

/// Simulates speakers, their networks, the API server and a client on a virtual clock. The speakers use the real
/// membership, election, ownership and responder code. The same seed always gives the same run.
package struct SpeakerSimulation {
  package let start = ContinuousClock.now
  package internal(set) var now: ContinuousClock.Instant
  package var network = SimulatedNetwork()
  /// The Pods and kube-proxy on the nodes, or nil if they are not simulated.
  package var workloads: SimulatedWorkloads?
  package var generator: SeededGenerator
  package internal(set) var services: [NamespacedName: SimulatedService] = [:]
  /// A log of when each node started answering for an address.
  package internal(set) var moves: [Move] = []
  package internal(set) var gratuitousFrameCount = 0
  /// The number of claims that were attributed to a host outside the cluster. No such host exists unless a test forges
  /// frames.
  package internal(set) var conflictCount = 0
  /// The number of addresses that were abandoned because another host appeared to claim them.
  package private(set) var lostAddressCount = 0
  /// Increases whenever the addresses that a node answers for may have changed.
  var responderRevision = 0
  var speakers: [SimulatedSpeaker] = []
  var client = SimulatedClient()
  let parameters: MemberlistParameters
  let configuration: ValidatedConfiguration
  let peerIdentification: PeerIdentification
  /// Whether speakers probe the kernels of silent nodes and answer on behalf of restarting speakers.
  let usesGracefulRestart: Bool
  /// Whether nodes have addresses on the link where Services are announced, so that peers can probe their kernels
  /// there. Set this before the nodes boot.
  package var hasLinkAddresses = false
  private var eventQueue = EventQueue<ScheduledEvent>()
  var lastTimerGeneration = 0
  var apiResourceVersion = 0
  /// The nodes whose speaker is ready according to the API server.
  var readyNodes: Set<Int> = []
  /// The other end of each open stream, and the time at which the last bytes in flight arrive there.
  var openStreams: [StreamEnd: (other: StreamEnd, busyUntil: ContinuousClock.Instant)] = [:]
  var initialStreamBytes: [StreamEnd: [UInt8]] = [:]
  var nodesByAddress: [MemberAddress: Int] = [:]
  /// The election order of all nodes for each address. The leader of any subset of nodes is the one that comes first in
  /// this order.
  private var electionOrders: [IPAddress: [Int]] = [:]

  /// How nodes identify each other's frames.
  package enum PeerIdentification: Sendable, Hashable, CaseIterable {
    /// By their Node addresses, which are configured on the link where Services are announced.
    case nodeAddresses
    /// By gossip metadata only. Services are announced on a secondary link, where the nodes' kernels do not answer ARP
    /// requests.
    case gossip
    /// By probing their kernels. Services are announced on a secondary link, and the nodes publish no MAC addresses.
    case probes
  }

  package struct Move: Sendable, Hashable {
    package var time: ContinuousClock.Instant
    package var address: IPAddress
    package var node: Int
  }

  enum ScheduledEvent {
    case node(Int, process: Int, SimulatedSpeaker.Event)
    case clientFrame([UInt8])
    case clientTick
    /// The kubelet checks a speaker's readiness.
    case readiness(Int)
  }

  /// How long a joining speaker waits for replies before it assumes that it is alone.
  static let joinTimeout = Duration.seconds(2)
  private static let clientInterval = Duration.milliseconds(500)

  /// - Parameters:
  ///   - mixesFamilies: Whether odd-numbered nodes gossip over IPv6.
  ///   - usesGracefulRestart: Whether speakers probe the kernels of silent nodes and answer on behalf of restarting speakers.
  package init(
    nodes count: Int, services serviceCount: Int, parameters: MemberlistParameters = .fast,
    peerIdentification: PeerIdentification = .nodeAddresses, mixesFamilies: Bool = false,
    usesGracefulRestart: Bool = false, seed: UInt64
  ) throws(MembershipStateMachine.ConfigurationError) {
    now = start
    self.usesGracefulRestart = usesGracefulRestart
    self.peerIdentification = peerIdentification
    generator = SeededGenerator(seed: seed)
    var parameters = parameters
    // Compression would dominate the run time and is tested separately.
    parameters.isCompressionEnabled = false
    self.parameters = parameters
    let advertisement = ConfiguredL2Advertisement(source: Self.configurationSource)
    configuration = ValidatedConfiguration(pools: [
      ConfiguredPool(
        name: "pool", source: Self.configurationSource,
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
          macAddress: MACAddress(number: 0x0200_0000_0100 + UInt64(index)) ?? .broadcast))
    }
    for _ in 0..<serviceCount { insertService() }
    enqueue(.clientTick, after: Self.clientInterval)
  }

  private mutating func insertService() {
    services[NamespacedName(namespace: "ns", name: "web\(services.count)")] = SimulatedService(
      address: makeAddress())
  }

  private mutating func makeAddress() -> IPAddress {
    let address = IPAddress.v4(IPv4Address(rawValue: 0x0a63_0001 + UInt32(electionOrders.count)))
    electionOrders[address] = Layer2Election.order(
      of: address, among: speakers.map { .init(node: $0.name) }
    ).compactMap { name in speakers.firstIndex { $0.name == name } }
    return address
  }

  private static let configurationSource = ConfigurationObject(
    reference: ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "Test", name: "test"))

  package var nodeCount: Int { speakers.count }
  package var elapsed: Duration { now - start }

  // MARK: State

  /// The nodes that answer for an address on the link.
  package func owners(of address: IPAddress) -> [Int] {
    speakers.indices.filter { network.isOnLink($0) && speakers[$0].owns(address) }
  }

  /// Returns the names of the nodes to which ARP replies direct an address's traffic, omitting nodes that cannot
  /// forward it.
  func nodesInReplies(for address: IPAddress) -> Set<String> {
    var names: Set<String> = []
    for index in speakers.indices where network.isOnLink(index) && isRunning(index) {
      if speakers[index].owns(address) {
        names.insert(speakers[index].name)
      } else if speakers[index].responder.isRespondingForOwner(of: address),
        let owner = speakers[index].ownership.ownersByProxiedAddress[address],
        speakers.contains(where: { $0.name == owner && $0.runState != .off })
      {
        names.insert(owner)
      }
    }
    return names
  }

  package func isAnswered(_ address: IPAddress) -> Bool { !nodesInReplies(for: address).isEmpty }

  package func isRunning(_ node: Int) -> Bool { speakers[node].runState == .running }

  /// Returns the nodes whose speakers count the given node as a member.
  package func nodesThatCountAsMember(_ node: Int) -> [Int] {
    speakers.indices.filter { speakers[$0].lastView?.members.contains(speakers[node].name) == true }
  }

  /// Whether a node's process is shutting down.
  package func isTerminating(_ node: Int) -> Bool {
    speakers[node].runState == .running && speakers[node].ownership.isShuttingDown
  }

  /// Returns the leader when exactly these nodes are candidates.
  package func leader(of address: IPAddress, among nodes: [Int]) -> Int? {
    electionOrders[address]?.first(where: nodes.contains)
  }

  /// Returns the node that the client's neighbor cache maps an address to.
  package func nodeCachedByClient(for address: IPAddress) -> Int? {
    guard let known = client.neighborCache[address] else { return nil }
    return speakers.firstIndex { $0.macAddress == known }
  }

  // MARK: Time

  package mutating func run(for duration: Duration) {
    let end = now + duration
    while let time = eventQueue.nextTime, time <= end { step() }
    now = end
  }

  /// Runs until the condition holds. Returns false if the time limit is reached first.
  package mutating func run(until condition: (SpeakerSimulation) -> Bool, within limit: Duration)
    -> Bool
  {
    let end = now + limit
    while !condition(self) {
      guard now < end else { return false }
      run(for: .milliseconds(10))
    }
    return true
  }

  mutating func enqueue(_ scheduled: ScheduledEvent, after delay: Duration) {
    eventQueue.insert(scheduled, at: now + delay)
  }

  mutating func schedule(_ event: SimulatedSpeaker.Event, at index: Int) {
    schedule(event, at: index, after: randomDelay())
  }

  mutating func schedule(_ event: SimulatedSpeaker.Event, at end: StreamEnd) {
    enqueue(.node(end.node, process: end.processGeneration, event), after: randomDelay())
  }

  mutating func schedule(
    _ event: SimulatedSpeaker.Event, at index: Int, after delay: Duration
  ) {
    enqueue(.node(index, process: speakers[index].processGeneration, event), after: delay)
  }

  private mutating func randomDelay() -> Duration {
    let range = network.delay
    let nanoseconds = Int64.random(
      in: Int64(range.lowerBound / .nanoseconds(1))...Int64(range.upperBound / .nanoseconds(1)),
      using: &generator)
    return .nanoseconds(nanoseconds)
  }

  mutating func shouldDropPacket() -> Bool {
    network.lossRate > 0 && Double.random(in: 0..<1, using: &generator) < network.lossRate
  }

  private mutating func step() {
    guard let (time, scheduled) = eventQueue.popFirst() else { return }
    now = max(now, time)
    switch scheduled {
    case .clientTick:
      runClient()
      enqueue(.clientTick, after: Self.clientInterval)
    case .clientFrame(let frame):
      client.receive(frame)
    case .node(let index, let process, let event):
      if case .frame(let frame) = event { replyAsKernel(frame, at: index) }
      guard speakers[index].processGeneration == process else {
        if case .accept(let initiator) = event { refuse(initiator, at: index) }
        return
      }
      switch speakers[index].runState {
      case .paused: speakers[index].queuedEvents.append(event)
      case .running, .stopped, .off: deliver(event, to: index)
      }
    case .readiness(let index):
      let isReady =
        isRunning(index) && !isTerminating(index) && !network.notReadyNodes.contains(index)
      guard isReady != readyNodes.contains(index) else { return }
      if isReady { readyNodes.insert(index) } else { readyNodes.remove(index) }
      publishAPIUpdate()
    }
  }

  // MARK: The API server

  package mutating func setEndpoint(_ exists: Bool, of service: NamespacedName) {
    services[service]?.hasEndpoint = exists
    publishAPIUpdate()
  }

  /// Adds a Service with a previously unused address.
  package mutating func addService() {
    insertService()
    publishAPIUpdate()
  }

  /// Models the controller, which assigns a new address when a speaker reports a conflict.
  mutating func reassignAddress(replacing address: IPAddress) {
    guard let service = services.first(where: { $0.value.address == address })?.key else { return }
    lostAddressCount += 1
    let other = makeAddress()
    services[service]?.address = other
    publishAPIUpdate()
  }

  mutating func publishAPIUpdate() {
    apiResourceVersion += 1
    for index in speakers.indices where !network.apiDisconnectedNodes.contains(index) {
      schedule(
        .services(version: apiResourceVersion), at: index,
        after: .milliseconds(Int64.random(in: 1...50, using: &generator)))
    }
  }

  // MARK: The client

  private mutating func runClient() {
    for service in services.values.sorted(by: { $0.address < $1.address }) {
      let known = nodeCachedByClient(for: service.address)
      // Resolve the address again if the cached neighbor no longer answers for it.
      if let known, !owners(of: service.address).contains(known) {
        client.removeNeighbor(service.address)
      }
      if client.neighborCache[service.address] == nil {
        broadcast(client.arpRequest(for: service.address), from: nil)
      }
    }
  }

  // MARK: The link

  mutating func broadcast(_ frame: [UInt8], from sender: Int?) {
    if let sender, !network.canSend(sender) { return }
    for index in speakers.indices where index != sender && network.canReceive(index) {
      if !shouldDropPacket() { schedule(.frame(frame), at: index) }
    }
    if sender != nil, !shouldDropPacket() { enqueue(.clientFrame(frame), after: randomDelay()) }
  }

  /// Delivers a frame to its destination.
  mutating func send(_ frame: [UInt8], from sender: Int) {
    guard let header = EthernetHeader(decoding: frame.span.bytes) else { return }
    if header.destination.isMulticast { return broadcast(frame, from: sender) }
    guard network.canSend(sender), !shouldDropPacket() else { return }
    if header.destination == SimulatedClient.macAddress {
      enqueue(.clientFrame(frame), after: randomDelay())
    } else if let target = speakers.firstIndex(where: { $0.macAddress == header.destination }),
      network.canReceive(target)
    {
      schedule(.frame(frame), at: target)
    }
  }
}
