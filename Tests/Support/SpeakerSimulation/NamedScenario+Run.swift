import Announcement
import ClusterConfiguration
import KubernetesAPI
import Membership
import MetalLBAPI
import NetworkAddresses

extension NamedScenario {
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
    let hasTwoNodes = [
      .firewallOnNodeWithOnlyPod, .returnBehindFilter, .returnWithOnlyPod, .killScript,
    ]
    .contains(scenario)
    cluster = SpeakerSimulation(
      defaultsWithNodes: hasTwoNodes ? 2 : 3 + Int(seed % 3), services: 6, seed: seed)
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
      cluster.measureUntilExit(of: node)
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
      cluster.resetCount = 0
      cluster.probes = []
      try expectSilence(seconds: 30)
    case .briefNetworkUnavailable:
      if seed % 2 == 1 { cluster.hostNetworkServices = Set(cluster.services.keys) }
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
      try measure(seconds: 8, downtime: .seconds(4))
    case .lostNetworkWithManyInterfaces:
      cluster.additionalInterfaceCount = 40
      try start()
      cluster.setLink(of: node, isUp: false)
      try measure(seconds: 8, downtime: .seconds(4))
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
          cluster.terminate(owner)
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
      // The node is still the recorded owner, so replies name it until its monitor has reported on it.
      cluster.downtimes = [:]
      let limit = Duration.milliseconds(100)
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
      try expectSilence(seconds: 40)
    case .idleCluster:
      cluster.localServices = Set(cluster.services.keys.sorted().prefix(3))
      try start()
      try expectSilence(seconds: 300)
    case .firewallOnNodeWithOnlyPod:
      cluster.podNodes = [node]
      try start()
      cluster.workloads.nodesWithoutForwarding = [node]
      try expectSilence(seconds: 40)
    case .filterAdmitsOnlyClients:
      try start()
      cluster.workloads.dropsProbes = true
      try expectSilence(seconds: 40)
    case .restartBehindFilter:
      try start()
      cluster.workloads.dropsProbes = true
      try restartEverySpeaker(seconds: 10)
    case .fullAcceptQueue:
      try start()
      for key in cluster.services.keys.sorted().prefix(1) {
        cluster.workloads.brokenServices[key] = .timedOut
      }
      try expectSilence(seconds: 40)
      try restartEverySpeaker(seconds: 10)
    case .rateLimitedBackend:
      for key in cluster.services.keys.sorted().dropFirst() { cluster.removeService(key) }
      try start()
      try expectSilence(seconds: 30)
      try restart(node, seconds: 25)
      try measure(seconds: 30, downtime: .zero, resets: 0)
      let count = cluster.probes.count { $0.kind == .connection }
      try check(count <= 3, "the backend received \(count) SYNs")
    case .shortLinkEvents: try interruptLinkBriefly()
    case .flappingLink:
      try start()
      cluster.setLink(of: node, isUp: false)
      try measure(seconds: 5, downtime: .seconds(4))
      // The addresses return once, and then stay as they do with upstream.
      let resets = 2 * cluster.resetCount
      for tick in 0...10 {
        cluster.setLink(of: node, isUp: tick % 2 == 0)
        cluster.run(for: .seconds(2))
      }
      try measure(seconds: 5, downtime: .seconds(4), resets: resets)
    case .restartWithOtherInterfaceNames:
      cluster.additionalInterfaceCount = 1
      cluster.nodesWithSwappedNames = [node]
      try start()
      try restartEverySpeaker(seconds: 10)
    case .lostPodRoutes, .bgpLostPodRoutes: try losePodRoutes()
    case .lostPodRoutesWithHostBackends, .lostPodRoutesWithExternalBackends:
      let oldest = Set(cluster.services.keys.sorted().prefix(5))
      let usesHostNetwork = scenario == .lostPodRoutesWithHostBackends
      cluster.hostNetworkServices = usesHostNetwork ? oldest : []
      cluster.externalServices = usesHostNetwork ? [] : oldest
      try start(usesBGP: true)
      cluster.workloads.nodesWithoutPodRoutes = [node]
      cluster.updateNode(node) { $0.isNetworkUnavailable = true }
      try measure(seconds: 20, downtime: .seconds(2))
    case .killScript:
      try start()
      cluster.kill(node)
      cluster.run(for: .seconds(2))
      cluster.workloads.nodesWithoutProxyRules = [node]
      try measure(seconds: 10, downtime: .seconds(4))
    case .crashWithoutSubnet, .crashWithDisabledProbes, .crashBehindFilter:
      cluster.hasLinkAddresses = scenario != .crashWithoutSubnet
      cluster.usesServiceProbes = scenario != .crashWithDisabledProbes
      try start()
      cluster.workloads.dropsProbes = scenario == .crashBehindFilter
      cluster.kill(node)
      try measure(seconds: 3, downtime: .seconds(1), resets: 0)
      try measure(seconds: 4, downtime: .seconds(1))
      try check(cluster.lastAnnouncers[address] != node, "the address stayed without evidence")
    case .temporaryAddress:
      cluster.additionalInterfaceCount = 1
      cluster.network.nodesWithoutLinkAddress = Set(nodes)
      try start()
      for node in nodes {
        for isPresent in [true, false] {
          cluster.setLinkAddress(of: node, isPresent: isPresent)
          try expectSilence(seconds: 6)
        }
      }
    case .restartDuringSharedOutage, .balancedRestartDuringSharedOutage:
      cluster.l2Advertisement.isBalanced = scenario == .balancedRestartDuringSharedOutage
      cluster.additionalInterfaceCount = 1
      try start()
      for node in nodes { cluster.setLink(of: node, isUp: false) }
      try restart(node, seconds: 5)
      cluster.run(for: .seconds(5))
      for other in nodes where other != node { cluster.setLink(of: other, isUp: true) }
      cluster.run(for: .seconds(2))
      cluster.setLink(of: node, isUp: true)
      cluster.downtimes = [:]
      try measure(seconds: 5, downtime: .milliseconds(500), resets: 0)
    case .restartOnUnnumberedNetwork, .balancedRestartOnUnnumberedNetwork:
      cluster.l2Advertisement.isBalanced = scenario == .balancedRestartOnUnnumberedNetwork
      cluster.additionalInterfaceCount = 1
      cluster.hasLinkAddresses = false
      cluster.nodesWithSwappedNames = [node]
      try start()
      try restart(node, seconds: 10)
      try measure(seconds: 5, downtime: .milliseconds(500))
    case .shutdownWithHangingAPIServer, .bgpShutdownWithHangingAPIServer:
      try shutDownWithHangingAPIServer()
    case .balancedSilenceOfNodeWithoutAPIServer:
      cluster.l2Advertisement.isBalanced = true
      try start()
      node = cluster.owners(of: address)[0]
      cluster.network.apiDisconnectedNodes = [node]
      cluster.run(for: .seconds(6), during: .bothDirections, of: node)
      cluster.run(for: .seconds(4))
      cluster.downtimes = [:]
      let resets = cluster.resetCount
      for second in 0..<30 {
        if second == 20 { cluster.heal() }
        try measure(seconds: 1, downtime: .zero, resets: resets)
      }
    case .staggeredStart:
      try start()
      for node in nodes { cluster.terminate(node, isReplaced: false) }
      for node in nodes {
        cluster.run(for: .seconds(6))
        try cluster.boot(node)
      }
      cluster.run(for: .seconds(10))
      try check(cluster.nodeWarningCount == 0, "a healthy node was reported as failing")
      try check(cluster.hasExpectedOwners, cluster.ownershipSummary)
    case .returnBehindFilter:
      try start()
      try reboot(after: 10) { cluster, _ in cluster.workloads.dropsProbes = true }
      cluster.downtimes = [:]
      try measure(seconds: 85, downtime: .zero, resets: cluster.resetCount)
      try measure(seconds: 10, downtime: .zero)
      try check(cluster.hasExpectedOwners, cluster.ownershipSummary)
      try check(cluster.probes.count < 30, "\(cluster.probes.count) probes were sent")
      cluster.resetCount = 0
      cluster.probes = []
      try expectSilence(seconds: 30)
    case .returnWithOnlyPod:
      cluster.hasLocalTrafficPolicy = true
      cluster.podNodes = [node]
      try start()
      try reboot(after: 10) { cluster, _ in cluster.workloads.dropsProbes = true }
      cluster.run(for: .seconds(10))
      cluster.podNodes = nil
      // Speakers read the endpoints again when any Service changes.
      cluster.addService()
      cluster.run(for: .seconds(5))
      try check(cluster.hasExpectedOwners, cluster.ownershipSummary)
    case .containerRestart:
      try start(usesBGP: true)
      cluster.terminate(node, isReplaced: false)
      cluster.run(for: .seconds(5))
      try cluster.boot(node)
      try expectSilence(seconds: 10)
    case .disabledProbes: try runWithoutProbes()
    case .hungNode:
      cluster.hasLocalTrafficPolicy = true
      try start()
      cluster.setHung(node, true)
      // The addresses move when gossip declares the speaker dead, as with upstream.
      try measure(seconds: 10, downtime: .milliseconds(5200))
    case .speakerCrash:
      try start()
      cluster.kill(node)
      cluster.measure(for: .seconds(13))
      try cluster.boot(node)
      try measure(seconds: 8, downtime: .seconds(1), resets: 0)
    case .simultaneousRestart:
      try start()
      for node in nodes { cluster.terminate(node) }
      cluster.run(for: .seconds(2))
      for node in nodes {
        try cluster.boot(node)
        cluster.run(for: .milliseconds(900))
      }
      try measure(seconds: 8, downtime: .zero, resets: 0)
    case .cordon:
      cluster.drainOn = [.cordoned]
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
        if tick == 0 { cluster.terminate(node) }
        if tick == 50 { try cluster.boot(node) }
        cluster.run(for: .milliseconds(100))
        try check(cluster.nextHops.allSatisfy { $0 == Array(nodes) }, "the next hops changed")
      }
    }
  }

  private mutating func interruptLinkBriefly() throws {
    cluster.additionalInterfaceCount = 1
    try start()
    for milliseconds in [200, 1000, 3000] {
      for (hasCarrier, hasAddress) in [(false, true), (true, false), (false, false)] {
        cluster.setLink(of: node, isUp: hasCarrier)
        cluster.setLinkAddress(of: node, isPresent: hasAddress)
        cluster.run(for: .milliseconds(milliseconds))
        cluster.setLink(of: node, isUp: true)
        cluster.setLinkAddress(of: node, isPresent: true)
        try expectSilence(seconds: 1)
      }
    }
  }

  private mutating func losePodRoutes() throws {
    let keys = cluster.services.keys.sorted()
    cluster.localServices = Set(keys.dropFirst())
    try start(usesBGP: scenario == .bgpLostPodRoutes)
    cluster.workloads.nodesWithoutPodRoutes = [node]
    cluster.updateNode(node) { $0.isNetworkUnavailable = true }
    // Only the one `Cluster` Service moves.
    try measure(seconds: 20, downtime: .seconds(2), resets: 1)
    let movedRoutes = cluster.nextHops.count { !$0.contains(node) }
    try check(!cluster.usesBGP || movedRoutes == 1, "\(movedRoutes) routes were withdrawn")
  }

  private mutating func shutDownWithHangingAPIServer() throws {
    cluster.hasLocalTrafficPolicy = true
    try start(usesBGP: scenario == .bgpShutdownWithHangingAPIServer)
    let owned = cluster.lastAnnouncers.values.count { $0 == node }
    cluster.stopAPIServer()
    cluster.workloads.nodesWithStoppedPods = [node]
    cluster.terminate(node, isReplaced: false)
    try measure(seconds: 10, downtime: .milliseconds(600), resets: owned)
  }

  private mutating func runWithoutProbes() throws {
    cluster.usesServiceProbes = false
    try start()
    try restartEverySpeaker(seconds: 10)
    cluster.updateNode(node) { $0.isNetworkUnavailable = true }
    cluster.run(for: .milliseconds(200))
    try check(cluster.lastAnnouncers[address] != node, "an unavailable node kept its address")
    cluster.updateNode(node) { $0.isNetworkUnavailable = false }
    try reboot(after: 10) { _, _ in }
    cluster.run(for: .seconds(3))
    try check(cluster.hasExpectedOwners, cluster.ownershipSummary)
    try check(cluster.probes.isEmpty, "\(cluster.probes.count) probes were sent")
  }

  private mutating func restart(_ node: Int, seconds: Int) throws {
    cluster.terminate(node)
    cluster.measure(for: .seconds(seconds))
    try cluster.boot(node)
  }

  /// Restarts one speaker after another, and checks that nobody notices.
  private mutating func restartEverySpeaker(seconds: Int) throws {
    for node in nodes {
      try restart(node, seconds: seconds)
      try measure(seconds: 4, downtime: .zero, resets: 0)
    }
    try check(cluster.nodeWarningCount == 0, "a healthy node was reported as failing")
  }

  /// Runs the cluster, and checks that there has been no move, probe or warning since the start.
  private mutating func expectSilence(seconds: Int) throws {
    cluster.run(for: .seconds(seconds))
    try check(cluster.resetCount == 0, "connections broke \(cluster.resetCount) times")
    try check(cluster.probes.isEmpty, "\(cluster.probes.count) probes were sent")
    try check(cluster.nodeWarningCount == 0, "a healthy node was reported as failing")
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
    probes = []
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
