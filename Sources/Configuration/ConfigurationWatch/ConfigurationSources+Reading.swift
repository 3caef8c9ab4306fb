package import ClusterConfiguration
package import KubernetesAPI
package import KubernetesClient
import LegacyConfiguration
package import MetalLBAPI

extension ConfigurationSources {
  /// A handler for each kind or object that cannot be read. Unless it throws, reading continues without those objects.
  package typealias ReadFailureHandler = @Sendable (ReadFailure) throws -> Void

  /// Reads the cluster's current configuration. A kind that is confirmed to be missing has no objects.
  ///
  /// - Parameters:
  ///   - namespace: MetalLB's namespace.
  ///   - readsNodes: Whether to also read the nodes, and the addresses that the speakers report for them.
  ///   - onReadFailure: The handler for unreadable kinds and objects. The default throws.
  package init(
    reading client: APIClient, namespace: String, readsNodes: Bool = true,
    onReadFailure: @escaping ReadFailureHandler = { throw $0.requestError ?? $0 as any Error }
  ) async throws {
    typealias Mutation = @Sendable (inout ConfigurationSources) -> Void
    @Sendable func read<Kind: AnyConfigurationKind>(_ kind: Kind) async throws -> Mutation {
      let keyPath = kind.objects
      let objects = try await client.listIfReadable(
        Kind.Object.self, namespace: namespace, onReadFailure: onReadFailure)
      return { sources in
        if let objects { sources[keyPath: keyPath] = objects }
      }
    }
    async let mutations = withThrowingTaskGroup(of: Mutation.self) { group in
      for kind in Self.currentKinds + [ConfigurationKind(\.addressPools)] {
        group.addTask { try await read(kind) }
      }
      return try await group.reduce(into: []) { $0.append($1) }
    }
    async let configMaps = client.listConfigMaps(
      configuredName: LegacyDocument.configMapName, namespace: namespace,
      onReadFailure: onReadFailure)
    async let addresses = client.clusterAddresses(
      namespace: namespace, readsNodes: readsNodes, onReadFailure: onReadFailure)
    async let retainedEntries = client.listHints(
      ConfigMap.self, namespace: namespace,
      fieldSelector: "metadata.name=\(RetainedAddresses.configMapName)")
    let (metalLB, bgpType) = try await client.backendSettings(
      namespace: namespace, onReadFailure: onReadFailure)
    try await self.init(
      configMaps: configMaps ?? [], configMapName: LegacyDocument.configMapName, metalLB: metalLB,
      bgpType: bgpType)
    (nodes, occupiedAddresses) = try await addresses
    retainedAddresses = RetainedAddresses.entries(of: try await retainedEntries.first)
    for mutation in try await mutations { mutation(&self) }
  }

  /// Creates sources with the user's legacy ConfigMap and the settings of the MetalLB resource.
  ///
  /// - Parameter bgpType: The BGP backend to use if the MetalLB resource specifies none.
  package init(configMaps: [ConfigMap], configMapName: String, metalLB: MetalLB?, bgpType: String) {
    // A ConfigMap that the operator rendered only duplicates the AddressPools, so it is ignored.
    let configMap = configMaps.legacyConfiguration(named: configMapName)
    self.init(
      legacy: configMap.flatMap { $0.isRendered ? nil : $0 },
      backend: Backend(metalLB, bgpType: bgpType))
    areSpeakersDisabled = metalLB?.spec?.extensions?.speakers == .disabled
    hasReturnPaths = metalLB.map { $0.spec?.extensions?.hasReturnPaths == true }
  }
}

extension ConfigurationSources.Backend {
  /// Determines the backend from the MetalLB resource, falling back to `bgpType`.
  ///
  /// - Parameter bgpType: The value of `METALLB_BGP_TYPE`.
  package init(_ metalLB: MetalLB?, bgpType: String) {
    let configured = metalLB?.spec?.bgpBackend ?? ""
    let backend = configured.isEmpty ? bgpType : configured
    if backend.hasPrefix("frr-k8s") {
      self = .frrK8s
    } else {
      self = backend == "frr" ? .frr : .native
    }
  }
}

extension APIClient {
  /// Identifies the speakers in MetalLB's namespace, as far as RBAC permits.
  package func speakerIdentities(in namespace: String) async throws -> SpeakerIdentities {
    // Read the states last, so that they include the speakers that have just become ready.
    let pods = try await listIfReadable(Pod.self, namespace: namespace)
    var states: [ConfigurationState]?
    do {
      // Without the CRD, as in older upstream installations, no speaker has identified itself.
      let list = try await unlessAbsent(ConfigurationState.resource) {
        try await listSeparately(ConfigurationState.self, namespace: namespace)
      }
      // A speaker whose state is missing would be treated as an upstream speaker.
      if list?.undecodable.isEmpty != false { states = list?.objects ?? [] }
    } catch let error as KubernetesError where error.isForbidden {
      states = nil
    }
    return SpeakerIdentities(pods: pods ?? [], states: states)
  }

  /// Returns whether the error of a request proves that the objects do not exist.
  ///
  /// The API server checks permissions first, so it also forbids a kind that it does not serve. Roles for an
  /// installation without the operator typically omit the operator's kinds.
  package func provesEmpty(_ error: KubernetesError, of kind: ResourceKind) async -> Bool {
    guard error.isForbidden, [MetalLB.resource, AddressPool.resource].contains(kind) else {
      return await provesAbsence(error, of: kind)
    }
    return await isConfirmedMissing(kind)
  }

  /// Lists the objects that can be decoded. Returns `nil` if the kind is confirmed to be missing, or if the request
  /// fails and `onReadFailure` does not throw.
  ///
  /// - Parameter onReadFailure: The default tolerates a forbidden kind and undecodable objects.
  package func listIfReadable<R: KubernetesResource>(
    _ type: R.Type, namespace: String?, fieldSelector: String? = nil,
    onReadFailure: ConfigurationSources.ReadFailureHandler = { try $0.throwIfRequestFailed() }
  ) async throws -> [R]? {
    let list: (objects: [R], undecodable: [UndecodableObject])
    do {
      list = try await listSeparately(
        type, namespace: namespace, options: ListOptions(fieldSelector: fieldSelector))
    } catch let error as KubernetesError where !error.affectsAllRequests {
      if await !provesEmpty(error, of: R.resource) {
        try onReadFailure(.rejected(R.resource, error))
      }
      return nil
    }
    for object in list.undecodable { try onReadFailure(.undecodable(object)) }
    return list.objects
  }

  /// Reads the MetalLB resource and, if that names no backend, the speakers' `METALLB_BGP_TYPE`.
  fileprivate func backendSettings(
    namespace: String, onReadFailure: ConfigurationSources.ReadFailureHandler
  ) async throws -> (MetalLB?, bgpType: String) {
    let metalLB = try await listIfReadable(
      MetalLB.self, namespace: namespace, fieldSelector: "metadata.name=\(MetalLB.singletonName)",
      onReadFailure: onReadFailure)?.first
    guard metalLB?.spec?.bgpBackend?.isEmpty != false else { return (metalLB, "") }
    let speakers = try await listIfReadable(
      DaemonSet.self, namespace: namespace, fieldSelector: "metadata.name=speaker",
      onReadFailure: onReadFailure)?.first
    return (metalLB, speakers?.spec?.template.spec.bgpType ?? "")
  }

  /// Reads the labels of the nodes, and the addresses that the cluster itself uses.
  fileprivate func clusterAddresses(
    namespace: String, readsNodes: Bool, onReadFailure: ConfigurationSources.ReadFailureHandler
  ) async throws -> (nodeLabels: [[String: String]]?, occupied: OccupiedAddresses) {
    async let states = readsNodes ? listHints(ConfigurationState.self, namespace: namespace) : []
    async let serviceCIDRs = listHints(ServiceCIDR.self, namespace: nil)
    async let apiServerSlices = listHints(
      EndpointSlice.self, namespace: OccupiedAddresses.apiServerSlice.namespace,
      fieldSelector: OccupiedAddresses.apiServerSlice.selector)
    async let egressIPs = listHints(EgressIP.self, namespace: nil)
    async let infrastructures = listHints(Infrastructure.self, namespace: nil)
    let nodes =
      readsNodes
      ? try await listIfReadable(Node.self, namespace: nil, onReadFailure: onReadFailure) : nil
    let occupied = try await OccupiedAddresses(
      nodes ?? [], serviceCIDRs: serviceCIDRs, apiServerSlices: apiServerSlices,
      egressIPs: egressIPs, infrastructures: infrastructures, speakerStates: states)
    return (nodes?.map(\.metadata.labels), occupied)
  }

  /// Lists objects that only refine warnings and predictions. Objects that cannot be read are omitted.
  fileprivate func listHints<R: KubernetesResource>(
    _ type: R.Type, namespace: String?, fieldSelector: String? = nil
  ) async throws -> [R] {
    do {
      return try await listSeparately(
        type, namespace: namespace, options: ListOptions(fieldSelector: fieldSelector)
      ).objects
    } catch let error as KubernetesError where !error.affectsAllRequests {
      return []
    }
  }

  /// Lists all ConfigMaps in the namespace, because legacy Helm charts name the ConfigMap differently. If that is
  /// forbidden, lists only the ConfigMap with the given name.
  package func listConfigMaps(
    configuredName name: String, namespace: String,
    onReadFailure: @escaping ConfigurationSources.ReadFailureHandler = {
      try $0.throwIfRequestFailed()
    }
  ) async throws -> [ConfigMap]? {
    do {
      return try await listIfReadable(ConfigMap.self, namespace: namespace) { failure in
        if let error = failure.requestError, error.isForbidden { throw error }
        try onReadFailure(failure)
      }
    } catch let error as KubernetesError where error.isForbidden {
      return try await listIfReadable(
        ConfigMap.self, namespace: namespace, fieldSelector: "metadata.name=\(name)",
        onReadFailure: onReadFailure)
    }
  }
}

extension ReadFailure {
  /// The error of the request, or `nil` if no request has failed.
  package var requestError: KubernetesError? {
    switch self {
    case .rejected(_, let error): error
    case .notListed, .undecodable: nil
    }
  }

  /// Throws the error of the request, unless it is a missing permission.
  package func throwIfRequestFailed() throws {
    if let requestError, !requestError.isForbidden { throw requestError }
  }
}
