package import KubernetesAPI

/// A source of configuration: either an API object or an entry in the `config` ConfigMap.
package struct ConfigurationObject: Sendable, Hashable {
  /// The API object to record events on.
  package var reference: ObjectReference
  /// The entry within a ConfigMap, such as `pool "gold"`.
  package var entry: String?

  package init(reference: ObjectReference, entry: String? = nil) {
    self.reference = reference
    self.entry = entry
  }

  /// Whether ``reference`` identifies an object. It does not if the source is a whole kind.
  package var isObject: Bool { reference.name?.isEmpty == false }

  /// Whether the source is a ConfigMap entry rather than a separate object.
  var isConfigMap: Bool { reference.kind == "ConfigMap" }
}

extension ConfigurationObject: CustomStringConvertible {
  /// A description such as `IPAddressPool metallb-system/gold` or `ConfigMap metallb-system/config, pool "gold"`. A
  /// document that is not part of any object is described by the entry alone.
  package var description: String {
    if let entry, !isObject { return entry }
    let object = "\(reference.kind ?? "object") \(reference.namespacedName)"
    return entry.map { "\(object), \($0)" } ?? object
  }
}

/// A validation error in one object, or a conflict between that object and another.
package struct FieldError: Error, Hashable {
  /// The fixed set of reasons used in events, conditions and metrics.
  package enum Reason: String, Sendable, Hashable, CaseIterable {
    case missingName = "MissingName"
    case noAddresses = "NoAddresses"
    case invalidAddress = "InvalidAddress"
    case overlappingAddresses = "OverlappingAddresses"
    case duplicateName = "DuplicateName"
    case duplicateNamespace = "DuplicateNamespace"
    case duplicatePool = "DuplicatePool"
    case duplicateSelector = "DuplicateSelector"
    case invalidSelector = "InvalidSelector"
    case invalidWeight = "InvalidWeight"
    /// A duplicate peer or community in an advertisement.
    case duplicateEntry = "DuplicateEntry"
    case invalidAggregationLength = "InvalidAggregationLength"
    case conflictingLocalPref = "ConflictingLocalPref"
    /// Two advertisements set different values for a single-valued route attribute other than LOCAL_PREF.
    case conflictingAttribute = "ConflictingAttribute"
    /// Two L2Advertisements set different gateways for the same pool, interface and node.
    case conflictingGateways = "ConflictingGateways"
    case invalidCommunity = "InvalidCommunity"
    case unknownCommunity = "UnknownCommunity"
    case duplicateCommunity = "DuplicateCommunity"
    case invalidASN = "InvalidASN"
    case invalidPeerAddress = "InvalidPeerAddress"
    case invalidRouterID = "InvalidRouterID"
    case invalidTimer = "InvalidTimer"
    case invalidPassword = "InvalidPassword"
    case secretNotFound = "SecretNotFound"
    case invalidSecret = "InvalidSecret"
    case invalidBFDProfile = "InvalidBFDProfile"
    case unknownBFDProfile = "UnknownBFDProfile"
    /// BFD echo mode is enabled for a peer that receives IPv6 routes. FRR does not support this combination.
    case echoWithIPv6 = "EchoWithIPv6"
    /// Two peers cannot coexist on one node, either in general or with this backend.
    case conflictingPeers = "ConflictingPeers"
    /// FRR or frr-k8s rejects the resulting configuration.
    case rejectedByFRR = "RejectedByFRR"
    case invalidASPathPrepend = "InvalidASPathPrepend"
    /// A value under `spec.extensions` is invalid.
    case invalidExtension = "InvalidExtension"
    /// The BGP advertisements of an AddressPool are invalid.
    case invalidAdvertisement = "InvalidAdvertisement"
    /// The ConfigMap's document is malformed: for example, it is not YAML, or has an unknown key or a wrong type.
    case invalidDocument = "InvalidDocument"
    /// The ConfigMap was deleted before objects replaced all of its entries.
    case configMapGone = "ConfigMapGone"
    /// The object, its whole kind, or something that it refers to cannot be read.
    case unreadable = "Unreadable"
  }

  /// Whether the error is a reference to a missing object. The object may still appear, because objects can be created
  /// in any order.
  package var isMissingReference: Bool {
    [.unknownCommunity, .unknownBFDProfile, .secretNotFound].contains(reason)
  }

  /// Whether the error concerns the Secret that contains a peer's password.
  package var concernsSecret: Bool { [.secretNotFound, .invalidSecret].contains(reason) }

  /// Whether the error normally resolves itself. This is true only for a deleted ConfigMap: either the operator
  /// restores it, custom resources replace it, or the whole installation is being removed.
  package var isTransient: Bool { reason == .configMapGone }

  package var reason: Reason
  /// The field, such as `spec.addresses[1]`, or the location in the ConfigMap's document.
  package var field: String
  /// A description of the error and its fix.
  package var message: String
  /// The source that wins the conflict, or nil if the error involves no other source.
  package var rival: ConfigurationObject?
  /// The name that is defined twice, if the reason is ``Reason/duplicateCommunity``.
  var communityName: String?

  package init(
    _ reason: Reason, field: String, rival: ConfigurationObject? = nil, _ message: String
  ) {
    self.reason = reason
    self.field = field
    self.rival = rival
    self.message = message
  }
}

extension FieldError: CustomStringConvertible {
  package var description: String { field.isEmpty ? message : "\(field): \(message)" }
}

/// An object whose current version is not fully in effect.
package struct ConfigurationProblem: Sendable, Hashable {
  /// The part of the object that stays in effect.
  package enum Consequence: Sendable, Hashable {
    /// The object's last valid version stays in effect.
    case lastValidVersion
    /// Nothing stays in effect. Either the object has no valid version, or its last valid version conflicts with
    /// a higher-precedence source.
    case excluded
    /// The object applies to all of its pools except this one.
    case exceptPool(String)
    /// The advertisement applies, but does not advertise a pool with IPv6 addresses to peers that use BFD echo mode.
    case exceptEchoModePeers
    /// The advertisement applies to this pool without its gateways.
    case exceptGateways(pool: String)
    /// The peer applies everywhere except on nodes where another peer already defines the session.
    case exceptSharedNodes
  }

  package var object: ConfigurationObject
  package var error: FieldError
  package var consequence: Consequence
  /// Whether the problem can remove pool addresses from the configuration.
  package var affectsPools: Bool

  package init(
    object: ConfigurationObject, error: FieldError, consequence: Consequence,
    affectsPools: Bool = false
  ) {
    self.object = object
    self.error = error
    self.consequence = consequence
    self.affectsPools = affectsPools
  }
}

extension ConfigurationProblem: CustomStringConvertible {
  /// The object and its error, without the consequence.
  var summary: String { "\(object): \(error)" }

  /// One line for conditions, events and logs.
  package var description: String { "\(object): \(details)" }

  /// The error and its consequence, without the object.
  var details: String {
    let consequence =
      switch self.consequence {
      case .lastValidVersion: "the last valid version remains in effect"
      case .excluded: "this definition is ignored"
      case .exceptPool(let pool): "this definition is not applied to pool \"\(pool)\""
      case .exceptEchoModePeers: "the pool is advertised only to the other peers"
      case .exceptGateways(let pool): "pool \"\(pool)\" is announced without these gateways"
      case .exceptSharedNodes: "this definition is ignored on nodes that both peers select"
      }
    return "\(error) (\(consequence))"
  }
}

/// A warning about a setting that is valid but most likely a mistake.
package struct ConfigurationWarning: Sendable, Hashable {
  package enum Reason: String, Sendable, Hashable, CaseIterable {
    /// An advertisement names a pool that does not exist.
    case unknownPool = "UnknownPool"
    /// An advertisement names a legacy pool. Legacy pools specify their own protocol and cannot be selected.
    case selfAnnouncedPool = "SelfAnnouncedPool"
    /// An advertisement names a peer that does not exist.
    case unknownPeer = "UnknownPeer"
    /// Addresses are configured for BGP, but no peer exists.
    case noPeer = "NoPeer"
    /// One of the pool's address families is not advertised to any peer.
    case familyNotCarried = "FamilyNotCarried"
    /// A node has some, but not all, of the interfaces that an advertisement lists.
    case unknownInterface = "UnknownInterface"
    /// A selected node has none of the interfaces listed in the advertisement.
    case noInterface = "NoInterface"
    /// An advertisement's pool selectors match no pool.
    case noPoolSelected = "NoPoolSelected"
    /// The node selectors of an advertisement or peer match no node.
    case noNodeSelected = "NoNodeSelected"
    /// The pool's addresses are assigned, but are either not announced or announced only by a ConfigMap entry.
    case poolNotAdvertised = "PoolNotAdvertised"
    /// A ConfigMap entry or an AddressPool duplicates another object.
    case duplicateDefinition = "DuplicateDefinition"
    /// The pool has addresses that clients cannot reach, or a prefix with host bits set.
    case suspiciousAddresses = "SuspiciousAddresses"
    /// The pool contains node addresses, Pod addresses or cluster IPs.
    case occupiedAddresses = "OccupiedAddresses"
    /// A layer 2 pool has IPv4 addresses outside the subnets of all nodes.
    case outsideSubnet = "OutsideSubnet"
    /// Another pool names this pool in `spec.extensions.replaces`.
    case poolReplaced = "PoolReplaced"
    /// An advertisement applies to a pool only through the pool's `spec.extensions.replaces`.
    case inheritedAdvertisement = "InheritedAdvertisement"
    /// Two advertisements of a pool have different ownership settings or different hooks.
    case differentOwnership = "DifferentOwnership"
    /// The Secret of a peer has an empty password, so the session is not authenticated.
    case emptyPassword = "EmptyPassword"
    /// Another process on a node uses a port that a peer needs.
    case portInUse = "PortInUse"
    /// ARP and NDP replies are disabled for the addresses, and no floating IP hook is configured to move them.
    case nothingMovesAddresses = "NothingMovesAddresses"
    /// `icmpReplies` is enabled, but its nftables rules cannot be installed on a node or would be unsafe there.
    case noHostRules = "NoHostRules"
    /// Replies cannot be sent through a gateway or a peer with `returnPath`.
    case noReturnPath = "NoReturnPath"
    /// A field has no effect with the selected BGP backend.
    case unsupportedByBackend = "UnsupportedByBackend"
    /// A field has no effect, although its value differs from the actual behavior.
    case ignoredField = "IgnoredField"
    /// A component cannot read something other than the configuration, such as a Service.
    case unreadableInput = "UnreadableInput"
    /// A field has an enum value that only a later version supports.
    case unknownValue = "UnknownValue"

    /// Whether the warning is typically resolved by a later change, such as creating a referenced object.
    var mayResolveLater: Bool {
      switch self {
      case .unknownPool, .unknownPeer, .noPeer, .familyNotCarried, .noPoolSelected, .noNodeSelected,
        .poolNotAdvertised, .poolReplaced:
        true
      case .selfAnnouncedPool, .unknownInterface, .noInterface, .duplicateDefinition,
        .suspiciousAddresses, .occupiedAddresses, .differentOwnership, .nothingMovesAddresses,
        .portInUse, .noHostRules, .noReturnPath, .emptyPassword, .unsupportedByBackend,
        .ignoredField, .unknownValue, .outsideSubnet, .inheritedAdvertisement, .unreadableInput:
        false
      }
    }
  }

  package var object: ConfigurationObject
  package var reason: Reason
  /// The field that distinguishes several warnings with the same reason, such as `spec.interfaces[eth1]`.
  package var field: String?
  package var message: String

  package init(object: ConfigurationObject, reason: Reason, field: String? = nil, _ message: String)
  {
    self.object = object
    self.reason = reason
    self.field = field
    self.message = message
  }
}

extension ConfigurationWarning: CustomStringConvertible {
  package var description: String { "\(object): \(message)" }
}

extension ConfigurationWarning {
  static func duplicateDefinition(by entry: ConfigurationObject, and object: ConfigurationObject)
    -> Self
  {
    ConfigurationWarning(
      object: object, reason: .duplicateDefinition,
      "\(entry) has an identical definition: the two are treated as one, and this definition remains in effect when the other is deleted"
    )
  }
}
