package import ClusterConfiguration
package import KubernetesAPI
package import KubernetesClient
import LegacyConfiguration
package import MetalLBAPI

extension ConfigurationSources {
  /// A handler that is called for each kind that could not be read.
  package typealias ReadFailureHandler = @Sendable (ResourceKind, KubernetesError) -> Void

  /// Reads the cluster's current configuration. Missing and forbidden kinds are treated as empty. Pools are the
  /// exception, because the configuration cannot be checked without them.
  ///
  /// - Parameters:
  ///   - namespace: MetalLB's namespace.
  ///   - readsNodes: Whether to also read the nodes, and the addresses that the speakers report for them.
  ///   - onReadFailure: Called for each kind whose request is forbidden, fails or times out. If set, all such kinds
  ///     are treated as empty, including pools.
  package init(
    reading client: APIClient, namespace: String,
    readsNodes: Bool = true, onReadFailure: ReadFailureHandler? = nil
  ) async throws {
    typealias Mutation = @Sendable (inout ConfigurationSources) -> Void
    @Sendable func read<Kind: AnyConfigurationKind>(_ kind: Kind) async throws -> Mutation {
      let (keyPath, isRequired) = (kind.objects, kind.resource == IPAddressPool.resource)
      let objects =
        isRequired && onReadFailure == nil
        ? try await client.list(Kind.Object.self, namespace: namespace).items
        : try await client.listIfReadable(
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
    async let nodes =
      readsNodes
      ? client.listIfReadable(Node.self, namespace: nil, onReadFailure: onReadFailure) : nil
    // These objects only refine warnings and predictions, so a missing permission is not reported.
    let ignored: ReadFailureHandler = { _, _ in }
    async let states =
      readsNodes
      ? client.listIfReadable(ConfigurationState.self, namespace: namespace, onReadFailure: ignored)
      : nil
    async let serviceCIDRs = client.listIfReadable(
      ServiceCIDR.self, namespace: nil, onReadFailure: ignored)
    async let apiServerSlices = client.listIfReadable(
      EndpointSlice.self, namespace: OccupiedAddresses.apiServerSlice.namespace,
      fieldSelector: OccupiedAddresses.apiServerSlice.selector, onReadFailure: ignored)
    async let egressIPs = client.listIfReadable(
      EgressIP.self, namespace: nil, onReadFailure: ignored)
    async let infrastructures = client.listIfReadable(
      Infrastructure.self, namespace: nil, onReadFailure: ignored)
    async let retainedEntries = client.listIfReadable(
      ConfigMap.self, namespace: namespace,
      fieldSelector: "metadata.name=\(RetainedAddresses.configMapName)",
      onReadFailure: ignored)
    async let metalLBs = client.listIfReadable(
      MetalLB.self, namespace: namespace, onReadFailure: onReadFailure)
    let metalLB = try await metalLBs?.first { $0.metadata.name == MetalLB.singletonName }
    let namesBackend = metalLB?.spec?.bgpBackend?.isEmpty == false
    let speakers =
      namesBackend
      ? nil : try await client.findSpeakers(in: namespace, isLenient: onReadFailure != nil)
    try await self.init(
      configMaps: configMaps ?? [], configMapName: LegacyDocument.configMapName, metalLB: metalLB,
      bgpType: speakers?.spec?.template.spec.bgpType ?? "")
    self.nodes = try await nodes?.map(\.metadata.labels)
    occupiedAddresses = try await OccupiedAddresses(
      nodes ?? [], serviceCIDRs: serviceCIDRs ?? [], apiServerSlices: apiServerSlices ?? [],
      egressIPs: egressIPs ?? [], infrastructures: infrastructures ?? [],
      speakerStates: states ?? [])
    retainedAddresses = RetainedAddresses.entries(of: try await retainedEntries?.first)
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
    let states: [ConfigurationState]?
    do {
      states = try await list(ConfigurationState.self, namespace: namespace).items
    } catch let error as KubernetesError where error.isNotFound || error.isForbidden {
      // Without the CRD, as in older upstream installations, no speaker has identified itself.
      states = error.isNotFound ? [] : nil
    }
    return SpeakerIdentities(pods: pods ?? [], states: states)
  }

  /// - Parameter isLenient: Whether to treat the speakers as absent if they cannot be read for any reason.
  fileprivate func findSpeakers(in namespace: String, isLenient: Bool) async throws -> DaemonSet? {
    do {
      return try await find(DaemonSet.self, "speaker", namespace: namespace)
    } catch let error as KubernetesError
      where error.isForbidden || isLenient && !error.affectsAllRequests
    {
      return nil
    }
  }

  /// Lists objects, or returns `nil` if the kind is unknown or forbidden. If `onReadFailure` is set, other errors that
  /// are specific to this request also return `nil`.
  package func listIfReadable<R: KubernetesResource>(
    _ type: R.Type, namespace: String?, fieldSelector: String? = nil,
    onReadFailure: ConfigurationSources.ReadFailureHandler? = nil
  ) async throws -> [R]? {
    do {
      return try await list(
        type, namespace: namespace, options: ListOptions(fieldSelector: fieldSelector)
      ).items
    } catch let error as KubernetesError
      where error.isNotFound || error.isForbidden
      || onReadFailure != nil && !error.affectsAllRequests
    {
      if !error.isNotFound { onReadFailure?(R.resource, error) }
      return nil
    }
  }

  /// Lists all ConfigMaps in the namespace, because legacy Helm charts name the ConfigMap differently. If that is
  /// forbidden, lists only the ConfigMap with the given name.
  package func listConfigMaps(
    configuredName name: String, namespace: String,
    onReadFailure: ConfigurationSources.ReadFailureHandler? = nil
  ) async throws -> [ConfigMap]? {
    // Even if listing fails, the single ConfigMap may still be readable.
    let ignored: ConfigurationSources.ReadFailureHandler = { _, _ in }
    if let all = try await listIfReadable(
      ConfigMap.self, namespace: namespace, onReadFailure: onReadFailure == nil ? nil : ignored)
    {
      return all
    }
    return try await listIfReadable(
      ConfigMap.self, namespace: namespace, fieldSelector: "metadata.name=\(name)",
      onReadFailure: onReadFailure)
  }
}
