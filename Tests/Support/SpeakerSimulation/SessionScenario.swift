import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import NodeRules

/// A situation with the default settings, as clients with TCP connections and UDP flows see it.
///
/// Every scenario also checks that no packet loops, and that no rule remains once the fault and the sessions are over.
package enum SessionScenario: String, Sendable, CaseIterable, Scenario {
  /// The owner crashes, and stays down until long after Kubernetes has noticed.
  case ownerCrash
  /// Another node crashes, and kube-proxy takes five seconds to follow the endpoints.
  case crashWithSlowProxy
  /// A node crashes while the API server and kube-proxy are down.
  case crashWithoutControlPlane
  /// During a crash, the kernels briefly fail to delete conntrack entries, and later to write the bypass.
  case crashWithKernelErrors
  /// The owner, or another node, is silent for six seconds.
  case shortOutageOfOwner, shortOutageOfOtherNode
  /// While a node is down, the Pod of another one stops serving.
  case unreadyPodDuringBypass
  /// The Service has topology hints, and a node in another zone crashes.
  case crashInOtherZone
  /// Gossip loses a node whose Pods still work.
  case blockedGossip
  /// The owner is drained and returns, while its connections stay open. Meanwhile, each speaker restarts.
  case drainWithRestarts, bgpDrainWithRestarts
  /// Behind a gateway that learns from replies, the owner of a `Local` Service loses its Pod.
  case updateBehindLearningGateway
  /// The same, but the Pod fails its readiness probe and keeps its connections for half a minute.
  case unreadyPodBehindLearningGateway
  /// Behind such a gateway, the owner is drained and then loses power.
  case crashBehindLearningGateway
  /// The former owner's new Pod becomes ready just as its old one exits.
  case replacedPod
  /// The kernel lacks what handover needs, or Cilium handles the Services next to a running kube-proxy.
  case kernelWithoutHandover, replacedProxy

  package func run(seed: UInt64, without mechanism: Mechanism? = nil) throws {
    var run = SessionRun(scenario: self, seed: seed, mechanism: mechanism)
    try run.perform()
    try run.checkCleanup()
  }
}

private struct SessionRun {
  /// The time within which new connections work again after a crash.
  static let recoveryTime = Duration.seconds(5)
  /// The time within which each session of a crashed node has ended or works again.
  static let sessionRecoveryTime = Duration.seconds(15)

  let scenario: SessionScenario
  let seed: UInt64
  var cluster: SpeakerSimulation
  let key: NamespacedName
  let owner: Int
  /// Two nodes that do not own the address.
  var other: Int { (owner + 1) % cluster.nodeCount }
  var third: Int { (owner + 2) % cluster.nodeCount }
  var (tcp, udp) = (0..<0, 0..<0)
  var faultTime: ContinuousClock.Instant

  init(scenario: SessionScenario, seed: UInt64, mechanism: Mechanism?) {
    (self.scenario, self.seed) = (scenario, seed)
    var cluster = SpeakerSimulation(defaultsWithNodes: 3 + Int(seed % 3), services: 0, seed: seed)
    (cluster.usesNodeRules, cluster.disabledMechanism) = (true, mechanism)
    key = cluster.addService()
    let address = cluster.services[key]?.address ?? SpeakerSimulation.nodeAddress(0)
    owner = cluster.leader(of: address, among: Array(0..<cluster.nodeCount)) ?? 0
    (self.cluster, faultTime) = (cluster, cluster.now)
  }

  mutating func perform() throws {
    switch scenario {
    case .ownerCrash:
      try start()
      cluster.cutPower(owner)
      send(seconds: 75)
      try checkRequests(recoverWithin: Self.recoveryTime)
      for session in cluster.traffic.sessions[tcp] {
        let delay = session.endTime.map { $0 - faultTime }
        try check(
          delay.map { $0 <= Self.sessionRecoveryTime } == true,
          "a connection hung for \(String(describing: delay))")
      }
      try checkFlowsWork()
    case .crashWithSlowProxy, .crashWithoutControlPlane:
      try start()
      if scenario == .crashWithSlowProxy { cluster.workloads.proxySyncDelay = .seconds(5) }
      if scenario == .crashWithoutControlPlane {
        cluster.stopAPIServer()
        cluster.workloads.isProxyDown = true
      }
      cluster.cutPower(other)
      send(seconds: 15)
      try checkFlowsWork()
      send(seconds: 70)
      try checkRequests(recoverWithin: Self.recoveryTime)
      try checkSessionsSurvive(except: other)
    case .crashWithKernelErrors:
      try start()
      (cluster.workloads.proxySyncDelay, cluster.workloads.rejectsRestarts) = (.seconds(25), true)
      cluster.cutPower(other)
      send(seconds: 15)
      cluster.workloads.rejectsRestarts = false
      send(seconds: 3)
      try checkFlowsWork()
      send(seconds: 24)
      (cluster.workloads.unsupportedFeatures, faultTime) = ([.bypass], cluster.now)
      send(seconds: 3)
      cluster.workloads.unsupportedFeatures = []
      send(seconds: 20)
      try checkRequests(recoverWithin: .seconds(6))
    case .shortOutageOfOwner, .shortOutageOfOtherNode:
      try start()
      cluster.isolate(scenario == .shortOutageOfOwner ? owner : other)
      send(seconds: 6)
      cluster.heal()
      send(seconds: 15)
      try checkRequests(recoverWithin: Self.recoveryTime)
      try checkSessionsSurvive(includingFlows: scenario == .shortOutageOfOtherNode)
    case .unreadyPodDuringBypass:
      try start()
      cluster.cutPower(other)
      send(seconds: 14)
      try check(
        cluster.traffic.sessions[udp].contains { $0.pod.node == third }, "no flow uses the Pod")
      cluster.updateNode(third) { $0.pods = [:] }
      send(seconds: 1)
      try checkFlowsWork()
    case .crashInOtherZone:
      for node in 0..<cluster.nodeCount {
        cluster.objects.nodes[node].zone = node == owner ? "a" : "b"
      }
      try start()
      cluster.cutPower(other)
      send(seconds: 10)
      try check(
        cluster.traffic.requests.allSatisfy { $0.pod?.node == owner }, "a connection left the zone")
    case .blockedGossip:
      cluster.usesServiceProbes = false
      try start()
      cluster.network.partition([other], from: Set(0..<cluster.nodeCount))
      send(seconds: 20)
      try check(
        cluster.speakers.allSatisfy { $0.kernel.tables[.bypass] == nil },
        "a working Pod is bypassed")
    case .drainWithRestarts, .bgpDrainWithRestarts:
      if scenario == .bgpDrainWithRestarts {
        cluster.bgpAdvertisement = .init(source: SpeakerSimulation.configurationSource)
      }
      cluster.drainOn = [.cordoned]
      try start()
      cluster.updateNode(owner) { $0.isCordoned = true }
      send(seconds: 5)
      cluster.openSessions(10, .tcp, to: key)
      for node in 0..<cluster.nodeCount {
        cluster.terminate(node)
        send(seconds: 4)
        try cluster.boot(node)
        send(seconds: 6)
      }
      cluster.updateNode(owner) { $0.isCordoned = false }
      send(seconds: 5)
      try checkRequests(recoverWithin: .zero)
      try checkSessionsSurvive(includingFlows: false)
    case .updateBehindLearningGateway:
      (cluster.hasLocalTrafficPolicy, cluster.traffic.gatewayLearnsFromReplies) = (true, true)
      try start()
      cluster.updateNode(owner) { $0.pods = [0: false] }
      send(seconds: 20)
      cluster.updateNode(owner) { $0.pods = [:] }
      faultTime = cluster.now
      send(seconds: 10)
      try checkRequests(recoverWithin: .milliseconds(500))
    case .unreadyPodBehindLearningGateway:
      (cluster.hasLocalTrafficPolicy, cluster.traffic.gatewayLearnsFromReplies) = (true, true)
      try start()
      cluster.workloads.unlistedPods = [SimulatedPod(node: owner)]
      cluster.updateNode(owner) { $0.pods = [:] }
      send(seconds: 30)
      (cluster.workloads.unlistedPods, faultTime) = ([], cluster.now)
      send(seconds: 10)
      try checkRequests(recoverWithin: .seconds(2))
    case .crashBehindLearningGateway:
      (cluster.drainOn, cluster.traffic.gatewayLearnsFromReplies) = ([.cordoned], true)
      try start()
      cluster.updateNode(owner) { $0.isCordoned = true }
      send(seconds: 20)
      cluster.cutPower(owner)
      faultTime = cluster.now
      send(seconds: 15)
      try checkRequests(recoverWithin: Self.recoveryTime)
    case .replacedPod:
      cluster.hasLocalTrafficPolicy = true
      try start()
      cluster.workloads.proxySyncDelay = .seconds(1)
      cluster.updateNode(owner) { $0.pods = [0: false] }
      send(seconds: 5)
      cluster.updateNode(owner) { $0.pods = [1: true] }
      send(seconds: 5)
      try checkRequests(recoverWithin: .zero)
      try check(cluster.traffic.requests.last?.pod?.node == owner, "the address has not returned")
    case .kernelWithoutHandover:
      cluster.workloads.unsupportedFeatures = [.handover]
      try start(expecting: [.bypass: .active, .handover: .inactive(.kernel("not supported"))])
      cluster.cutPower(owner)
      send(seconds: 10)
      try checkRequests(recoverWithin: Self.recoveryTime)
    case .replacedProxy:
      cluster.workloads.isProxyReplaced = true
      try start(expecting: [.bypass: .inactive(.proxyWithoutTraffic), .handover: .active])
    }
  }

  /// Boots the cluster, checks the status of the features at rest, and opens the sessions.
  private mutating func start(
    expecting statuses: [NodeFeature: FeatureStatus] = [.bypass: .active, .handover: .active]
  ) throws {
    try cluster.bootAndSettle()
    for speaker in cluster.speakers where cluster.disabledMechanism?.feature == nil {
      try check(
        speaker.featureStatuses == statuses, "\(speaker.name) reports \(speaker.featureStatuses)")
    }
    (tcp, udp) = (cluster.openSessions(20, .tcp, to: key), cluster.openSessions(40, .udp, to: key))
    try check(tcp.count == 20 && udp.count == 40, "not all sessions have opened")
    faultTime = cluster.now
  }

  private mutating func send(seconds: Int) {
    cluster.sendTraffic(for: .seconds(seconds), requestsTo: key)
  }

  /// Checks that no new connection fails after some time, so that a client that has recovered stays served.
  private func checkRequests(recoverWithin limit: Duration) throws {
    guard let last = cluster.traffic.requests.last(where: { $0.pod == nil })?.time else { return }
    try check(last - faultTime <= limit, "a connection failed \(last - faultTime) after the fault")
  }

  private func checkFlowsWork() throws {
    let stalled = cluster.traffic.sessions[udp].count { $0.lastResponseTime != cluster.now }
    try check(stalled == 0, "\(stalled) UDP flows get no response")
  }

  /// - Parameter node: A node whose Pod has taken its sessions with it.
  private func checkSessionsSurvive(includingFlows: Bool = true, except node: Int? = nil) throws {
    let broken = cluster.traffic.sessions.filter { session in
      (includingFlows || session.transport == .tcp) && session.firstPod.node != node
        && (session.pod != session.firstPod || session.lastResponseTime != cluster.now)
    }
    try check(broken.isEmpty, "\(broken.count) sessions have ended, stalled or changed their Pod")
  }

  /// Ends all faults and sessions, and checks that the rules and the work end too.
  mutating func checkCleanup() throws {
    try check(!cluster.traffic.hasLoop, "a packet has looped")
    cluster.closeSessions()
    cluster.workloads.isProxyDown = false
    cluster.heal()
    for node in 0..<cluster.nodeCount where !cluster.isRunning(node) { try cluster.boot(node) }
    // The scans of a node that has held connections for a minute are half a minute apart.
    cluster.run(for: .seconds(20))
    try check(
      cluster.run(until: { $0.leftoverRule == nil }, within: .seconds(60)),
      cluster.leftoverRule ?? "")
  }

  private func check(_ condition: Bool, _ message: @autoclosure () -> String) throws {
    guard !condition else { return }
    throw FaultScenario.Violation(
      seed: seed, message: "\(scenario), node\(owner), at \(cluster.elapsed): \(message())",
      faults: [])
  }
}

extension SpeakerSimulation {
  /// Describes a rule that a healthy cluster without sessions does not need: a bypass, or forwarding to a node that does
  /// not announce the address.
  fileprivate var leftoverRule: String? {
    for speaker in speakers {
      if speaker.kernel.tables[.bypass] != nil { return "\(speaker.name) still has a bypass" }
      for (address, policy) in usesBGP ? [:] : speaker.kernel.handover(now: now)?.policies ?? [:] {
        guard case .forward(let nextHop, nil) = policy.untaggedAction,
          owners(of: address) == [node(withLinkAddress: nextHop)]
        else {
          return "\(speaker.name) still has the policy \(policy.untaggedAction) for \(address)"
        }
      }
    }
    return nil
  }
}
