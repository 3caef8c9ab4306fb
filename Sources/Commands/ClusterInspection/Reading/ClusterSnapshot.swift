package import Announcement
package import ClusterConfiguration
import ConfigurationWatch
package import KubernetesAPI
import KubernetesClient
import KubernetesYAML
package import MetalLBAPI
import NetworkAddresses
import OperatorRendering

/// A snapshot of the cluster objects that affect address assignment and announcement. It contains only objects that
/// the user has permission to read. ``ServiceObjects`` holds the additional objects for a single Service.
package struct ClusterSnapshot: Sendable {
  enum Distribution: String {
    /// This implementation.
    case swift
    case upstream
  }

  package var location: MetalLBLocation
  /// The installed workloads, or nil if they cannot be read.
  package var components: InstalledComponents?
  package var metalLB: MetalLB?
  package var sources: ConfigurationSources
  package var assessment: ConfigurationAssessment
  /// The kinds that could not be read. Objects of these kinds may exist.
  package var unreadableKinds: Set<ResourceKind> = []
  /// The error for each kind whose request failed or timed out. The other unreadable kinds were denied by RBAC.
  package var failedKinds: [ResourceKind: String] = [:]
  /// The nodes, or nil if they cannot be read.
  package var nodes: [Node]?
  /// All Pods in MetalLB's namespace, or nil if they cannot be read.
  package var pods: [Pod]?
  package var layer2Statuses: ReadResult<[ServiceL2Status]>
  package var bgpStatuses: ReadResult<[ServiceBGPStatus]>
  package var configurationStates: ReadResult<[ConfigurationState]>
  var speakerIdentities: SpeakerIdentities
  /// The sessions that the speakers report in their ConfigurationStates, followed by the BGPSessionState objects.
  package var bgpSessionStates: ReadResult<[BGPSessionState]>
  /// The webhooks that the API server cannot call. Empty if webhooks were not checked.
  package var unavailableWebhooks: [UnavailableWebhook] = []
  /// The namespaces that MetalLB's cluster-scoped objects refer to, keyed by kind and name. Empty if not looked up.
  package var sharedObjectNamespaces: [String: Set<String>] = [:]
  /// The comparison of the installation with its manifest, or nil if none was made.
  var drift: InstallationDrift?
  /// The ServiceAccounts in MetalLB's namespace. Empty if they were not looked up or cannot be read.
  package var serviceAccounts: [ServiceAccount] = []
  /// The kube-proxy Pods. Empty if there are none or they cannot be read.
  package var kubeProxyPods: [Pod] = []
  /// The `FailedCreate` events in MetalLB's namespace, which report rejected Pods. Empty if they were not looked up.
  package var failedCreateEvents: [Event] = []
  /// Whether kube-proxy runs in IPVS mode without `strictARP`. In that configuration, every node replies to ARP
  /// requests for every Service address.
  package var isStrictARPMissing = false
  /// The state of the nodes according to a speaker, or nil if no speaker has reported it. Without it, predictions are
  /// unverified.
  package var reportedNodes: [SpeakerResponse.Node]?
  /// The ranks of the nodes for the addresses that are shared with `localSharing`. Empty if they were not looked up.
  var sharingRanks: [IPAddress: SharingRanks] = [:]
  /// The results of test connections to pools that have no advertisement or are outside the nodes' subnets, keyed by
  /// the source of the pool.
  var isPoolReachable: [ConfigurationObject: Bool] = [:]
  package var now: Timestamp

  package init(
    location: MetalLBLocation, components: InstalledComponents? = nil, metalLB: MetalLB? = nil,
    sources: ConfigurationSources, nodes: [Node]? = nil, pods: [Pod]? = nil,
    layer2Statuses: ReadResult<[ServiceL2Status]> = .notServed,
    bgpStatuses: ReadResult<[ServiceBGPStatus]> = .notServed,
    configurationStates: ReadResult<[ConfigurationState]> = .notServed,
    bgpSessionStates: ReadResult<[BGPSessionState]> = .notServed, now: Timestamp
  ) {
    self.location = location
    self.components = components
    self.metalLB = metalLB
    var sources = sources
    sources.nodes = nodes?.map(\.metadata.labels)
    sources.occupiedAddresses.nodes = NodeAddresses(nodes ?? [])
    sources.occupiedAddresses.interfaceAddresses = NodeInterfaceAddresses(
      configurationStates.items, nodes: nodes ?? [])
    sources.areSpeakersDisabled = metalLB?.spec?.extensions?.speakers == .disabled
    self.sources = sources
    var assembler = ConfigurationAssembler()
    assessment = assembler.assemble(sources)
    self.nodes = nodes
    self.pods = pods
    self.layer2Statuses = layer2Statuses
    self.bgpStatuses = bgpStatuses
    self.configurationStates = configurationStates
    speakerIdentities = SpeakerIdentities(
      pods: pods ?? [], states: configurationStates.isUnreadable ? nil : configurationStates.items)
    let reported = configurationStates.items.flatMap(\.bgpSessions).map {
      BGPSessionState(metadata: ObjectMeta(), status: $0)
    }
    self.bgpSessionStates =
      reported.isEmpty ? bgpSessionStates : .found(reported + bgpSessionStates.items)
    self.now = now
    if areSpeakersDisabled { self.components?.expectNoSpeakers() }
  }

  /// - Throws: An error if the API server is unreachable or rejects the user's credentials.
  package init(_ reader: ClusterReader, location: MetalLBLocation, now: Timestamp) async throws {
    let namespace = location.namespace
    async let components = reader.components(in: namespace)
    async let metalLB = reader.find(MetalLB.self, MetalLB.singletonName, in: namespace)
    async let nodes = reader.list(Node.self)
    async let namespaces = reader.list(Namespace.self)
    async let pods = reader.list(Pod.self, in: namespace)
    async let proxy = reader.find(
      ConfigMap.self, "kube-proxy", in: "kube-system", reportsFailure: false)
    async let proxyPods = reader.list(
      Pod.self, in: "kube-system", options: ListOptions(labelSelector: "k8s-app=kube-proxy"),
      reportsFailure: false)
    async let layer2Statuses = reader.list(ServiceL2Status.self, in: namespace)
    async let bgpStatuses = reader.list(ServiceBGPStatus.self, in: namespace)
    async let states = reader.list(ConfigurationState.self, in: namespace)
    async let sessions = reader.sessions(in: namespace)
    async let configuration = ConfigurationSources(
      reading: reader.client, namespace: namespace, readsNodes: false,
      onReadFailure: { reader.recordFailure($0, in: namespace, $1) })
    var sources = try await configuration
    sources.namespaces = try await namespaces.items
    try await self.init(
      location: location, components: components, metalLB: metalLB.value ?? nil, sources: sources,
      nodes: nodes.value, pods: pods.value, layer2Statuses: layer2Statuses,
      bgpStatuses: bgpStatuses, configurationStates: states, bgpSessionStates: sessions, now: now)
    kubeProxyPods = try await proxyPods.items
    copyReadFailures(from: reader)
    if case .found(let configMap?) = try await proxy, !areSpeakersDisabled {
      isStrictARPMissing = KubeProxySettings(configMap)?.isStrictARPMissing ?? false
    }
  }

  package var configuration: ValidatedConfiguration { assessment.configuration }

  /// Whether MetalLB only assigns addresses, and other software announces them.
  var areSpeakersDisabled: Bool { metalLB?.spec?.extensions?.speakers == .disabled }

  /// The configuration errors. Dangling references are omitted if Communities or BFDProfiles could not be read.
  var configurationProblems: [ConfigurationProblem] {
    assessment.problems.filter { problem in
      !problem.error.isMissingReference || canRead(Community.resource, BFDProfile.resource)
    }
  }

  var invalidPeers: [ConfigurationProblem] {
    configurationProblems.filter { $0.object.reference.kind == BGPPeer.resource.kind }
  }

  /// The configuration errors that each speaker reports, keyed by node name. Unlike
  /// ``configurationProblems``, they include errors in Secrets.
  var speakerErrors: [String: [ConfigurationState.Problem]] {
    var errors: [String: [ConfigurationState.Problem]] = [:]
    for state in configurationStates.items {
      guard let node = state.speakerNode else { continue }
      errors[node] = state.problems.filter(\.isError)
    }
    return errors
  }

  /// The state objects of the speakers that support queries, keyed by node name.
  var queryableSpeakers: [String: ConfigurationState] {
    let speakers = configurationStates.items.filter(\.acceptsQueries).compactMap { state in
      state.speakerNode.map { ($0, state) }
    }
    return Dictionary(speakers) { first, _ in first }
  }

  /// Advice to allow gossip traffic between the nodes.
  var allowGossipAdvice: Advice {
    .nextStep(
      "allow TCP and UDP port \(components?.gossipPort ?? "7946") (memberlist) between the nodes")
  }

  /// The quarantined addresses. The controller temporarily excludes them from allocation because other hosts are
  /// using them.
  var quarantines: [(address: IPAddress, details: ConfigurationState.Quarantine)] {
    let entries = configurationStates.items.flatMap { $0.status?.extensions?.quarantined ?? [] }
    return entries.filter { $0.expirationTime > now }.compactMap { entry in
      IPAddress(entry.address).map { ($0, entry) }
    }
  }

  /// Describes why and for how long an address is quarantined, for example
  /// `quarantined for another 9m because host 02:00:5e:10:00:01 uses it`.
  func quarantineText(for quarantine: ConfigurationState.Quarantine) -> String {
    "quarantined for another \(quarantine.expirationTime.duration(since: now).ageText) because host \(quarantine.macAddress) uses it"
  }

  package func canRead(_ kinds: ResourceKind...) -> Bool { unreadableKinds.isDisjoint(with: kinds) }

  /// Copies the reader's current unreadable and failed kinds.
  mutating func copyReadFailures(from reader: ClusterReader) {
    (unreadableKinds, failedKinds) = (reader.unreadableKinds, reader.failedKinds)
  }

  /// Explains why some kinds could not be read: the user lacks RBAC permissions, or a request failed.
  func readFailureMessage(_ objects: String, _ kinds: ResourceKind...) -> String {
    readFailureMessage(objects, kinds)
  }

  func readFailureMessage(_ objects: String, _ kinds: [ResourceKind]) -> String {
    let failures = kinds.compactMap { failedKinds[$0] }.map { ReadFailure.failed(reason: $0) }
    return (failures.first ?? .forbidden).message(objects)
  }

  /// Verifies that the given kinds were readable, so that a plan does not treat unreadable objects as absent.
  ///
  /// - Throws: ``InspectionError`` if any of the kinds could not be read.
  func requireReadable(_ kinds: ResourceKind...) throws(InspectionError) {
    let unreadable = kinds.filter { unreadableKinds.contains($0) }
    guard !unreadable.isEmpty else { return }
    throw InspectionError(readFailureMessage(unreadable.map(\.plural).formattedList(), unreadable))
  }

  /// Whether the pools' namespace selectors can be evaluated. True if Namespaces are readable or no pool has
  /// selectors.
  package var canResolveNamespaces: Bool {
    canRead(Namespace.resource)
      || sources.ipAddressPools.allSatisfy {
        ($0.spec.serviceAllocation?.namespaceSelectors ?? []).isEmpty
      }
  }

  /// Whether the pools can be read. Without them, addresses cannot be evaluated.
  package var canReadPools: Bool { canRead(IPAddressPool.resource) }

  /// The load balancer class that this installation handles. It is empty if the installation handles Services without a
  /// class, and nil if it is unknown.
  package var loadBalancerClass: String? {
    components?.loadBalancerClass ?? metalLB.map { $0.spec?.loadBalancerClass ?? "" }
  }

  /// The speaker Pods, or nil if they cannot be read.
  package var speakers: [Pod]? {
    pods?.filter { pod in
      let labels = pod.metadata.labels
      return labels["app"] == "metallb" && labels["component"] == "speaker"
        || labels["app.kubernetes.io/name"] == "metallb"
          && labels["app.kubernetes.io/component"] == "speaker"
    }
  }

  /// The distribution that the speakers belong to, or nil if it is unknown. During a migration, it is this project.
  var distribution: Distribution? {
    if speakerIdentities.hasOwnSpeakers { return .swift }
    return speakerIdentities.upstreamNodes.isEmpty ? nil : .upstream
  }

  /// The nodes whose speaker is alive according to the API server.
  package var liveSpeakerNodes: Set<String> {
    SpeakerMembership.members(nodes: nodes ?? [], speakers: speakers)
  }

  /// The speakers' view of the cluster. Without ``reportedNodes``, it is an estimate that assumes that every node has
  /// the required interfaces.
  package var view: ClusterView {
    let states = (nodes ?? []).map { ($0.metadata.name, NodeState($0)) }
    let usesExtensions = components?["speaker"] != nil && speakerIdentities.upstreamNodes.isEmpty
    var view = ClusterView(
      nodes: Dictionary(states) { first, _ in first }, members: liveSpeakerNodes,
      extensions: usesExtensions ? .supported : [])
    view.nodeAddresses = NodeAddresses(nodes ?? [])
    view.defaultDrainOn = components?.drainOn ?? []
    if let reportedNodes { view.apply(reportedNodes) }
    return view
  }

  /// The speakers' layer 2 policy, with the settings of this installation.
  package var layer2Policy: Layer2Policy {
    Layer2Policy(node: "", ignoresExclusionLabel: components?.ignoresExclusionLabel ?? false)
  }

  /// The speaker's Pod on a node.
  package func speaker(on node: String) -> Pod? {
    speakers?.filter { $0.daemonNode == node }.max {
      $0.metadata.creationMicroseconds < $1.metadata.creationMicroseconds
    }
  }
}

extension Sequence where Element: KubernetesResource {
  func sortedByName() -> [Element] { sorted { $0.metadata.name < $1.metadata.name } }
}

extension ClusterReader {
  /// Lists the BGP session states. All namespaces are tried first, because frr-k8s may run in a separate namespace.
  package func sessions(in namespace: String) async throws -> ReadResult<[BGPSessionState]> {
    let all = try await list(BGPSessionState.self, reportsFailure: false)
    return all.isUnreadable ? try await list(BGPSessionState.self, in: namespace) : all
  }
}
