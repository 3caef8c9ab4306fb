import Announcement
import ClusterConfiguration
import KubernetesAPI
import Membership
import MetalLBAPI
import NetworkAddresses

/// A situation that has caused an outage, or that a ``Mechanism`` exists for. Each runs with the default settings.
package enum NamedScenario: String, Sendable, CaseIterable {
  /// A Service's address is also on a node's interface, and that node dies.
  case addressOnDeadNode
  /// A node that advertises routes reboots while the API server is down.
  case bgpRebootWithoutAPIServer
  /// The application of a Service stops working, or has never worked.
  case brokenService
  /// A rebooted node returns before its service proxy has rules.
  case slowProxyAfterReboot
  /// A rebooted node returns while its `Local` endpoints from before the boot are still ready.
  case staleEndpointsAfterReboot
  /// Each node in turn is `NetworkUnavailable` for seconds, while it keeps forwarding.
  case briefNetworkUnavailable
  /// A node loses or lacks the network of the pool, and no interfaces are listed.
  case lostNetwork
  /// A node loses the network of the pool, and has more interfaces than fit in the gossip metadata.
  case lostNetworkWithManyInterfaces
  /// A speaker restarts while it waits for an address that another host holds.
  case restartWhileAddressIsInUse
  /// With `ownership: Balanced`, a node is silent for six seconds while the API server is down.
  case balancedSilenceWithoutAPIServer
  /// With `ownership: Balanced`, a node reboots while the API server is down.
  case balancedRebootWithoutAPIServer
  /// An address passes directly from one Service to another.
  case reusedAddress
  /// `maxNextHops` would select nodes that no BGPPeer selects.
  case nextHopWithoutPeer
  /// `maxNextHops` would select a node whose session is down.
  case nextHopWithoutSession
  /// A node is silent for six seconds while the API server is down.
  case silenceWithoutAPIServer
  /// The switch drops the replies that nodes send on behalf of a crashed speaker.
  case filteredReplies
  case lostProxyRules, hungNode, speakerCrash, simultaneousRestart, cordon, gossipPartition
  case newService, bgpSpeakerRestart

  /// - Throws: ``FaultScenario/Violation``
  package func run(seed: UInt64, without mechanism: Mechanism? = nil) throws {
    var run = Run(scenario: self, seed: seed, mechanism: mechanism)
    try run.perform()
  }
}

private struct Run {
  let scenario: NamedScenario
  let seed: UInt64
  var cluster: SpeakerSimulation
  /// The address of the first Service, and the node that the election prefers for it.
  let address: IPAddress
  var node: Int

  init(scenario: NamedScenario, seed: UInt64, mechanism: Mechanism?) {
    (self.scenario, self.seed) = (scenario, seed)
    cluster = SpeakerSimulation(defaultsWithNodes: 3 + Int(seed % 3), services: 6, seed: seed)
    cluster.disabledMechanism = mechanism
    address = cluster.services.values.map(\.address).min() ?? SpeakerSimulation.nodeAddress(0)
    node = cluster.leader(of: address, among: Array(0..<cluster.nodeCount)) ?? 0
  }

  private var nodes: Range<Int> { 0..<cluster.nodeCount }

  mutating func perform() throws {
    switch scenario {
    case .addressOnDeadNode:
      node = (node + 1) % cluster.nodeCount
      cluster.objects.nodes[node].additionalAddress = address
      try start()
      try check(cluster.owners(of: address) == [node], "the node with the address does not own it")
      cluster.cutPower(node)
      try measure(seconds: 10, downtime: .seconds(4))
    case .bgpRebootWithoutAPIServer:
      try start(usesBGP: true)
      cluster.stopAPIServer()
      cluster.terminate(node, isReplaced: false)
      cluster.measure(for: .seconds(3))
      try reboot(after: 20) { $0.workloads.nodesWithoutProxyRules = [$1] }
      cluster.measure(for: .seconds(25))
      cluster.workloads.nodesWithoutProxyRules = []
      cluster.heal()
      try measure(seconds: 10, downtime: .zero)
      try check(cluster.nextHops.allSatisfy { $0 == Array(nodes) }, "routes are missing")
    case .brokenService:
      try start()
      cluster.workloads.brokenServices[cluster.addService()] = .refused
      cluster.run(for: .seconds(10))
      for key in cluster.services.keys { cluster.workloads.brokenServices[key] = .timedOut }
      // The first node to notice would otherwise move addresses, and they would return when all nodes fail.
      try measure(seconds: 40, downtime: .zero, resets: 0)
    case .slowProxyAfterReboot, .staleEndpointsAfterReboot:
      let isProxySlow = scenario == .slowProxyAfterReboot
      cluster.hasLocalTrafficPolicy = !isProxySlow
      try start()
      try reboot(after: 10) {
        $0.workloads.nodesWithoutProxyRules = isProxySlow ? [$1] : []
        $0.workloads.nodesWithStoppedPods = isProxySlow ? [] : [$1]
      }
      cluster.downtimes = [:]
      cluster.measure(for: .seconds(16))
      cluster.workloads = SimulatedWorkloads()
      try measure(seconds: 10, downtime: .zero)
      try check(cluster.hasExpectedOwners, cluster.ownershipSummary)
    case .briefNetworkUnavailable:
      try start()
      for node in nodes {
        cluster.updateNode(node) { $0.isNetworkUnavailable = true }
        cluster.measure(for: .seconds(8))
        cluster.updateNode(node) { $0.isNetworkUnavailable = false }
      }
      try measure(seconds: 5, downtime: .zero, resets: 0)
    case .lostNetwork:
      cluster.additionalInterfaceCount = 1
      let others = nodes.filter { $0 != node }
      cluster.network.nodesWithoutInterface = [node]
      try start()
      cluster.setLink(of: cluster.leader(of: address, among: others) ?? 0, isUp: false)
      try measure(seconds: 5, downtime: .milliseconds(500))
    case .lostNetworkWithManyInterfaces:
      cluster.additionalInterfaceCount = 40
      try start()
      cluster.setLink(of: node, isUp: false)
      try measure(seconds: 5, downtime: .milliseconds(500))
    case .restartWhileAddressIsInUse:
      cluster.reassignsAddresses = false
      try start()
      let used = cluster.makeAddress()
      cluster.foreignAddresses = [used]
      cluster.addService(address: used)
      let owner = cluster.leader(of: used, among: Array(nodes)) ?? 0
      for crashes in [false, true] {
        cluster.run(for: .seconds(40))
        if crashes {
          cluster.kill(owner)
        } else {
          cluster.terminate(owner, after: .milliseconds(300))
        }
        cluster.run(for: .seconds(3))
        try cluster.boot(owner)
      }
      cluster.run(for: .seconds(10))
      try check(cluster.lastAnnouncers[used] == nil, "announced the address of another host")
      cluster.foreignAddresses = []
      cluster.run(for: .seconds(15))
      try check(cluster.owners(of: used) == [owner], "did not announce the released address")
    case .silenceWithoutAPIServer, .balancedSilenceWithoutAPIServer:
      cluster.l2Advertisement.isBalanced = scenario == .balancedSilenceWithoutAPIServer
      try start()
      cluster.stopAPIServer()
      cluster.run(for: .seconds(6), during: .bothDirections, of: cluster.owners(of: address)[0])
      cluster.run(for: .seconds(15))
      try checkAnnouncements()
      cluster.heal()
      cluster.run(for: .seconds(10))
      try checkAnnouncements()
    case .balancedRebootWithoutAPIServer:
      cluster.l2Advertisement.isBalanced = true
      try start()
      node = cluster.owners(of: address)[0]
      cluster.stopAPIServer()
      try reboot(after: 20) { $0.workloads.nodesWithoutProxyRules = [$1] }
      try check(cluster.downtime <= .seconds(4), "the failover took \(cluster.downtime)")
      // The node is still the recorded owner, so replies name it until its first probe has timed out.
      cluster.downtimes = [:]
      let limit = ProbeResult.connectTimeout + .milliseconds(100)
      try measure(seconds: 20, downtime: limit)
      cluster.workloads.nodesWithoutProxyRules = []
      cluster.heal()
      try measure(seconds: 15, downtime: limit)
    case .reusedAddress:
      try start()
      for (key, service) in cluster.services.sorted(by: { $0.key < $1.key }) {
        cluster.removeService(key)
        let next = cluster.addService(address: service.address)
        cluster.run(for: .seconds(2))
        let writers = (cluster.objects.statuses[next] ?? [:]).keys
        try check(
          writers.count == 1 && Array(writers) == cluster.owners(of: service.address)
            && cluster.objects.statuses[key]?.isEmpty == true, "the status of \(next.name) is wrong"
        )
      }
    case .nextHopWithoutPeer, .nextHopWithoutSession:
      let peered = (node + 1) % cluster.nodeCount
      cluster.router.rejectedNodes = Set(nodes).subtracting([peered])
      if scenario == .nextHopWithoutPeer { cluster.addPeer(selecting: peered) }
      try start(usesBGP: true, maxNextHops: 1)
      try check(cluster.nextHops.allSatisfy { $0 == [peered] }, "routes are missing")
    case .filteredReplies:
      cluster.network.dropsRepliesForOwners = true
      try start()
      cluster.kill(node)
      try measure(seconds: 15, downtime: .seconds(5))
    case .lostProxyRules:
      try start()
      cluster.workloads.nodesWithoutProxyRules = [node]
      try measure(seconds: 15, downtime: .seconds(10))
    case .hungNode:
      cluster.hasLocalTrafficPolicy = true
      try start()
      cluster.setHung(node, true)
      try measure(seconds: 10, downtime: .seconds(5))
    case .speakerCrash:
      try start()
      cluster.kill(node)
      cluster.measure(for: .seconds(13))
      try cluster.boot(node)
      try measure(seconds: 8, downtime: .seconds(1), resets: 0)
    case .simultaneousRestart:
      try start()
      for node in nodes { cluster.terminate(node, after: .milliseconds(300)) }
      cluster.run(for: .seconds(2))
      for node in nodes {
        try cluster.boot(node)
        cluster.run(for: .milliseconds(900))
      }
      try measure(seconds: 8, downtime: .zero, resets: 0)
    case .cordon:
      cluster.l2Advertisement.drainTriggers = [.cordoned]
      try start()
      // The other nodes learn of the change a second after the owner.
      cluster.network.apiDisconnectedNodes = Set(nodes).subtracting([node])
      cluster.updateNode(node) { $0.isCordoned = true }
      cluster.measure(for: .seconds(1))
      cluster.heal()
      try measure(seconds: 5, downtime: .zero)
      try check(!cluster.lastAnnouncers.values.contains(node), "the node still has addresses")
    case .gossipPartition:
      try start()
      // The other nodes take over once the Node is not ready, and only their frames can tell this node.
      cluster.network.partition([node], from: Set(nodes))
      cluster.network.apiDisconnectedNodes = [node]
      try measure(seconds: 15, downtime: .milliseconds(500))
      cluster.markNotReady(node)
      try measure(seconds: 10, downtime: .milliseconds(500))
    case .newService:
      cluster.workloads.proxySyncDelay = .seconds(1)
      try start()
      let added = cluster.makeAddress()
      cluster.addService(address: added)
      cluster.run(for: .milliseconds(990))
      try check(!cluster.isAnswered(added), "announced an address before kube-proxy had rules")
      cluster.run(for: .milliseconds(600))
      try check(cluster.isAnswered(added), "did not announce the address")
    case .bgpSpeakerRestart:
      try start(usesBGP: true)
      for tick in 0..<150 {
        if tick == 0 { cluster.terminate(node, after: .milliseconds(300)) }
        if tick == 50 { try cluster.boot(node) }
        cluster.run(for: .milliseconds(100))
        try check(cluster.nextHops.allSatisfy { $0 == Array(nodes) }, "the next hops changed")
      }
    }
  }

  /// Boots all nodes, and waits until they have settled.
  private mutating func start(usesBGP: Bool = false, maxNextHops: Int? = nil) throws {
    if usesBGP { cluster.bgpAdvertisement = .init(source: SpeakerSimulation.configurationSource) }
    cluster.bgpAdvertisement?.maxNextHops = maxNextHops
    try cluster.bootAndSettle()
    try checkAnnouncements()
  }

  private mutating func reboot(
    after seconds: Int, _ prepare: (inout SpeakerSimulation, Int) -> Void
  )
    throws
  {
    cluster.cutPower(node)
    cluster.measure(for: .seconds(seconds))
    prepare(&cluster, node)
    try cluster.boot(node)
  }

  /// Runs the cluster, and checks the downtime and the broken connections since the start.
  private mutating func measure(seconds: Int, downtime: Duration, resets: Int = .max) throws {
    cluster.measure(for: .seconds(seconds))
    try check(cluster.downtime <= downtime, "a Service was unreachable for \(cluster.downtime)")
    try check(cluster.resetCount <= resets, "connections broke \(cluster.resetCount) times")
    try checkAnnouncements()
  }

  private func checkAnnouncements() throws {
    if let problem = cluster.announcementProblem { try check(false, problem) }
  }

  private func check(_ condition: Bool, _ message: @autoclosure () -> String) throws {
    guard !condition else { return }
    throw FaultScenario.Violation(
      seed: seed, message: "\(scenario), node\(node), at \(cluster.elapsed): \(message())",
      faults: [])
  }
}

extension SpeakerSimulation {
  /// Creates a cluster with the default settings of the speaker and of Kubernetes, on one subnet.
  init(defaultsWithNodes nodes: Int, services: Int, seed: UInt64) {
    self.init(
      nodes: nodes, services: services, parameters: .lan, usesGracefulRestart: true, seed: seed)
    hasLinkAddresses = true
    nodeMonitorGracePeriod = .seconds(40)
  }

  /// Boots all nodes, waits until no speaker counts as new, and resets the measurements.
  mutating func bootAndSettle() throws {
    for node in speakers.indices { try boot(node) }
    run(for: .seconds(16) + randomDuration(milliseconds: 0...5000))
    resetCount = 0
  }

  fileprivate var nextHops: [[Int]] { services.keys.map { router.nextHops(of: $0, now: now) } }

  /// Describes an address that is not announced as it should be: by nodes that serve it, and on layer 2 by one node,
  /// which also sent the last gratuitous announcement.
  var announcementProblem: String? {
    for (key, service) in services.sorted(by: { $0.key < $1.key }) where service.hasEndpoint {
      let nodes =
        usesBGP ? router.nextHops(of: key, now: now) : nodesInReplies(for: service.address)
      let last = lastAnnouncers[service.address]
      // An upstream speaker does not repeat its announcement after it was wrongly declared dead.
      let isLast = nodes.first == last || nodes.allSatisfy(upstreamNodes.contains)
      guard isReachable(key, service), usesBGP || nodes.count == 1 && isLast else {
        return "\(service.address) is at \(nodes), and was last announced by \(last ?? -1)"
      }
    }
    return nil
  }

  /// Adds a BGPPeer for one node.
  fileprivate mutating func addPeer(selecting node: Int) {
    var spec = BGPPeer.Spec(myASN: 64_512, peerASN: 64_513, peerAddress: "10.0.0.254")
    spec.nodeSelectors = [LabelSelector(matchLabels: [Self.hostnameLabel: speakers[node].name])]
    let peer = BGPPeer(metadata: ObjectMeta(name: "router"), spec: spec)
    var assembler = ConfigurationAssembler()
    bgpPeers = assembler.assemble(ConfigurationSources(bgpPeers: [peer])).configuration.peers
  }
}
