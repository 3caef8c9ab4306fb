import ClusterConfiguration
import CompactCollections
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Timekeeping

/// The informers for all objects that the leader reads.
struct ControllerInformers: Sendable {
  let services: Informer<KubernetesAPI.Service>
  let configuration: ConfigurationInformers
  /// The AddressPools. Their addresses are read from the ConfigMap, but their status shows the address counts.
  let addressPools: Informer<AddressPool>
  let controllerState: Informer<ConfigurationState>
  let cluster: ClusterAddressInformers
  /// The ConfigMap that stores the `RetainedAddresses` entries.
  let retainedAddresses: Informer<ConfigMap>
  /// The ServiceL2Statuses, in which speakers report address owners and conflicts.
  let layer2Statuses: Informer<ServiceL2Status>
  /// The informer for the memberlist Secret (without its data), or `nil` if no Secret name is configured.
  let memberlistSecret: Informer<Secret>?

  /// - Parameter hasUpstreamRules: Returns whether the controller runs with upstream's RBAC rules.
  init(
    client: APIClient, options: ControllerOptions, time: TimeSource, logger: Logger,
    hasUpstreamRules: @escaping @Sendable () -> Bool = { false }
  ) {
    /// Returns an optional informer for a single object in MetalLB's namespace.
    func informer<R>(named name: String, transform: (@Sendable (inout R) -> Void)? = nil)
      -> Informer<R>
    {
      Informer(
        client: client, namespace: options.namespace, fieldSelector: "metadata.name=\(name)",
        isOptional: true, time: time, logger: logger, transform: transform)
    }
    let urgent = ListPolicy(isCompressed: true, isUrgent: true)
    services = Informer(client: client, listPolicy: urgent, time: time, logger: logger) {
      $0.dropUnusedFields()
    }
    var informerOptions = ConfigurationInformers.Options()
    informerOptions.watchesNamespaces = true
    informerOptions.hasUpstreamControllerRules = hasUpstreamRules
    // A BGPPeer is not ready without its Secret. With frr-k8s, the Secret can be in another namespace.
    informerOptions.watchesSecrets =
      ConfigurationSources.Backend(nil, bgpType: options.bgpType) != .frrK8s
    configuration = ConfigurationInformers(
      client: client, namespace: options.namespace, configMapName: options.configMapName,
      options: informerOptions, time: time, logger: logger)
    addressPools = Informer(
      client: client, namespace: options.namespace, isOptional: true, time: time, logger: logger)
    controllerState = informer(named: ConfigurationStateWriter.Component.controller.name)
    cluster = ClusterAddressInformers(client: client, options: options, time: time, logger: logger)
    retainedAddresses = informer(named: RetainedAddresses.configMapName)
    layer2Statuses = Informer(
      client: client, namespace: options.namespace, isOptional: true, time: time, logger: logger
    ) { $0.dropUnusedFields() }
    let secretName = options.memberlistSecretName
    memberlistSecret = secretName.isEmpty ? nil : informer(named: secretName) { $0.data = nil }
  }

  var allInformers: [any AnyInformer] { otherInputs + configuration.allInformers }

  /// The informers for everything but the configuration.
  var otherInputs: [any AnyInformer] {
    var all: [any AnyInformer] = [
      services, controllerState, retainedAddresses, layer2Statuses, addressPools,
    ]
    if let memberlistSecret { all.append(memberlistSecret) }
    return all + cluster.allInformers
  }

  /// A warning for each undecodable object outside the configuration, and for each rejected kind that affects the
  /// addresses of Services.
  var unreadableInputWarnings: [ConfigurationWarning] {
    var essentialKinds = [services.kind]
    if !configuration.isDeniedByUpstreamRules(retainedAddresses) {
      essentialKinds.append(retainedAddresses.kind)
    }
    if !configuration.isDeniedByUpstreamRules(addressPools) {
      essentialKinds.append(addressPools.kind)
    }
    return otherInputs.flatMap(\.readFailures).compactMap { UnreadableSource($0) }
      .filter { $0.metadata != nil || essentialKinds.contains($0.kind) }
      .map { ConfigurationWarning(object: $0.object, reason: .unreadableInput, "\($0.error)") }
  }

  /// Creates the tracker that assembles the configuration from the caches.
  func makeTracker(options: ControllerOptions, time: TimeSource) -> ConfigurationTracker {
    let backend = ConfigurationSources.Backend(nil, bgpType: options.bgpType)
    return ConfigurationTracker(time: time) {
      let nodeLabels = cluster.nodes.store.list().ifComplete?.map(\.metadata.labels)
      var sources = configuration.sources(nodes: nodeLabels, backend: backend)
      sources.occupiedAddresses = occupiedAddresses
      sources.areSpeakersDisabled = options.areSpeakersDisabled
      sources.hasUnrenderedAddressPools = sources.legacy == nil && mayHaveAddressPoolsToRender
      return sources
    }
  }

  private var mayHaveAddressPoolsToRender: Bool {
    let pools = addressPools.store.list()
    let mayBeIncomplete = pools.gap != nil && !configuration.isDeniedByUpstreamRules(addressPools)
    return mayBeIncomplete || pools.partial.contains(where: \.awaitsRendering)
  }

  /// The addresses that the cluster itself is known to use. An address that is missing here costs no Service its own.
  private var occupiedAddresses: OccupiedAddresses {
    OccupiedAddresses(
      cluster.nodes.store.list().partial, services: services.store.snapshot().partial.values,
      serviceCIDRs: cluster.serviceCIDRs.store.list().partial,
      apiServerSlices: cluster.apiServerSlices.store.list().partial,
      egressIPs: cluster.egressIPs.store.list().partial,
      infrastructures: cluster.infrastructures.store.list().partial,
      speakerStates: cluster.speakerStates.store.list().partial)
  }
}

extension AddressPool {
  /// Whether the pool belongs in the operator's ConfigMap. It does not if another application owns that ConfigMap.
  var awaitsRendering: Bool {
    !(status?.conditions ?? []).contains { $0.reason == ReadinessReason.configMapNotOwned.rawValue }
  }
}

extension ServiceL2Status {
  /// Drops unused fields to save memory. The Service name, the address owners and the conflicts found before the first
  /// announcement are kept.
  fileprivate mutating func dropUnusedFields() {
    metadata.annotations = [:]
    metadata.ownerReferences = []
    let conflicts = status?.extensions?.conflicts?.filter { !$0.announced } ?? []
    status?.interfaces = nil
    status?.extensions?.conflicts = conflicts.isEmpty ? nil : conflicts
  }

  /// The Service that this status describes.
  var announcedService: NamespacedName? {
    guard let name = status?.serviceName, let namespace = status?.serviceNamespace else {
      return nil
    }
    return NamespacedName(namespace: namespace, name: name)
  }
}

extension KubernetesAPI.Service {
  /// Drops unused fields. The metadata (except for long annotations) and the status are kept because they are written
  /// back. The spec can be trimmed because a status write does not change it.
  mutating func dropUnusedFields() {
    metadata.dropLongAnnotations()
    guard let full = spec else { return }
    var spec = Spec(type: full.type)
    if full.type == .loadBalancer {
      spec.selector = full.externalTrafficPolicy == .local ? full.selector : nil
      spec.ports = full.ports?.map { Port(protocol: $0.protocol, port: $0.port) }
      spec.clusterIP = full.clusterIP
      spec.ipFamilyPolicy = full.ipFamilyPolicy
      spec.ipFamilies = full.ipFamilies
      spec.loadBalancerIP = full.loadBalancerIP
      spec.externalTrafficPolicy = full.externalTrafficPolicy
    }
    spec.clusterIPs = full.clusterIPs
    spec.externalIPs = full.externalIPs
    spec.loadBalancerClass = full.loadBalancerClass
    self.spec = spec
  }
}
