package import ClusterConfiguration
package import ControllerRuntime
package import KubernetesAPI
package import KubernetesClient
import LegacyConfiguration
package import Logging
import MetalLBAPI
package import Timekeeping

/// Watches every object that configures MetalLB, and combines them into the
/// `ConfigurationSources` of the controller or a speaker.
package struct ConfigurationInformers: Sendable {
  /// Selects the additional kinds to watch, which only some components need.
  package struct Options: Sendable {
    /// Whether to always watch Namespaces. If false, the watch starts when a pool combines `announceForClasses` with
    /// namespace selectors.
    package var watchesNamespaces = false
    /// Whether to read the Secrets in MetalLB's namespace, which contain BGP passwords.
    package var watchesSecrets = false
    /// Whether advertisements are required. Speakers must wait for them, but the controller needs them only for
    /// warnings.
    package var requiresAdvertisements = false
    /// Whether to read ``ConfigurationInformers/frrExtras``.
    package var watchesFRRExtras = false
    /// Returns whether the component runs with the RBAC rules of upstream's controller, which may permit neither reading
    /// ConfigMaps nor watching BGPPeers. If so, a denial for these kinds is not an error.
    package var hasUpstreamControllerRules: @Sendable () -> Bool = { false }

    package init() {}
  }

  /// The name of the ConfigMap that holds user-supplied lines for FRR's configuration.
  package static let frrExtrasName = "bgpextras"

  package let customResources: CustomResourceInformers
  /// Watches all ConfigMaps in the namespace. Their data is cached only if it may contain configuration.
  private let configMaps: Informer<ConfigMap>
  private let configMapName: String
  private let namespaces: Informer<Namespace>
  private let secrets: Informer<Secret>?
  private let namespace: String
  private let options: Options

  /// - Parameter namespace: MetalLB's namespace.
  package init(
    client: APIClient, namespace: String, configMapName: String, options: Options = Options(),
    time: TimeSource, logger: Logger
  ) {
    self.namespace = namespace
    self.options = options
    self.configMapName = configMapName
    // Pools are always required, so that a failed request is never mistaken for an empty list.
    var required: Set = [IPAddressPool.resource]
    if options.requiresAdvertisements { required.insert(L2Advertisement.resource) }
    customResources = CustomResourceInformers(
      client: client, namespace: namespace, required: required, time: time, logger: logger)
    configMaps = Informer(
      client: client, namespace: namespace,
      fieldSelector: "metadata.name!=\(RetainedAddresses.configMapName)", isOptional: true,
      time: time,
      logger: logger
    ) { configMap in
      let isRelevant =
        configMap.metadata.name == configMapName || configMap.isFromLegacyChart
        || options.watchesFRRExtras && configMap.metadata.name == Self.frrExtrasName
      if !isRelevant { configMap.data = nil }
    }
    let needsNamespaces = Latch()
    if options.watchesNamespaces { needsNamespaces.open() }
    customResources.ipAddressPools.onChange { change in
      guard let spec = change.new?.spec, spec.extensions?.announceForClasses?.isEmpty == false,
        spec.serviceAllocation?.namespaceSelectors?.isEmpty == false
      else { return }
      needsNamespaces.open()
    }
    namespaces = Informer(client: client, startsAfter: needsNamespaces, time: time, logger: logger)
    {
      $0.metadata.annotations = [:]
    }
    secrets =
      options.watchesSecrets
      ? Informer(
        client: client, namespace: namespace, isOptional: true, time: time, logger: logger
      ) { secret in
        secret.metadata.annotations = [:]
        secret.data = secret.data?.filter { $0.key == "password" }
      } : nil
  }

  package var allInformers: [any AnyInformer] {
    let optional: [(any AnyInformer)?] = [namespaces, secrets]
    return customResources.informers + optional.compactMap(\.self) + [configMaps]
  }

  /// The informers that only BGP needs. Address assignment and layer 2 do not depend on them.
  package var bgpInformers: [any AnyInformer] {
    allInformers.filter { Self.bgpKinds.contains($0.kind) }
  }

  private static let bgpKinds: Set = [
    BGPPeer.resource, BGPAdvertisement.resource, BFDProfile.resource, Community.resource,
    Secret.resource,
  ]

  private var unsyncedKinds: Set<ResourceKind> {
    Set(bgpInformers.filter { !$0.hasSynced }.map(\.kind))
  }

  /// The kinds that the BGP configuration needs, but that have not been read yet.
  package var awaitedKinds: Set<ResourceKind> {
    let unsynced = unsyncedKinds
    guard !unsynced.isEmpty else { return [] }
    var sources = ConfigurationSources()
    customResources.populate(&sources)
    var needed = [BGPPeer.resource, BGPAdvertisement.resource]
    needed += sources.knownPeers.flatMap(\.referencedKinds)
    needed += sources.bgpAdvertisements.flatMap(\.referencedKinds)
    if legacyConfigMap != nil {
      needed += [BFDProfile.resource, Community.resource]
    }
    return unsynced.intersection(needed)
  }

  private var legacyConfigMap: ConfigMap? {
    configMaps.store.list().partial.legacyConfiguration(named: configMapName)
  }

  /// Returns whether the API server denies access to a kind, and upstream's RBAC rules explain the denial.
  package func isDeniedByUpstreamRules(_ informer: Informer<some KubernetesResource>) -> Bool {
    informer.store.availability.rejection?.isForbidden == true
      && options.hasUpstreamControllerRules()
  }

  /// Waits until every informer has synced, except for the ``bgpInformers``.
  package func waitForSync() async throws {
    for informer in allInformers where !Self.bgpKinds.contains(informer.kind) {
      try await informer.waitForSync()
    }
  }

  /// Returns whether the caches that define the pools match the API server.
  package func arePoolsUpToDate() async throws -> Bool {
    guard try await customResources.ipAddressPools.isUpToDate(comparing: \.spec),
      try await namespaces.isUpToDate(comparing: \.metadata.labels)
    else { return false }
    do {
      return try await configMaps.isUpToDate(comparing: \.data)
    } catch let error as KubernetesError where error.isForbidden {
      // With upstream's RBAC rules, the ConfigMap is not a source of pools.
      return isDeniedByUpstreamRules(configMaps) && configMaps.store.keys().partial.isEmpty
    }
  }

  /// A watch that waits for the sources to sync and fires on every relevant change.
  package var watch: Watch<Void> {
    Watch(
      waitForSync: { try await waitForSync() }, subscribe: { enqueue in onChange { enqueue(()) } })
  }

  /// Calls the handler after each relevant change to the sources or their readability. Status updates are ignored.
  package func onChange(_ handler: @escaping @Sendable () -> Void) {
    customResources.onSpecChange(handler)
    configMaps.onChange { change in
      // Other ConfigMaps, such as leader election locks, may change constantly.
      if change.old?.data != nil || change.new?.data != nil || change.key.name == configMapName {
        handler()
      }
    }
    configMaps.onReadabilityChange(handler)
    secrets?.onChange { _ in handler() }
    secrets?.onReadabilityChange(handler)
    namespaces.onReadabilityChange(handler)
    namespaces.onChange { change in
      // Ignore Namespace updates that leave the labels unchanged.
      if change.old?.metadata.labels != change.new?.metadata.labels { handler() }
    }
  }

  /// The user-supplied lines to add to FRR's configuration. If they are unreadable, ``sources(nodes:backend:)`` reports it.
  package var frrExtras: String {
    let name = NamespacedName(namespace: namespace, name: Self.frrExtrasName)
    return configMaps.store.lookup(name).ifPresent?.data?["extras"] ?? ""
  }

  /// Returns the current sources from the caches, without the objects that refer to one of the ``awaitedKinds``.
  ///
  /// - Parameter nodes: The labels of all nodes, if known.
  package func sources(
    nodes: [[String: String]]? = nil, backend: ConfigurationSources.Backend = .native
  ) -> ConfigurationSources {
    let unsynced = unsyncedKinds
    // Read the failures first. If an informer recovers in between, objects are then not missing without a cause.
    var unreadable = unreadableConfigMaps + namespaces.store.unreadableSources
    unreadable += secrets?.store.unreadableSources ?? []
    var sources = ConfigurationSources(
      legacy: legacyConfigMap, namespaces: namespaces.store.list().partial,
      secrets: secrets.map { informer in
        Dictionary(informer.store.list().partial.map { ($0.metadata.name, $0) }) { first, _ in first
        }
      }, nodes: nodes, backend: backend)
    customResources.populate(&sources)
    if options.hasUpstreamControllerRules() {
      sources.unreadable.removeAll { $0.kind == BGPPeer.resource && $0.metadata == nil }
    }
    sources.unreadable += unreadable
    sources.bgpPeers?.removeAll { !unsynced.isDisjoint(with: $0.referencedKinds) }
    sources.bgpAdvertisements.removeAll { !unsynced.isDisjoint(with: $0.referencedKinds) }
    return sources
  }

  /// The unreadable ConfigMaps that may contain configuration.
  private var unreadableConfigMaps: [UnreadableSource] {
    configMaps.store.unreadableSources.filter { source in
      guard let metadata = source.metadata else { return !isDeniedByUpstreamRules(configMaps) }
      return metadata.name == configMapName || ConfigMap(metadata: metadata).hasLegacyChartMetadata
        || options.watchesFRRExtras && metadata.name == Self.frrExtrasName
    }
  }
}

extension BGPPeer {
  fileprivate var referencedKinds: [ResourceKind] {
    var kinds: [ResourceKind] = []
    if spec.passwordSecret?.name?.isEmpty == false { kinds.append(Secret.resource) }
    if spec.bfdProfile?.isEmpty == false { kinds.append(BFDProfile.resource) }
    return kinds
  }
}

extension BGPAdvertisement {
  /// Even a literal value can be the name of a community.
  fileprivate var referencedKinds: [ResourceKind] {
    spec?.communities?.isEmpty == false ? [Community.resource] : []
  }
}
