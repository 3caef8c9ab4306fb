package import Announcement
package import ClusterConfiguration
package import CompactCollections
package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// A snapshot of the cluster objects that affect address assignment and announcement. It contains only objects that
/// the user has permission to read. ``ServiceObjects`` holds the additional objects for a single Service.
///
/// Pods and status objects are internal to this module, so that all commands get the same interpretation of them.
package struct ClusterSnapshot: Sendable {
  /// An implementation of MetalLB.
  package enum Distribution: String {
    /// This implementation.
    case swift
    case upstream
  }

  /// The result of a test connection from the machine that runs the command.
  package enum Reachability: Sendable { case reachable, unreachable }

  package var location: MetalLBLocation
  /// The installed workloads, or nil if they cannot be read.
  @Indirect package var components: InstalledComponents?
  @Indirect package var metalLB: MetalLB?
  /// The MetalLB resource without its spec, if the spec cannot be decoded. Its conditions still apply.
  @Indirect package var undecodableMetalLB: MetalLB?
  package var sources: ConfigurationSources
  package var assessment: ConfigurationAssessment
  /// The kinds that could not be read. Objects of these kinds may exist.
  package var unreadableKinds: Set<ResourceKind> = []
  /// The error for each kind whose request failed or timed out. The other unreadable kinds were denied by RBAC.
  package var failedKinds: [ResourceKind: String] = [:]
  /// The nodes, or nil if they cannot be read.
  package var nodes: [Node]?
  /// All Pods in MetalLB's namespace, or nil if they cannot be read.
  var pods: [Pod]? { didSet { indexSpeakers() } }
  /// The speaker Pods that have not terminated, or nil if the Pods cannot be read.
  private(set) var speakers: [Pod]?
  private var speakersByNode: [String: Pod] = [:]
  var layer2Statuses: ReadResult<[ServiceL2Status]>
  var bgpStatuses: ReadResult<[ServiceBGPStatus]>
  package var configurationStates: ReadResult<[ConfigurationState]>
  package var speakerIdentities: SpeakerIdentities
  /// The sessions that the speakers report in their ConfigurationStates, followed by the BGPSessionState objects.
  var bgpSessionStates: ReadResult<[BGPSessionState]>
  /// The webhooks that the API server cannot call. Empty if webhooks were not checked.
  package var unavailableWebhooks: [UnavailableWebhook] = []
  /// The namespaces that MetalLB's cluster-scoped objects refer to, keyed by kind and name. Empty if not looked up.
  package var sharedObjectNamespaces: [String: Set<String>] = [:]
  /// The comparison of the installation with its manifest, or nil if none was made.
  package var drift: InstallationDrift?
  /// The ServiceAccounts in MetalLB's namespace. Empty if they were not looked up or cannot be read.
  package var serviceAccounts: [ServiceAccount] = []
  /// The kube-proxy Pods. Empty if there are none or they cannot be read.
  var kubeProxyPods: [Pod] = []
  /// The `FailedCreate` events in MetalLB's namespace, which report rejected Pods. Empty if they were not looked up.
  package var failedCreateEvents: [Event] = []
  /// Whether kube-proxy runs in IPVS mode without `strictARP`. In that configuration, every node replies to ARP
  /// requests for every Service address.
  package var isStrictARPMissing = false
  /// The state of the nodes according to a speaker, or nil if no speaker has reported it. Without it, predictions are
  /// unverified.
  package var reportedNodes: [SpeakerResponse.Node]?
  /// The nodes that Kubernetes still reports as ready, but whose speaker responds neither to the other speakers nor to
  /// queries. Empty if the speakers were not queried.
  package var lostNodes: Set<String> = []
  /// The ranks of the nodes for the addresses that are shared with `localSharing`. Empty if they were not looked up.
  package var sharingRanks: [IPAddress: SharingRanks] = [:]
  /// The groups of Services that hold one election, by address. Empty if they were not looked up.
  package var sharingGroups: [IPAddress: SharingGroup] = [:]
  /// The results of test connections to pools that have no advertisement or are outside the nodes' subnets, keyed by
  /// the source of the pool.
  package var poolProbes: [ConfigurationObject: Reachability] = [:]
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
    self.configurationStates = configurationStates.filter { !$0.isReleased }
    // A released object still identifies the speaker that is shutting down.
    speakerIdentities = SpeakerIdentities(
      pods: pods ?? [], states: configurationStates.isUnreadable ? nil : configurationStates.items)
    let reported = self.configurationStates.items.flatMap(\.bgpSessions).map {
      BGPSessionState(metadata: ObjectMeta(), status: $0)
    }
    self.bgpSessionStates =
      reported.isEmpty ? bgpSessionStates : .found(reported + bgpSessionStates.items)
    self.now = now
    if areSpeakersDisabled { self.components?.expectNoSpeakers() }
    indexSpeakers()
  }

  /// The valid part of the configuration.
  package var configuration: ValidatedConfiguration { assessment.configuration }

  /// Whether MetalLB only assigns addresses, and other software announces them.
  package var areSpeakersDisabled: Bool { metalLB?.spec?.extensions?.speakers == .disabled }

  /// The configuration errors. Dangling references are omitted if Communities or BFDProfiles could not be read.
  package var configurationProblems: [ConfigurationProblem] {
    assessment.problems.filter { problem in
      !problem.error.isMissingReference || canRead(Community.resource, BFDProfile.resource)
    }
  }

  /// The configuration errors of BGPPeers.
  package var invalidPeers: [ConfigurationProblem] {
    configurationProblems.filter { $0.object.reference.kind == BGPPeer.resource.kind }
  }

  /// Returns whether all objects of the kinds are known, including those from other sources of configuration.
  package func canRead(_ kinds: ResourceKind...) -> Bool { unreadableInputs(of: kinds).isEmpty }

  /// The other kinds that can define objects of a kind, or without which such objects are excluded as invalid.
  private static let additionalInputs: [ResourceKind: [ResourceKind]] = [
    IPAddressPool.resource: [AddressPool.resource, ConfigMap.resource],
    L2Advertisement.resource: [AddressPool.resource, ConfigMap.resource],
    BGPAdvertisement.resource: [AddressPool.resource, ConfigMap.resource, Community.resource],
    BGPPeer.resource: [ConfigMap.resource, BFDProfile.resource],
    BFDProfile.resource: [ConfigMap.resource],
    Community.resource: [ConfigMap.resource],
  ]

  /// Returns the unreadable kinds among `kinds` and their additional inputs.
  func unreadableInputs(of kinds: [ResourceKind]) -> [ResourceKind] {
    guard !unreadableKinds.isEmpty else { return [] }
    var seen: Set<ResourceKind> = []
    let inputs = kinds + kinds.flatMap { Self.additionalInputs[$0, default: []] }
    return inputs.filter { unreadableKinds.contains($0) && seen.insert($0).inserted }
  }

  /// Explains why some kinds could not be read: the user lacks RBAC permissions, or a request failed.
  package func readFailureMessage(_ objects: String, _ kinds: ResourceKind...) -> String {
    readFailureMessage(objects, kinds)
  }

  /// Explains why the kinds in a list could not be read.
  package func readFailureMessage(_ objects: String, _ kinds: [ResourceKind]) -> String {
    let inputs = kinds + unreadableInputs(of: kinds)
    let reason = inputs.compactMap { failedKinds[$0] }.first
    return (reason.map(ReadFailureReason.failed) ?? .forbidden).message(objects)
  }

  /// Verifies that the given kinds were readable, so that a plan does not treat unreadable objects as absent.
  ///
  /// - Throws: ``InspectionError`` if any of the kinds could not be read.
  package func requireReadable(_ kinds: ResourceKind...) throws(InspectionError) {
    let unreadable = unreadableInputs(of: kinds)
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

  /// Whether all pools can be read. Otherwise, an address outside the known pools cannot be evaluated.
  package var canReadPools: Bool { canRead(IPAddressPool.resource) }

  /// The load balancer class that this installation handles. It is empty if the installation handles Services without a
  /// class, and nil if it is unknown.
  package var loadBalancerClass: String? {
    components?.loadBalancerClass ?? metalLB.map { $0.spec?.loadBalancerClass ?? "" }
  }

  /// Whether the Pods in MetalLB's namespace could be read.
  package var canReadPods: Bool { pods != nil }

  /// Whether the states of the BGP sessions could be read.
  package var canReadSessions: Bool { !bgpSessionStates.isUnreadable }

  /// Replaces the Pods in MetalLB's namespace.
  package mutating func setPods(_ pods: [Pod]) { self.pods = pods }

  /// Replaces the Pods from which ``nodesWithoutReadyProxy`` is derived.
  package mutating func setKubeProxyPods(_ pods: [Pod]) { kubeProxyPods = pods }

  private mutating func indexSpeakers() {
    speakers = pods?.filter { $0.component == .speaker && !$0.isLeftover(now: now) }
    let entries = (speakers ?? []).compactMap { pod in pod.daemonNode.map { ($0, pod) } }
    speakersByNode = Dictionary(entries) {
      $0.metadata.creationMicroseconds < $1.metadata.creationMicroseconds ? $1 : $0
    }
  }

  /// The nodes, sorted by name. Empty if they cannot be read.
  package var knownNodes: [Node] { (nodes ?? []).sortedByName() }

  /// Whether all workloads are readable and none of them belongs to MetalLB. Pools remain after an uninstallation.
  package var isUninstalled: Bool { components.map { $0.isComplete && $0.all.isEmpty } ?? false }

  /// The workloads. Empty if they cannot be read.
  package var workloads: [InstalledComponents.Component] { components?.all ?? [] }

  /// Returns the name of a component's workload, or its default name if the workload is unknown.
  package func workloadName(of component: MetalLBComponent) -> String {
    components?[component]?.objectName ?? component.rawValue
  }

  /// The speakers' gossip port.
  package var gossipPort: String { components?.gossipPort ?? "7946" }

  /// The distribution that the speakers belong to, or nil if it is unknown. During a migration, it is this project.
  package var distribution: Distribution? {
    if speakerIdentities.hasOwnSpeakers { return .swift }
    return speakerIdentities.upstreamNodes.isEmpty ? nil : .upstream
  }

  /// The nodes whose speaker is alive according to the API server, except for the ``lostNodes``.
  package var liveSpeakerNodes: Set<String> {
    SpeakerMembership.members(nodes: nodes ?? [], speakers: speakers).subtracting(lostNodes)
  }

  /// The speakers' view of the cluster. Without ``reportedNodes``, it is an estimate that assumes that every node has
  /// the required interfaces.
  package var view: ClusterView {
    let states = (nodes ?? []).map { ($0.metadata.name, NodeState($0)) }
    let usesExtensions = components?[.speaker] != nil && speakerIdentities.upstreamNodes.isEmpty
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
    Layer2Policy(node: "", exemptNodes: components?.exemptNodes ?? .noNodes)
  }

  /// The newest speaker Pod on a node.
  package func speaker(on node: String) -> Pod? { speakersByNode[node] }
}
