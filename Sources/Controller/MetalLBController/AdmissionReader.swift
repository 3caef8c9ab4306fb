import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import LegacyConfiguration
import Logging
import MetalLBAPI
import Timekeeping

/// Reads the objects against which the webhooks check a change.
///
/// The kinds with which the changed object can conflict are read from the API server, because an informer could miss an
/// object that the same `kubectl apply` has just stored. That takes at most five requests. All other kinds come from
/// informers, and are left out if they are unavailable.
struct AdmissionReader: Sendable {
  /// The timeout for reading a resource type that is not cached.
  private let timeout: Duration
  private let client: APIClient
  private let options: ControllerOptions
  private let cluster: ClusterAddressInformers
  private let addressPools: Informer<AddressPool>
  private let l2Advertisements: Informer<L2Advertisement>
  private let bgpAdvertisements: Informer<BGPAdvertisement>
  private let bgpPeers: Informer<BGPPeer>
  private let bfdProfiles: Informer<BFDProfile>
  private let communities: Informer<Community>
  private let metalLBs: Informer<MetalLB>
  private let speakers: Informer<DaemonSet>
  private let namespaces: Informer<Namespace>
  private let services: Informer<Service>

  init(client: APIClient, options: ControllerOptions, timeout: Duration, logger: Logger) {
    func informer<R>(named name: String? = nil) -> Informer<R> {
      Informer(
        client: client, namespace: options.namespace,
        fieldSelector: name.map { "metadata.name=\($0)" }, isOptional: true, logger: logger)
    }
    self.client = client.withTimeout(ConfigurationWebhooks.requestTimeout)
    self.options = options
    self.timeout = timeout
    cluster = ClusterAddressInformers(
      client: client, options: options, time: .system, logger: logger)
    addressPools = informer()
    l2Advertisements = informer()
    bgpAdvertisements = informer()
    bgpPeers = informer()
    bfdProfiles = informer()
    communities = informer()
    metalLBs = informer(named: MetalLB.singletonName)
    speakers = informer(named: "speaker")
    namespaces = Informer(client: client, isOptional: true, logger: logger) {
      $0.metadata.annotations = [:]
    }
    services = Informer(
      client: client, isOptional: true, listPolicy: ListPolicy(isCompressed: true), logger: logger
    ) { $0.dropUnusedFields() }
  }

  var allInformers: [any AnyInformer] {
    let own: [any AnyInformer] = [
      addressPools, l2Advertisements, bgpAdvertisements, bgpPeers, bfdProfiles, communities,
      metalLBs, speakers, namespaces, services,
    ]
    return own + cluster.allInformers
  }

  /// The kinds that are read from the API server, by the kind of the changed object. IPAddressPools and ConfigMaps are
  /// always read from there.
  private static let conflictingKinds: [ResourceKind: Set<ResourceKind>] = [
    IPAddressPool.resource: [
      AddressPool.resource, L2Advertisement.resource, BGPAdvertisement.resource,
    ],
    AddressPool.resource: [AddressPool.resource],
    ConfigMap.resource: [AddressPool.resource, BGPPeer.resource, BFDProfile.resource],
    L2Advertisement.resource: [L2Advertisement.resource],
    BGPAdvertisement.resource: [BGPAdvertisement.resource, BGPPeer.resource, Community.resource],
    BGPPeer.resource: [BGPPeer.resource, BFDProfile.resource, MetalLB.resource],
    BFDProfile.resource: [BFDProfile.resource, BGPPeer.resource, BGPAdvertisement.resource],
    Community.resource: [Community.resource, BGPAdvertisement.resource, AddressPool.resource],
  ]

  /// Returns the configuration before a change to an object of the given kind.
  ///
  /// - Throws: `KubernetesError` if a kind with which the object can conflict cannot be read. Missing and forbidden
  ///   kinds are treated as empty, except for IPAddressPools.
  func sources(beforeChangeTo kind: ResourceKind) async throws -> ConfigurationSources {
    // The reads are grouped, because the compile time of a function grows steeply with its number of `async let`s.
    async let settings = self.settings(beforeChangeTo: kind)
    async let announcing = poolsAndAdvertisements(beforeChangeTo: kind)
    async let peering = self.peering(beforeChangeTo: kind)
    async let addresses = clusterAddresses()
    var sources = try await settings
    (
      sources.ipAddressPools, sources.addressPools, sources.l2Advertisements,
      sources.bgpAdvertisements
    ) = try await announcing
    (sources.bgpPeers, sources.bfdProfiles, sources.communities) = try await peering
    (sources.nodes, sources.occupiedAddresses) = await addresses
    return sources
  }

  /// Returns the sources that come from ConfigMaps, the MetalLB resource and the speakers' DaemonSet.
  private func settings(beforeChangeTo kind: ResourceKind) async throws -> ConfigurationSources {
    async let listedConfigMaps = client.listConfigMaps(
      configuredName: options.configMapName, namespace: options.namespace)
    async let metalLBs = read(self.metalLBs, beforeChangeTo: kind)
    let runningType = await cached(speakers)?.first?.spec?.template.spec.bgpType ?? ""
    let configMaps = try await listedConfigMaps ?? []
    var sources = try await ConfigurationSources(
      configMaps: configMaps, configMapName: options.configMapName,
      metalLB: metalLBs?.first { $0.metadata.name == MetalLB.singletonName },
      bgpType: options.bgpType.isEmpty ? runningType : options.bgpType)
    sources.retainedAddresses = RetainedAddresses.entries(
      of: configMaps.first { $0.metadata.name == RetainedAddresses.configMapName })
    return sources
  }

  private func poolsAndAdvertisements(beforeChangeTo kind: ResourceKind) async throws -> (
    [IPAddressPool], [AddressPool], [L2Advertisement], [BGPAdvertisement]
  ) {
    async let pools = listDecodable(IPAddressPool.self)
    async let legacyPools = read(addressPools, beforeChangeTo: kind)
    async let layer2 = read(l2Advertisements, beforeChangeTo: kind)
    async let bgp = read(bgpAdvertisements, beforeChangeTo: kind)
    return try await (pools, legacyPools ?? [], layer2 ?? [], bgp ?? [])
  }

  private func peering(beforeChangeTo kind: ResourceKind) async throws -> (
    [BGPPeer]?, [BFDProfile], [Community]
  ) {
    async let peers = read(bgpPeers, beforeChangeTo: kind)
    async let profiles = read(bfdProfiles, beforeChangeTo: kind)
    async let communities = read(self.communities, beforeChangeTo: kind)
    return try await (peers, profiles ?? [], communities ?? [])
  }

  private func clusterAddresses() async -> (
    nodeLabels: [[String: String]]?, occupied: OccupiedAddresses
  ) {
    async let states = cached(cluster.speakerStates)
    async let serviceCIDRs = cached(cluster.serviceCIDRs)
    async let apiServerSlices = cached(cluster.apiServerSlices)
    async let egressIPs = cached(cluster.egressIPs)
    async let infrastructures = cached(cluster.infrastructures)
    let nodes = await cached(cluster.nodes)
    let occupied = await OccupiedAddresses(
      nodes ?? [], serviceCIDRs: serviceCIDRs ?? [], apiServerSlices: apiServerSlices ?? [],
      egressIPs: egressIPs ?? [], infrastructures: infrastructures ?? [],
      speakerStates: states ?? [])
    return (nodes?.map(\.metadata.labels), occupied)
  }

  /// Reads a kind from the API server if the changed object can conflict with it, and otherwise from its informer.
  private func read<R>(_ informer: Informer<R>, beforeChangeTo kind: ResourceKind) async throws
    -> [R]?
  {
    let canConflict = Self.conflictingKinds[kind, default: []].contains(R.resource)
    guard canConflict else { return await cached(informer) }
    do {
      return try await listDecodable(R.self)
    } catch let error as KubernetesError {
      let isKnownToBeMissing = error.isNotFound && informer.store.availability == .notInstalled
      if error.isForbidden || isKnownToBeMissing { return nil }
      guard await client.provesAbsence(error, of: R.resource) else { throw error }
      return nil
    }
  }

  /// Lists the objects in MetalLB's namespace. An undecodable object is skipped, because it would otherwise block every
  /// change, including its own repair. The controller resolves a conflict that goes unnoticed here.
  private func listDecodable<R: KubernetesResource>(_ type: R.Type) async throws -> [R] {
    try await client.listSeparately(type, namespace: options.namespace).objects
  }

  /// The objects that determine how a change affects Services.
  struct Tenants {
    var services: [Service]
    var namespaces: [Namespace]
    var loadBalancerClass: String
  }

  /// Returns `nil` if the Services or the Namespaces are unavailable.
  func tenants() async -> Tenants? {
    async let allServices = self.services.objects(readingWithin: timeout)
    async let allNamespaces = cached(self.namespaces)
    let metalLB = await cached(metalLBs)?.first
    guard let services = await allServices, let namespaces = await allNamespaces else { return nil }
    return Tenants(
      services: services, namespaces: namespaces,
      loadBalancerClass: metalLB?.spec?.loadBalancerClass ?? options.loadBalancerClass)
  }

  /// Returns the objects in the order of a list response, so that messages are stable.
  private func cached<R>(_ informer: Informer<R>) async -> [R]? {
    await informer.objects(readingWithin: timeout)?
      .sorted { $0.namespacedName < $1.namespacedName }
  }
}
