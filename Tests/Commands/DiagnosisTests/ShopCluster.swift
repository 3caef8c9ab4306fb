import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

@testable import ClusterModel
@testable import Diagnosis

/// A fixture that describes a healthy cluster with the Service `shop/web`. Tests can break any part of it.
struct ShopCluster {
  static let now = Timestamp(seconds: 1_800_000_000)
  static let namespace = "metallb-system"

  var nodes = ["worker-1", "worker-2", "worker-3"].map { node($0) }
  var speakers = ["worker-1", "worker-2", "worker-3"].map { speaker(on: $0) }
  var pools = [pool("gold", ["192.0.2.0/28"])]
  var l2Advertisements = [l2Advertisement("gold")]
  var bgpAdvertisements: [BGPAdvertisement] = []
  var peers: [BGPPeer] = []
  var layer2Owners: [(node: String, days: Int64)]? = [("worker-2", 3)]
  var conflicts: [ServiceL2Status.Conflict] = []
  var previousOwner: ServiceL2Status.PreviousOwner?
  var sessions: [BGPSessionState] = []
  /// The ServiceBGPStatus objects, or nil if the kind is not installed, as before MetalLB 0.15.
  var bgpStatuses: [ServiceBGPStatus]?
  var configurationStates: [ConfigurationState] = []
  var metalLB: MetalLB?
  /// The address, node and readiness of each endpoint. An empty node name omits `nodeName`.
  var endpoints = [("10.0.0.1", "worker-1", true), ("10.0.0.2", "worker-2", true)]
  /// The ports of the EndpointSlice, or nil to use the Service's ports.
  var slicePorts: [EndpointSlice.Port]?
  /// The hints of the endpoints, in endpoint order.
  var endpointHints: [EndpointSlice.Hints?] = []
  var servicePods: [Pod] = []
  /// All Pods in the Service's namespace, which are used if the selector matches no Pod.
  var namespacePods: [Pod]?
  var events: [Event] = []
  var ownerNodePods: [Pod]?
  var networkPolicies: [NetworkPolicy]?
  var otherServices: [Service]?
  /// The data in the retained-addresses ConfigMap.
  var retainedAddresses: [String: String] = [:]
  var service = service("web", ["192.0.2.8"])
  /// The nodes whose speaker does not identify itself as this project's.
  var upstreamNodes: Set<String> = []
  var loadBalancerClass: String?
  var drainOn: String?
  var exemptsControlPlane = false

  init(_ change: (inout ShopCluster) -> Void = { _ in }) { change(&self) }

  // MARK: Objects

  static func node(_ name: String, labels: [String: String] = [:]) -> Node {
    var node = Node(metadata: ObjectMeta(name: name, labels: labels))
    node.status = Node.Status()
    node.status?.conditions = [NodeCondition(type: "Ready", status: "True")]
    return node
  }

  static func pod(
    _ name: String, in namespace: String = namespace, on node: String? = nil,
    labels: [String: String] = [:], isReady: Bool = true, waiting: String? = nil
  ) -> Pod {
    var pod = Pod(
      metadata: ObjectMeta(name: name, namespace: namespace, labels: labels), spec: PodSpec(),
      status: PodStatus())
    pod.spec?.nodeName = node
    pod.spec?.containers = [Container(name: name, image: name)]
    pod.status?.phase = "Running"
    pod.status?.conditions = [
      PodCondition(
        type: "Ready", status: isReady ? "True" : "False",
        lastTransitionTime: now.advanced(by: .seconds(-240)))
    ]
    if let waiting {
      var container = ContainerStatus(name: "main", image: "a", ready: false, restartCount: 0)
      container.state = ["waiting": ["reason": .string(waiting)]]
      pod.status?.containerStatuses = [container]
    }
    return pod
  }

  static func speaker(on node: String, isReady: Bool = true, waiting: String? = nil) -> Pod {
    pod(
      "speaker-\(node)", on: node, labels: ["app": "metallb", "component": "speaker"],
      isReady: isReady, waiting: waiting)
  }

  /// Returns a speaker Pod that has restarted four times.
  static func crashedSpeaker(
    on node: String, reason: String = "OOMKilled", secondsAgo: Int = 40, isReady: Bool = false
  ) -> Pod {
    let time = now.advanced(by: .seconds(-secondsAgo)).rfc3339
    var container = ContainerStatus(name: "speaker", image: "a", ready: isReady, restartCount: 4)
    container.state = isReady ? ["running": [:]] : ["waiting": ["reason": "CrashLoopBackOff"]]
    container.lastState = [
      "terminated": ["reason": .string(reason), "exitCode": 137, "finishedAt": .string(time)]
    ]
    var pod = speaker(on: node, isReady: isReady)
    pod.spec?.containers?[0].name = container.name
    pod.status?.containerStatuses = [container]
    return pod
  }

  static func pool(
    _ name: String, _ addresses: [String], _ change: (inout IPAddressPool.Spec) -> Void = { _ in }
  ) -> IPAddressPool {
    var spec = IPAddressPool.Spec(addresses: addresses)
    change(&spec)
    return IPAddressPool(metadata: ObjectMeta(name: name, namespace: namespace), spec: spec)
  }

  static func l2Advertisement(
    _ name: String, _ change: (inout L2Advertisement.Spec) -> Void = { _ in }
  ) -> L2Advertisement {
    var spec = L2Advertisement.Spec()
    change(&spec)
    return L2Advertisement(metadata: ObjectMeta(name: name, namespace: namespace), spec: spec)
  }

  static func service(
    _ name: String, _ addresses: [String], in namespace: String = "shop",
    age: Duration = .seconds(240), _ change: (inout Service) -> Void = { _ in }
  ) -> Service {
    var spec = Service.Spec(type: "LoadBalancer")
    spec.clusterIP = "10.96.0.1"
    spec.clusterIPs = ["10.96.0.1"]
    spec.selector = ["app": name]
    spec.ports = [Service.Port(port: 80)]
    var service = Service(
      metadata: ObjectMeta(
        name: name, namespace: namespace,
        creationTimestamp: now.advanced(by: .zero - age)), spec: spec)
    service.status = Service.Status(
      loadBalancer: .init(ingress: addresses.map { Service.LoadBalancerIngress(ip: $0) }))
    change(&service)
    return service
  }

  /// Returns a MetalLB resource with the given conditions.
  static func metalLB(
    _ conditions: (type: String, status: ConditionStatus, reason: String, message: String)...
  ) -> MetalLB {
    var metalLB = MetalLB(metadata: ObjectMeta(name: "metallb", namespace: namespace))
    metalLB.status = .init()
    metalLB.status?.conditions = conditions.map {
      Condition(
        type: $0.type, status: $0.status, lastTransitionTime: now, reason: $0.reason,
        message: $0.message)
    }
    return metalLB
  }

  /// Returns the state of a speaker that rejects the BGPPeer `router-a`.
  static func invalidConfigurationState(on node: String, error: String) -> ConfigurationState {
    var status = ConfigurationState.Status(result: "Invalid", errorSummary: error)
    status.problems = [
      .init(
        .error, reason: "InvalidPassword", source: .init(kind: "BGPPeer", name: "router-a"),
        message: error)
    ]
    return ConfigurationState(
      metadata: ObjectMeta(name: "speaker-\(node)", labels: [StatusLabel.nodeName: node]),
      status: status)
  }

  /// The condition of a speaker that responds to queries.
  static let acceptsQueries = Condition(
    type: ConfigurationState.acceptsQueriesCondition, status: .true,
    lastTransitionTime: Timestamp(seconds: 1_800_000_000), reason: "Supported", message: "supported"
  )

  static let kubeProxyReport = FailoverReport(
    dataPlane: .kubeProxyNftables, bypass: .active, detectionSeconds: 4)

  /// Gives each speaker a state with this report.
  mutating func reportFailover(_ report: FailoverReport = kubeProxyReport, deadNodes: [String] = [])
  {
    configurationStates = nodes.map(\.metadata.name).map { node in
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-\(node)"), status: .init())
      state.status?.extensions = .init(deadNodes: deadNodes.contains(node) ? nil : deadNodes)
      state.status?.extensions?.failover = report
      return state
    }
  }

  mutating func runUpstreamSpeakers() { upstreamNodes = Set(nodes.map(\.metadata.name)) }

  /// Gives the nodes the addresses `PREFIX.1`, `PREFIX.2` and so on.
  mutating func assignNodeAddresses(_ prefix: String) {
    for index in nodes.indices {
      nodes[index].status?.addresses = [
        NodeAddress(type: "InternalIP", address: "\(prefix).\(index + 1)")
      ]
    }
  }

  // MARK: BGP

  /// Advertises the pool only to `router-a`, and not on layer 2.
  mutating func configureBGP() {
    (l2Advertisements, layer2Owners) = ([], nil)
    bgpAdvertisements = [
      BGPAdvertisement(metadata: ObjectMeta(name: "gold", namespace: Self.namespace))
    ]
    peers = [
      BGPPeer(
        metadata: ObjectMeta(name: "router-a", namespace: Self.namespace),
        spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.1"))
    ]
  }

  /// Returns the state of a node's session with `router-a`.
  ///
  /// - Parameter seconds: How long the session has been in this state.
  static func session(
    _ state: BGPSessionState.BGPStatus, on node: String, error: String? = nil, seconds: Int = 240
  ) -> BGPSessionState {
    var status = BGPSessionState.Status()
    (status.node, status.peer, status.bgpStatus) = (node, "10.0.0.1", state)
    let since = now.advanced(by: .seconds(-seconds))
    var extensions = BGPSessionState.Extensions(.init(peer: "router-a", state: state, since: since))
    extensions.lastError = error
    status.extensions = extensions
    return BGPSessionState(metadata: ObjectMeta(name: "session-\(node)"), status: status)
  }

  // MARK: Workloads

  private static func podTemplate(_ container: Container) -> PodTemplateSpec {
    var pod = PodSpec()
    pod.containers = [container]
    return PodTemplateSpec(metadata: ObjectMeta(), spec: pod)
  }

  private static func componentMetadata(_ component: String) -> ObjectMeta {
    let labels = ["app": "metallb", "component": component]
    return ObjectMeta(name: component, namespace: namespace, labels: labels)
  }

  /// - Parameter component: `controller` or `operator`.
  static func deployment(
    _ component: String, _ container: Container = Container(name: "main", image: "a")
  ) -> Deployment {
    var deployment = Deployment(
      metadata: componentMetadata(component),
      spec: .init(selector: LabelSelector(), template: podTemplate(container)))
    deployment.status = Deployment.Status()
    deployment.status?.readyReplicas = 1
    return deployment
  }

  /// Returns the speakers' DaemonSet.
  static func speakerDaemonSet(
    _ container: Container = Container(name: "speaker", image: "a"), ready: Int, of desired: Int
  ) -> DaemonSet {
    var daemonSet = DaemonSet(
      metadata: componentMetadata("speaker"),
      spec: .init(selector: LabelSelector(), template: podTemplate(container)))
    daemonSet.status = .init(
      currentNumberScheduled: desired, numberMisscheduled: 0, desiredNumberScheduled: desired,
      numberReady: ready)
    return daemonSet
  }

  // MARK: Command input

  /// The speakers' states. Unless a test has set any, this project's speakers report a working bypass.
  private var effectiveStates: [ConfigurationState] {
    guard configurationStates.isEmpty, upstreamNodes.isEmpty else { return configurationStates }
    var shop = self
    shop.reportFailover()
    return shop.configurationStates.filter { state in
      speakers.contains { $0.spec?.nodeName == state.speakerNode }
    }
  }

  var snapshot: ClusterSnapshot {
    var speaker = Container(name: "speaker", image: "localhost/metallb:v1.4.0")
    speaker.args = loadBalancerClass.map { ["--lb-class=\($0)"] }
    var controller = speaker
    controller.name = "controller"
    speaker.env = drainOn.map { [EnvVar(name: ExtensionVariable.drainOn, value: $0)] }
    if exemptsControlPlane {
      speaker.env =
        (speaker.env ?? []) + [
          EnvVar(name: ExtensionVariable.controlPlaneExemption, value: "Enabled")
        ]
    }
    let daemonSet = Self.speakerDaemonSet(
      speaker, ready: speakers.count(where: \.isReady), of: speakers.count)
    var sources = ConfigurationSources(
      ipAddressPools: pools, l2Advertisements: l2Advertisements,
      bgpAdvertisements: bgpAdvertisements, bgpPeers: peers)
    sources.retainedAddresses = RetainedAddresses.entries(
      of: ConfigMap(metadata: ObjectMeta(), data: retainedAddresses))
    var snapshot = ClusterSnapshot(
      location: MetalLBLocation(namespace: Self.namespace),
      components: InstalledComponents(
        deployments: [Self.deployment("controller", controller)]
          + (metalLB == nil ? [] : [Self.deployment("operator")]), daemonSets: [daemonSet]),
      metalLB: metalLB,
      sources: sources,
      nodes: nodes, pods: speakers, layer2Statuses: layer2Statuses.map { .found($0) } ?? .notServed,
      bgpStatuses: bgpStatuses.map { .found($0) } ?? .notServed,
      configurationStates: .found(effectiveStates), bgpSessionStates: .found(sessions),
      now: Self.now)
    let ownNodes = Set(speakers.compactMap(\.spec?.nodeName)).subtracting(upstreamNodes)
    snapshot.speakerIdentities = SpeakerIdentities(
      pods: speakers,
      states: ownNodes.map {
        ConfigurationState(
          metadata: ObjectMeta(name: "speaker-\($0)"),
          status: .init(conditions: [Self.acceptsQueries]))
      })
    return snapshot
  }

  var layer2Statuses: [ServiceL2Status]? {
    layer2Owners?.map { owner in
      ServiceL2Status(
        metadata: ObjectMeta(
          name: "l2-\(owner.node)", namespace: Self.namespace,
          creationTimestamp: Self.now.advanced(by: .seconds(-86_400 * owner.days)),
          labels: ServiceL2Status.labels(for: service.namespacedName, node: owner.node)),
        status: .init(
          node: owner.node, serviceName: service.metadata.name, serviceNamespace: "shop",
          extensions: .init(
            conflicts: conflicts.isEmpty ? nil : conflicts, previous: previousOwner)))
    }
  }

  var serviceObjects: ServiceObjects {
    var slice = EndpointSlice(
      metadata: ObjectMeta(name: "web-1", namespace: "shop"), addressType: "IPv4",
      endpoints: endpoints.map { address, node, isReady in
        .init(
          addresses: [address], conditions: .init(ready: isReady),
          nodeName: node.isEmpty ? nil : node)
      },
      ports: slicePorts
        ?? (service.spec?.ports ?? []).map { port in
          .init(name: port.name ?? "", port: port.port, protocol: port.protocol ?? "TCP")
        })
    for (index, hint) in endpointHints.enumerated() { slice.endpoints?[index].hints = hint }
    var objects = ServiceObjects(
      service: service, endpointSlices: endpoints.isEmpty ? [] : [slice], pods: servicePods,
      events: events.sorted { $0.time < $1.time })
    objects.namespacePods = namespacePods
    objects.ownerNodePods = ownerNodePods
    objects.otherServices = otherServices
    objects.networkPolicies = networkPolicies
    return objects
  }

  func explain(_ probeReport: ProbeReport = .none) -> ServiceExplanation {
    ServiceExplanation(serviceObjects, in: snapshot, probeReport: probeReport)
  }
}
