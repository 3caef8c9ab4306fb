import Announcement
import BGP
import BGPMessages
import ClusterConfiguration
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import NetworkAddresses
import PrometheusMetrics
import Synchronization
import Testing
import Timekeeping

@testable import MetalLBSpeaker

/// Tests what a speaker sends to routers and reports to users, with layer 2 also running.
@Suite(.timeLimit(.minutes(2))) struct SpeakerBGPTests {
  private func withRouters(
    _ advertisement: BGPAdvertisement.Spec? = BGPAdvertisement.Spec(),
    peer: BGPPeer.Spec = BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1"),
    nodes: Int = 1, drainOn: Set<DrainTrigger> = [], routers: FakeBGPBackend = FakeBGPBackend(),
    time: TimeSource = .system,
    prepare: (SpeakerFixture) async throws -> Void = { _ in },
    _ body: (SpeakerFixture, RunningSpeaker<FakeLayer2Daemon>, FakeBGPBackend) async throws -> Void
  ) async throws {
    try await SpeakerFixture.with(nodes: nodes, advertisement: nil) { fixture in
      _ = try await fixture.client.create(
        BGPPeer(metadata: ObjectMeta(name: "router", namespace: fixture.namespace), spec: peer))
      if let advertisement {
        _ = try await fixture.client.create(
          BGPAdvertisement(
            metadata: ObjectMeta(name: "gold", namespace: fixture.namespace), spec: advertisement))
      }
      try await prepare(fixture)
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: FakeLayer2Daemon(),
        bgp: routers, time: time, change: { $0.drainOn = drainOn }
      ) { try await body(fixture, $0, routers) }
    }
  }

  @Test func `All addresses and routes are announced before the first one is reported`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let metadata = ObjectMeta(name: "gold", namespace: fixture.namespace)
      _ = try await fixture.client.create(BGPAdvertisement(metadata: metadata, spec: .init()))
      let others = (201...204).compactMap { IPAddress("203.0.113.\($0)") }
      for (index, address) in others.enumerated() {
        try await fixture.createService("other-\(index)", at: address)
      }
      let (announcer, routers) = (FakeLayer2Daemon(), FakeBGPBackend())
      let counts = Mutex<Set<Int>>([])
      let log = LogRecorder { line in
        guard line.event == "serviceAnnounced" else { return }
        let current = [announcer.current.announcedAddresses.count, routers.current.routes.count]
        counts.withLock { $0.formUnion(current) }
      }
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: announcer, bgp: routers, logger: log.logger
      ) { _ in try await log.waitForLine { $0.event == "serviceAnnounced" } }
      #expect(counts.withLock { $0 } == [others.count + 1])
    }
  }

  @Test(.needsExclusiveCluster) func `Sessions are reported without the CRD of frr-k8s`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 1, isExclusive: true, withoutCRD: "bgpsessionstates") {
      fixture in
      let peer = try await fixture.client.create(
        BGPPeer(
          metadata: ObjectMeta(name: "router", namespace: fixture.namespace),
          spec: BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")))
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: FakeLayer2Daemon(), bgp: FakeBGPBackend()
      ) { _ in
        let state = try await fixture.waitForObject(ConfigurationState.self) {
          $0.bgpSessions.first?.bgpStatus == .established
        }
        #expect(state.bgpSessions.first?.peer == "192.0.2.1")
        try await fixture.client.delete(peer)
        _ = try await fixture.waitForObject(ConfigurationState.self) { $0.bgpSessions.isEmpty }
      }
    }
  }

  @Test func `A Service is advertised and reported in status, event and metric`() async throws {
    try await withRouters { fixture, speaker, routers in
      let source = RouteSource(fixture.service)
      try await routers.eventually {
        $0.routes[source] != nil && $0.hasAllRoutes && !$0.peers.isEmpty
      }
      #expect(routers.prefixes(of: fixture.service) == ["\(fixture.address)/32"])
      let peer = try #require(routers.current.peers.first)
      #expect(peer.name == "router")
      #expect(peer.localAS == 64_500)
      #expect(peer.remoteAS == .number(64_501))
      #expect(peer.restartTime == .seconds(15))

      let status = try await fixture.waitForObject(ServiceBGPStatus.self) { $0.status != nil }
      #expect(status.metadata.name.hasPrefix("bgp-"))
      #expect(
        status.status
          == ServiceBGPStatus.Status(
            node: fixture.nodes[0], serviceName: "web", serviceNamespace: fixture.namespace,
            peers: ["router"]))
      let session = try await fixture.waitForObject(BGPSessionState.self) { $0.status != nil }
      #expect(session.status?.bgpStatus == .established)
      #expect(session.status?.peer == "192.0.2.1")
      #expect(session.metadata.labels["frrk8s.metallb.io/peer"] == "192.0.2.1")
      let event = try await fixture.waitForEvent("nodeAssigned")
      #expect(
        event.message == "announcing from node \"\(fixture.nodes[0])\" with protocol \"bgp\"")
      #expect(
        speaker.registry.render().contains("protocol=\"bgp\",service=\"\(fixture.service)\"} 1"))
      #expect(speaker.announcer.current.isUntouched)

      let service = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
      let other = try #require(IPAddress("203.0.113.200"))
      try await fixture.setAddresses([other], of: service)
      try await routers.eventually {
        $0.routes[source]?.map(\.prefix.description) == ["203.0.113.200/32"]
      }
      try await fixture.client.delete(EndpointSlice.self, "web-1", namespace: fixture.namespace)
      try await routers.eventually { $0.routes[source] == nil }
    }
  }

  @Test func `The nodeAssigned event is recorded only after a session is established`() async throws
  {
    let routers = FakeBGPBackend()
    routers.setSession("router", failure: .rejected)
    try await withRouters(routers: routers) { fixture, _, _ in
      try await routers.eventually { $0.hasAllRoutes && !$0.peers.isEmpty && !$0.routes.isEmpty }
      // Events are written in order, so a premature `nodeAssigned` event would arrive before this `NoNextHop` event.
      routers.simulateMissingNextHop(for: .ipv6, peer: "router")
      _ = try await fixture.waitForEvent("NoNextHop")
      let events = try await fixture.client.list(Event.self, namespace: fixture.namespace)
      #expect(!events.items.contains { $0.reason == "nodeAssigned" })

      routers.setSession("router", failure: nil)
      #expect(try await fixture.waitForEvent("nodeAssigned").involvedObject.name == "web")
    }
  }

  @Test func `Changing an advertisement changes the route`() async throws {
    try await withRouters { fixture, _, routers in
      let source = RouteSource(fixture.service)
      try await routers.eventually { $0.routes[source] != nil }
      var advertisement = try await fixture.client.get(
        BGPAdvertisement.self, "gold", namespace: fixture.namespace)
      advertisement.spec?.communities = ["64500:7"]
      _ = try await fixture.client.update(advertisement)
      let community = try BGPCommunity("64500:7")
      try await routers.eventually {
        $0.routes[source]?.first?.attributes.communities == [community]
      }
    }
  }

  @Test func `A lost session emits an event and its state shows the cause`() async throws {
    try await withRouters { fixture, _, routers in
      try await routers.eventually { $0.hasAllRoutes && !$0.peers.isEmpty }
      routers.setSession("router", failure: .holdTimerExpired)
      let event = try await fixture.waitForEvent("SessionDown", about: "router")
      #expect(event.involvedObject.kind == "BGPPeer")
      let cause = SessionFailure.holdTimerExpired.description
      for name in ["node \"\(fixture.nodes[0])\"", "192.0.2.1:179", cause] {
        #expect(event.message?.contains(name) == true)
      }
      let session = try await fixture.waitForObject(BGPSessionState.self) {
        $0.status?.bgpStatus == .active
      }
      #expect(session.status?.extensions?.lastError == cause)
      #expect(session.status?.extensions?.firstFailureTime != nil)
      // Some routers send one NOTIFICATION and then close later connections silently.
      routers.setSession("router", failure: .rejected, after: .badPeerAS)
      let refused = try await fixture.waitForObject(BGPSessionState.self) {
        $0.status?.extensions?.lastError != session.status?.extensions?.lastError
      }
      #expect(refused.status?.extensions?.lastError?.contains("Bad Peer AS") == true)
    }
  }

  @Test func `The BFD state is written with the same values as in frr-k8s`() async throws {
    try await withRouters { fixture, _, routers in
      var session = try await fixture.waitForObject(BGPSessionState.self) { $0.status != nil }
      #expect(session.status?.bfdStatus?.rawValue == "N/A")
      for (isUp, expected) in [(true, "Up"), (false, "Down")] {
        let previous = session.status?.bfdStatus
        routers.setBFDState(of: "router", isUp: isUp)
        session = try await fixture.waitForObject(BGPSessionState.self) {
          $0.status?.bfdStatus != previous
        }
        #expect(session.status?.bfdStatus?.rawValue == expected)
      }
    }
  }

  @Test(arguments: [
    (ListenFailure.portInUse(179), "stop that process"), (.noDevice("red"), "create the VRF"),
    (.notPermitted(179), "allow the NET_BIND_SERVICE capability"),
  ])
  func `A failure to listen is reported in the ConfigurationState while it lasts`(
    failure: ListenFailure, fix: String
  ) async throws {
    try await withRouters { fixture, _, routers in
      try await routers.eventually { $0.hasAllRoutes && !$0.peers.isEmpty }
      routers.simulateListenFailure(failure)
      let state = try await fixture.waitForObject(ConfigurationState.self) { state in
        state.status?.conditions?.contains { $0.message.contains(fix) } == true
      }
      let warning = state.status?.conditions?.first { $0.type.hasSuffix("Warnings") }
      #expect(
        warning?.message.hasPrefix(
          "BGPPeer \(fixture.namespace)/router: on node \(fixture.nodes[0]), \(failure)") == true)
      #expect(state.status?.result == "Valid")
      routers.simulateListenFailure(nil)
      _ = try await fixture.waitForObject(ConfigurationState.self) { state in
        state.status?.conditions?.contains { $0.message.contains(fix) } == false
      }
    }
  }

  @Test
  func `A missing next hop is reported in an event on the peer and in the session state`()
    async throws
  {
    try await withRouters { fixture, speaker, routers in
      try await routers.eventually { $0.hasAllRoutes && !$0.peers.isEmpty }
      routers.simulateMissingNextHop(for: .ipv6, peer: "router")
      let event = try await fixture.waitForEvent("NoNextHop", about: "router")
      for name in ["node \"\(fixture.nodes[0])\"", "IPv6", "192.0.2.1:179"] {
        #expect(event.message?.contains(name) == true)
      }
      let session = try await fixture.waitForObject(BGPSessionState.self) {
        $0.status?.extensions?.lastError?.contains("IPv6") == true
      }
      #expect(session.status?.bgpStatus == .established)
      let answer = try await fixture.query(speaker.node, about: nil, [.peers])
      #expect(answer.peers?.first?.error?.message.contains("no IPv6 address") == true)
    }
  }

  @Test func `Reports its sessions and advertised routes in response to a query`() async throws {
    try await withRouters { fixture, speaker, routers in
      try await routers.eventually {
        $0.routes[RouteSource(fixture.service)] != nil && !$0.peers.isEmpty
      }
      let answer = try await fixture.query(speaker.node, about: nil, [.peers])
      let session = try #require(answer.peers?.first)
      #expect(session.peer == "router")
      #expect(session.state == .established)
      #expect(session.routes?.map(\.prefix) == ["\(fixture.address)/32"])
      #expect(session.routes?.first?.services == ["\(fixture.service)"])
      routers.setSession("router", failure: .notification(.badPeerAS))
      let refused = try await fixture.query(speaker.node, about: nil, [.peers]).peers?.first
      #expect(refused?.state == .active)
      #expect(refused?.error?.code == 2)
      #expect(refused?.error?.subcode == 2)
    }
  }

  @Test func `A password is read from its Secret, and a missing Secret causes an event`()
    async throws
  {
    var peer = BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")
    peer.passwordSecret = SecretReference(name: "router")
    try await withRouters(peer: peer) { fixture, _, routers in
      let event = try await fixture.waitForEvent("SecretNotFound", about: "router")
      #expect(event.message?.contains("Secret \"router\"") == true)
      #expect(routers.current.peers.isEmpty)
      _ = try await fixture.client.create(
        Secret(
          metadata: ObjectMeta(name: "router", namespace: fixture.namespace),
          type: "kubernetes.io/basic-auth", stringData: ["password": "very-secret\n"]))
      try await routers.eventually { $0.peers.first?.connection.password?.text == "very-secret" }
    }
  }

  @Test func `An empty password Secret causes a warning, and the session uses no password`()
    async throws
  {
    var peer = BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")
    peer.passwordSecret = SecretReference(name: "router")
    try await withRouters(
      peer: peer,
      prepare: { fixture in
        _ = try await fixture.client.create(
          Secret(
            metadata: ObjectMeta(name: "router", namespace: fixture.namespace),
            type: "kubernetes.io/basic-auth", stringData: ["password": ""]))
      }
    ) { fixture, _, routers in
      let state = try await fixture.waitForObject(ConfigurationState.self) {
        $0.status?.conditions != nil
      }
      try #require(state.status?.result == "Valid")
      _ = try await fixture.waitForObject(ConfigurationState.self) {
        $0.status?.conditions?.last?.reason == "LikelyMistakes"
      }
      try await routers.eventually { !$0.peers.isEmpty }
      #expect(routers.current.peers.map(\.connection.password) == [nil])
    }
  }

  @Test func `An invalid peer is reported only while it selects the speaker's node`() async throws {
    var peer = BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")
    peer.bfdProfile = "missing"
    peer.nodeSelectors = [LabelSelector(matchLabels: ["rack": "other"])]
    try await withRouters(peer: peer) { fixture, speaker, _ in
      let state = try await fixture.waitForObject(ConfigurationState.self) {
        $0.status?.conditions != nil
      }
      #expect(state.status?.result == "Valid")
      #expect(speaker.registry.render().contains("metallb_k8s_client_config_stale_bool 0"))

      try await fixture.labelNode(speaker.node, with: ["rack": "other"])
      _ = try await fixture.waitForObject(ConfigurationState.self) {
        $0.status?.result == "Invalid"
      }
      #expect(speaker.registry.render().contains("metallb_k8s_client_config_stale_bool 1"))
    }
  }

  @Test func `A drained node deprioritizes its routes and then withdraws them`() async throws {
    try await withRouters(nodes: 2, drainOn: [.cordoned]) { fixture, _, routers in
      let source = RouteSource(fixture.service)
      try await routers.eventually { $0.routes[source] != nil }
      try await fixture.cordon(fixture.nodes[0])
      try await routers.eventually { $0.drainedSources.contains(source) }
      try await routers.eventually { $0.routes[source] == nil }
    }
  }

  @Test func `A restarting speaker leaves its routes in place`() async throws {
    var ended: FakeBGPBackend?
    try await withRouters { fixture, _, routers in
      try await routers.eventually { $0.hasAllRoutes }
      ended = routers
    }
    #expect(ended?.current.shutdownMode == .restart)
    #expect(ended?.current.routes.isEmpty == false)
  }

  @Test(arguments: [true, false])
  func `Shutdown withdraws routes if the DaemonSet is gone`(isDaemonSetDeleted: Bool) async throws {
    let routers = FakeBGPBackend()
    try await SpeakerFixture.with(nodes: 1, advertisement: nil) { fixture in
      let node = fixture.nodes[0]
      let daemonSet = try await fixture.createDaemonSet(owningSpeakerOn: node)
      try await fixture.withSpeaker(
        on: node, announcer: FakeLayer2Daemon(), bgp: routers, time: .slow
      ) { _ in
        try await routers.eventually { $0.hasAllRoutes }
        if isDaemonSetDeleted { try await fixture.client.delete(daemonSet) }
      }
      #expect(routers.current.shutdownMode == (isDaemonSetDeleted ? .withdraw : .restart))
    }
  }

  enum SchedulingChange: CaseIterable {
    case preferNoSchedule, noSchedule, noExecute, taintWithUnknownDaemonSet, nodeSelector,
      deletedNode
  }

  @Test(arguments: SchedulingChange.allCases)
  func `Shutdown withdraws routes if no replacement fits the node`(change: SchedulingChange)
    async throws
  {
    let routers = FakeBGPBackend()
    try await SpeakerFixture.with(nodes: 1, advertisement: nil) { fixture in
      let (node, client) = (fixture.nodes[0], fixture.client)
      if change != .taintWithUnknownDaemonSet {
        _ = try await fixture.createDaemonSet(owningSpeakerOn: node)
      }
      try await fixture.withSpeaker(
        on: node, announcer: FakeLayer2Daemon(), bgp: routers, time: .slow
      ) { _ in
        func taint(_ effect: JSONValue) async throws {
          _ = try await client.patch(
            Node.self, node, .merge(["spec": ["taints": [["key": "repair", "effect": effect]]]]))
        }
        try await routers.eventually { $0.hasAllRoutes }
        try await client.delete(Pod.self, "speaker-\(node)", namespace: fixture.namespace)
        switch change {
        case .preferNoSchedule: try await taint("PreferNoSchedule")
        case .noSchedule: try await taint("NoSchedule")
        case .noExecute, .taintWithUnknownDaemonSet: try await taint("NoExecute")
        case .deletedNode: try await client.delete(Node.self, node)
        case .nodeSelector:
          _ = try await client.patch(
            DaemonSet.self, "speaker", namespace: fixture.namespace,
            .merge(["spec": ["template": ["spec": ["nodeSelector": ["role": "edge"]]]]]))
        }
      }
      #expect(routers.current.shutdownMode == (change == .preferNoSchedule ? .restart : .withdraw))
      // The fixture deletes its Nodes at the end.
      if change == .deletedNode {
        _ = try await client.create(Node(metadata: ObjectMeta(name: node)))
      }
    }
  }

  // MARK: Planned reboots

  @Test(arguments: [1, 2])
  func `A cordoned node drains its routes if another node announces the Service`(
    nodes: Int
  ) async throws {
    var ended: FakeBGPBackend?
    try await withRouters(nodes: nodes, prepare: { try await $0.cordon($0.nodes[0]) }) {
      fixture, _, routers in
      try await routers.eventually { $0.hasAllRoutes && !$0.routes.isEmpty }
      ended = routers
    }
    #expect(ended?.current.shutdownMode == (nodes > 1 ? .drain : .restart))
    #expect(ended?.current.routes.isEmpty == false)
  }

  @Test func `Routes that only a cordoned node announces stay in place`() async throws {
    var ended: FakeBGPBackend?
    var services: [NamespacedName] = []
    try await withRouters(
      nodes: 2,
      prepare: { fixture in
        try await fixture.cordon(fixture.nodes[0])
        var spec = Service.Spec(type: "LoadBalancer")
        spec.ports = [Service.Port(port: 80)]
        spec.loadBalancerClass = fixture.loadBalancerClass
        spec.externalTrafficPolicy = "Local"
        let local = try await fixture.client.create(
          Service(metadata: ObjectMeta(name: "local", namespace: fixture.namespace), spec: spec))
        try await fixture.setAddresses([IPAddress("203.0.113.201")].compactMap(\.self), of: local)
        _ = try await fixture.client.create(
          EndpointSlice(
            metadata: ObjectMeta(
              name: "local-1", namespace: fixture.namespace,
              labels: [EndpointSlice.serviceNameLabel: "local"]),
            addressType: "IPv4",
            endpoints: [.init(addresses: ["10.1.0.2"], nodeName: fixture.nodes[0])]))
        services = [fixture.service, local.namespacedName]
      }
    ) { _, _, routers in
      try await routers.eventually { $0.hasAllRoutes && $0.routes.count == 2 }
      ended = routers
    }
    #expect(ended?.current.shutdownMode == .restart)
    #expect(ended.map { Array($0.current.routes.keys) } == [RouteSource(services[1])])
  }

  @Test(arguments: [true, false])
  func `A speaker rollout on a cordoned node is treated as a restart`(isPodOutdated: Bool)
    async throws
  {
    var ended: FakeBGPBackend?
    try await withRouters(
      nodes: 2, time: .slow,
      prepare: { fixture in
        try await fixture.cordon(fixture.nodes[0])
        let daemonSet = try await fixture.createDaemonSet(
          owningSpeakerOn: fixture.nodes[0], templateGeneration: "1")
        guard isPodOutdated else { return }
        _ = try await fixture.client.patch(
          DaemonSet.self, daemonSet.metadata.name, namespace: fixture.namespace,
          .merge(["spec": ["template": ["metadata": ["annotations": ["a": "b"]]]]]))
      }
    ) { fixture, speaker, routers in
      try await routers.eventually { $0.hasAllRoutes && !$0.routes.isEmpty }
      try await fixture.client.delete(
        Pod.self, "speaker-\(speaker.node)", namespace: fixture.namespace)
      ended = routers
    }
    #expect(ended?.current.shutdownMode == (isPodOutdated ? .restart : .drain))
  }

  @Test(arguments: [true, false])
  func `A speaker drains its routes if it is stopped but its Pod is not deleted`(
    isDeleted: Bool
  ) async throws {
    let routers = FakeBGPBackend()
    try await withRouters(nodes: 2, routers: routers, time: .slow) { fixture, speaker, _ in
      try await routers.eventually { $0.hasAllRoutes && !$0.routes.isEmpty }
      guard isDeleted else { return }
      try await fixture.client.delete(
        Pod.self, "speaker-\(speaker.node)", namespace: fixture.namespace)
    }
    #expect(routers.current.shutdownMode == (isDeleted ? .restart : .drain))
  }

  @Test(.faultInjection)
  func `A speaker drains its routes if it is stopped while the API server is down`() async throws {
    let routers = FakeBGPBackend()
    try await withRouters(nodes: 2, routers: routers) { fixture, _, _ in
      try await routers.eventually { $0.hasAllRoutes && !$0.routes.isEmpty }
      try fixture.cluster.inject(.status(503), ["pods"], verbs: ["get"])
    }
    #expect(routers.current.shutdownMode == .drain)
  }

  // MARK: Skipped aggregation

  @Test func `With policy Local, host routes replace an aggregate and an event is emitted`()
    async throws
  {
    var advertisement = BGPAdvertisement.Spec()
    advertisement.aggregationLength = 24
    try await withRouters(
      advertisement,
      prepare: { fixture in
        _ = try await fixture.client.patch(
          Service.self, "web", namespace: fixture.namespace,
          .merge(["spec": ["externalTrafficPolicy": "Local"]]))
      }
    ) { fixture, _, routers in
      try await routers.eventually { !$0.routes.isEmpty }
      #expect(routers.prefixes(of: fixture.service) == ["\(fixture.address)/32"])
      let event = try await fixture.waitForEvent("NotAggregated")
      #expect(event.message?.contains("203.0.113.0/24") == true)
      #expect(event.type == "Warning")
    }
  }
}

extension SpeakerFixture {
  fileprivate func cordon(_ name: String) async throws {
    _ = try await client.patch(Node.self, name, .merge(["spec": ["unschedulable": true]]))
  }

  /// Creates a DaemonSet that owns the speaker's Pod.
  ///
  /// - Parameter version: The generation of the DaemonSet template from which the Pod was created.
  fileprivate func createDaemonSet(
    owningSpeakerOn node: String, templateGeneration version: String? = nil
  ) async throws -> DaemonSet {
    var pods = PodSpec()
    pods.containers = [Container(name: "speaker", image: "speaker")]
    let template = PodTemplateSpec(
      metadata: ObjectMeta(labels: ["component": "speaker"]), spec: pods)
    let daemonSet = try await client.create(
      DaemonSet(
        metadata: ObjectMeta(name: "speaker", namespace: namespace),
        spec: DaemonSet.Spec(
          selector: LabelSelector(matchLabels: ["component": "speaker"]), template: template)))
    let owner: JSONValue = [
      "apiVersion": "apps/v1", "kind": "DaemonSet", "name": "speaker", "controller": true,
      "uid": .string(daemonSet.metadata.uid ?? ""),
    ]
    _ = try await client.patch(
      Pod.self, "speaker-\(node)", namespace: namespace,
      .merge([
        "metadata": [
          "ownerReferences": [owner],
          "labels": ["pod-template-generation": version.map { .string($0) } ?? .null],
        ]
      ]))
    return daemonSet
  }
}

extension SpeakerFixture {
  /// Waits until an object of the given kind satisfies the condition, and returns it.
  func waitForObject<R: KubernetesResource>(
    _ type: R.Type, where condition: (R) -> Bool
  ) async throws -> R {
    while true {
      let list = try await client.list(R.self, namespace: namespace)
      if let object = list.items.first(where: condition) { return object }
      let events = try await client.watch(
        R.resource, namespace: namespace,
        options: WatchOptions(resourceVersion: list.metadata.resourceVersion))
      for try await event in events {
        if case .bookmark = event { continue }
        break
      }
    }
  }
}
