import Announcement
import ClusterConfiguration
import CompactCollections
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import NodeRules
import ServiceLifecycle
import Synchronization
import Timekeeping

/// The informers for all objects that a speaker reads. Cached objects keep only the fields that the speaker uses.
struct SpeakerInformers: Sendable {
  /// The name of the index that looks up EndpointSlices by their Service's `namespace/name`.
  static let serviceIndex = "service"
  /// The relist jitter per node. The maximum jitter is this value times the number of nodes, which keeps the
  /// combined rate of all speakers at about 200 list requests per second for each kind.
  private static let relistJitterPerNode = Duration.milliseconds(5)

  /// Watches LoadBalancer Services, or all Services if host rules are enabled or the API server is older than 1.31.
  let services: Informer<CachedService>
  /// Watches at least the EndpointSlices of LoadBalancer Services. See ``EndpointSliceFilter``.
  let endpointSlices: Informer<CachedEndpointSlice>
  let nodes: Informer<Node>
  /// The speakers' Pods, or nil if every Node is assumed to run a speaker.
  let speakerPods: SpeakerPodTracker?
  let configuration: ConfigurationInformers
  /// This speaker's own `ConfigurationState`.
  let configurationStates: Informer<ConfigurationState>
  /// The class of Services to handle, or nil for Services without a class.
  let handledLoadBalancerClass: String?
  private let time: TimeSource
  private let sliceFilter: EndpointSliceFilter
  private let sliceFilterChosen = Latch()

  init(
    client: APIClient, options: SpeakerOptions, time: TimeSource, logger: Logger
  ) {
    self.time = time
    let namespace = options.namespace
    handledLoadBalancerClass = options.handledClass
    let counts = ObjectCounts()
    let streamed = ListPolicy(isUrgent: true) {
      Self.relistJitterPerNode * counts.nodes.load(ordering: .relaxed)
    }
    let compressed = ListPolicy(isCompressed: true, relistJitter: streamed.relistJitter)
    // On a shared connection, megabytes of the two streamed lists would be buffered while they are decoded.
    let streamingClient = client.withConnections(.dedicated)
    services = Informer(
      client: streamingClient,
      listPolicy: streamed, time: time, logger: logger
    ) { [options, sliceFilterChosen] service in
      if !options.hasICMPReplies { service.dropFieldsForPing() }
      // If there are too many LoadBalancer Services to name in a label selector, EndpointSlices are not filtered.
      // The EndpointSlice informer can then start before the Service list is complete.
      if service.info.isLoadBalancer,
        counts.decodedLoadBalancers.add(1, ordering: .relaxed).newValue == EndpointSliceWatchPolicy
          .nameLimit + 1
      {
        sliceFilterChosen.open()
      }
    }
    // Host rules also cover the external IPs of other Services.
    if !options.hasICMPReplies { services.setFilter(.fields("spec.type=LoadBalancer")) }
    endpointSlices = Informer(
      client: streamingClient,
      indexes: [StoreIndex(name: Self.serviceIndex) { $0.service.map { ["\($0)"] } ?? [] }],
      startsAfter: sliceFilterChosen, listPolicy: streamed, time: time, logger: logger)
    sliceFilter = EndpointSliceFilter(
      services: services, slices: endpointSlices, filterChosen: sliceFilterChosen, client: client,
      time: time)
    nodes = Informer(client: client, listPolicy: compressed, time: time, logger: logger) {
      $0.dropUnusedFields(isLocal: $0.metadata.name == options.nodeName)
    }
    nodes.onChange { [store = nodes.store] _ in
      counts.nodes.store(store.snapshot().partial.count, ordering: .relaxed)
    }
    // With gossip, Pods are needed only to find peer addresses, so the polling interval matches upstream's.
    // Without gossip, Pods and Nodes determine which speakers are alive.
    speakerPods =
      options.speakerLabels.isEmpty
      ? nil
      : SpeakerPodTracker(
        client: client, namespace: namespace, labelSelector: options.speakerLabels,
        pollInterval: options.gossip == nil ? .seconds(10) : .seconds(60), listPolicy: compressed,
        time: time, logger: logger)
    var informerOptions = ConfigurationInformers.Options()
    informerOptions.requiresAdvertisements = true
    // Secrets hold the BGP session passwords.
    informerOptions.watchesSecrets = !options.frr.passesSecretsThrough
    informerOptions.watchesFRRExtras = options.bgpType != .native
    configuration = ConfigurationInformers(
      client: client, namespace: namespace, configMapName: options.configMapName,
      options: informerOptions,
      time: time, logger: logger)
    configurationStates = Informer(
      client: client, namespace: namespace,
      fieldSelector: "metadata.name=\(options.configurationStateName.name)",
      isOptional: true, time: time, logger: logger)
  }

  var backgroundServices: [any ServiceLifecycle.Service] {
    [services, endpointSlices, sliceFilter, nodes, configurationStates]
      + configuration.allInformers
      + (speakerPods.map { [$0] } ?? [])
  }

  /// Waits for the initial sync of the informers needed for announcement decisions. The wait for the BGP
  /// configuration is limited, because layer 2 does not need it.
  func waitForSync() async throws {
    try await services.waitForSync()

    try await sliceFilterChosen.wait()
    try await endpointSlices.waitForSync()
    try await nodes.waitForSync()
    try await speakerPods?.waitForSync()
    try await configuration.waitForSync()
    _ = try await time.withTimeout(Manager.optionalSyncTimeout) { [configuration] in
      for informer in configuration.bgpInformers { try await informer.waitForSync() }
    }
  }
}

/// Counters that the informers' closures share.
private final class ObjectCounts: Sendable {
  let nodes = Atomic(0)
  /// The number of decoded LoadBalancer Services, including updates.
  let decodedLoadBalancers = Atomic(0)
}

extension SpeakerInformers {
  func node(named name: String) -> Node? { nodes.store.nodeOrStandIn(named: name) }

  /// All Nodes, with stand-ins for those that have never been decodable.
  var allNodes: [Node] {
    nodes.store.list().partial + nodes.store.unknownObjects.compactMap(Node.init(standingInFor:))
  }

  /// Whether a pass over all Services and Nodes can take milliseconds. In a smaller cluster, waking another thread for
  /// it would cost more than the pass.
  var isClusterLarge: Bool {
    services.store.snapshot().partial.count + nodes.store.snapshot().partial.count > 100
  }

  /// The Services that have been decodable. A speaker has nothing to announce for the others.
  var readableServices: [NamespacedName] { services.store.keys().partial }

  /// The Services with an EndpointSlice that has never been decodable.
  var servicesWithUnknownEndpoints: Set<NamespacedName> {
    Set(
      endpointSlices.store.unknownObjects.compactMap { slice in
        slice.metadata.labels[EndpointSlice.serviceNameLabel].map {
          NamespacedName(namespace: slice.key.namespace, name: $0)
        }
      })
  }

  /// Returns the EndpointSlices of a Service that have been decodable.
  func slices(of key: NamespacedName) -> [CachedEndpointSlice] {
    endpointSlices.store.list(index: Self.serviceIndex, key: "\(key)").partial
  }

  func objects(of key: NamespacedName) -> ServiceObjects? {
    services.store.lookup(key).ifPresent?.objects(with: slices(of: key))
  }

  /// Returns the endpoints of a Service. If only an undecodable EndpointSlice can have any, the Service keeps the
  /// `previous` ones, so that it is not withdrawn.
  func endpoints(of key: NamespacedName, previous: () -> UsableEndpoints) -> UsableEndpoints {
    let readable = UsableEndpoints(merging: slices(of: key).map(\.endpoints))
    guard !readable.hasAny, servicesWithUnknownEndpoints.contains(key) else { return readable }
    var assumed = previous()
    assumed.hasAny = true
    return assumed
  }
}

extension Node {
  fileprivate mutating func dropUnusedFields(isLocal: Bool) {
    metadata.annotations = metadata.annotations.filter {
      isLocal && $0.key == OVNGateway.annotation
    }
    var keptSpec = Spec()
    keptSpec.unschedulable = spec?.unschedulable
    keptSpec.taints = spec?.taints?.filter { $0.key == DrainTrigger.outOfServiceTaint }
    spec = keptSpec
    var kept = Status()
    // Keep internal and external IPs, because either kind can identify the node as the sender of a frame.
    kept.addresses = status?.addresses?.filter {
      $0.type == .internalIP || $0.type == .externalIP
    }
    kept.conditions = status?.conditions?
      .filter { NodeState.relevantConditions.contains($0.type) }
      .map { condition in
        var kept = NodeCondition(type: condition.type, status: condition.status)
        if condition.reportsShutdown { kept.message = condition.message }
        return kept
      }
    status = kept
  }
}
