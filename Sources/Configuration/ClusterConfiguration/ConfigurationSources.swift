package import KubernetesAPI
package import MetalLBAPI

/// All objects that currently configure a cluster: those in MetalLB's namespace, and all Namespaces.
package struct ConfigurationSources: Sendable {
  package var ipAddressPools: [IPAddressPool]
  package var l2Advertisements: [L2Advertisement]
  package var bgpAdvertisements: [BGPAdvertisement]
  /// The peers, or nil if RBAC forbids reading them. In that case, no peer name is reported as unknown.
  package var bgpPeers: [BGPPeer]?
  package var bfdProfiles: [BFDProfile]
  package var communities: [Community]
  /// The legacy ConfigMap, either rendered by the operator or written by a user.
  package var legacy: ConfigMap?
  /// The AddressPools. Like ConfigMap entries, they take precedence over IPAddressPools. The controller and the
  /// speakers leave this list empty, because they read these pools from the ConfigMap that the operator renders.
  package var addressPools: [AddressPool]
  /// Whether AddressPools exist, but the ConfigMap that should contain them does not. Only the controller sets this.
  package var hasUnrenderedAddressPools = false
  /// The objects and kinds that exist or may exist, but cannot be read.
  package var unreadable: [UnreadableSource] = []
  /// The Namespaces, for evaluating the namespace selectors of pools. Only the controller needs them.
  package var namespaces: [Namespace]
  /// The Secrets in MetalLB's namespace, by name. Nil for components that do not need passwords, in which case
  /// passwords are neither resolved nor reported as missing.
  package var secrets: [String: Secret]?
  /// The labels of all nodes. If nil, the nodes are unknown and checks that depend on them pass.
  package var nodes: [[String: String]]?
  /// The addresses that the cluster already uses. Pools should not overlap them. Empty if they are unknown or if
  /// another component reports the overlaps.
  package var occupiedAddresses = OccupiedAddresses()
  /// The recorded Service addresses from pools that set `retainFor`. Only components that allocate or predict addresses
  /// read them.
  package var retainedAddresses: [RetainedAddresses] = []
  /// The BGP implementation. It determines which settings are supported.
  package var backend: Backend
  /// Whether the MetalLB resource enables `returnPaths`, or nil if the resource was not read.
  package var hasReturnPaths: Bool?
  /// Whether MetalLB only assigns addresses, in which case pools need no advertisements.
  package var areSpeakersDisabled = false

  package enum Backend: Sendable, Hashable {
    /// The built-in BGP implementation, which adds no restrictions.
    case native
    /// FRR, as a sidecar of the speaker. It allows one router per VRF on a node and one session per address.
    case frr
    /// FRR, configured through frr-k8s, which cannot express all route attributes.
    case frrK8s

    var usesFRR: Bool { self != .native }
  }

  package init(
    ipAddressPools: [IPAddressPool] = [], l2Advertisements: [L2Advertisement] = [],
    bgpAdvertisements: [BGPAdvertisement] = [], bgpPeers: [BGPPeer]? = nil,
    bfdProfiles: [BFDProfile] = [], communities: [Community] = [], legacy: ConfigMap? = nil,
    addressPools: [AddressPool] = [], namespaces: [Namespace] = [],
    secrets: [String: Secret]? = nil, nodes: [[String: String]]? = nil, backend: Backend = .native
  ) {
    self.ipAddressPools = ipAddressPools
    self.l2Advertisements = l2Advertisements
    self.bgpAdvertisements = bgpAdvertisements
    self.bgpPeers = bgpPeers
    self.bfdProfiles = bfdProfiles
    self.communities = communities
    self.legacy = legacy
    self.addressPools = addressPools
    self.namespaces = namespaces
    self.secrets = secrets
    self.nodes = nodes
    self.backend = backend
  }
}

/// The configuration assembled from all sources, along with any problems and warnings.
package struct ConfigurationAssessment: Sendable, Hashable {
  package var configuration: ValidatedConfiguration
  /// The problems, ordered by the precedence of their sources.
  package var problems: [ConfigurationProblem]
  package var warnings: [ConfigurationWarning]
  /// The entries of a user-written ConfigMap that have not been migrated to objects.
  package var unmigratedEntries: [UnmigratedEntry] = []
  /// The components that each problem affects. A problem that is not listed affects all components.
  var affectedComponents: [ConfigurationProblem: AffectedComponents] = [:]
  /// Whether AddressPools are missing from the configuration until the operator renders them.
  package var isAwaitingAddressPools = false
  /// The cluster's own addresses, which are assigned only on explicit request.
  package var occupiedAddresses = OccupiedAddresses()
  /// The recorded addresses of Services.
  package var retainedAddresses: [RetainedAddresses] = []
  /// The names of the invalid pool resources, and of the pools that they replace.
  package internal(set) var invalidPoolNames: Set<String> = []

  package init(
    configuration: ValidatedConfiguration = ValidatedConfiguration(),
    problems: [ConfigurationProblem] = [], warnings: [ConfigurationWarning] = []
  ) {
    self.configuration = configuration
    self.problems = problems
    self.warnings = warnings
  }

  package var isValid: Bool { problems.isEmpty }

  /// Whether an error may have removed addresses from the configuration. If so, callers must not assume that a user
  /// removed the missing addresses on purpose.
  package var mayBeMissingAddresses: Bool {
    isAwaitingAddressPools || problems.contains { $0.affectsPools }
  }

  /// Returns whether an error may have removed addresses of the named pool from the configuration.
  package func mayBeMissingAddresses(ofPool name: String) -> Bool {
    if hasUnreadablePools || invalidPoolNames.contains(name) { return true }
    // An invalid or missing ConfigMap can hide pools with any name.
    let hidesPools =
      isAwaitingAddressPools || problems.contains { $0.affectsPools && $0.object.isConfigMap }
    return hidesPools && configuration.pool(named: name) == nil
  }
}
