import Announcement
import ClusterConfiguration
import KubernetesAPI
import Layer2
package import Membership
package import NetworkAddresses
package import SeededRandomness

/// Simulates speakers, their networks, the API server, the service proxy, a router and clients on a virtual clock.
///
/// A speaker consists of the real `SpeakerStateMachine`, `NodeRulesStateMachine`, `MembershipStateMachine` and
/// `Layer2Responder`, or is a model of upstream's. The same seed always gives the same run. Set the options before the nodes boot.
package struct SpeakerSimulation {
  package let start = ContinuousClock.now
  package internal(set) var now: ContinuousClock.Instant
  package var network = SimulatedNetwork()
  package var workloads = SimulatedWorkloads()
  package var generator: SeededGenerator
  /// A log of when each node started answering for an address.
  package internal(set) var moves: [Move] = []
  package internal(set) var gratuitousFrameCount = 0
  /// The number of claims that were attributed to a host outside the cluster. No such host exists unless a test forges
  /// frames.
  package internal(set) var conflictCount = 0
  /// The number of addresses that were abandoned because another host appeared to claim them.
  package internal(set) var lostAddressCount = 0
  /// The number of times that the connections to an address broke, because another node announced it.
  var resetCount = 0
  /// The number of changes to status objects.
  var writeCount = 0
  /// The time for which each Service was unreachable during ``measure(for:)``.
  var downtimes: [NamespacedName: Duration] = [:]
  /// The node that sent the last gratuitous announcement for each address.
  var lastAnnouncers: [IPAddress: Int] = [:]
  /// Whether to print a line for each notable effect.
  var isTracing = SpeakerSimulation.isTracing
  var objects = SimulatedObjects()
  var router = SimulatedRouter()
  var createdServiceCount = 0
  var speakers: [SimulatedSpeaker] = []
  var client = SimulatedClient()
  var parameters: MemberlistParameters
  /// The layer 2 advertisement, which is used unless there is a BGP advertisement.
  var l2Advertisement = ConfiguredL2Advertisement(source: SpeakerSimulation.configurationSource)
  var drainOn: Set<DrainTrigger> = []
  var bgpAdvertisement: ConfiguredBGPAdvertisement?
  var bgpPeers: [ConfiguredPeer] = []
  /// Whether the first addresses belong to a pool of their own.
  var hasFirstPool = false
  /// The source that is invalid. Speakers that are already running keep its last valid version.
  var invalidSource: InvalidSource?
  /// The nodes that run upstream's speaker.
  var upstreamNodes: Set<Int> = []
  var disabledMechanism: Mechanism?
  /// Whether the Services have `externalTrafficPolicy: Local`.
  package var hasLocalTrafficPolicy = false
  /// The Services that have that policy even if the others do not.
  var localServices: Set<NamespacedName> = []
  /// The nodes that run the Pods of the Services, or nil for all nodes.
  var podNodes: Set<Int>?
  /// The Services whose Pods use the host's network.
  var hostNetworkServices: Set<NamespacedName> = []
  /// The Services whose backends are outside the cluster.
  var externalServices: Set<NamespacedName> = []
  /// The nodes on which the announced network is `eth1`, and the first additional interface is `eth0`.
  var nodesWithSwappedNames: Set<Int> = []
  var usesServiceProbes = true
  /// Whether the speakers run connection handover and the bypass.
  var usesNodeRules: Bool
  var traffic = SimulatedTraffic()
  var adversary: ProbeAdversary?
  /// All probes that speakers have sent.
  var probes: [Announcement.Probe] = []
  /// The number of warnings that a node does not serve traffic.
  var nodeWarningCount = 0
  /// Whether the controller replaces an address that another host uses.
  var reassignsAddresses = true
  /// The addresses that a host outside the cluster answers for.
  var foreignAddresses: Set<IPAddress> = []
  /// How long Kubernetes takes to notice that a node has lost power.
  var nodeMonitorGracePeriod = Duration.seconds(5)
  let peerIdentification: PeerIdentification
  /// Whether speakers probe the kernels of silent nodes and answer on behalf of restarting speakers.
  let usesGracefulRestart: Bool
  /// Whether nodes have addresses in the subnet of the pool, so that they can probe each other.
  package var hasLinkAddresses = false
  /// The number of other interfaces that speakers may announce on. They are on the network that carries gossip, which has
  /// no clients.
  var additionalInterfaceCount = 0
  private var eventQueue = EventQueue<ScheduledEvent>()
  var lastTimerGeneration = 0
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

  /// Whether new simulations print a trace.
  @TaskLocal package static var isTracing = false
  /// Whether new simulations run connection handover and the bypass. By default, those with an even seed do.
  @TaskLocal package static var usesNodeRules: Bool?
  static let hostnameLabel = "kubernetes.io/hostname"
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
  ) {
    now = start
    self.usesGracefulRestart = usesGracefulRestart
    usesNodeRules = Self.usesNodeRules ?? (seed % 2 == 0)
    self.peerIdentification = peerIdentification
    generator = SeededGenerator(seed: seed)
    var parameters = parameters
    // Compression would dominate the run time and is tested separately.
    parameters.isCompressionEnabled = false
    self.parameters = parameters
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
    objects.nodes = speakers.map { _ in .init() }
    for _ in 0..<serviceCount { addService() }
    enqueue(.clientTick, after: Self.clientInterval)
  }

  func isLocal(_ service: NamespacedName) -> Bool {
    hasLocalTrafficPolicy || localServices.contains(service)
  }

  /// Returns the name of a node's interface. Number 0 is on the announced network.
  func interfaceName(_ number: Int, of node: Int) -> String {
    "eth\(number < 2 && nodesWithSwappedNames.contains(node) ? 1 - number : number)"
  }

  var usesBGP: Bool { bgpAdvertisement != nil }

  var configuration: ValidatedConfiguration {
    let pool = ConfiguredPool(
      name: "pool", source: Self.configurationSource,
      ranges: [AddressRange("10.99.0.0/17")].compactMap(\.self),
      l2Advertisements: usesBGP ? [] : [l2Advertisement],
      bgpAdvertisements: [bgpAdvertisement].compactMap(\.self))
    guard hasFirstPool, let range = Self.firstPoolRange else {
      return ValidatedConfiguration(pools: [pool], peers: bgpPeers)
    }
    var (first, rest) = (pool, pool)
    (first.name, first.ranges) = (Self.firstPoolName, [range])
    rest.ranges = pool.ranges.flatMap { $0.subtracting(range) }
    return ValidatedConfiguration(pools: [first, rest], peers: bgpPeers)
  }

  mutating func makeAddress() -> IPAddress {
    let address = IPAddress.v4(IPv4Address(rawValue: 0x0a63_0001 + UInt32(electionOrders.count)))
    electionOrders[address] = Layer2Election.order(
      of: address, among: speakers.map { .init(node: $0.name) }
    ).compactMap { name in speakers.firstIndex { $0.name == name } }
    return address
  }

  static let firstPoolName = "first"
  static let firstPoolRange = AddressRange("10.99.0.0/29")
  static let configurationSource = ConfigurationObject(
    reference: ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "Test", name: "test"))

  package var nodeCount: Int { speakers.count }
  package var elapsed: Duration { now - start }

  // MARK: State

  /// The nodes that answer for an address on the link.
  package func owners(of address: IPAddress) -> [Int] {
    speakers.indices.filter { network.isOnLink($0) && speakers[$0].owns(address) }
  }

  /// Returns the nodes to which ARP replies direct an address's traffic, omitting nodes that are powered off.
  ///
  /// - Parameter requester: The node that sends the request, and therefore does not reply.
  func nodesInReplies(for address: IPAddress, except requester: Int? = nil) -> [Int] {
    var nodes: [Int] = []
    for index in speakers.indices
    where index != requester && isRunning(index) && network.canSend(index)
      && network.canReceive(index)
    {
      var named: Int? = speakers[index].owns(address) ? index : nil
      if named == nil, !network.dropsRepliesForOwners,
        speakers[index].responder.isRespondingForOwner(of: address)
      {
        let macAddress = speakers[index].proxiedMACAddresses[address]
        named = speakers.firstIndex { $0.macAddress == macAddress && $0.runState != .off }
      }
      if let named, !nodes.contains(named) { nodes.append(named) }
    }
    return nodes
  }

  package func isAnswered(_ address: IPAddress) -> Bool { !nodesInReplies(for: address).isEmpty }

  package func isRunning(_ node: Int) -> Bool { speakers[node].runState == .running }

  /// Returns the nodes whose speakers count the given node as a member.
  package func nodesThatCountAsMember(_ node: Int) -> [Int] {
    speakers.indices.filter {
      speakers[$0].core?.cluster.nodes[speakers[node].name]?.isMember == true
    }
  }

  /// Whether a running speaker suspects another one.
  var hasSuspicions: Bool { speakers.contains { $0.runState == .running && $0.hasSuspects } }

  /// Whether a running speaker's gossip ping has timed out, and may become a suspicion at the probe's deadline. After a
  /// fault, the local health score extends that deadline to as many as eight probe intervals.
  var hasUnansweredPings: Bool {
    speakers.contains { speaker in
      let timers = speaker.timerGenerations
      let awaitsOnlyDeadline = timers[.probeDeadline] != nil && timers[.probeTimeout] == nil
      return speaker.runState == .running && awaitsOnlyDeadline
    }
  }

  /// Whether a node's process is shutting down.
  package func isTerminating(_ node: Int) -> Bool {
    speakers[node].runState == .running && speakers[node].isTerminating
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

  mutating func randomDelay() -> Duration {
    let range = network.delay
    let nanoseconds = Int64.random(
      in: Int64(range.lowerBound / .nanoseconds(1))...Int64(range.upperBound / .nanoseconds(1)),
      using: &generator)
    return .nanoseconds(nanoseconds)
  }

  mutating func randomDuration(milliseconds range: ClosedRange<Int>) -> Duration {
    .milliseconds(Int.random(in: range, using: &generator))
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
    case .readiness(let index): checkReadiness(of: index)
    }
  }

  // MARK: The client

  private mutating func runClient() {
    for service in usesBGP ? [] : services.values.sorted(by: { $0.address < $1.address }) {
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
    if !foreignAddresses.isEmpty, sender != nil, let request = Self.arpRequest(in: frame),
      foreignAddresses.contains(.v4(request.targetProtocolAddress))
    {
      var reply: [UInt8] = []
      request.reply(from: Self.foreignMACAddress)
        .encodeFrame(to: request.senderHardwareAddress, into: &reply)
      if let sender { schedule(.frame(reply), at: sender) }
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
