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

  init(
    client: APIClient, options: ControllerOptions, time: TimeSource, logger: Logger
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

  var allInformers: [any AnyInformer] {
    var all: [any AnyInformer] = [
      services, controllerState, retainedAddresses, layer2Statuses, addressPools,
    ]
    if let memberlistSecret { all.append(memberlistSecret) }
    return all + cluster.allInformers + configuration.allInformers
  }

  /// Creates the tracker that assembles the configuration from the caches.
  func makeTracker(options: ControllerOptions, time: TimeSource) -> ConfigurationTracker {
    let backend = ConfigurationSources.Backend(nil, bgpType: options.bgpType)
    return ConfigurationTracker(
      time: time,
      retainedAddresses: { RetainedAddresses.entries(of: retainedAddresses.store.values.first) },
      sources: {
        var sources = configuration.sources(nodes: nodeLabels, backend: backend)
        sources.occupiedAddresses = occupiedAddresses
        sources.areSpeakersDisabled = options.areSpeakersDisabled
        let mayHaveAddressPools =
          !addressPools.hasSynced || addressPools.store.values.contains(where: \.awaitsRendering)
        sources.hasUnrenderedAddressPools = sources.legacy == nil && mayHaveAddressPools
        return sources
      })
  }

  /// The addresses that the cluster itself uses. Resources that the controller has no permission to read are skipped.
  private var occupiedAddresses: OccupiedAddresses {
    let nodes = cluster.nodes.unavailableError == nil ? cluster.nodes.store.values : []
    return OccupiedAddresses(
      nodes, services: services.store.snapshot.values,
      serviceCIDRs: cluster.serviceCIDRs.store.values,
      apiServerSlices: cluster.apiServerSlices.store.values,
      egressIPs: cluster.egressIPs.store.values,
      infrastructures: cluster.infrastructures.store.values,
      speakerStates: cluster.speakerStates.store.values)
  }

  /// The labels of each node, or `nil` if the Node cache has not synced or Nodes cannot be read.
  private var nodeLabels: [[String: String]]? {
    guard cluster.nodes.hasSynced, cluster.nodes.unavailableError == nil else { return nil }
    return cluster.nodes.store.values.map(\.metadata.labels)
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
