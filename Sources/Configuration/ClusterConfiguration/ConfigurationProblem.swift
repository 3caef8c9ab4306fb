package import KubernetesAPI

/// A source of configuration: an object, or an entry of the ConfigMap `config`.
package struct ConfigurationObject: Sendable, Hashable {
  /// The object in the API, which gets events.
  package var reference: ObjectReference
  /// The part of a ConfigMap: `pool "gold"`.
  package var entry: String?

  package init(reference: ObjectReference, entry: String? = nil) {
    self.reference = reference
    self.entry = entry
  }
}

extension ConfigurationObject {
  /// Whether it is an entry of the ConfigMap, and no object of its own.
  var isConfigMap: Bool { reference.kind == "ConfigMap" }
}

extension ConfigurationObject: CustomStringConvertible {
  /// `IPAddressPool metallb-system/gold`, `ConfigMap metallb-system/config, pool "gold"`; for a text outside of any object,
  /// the entry alone.
  package var description: String {
    if let entry, (reference.name ?? "").isEmpty { return entry }
    let name = NamespacedName(namespace: reference.namespace ?? "", name: reference.name ?? "")
    let object = "\(reference.kind ?? "object") \(name)"
    return entry.map { "\(object), \($0)" } ?? object
  }
}

/// A fault of one object, seen alone or beside the others.
package struct ConfigurationFault: Error, Hashable {
  /// The closed list of reasons, used in events, conditions and metrics.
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
    /// Two advertisements set different values of another attribute that a route has only once.
    case conflictingAttribute = "ConflictingAttribute"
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
    /// BFD echo for a peer that gets IPv6 routes, which FRR does not support.
    case echoWithIPv6 = "EchoWithIPv6"
    /// Two peers that one node cannot have together, or not with this backend.
    case conflictingPeers = "ConflictingPeers"
    /// FRR, or frr-k8s, refuses the resulting configuration.
    case refusedByFRR = "RefusedByFRR"
    /// A value under `spec.extensions`.
    case invalidExtension = "InvalidExtension"
    /// The BGP advertisements of an AddressPool.
    case invalidAdvertisement = "InvalidAdvertisement"
    /// The ConfigMap's text: no YAML, an unknown key, a wrong type…
    case invalidDocument = "InvalidDocument"
    /// The ConfigMap was deleted, with entries that no object replaces.
    case configMapGone = "ConfigMapGone"
  }

  /// Whether it is about a missing referenced object, which may follow, as objects are created in any order.
  package var isMissingReference: Bool {
    switch reason {
    case .unknownCommunity, .unknownBFDProfile, .secretNotFound: true
    default: false
    }
  }

  /// Whether it normally ends by itself: the operator restores the ConfigMap at once, objects replace it soon, or the
  /// whole installation is being removed.
  package var isPassing: Bool { reason == .configMapGone }

  package var reason: Reason
  /// `spec.addresses[1]`, or the place in the ConfigMap's text.
  package var field: String
  /// The fault and its fix.
  package var message: String

  package init(_ reason: Reason, field: String, _ message: String) {
    self.reason = reason
    self.field = field
    self.message = message
  }
}

extension ConfigurationFault: CustomStringConvertible {
  package var description: String { field.isEmpty ? message : "\(field): \(message)" }
}

/// An object that is not in force in its present version.
package struct ConfigurationProblem: Sendable, Hashable {
  /// The part of the object that stays in force.
  package enum Consequence: Sendable, Hashable {
    /// The last version of the object that was valid.
    case lastValidVersion
    /// Nothing: there is no such version, or it conflicts with a higher rank, too.
    case excluded
    /// All of the object, except for this pool.
    case exceptPool(String)
    /// All of the peer, except for nodes on which another one has the session.
    case exceptSharedNodes
  }

  package var object: ConfigurationObject
  package var fault: ConfigurationFault
  package var consequence: Consequence
  /// Whether it may cause missing addresses in the configuration.
  package var concernsPools: Bool

  package init(
    object: ConfigurationObject, fault: ConfigurationFault, consequence: Consequence,
    concernsPools: Bool
  ) {
    self.object = object
    self.fault = fault
    self.consequence = consequence
    self.concernsPools = concernsPools
  }
}

extension ConfigurationProblem: CustomStringConvertible {
  /// One line for conditions, events and logs.
  package var description: String {
    let consequence =
      switch self.consequence {
      case .lastValidVersion: "the last valid version remains in effect"
      case .excluded: "this definition is ignored"
      case .exceptPool(let pool): "this definition is not applied to pool \"\(pool)\""
      case .exceptSharedNodes: "this definition is ignored on nodes that both peers select"
      }
    return "\(object): \(fault) (\(consequence))"
  }
}

/// An allowed setting that is most likely a mistake.
package struct ConfigurationWarning: Sendable, Hashable {
  package enum Reason: String, Sendable, Hashable, CaseIterable {
    /// An advertisement names a pool that does not exist.
    case unknownPool = "UnknownPool"
    /// An advertisement names a pool of the ConfigMap era, which names its own protocol.
    case selfAnnouncedPool = "SelfAnnouncedPool"
    /// An advertisement names a peer that does not exist.
    case unknownPeer = "UnknownPeer"
    /// There is no peer for the advertisement.
    case noPeer = "NoPeer"
    /// No peer gets one of the two families.
    case familyNotCarried = "FamilyNotCarried"
    /// An advertisement names an interface that a node lacks, besides others that it has.
    case unknownInterface = "UnknownInterface"
    /// An advertisement selects a node that has none of the interfaces that it names.
    case noInterface = "NoInterface"
    /// Selectors of an advertisement match no pool.
    case noPoolSelected = "NoPoolSelected"
    /// Selectors of an advertisement match no node.
    case noNodeSelected = "NoNodeSelected"
    /// Addresses of the pool are assigned but not announced, or only by an entry of the ConfigMap.
    case poolNotAdvertised = "PoolNotAdvertised"
    /// An entry of the ConfigMap, or an AddressPool, repeats an object.
    case saidTwice = "SaidTwice"
    /// Addresses that clients cannot reach, or a prefix that is written with the address of a host.
    case doubtfulAddresses = "DoubtfulAddresses"
    /// The pool has addresses of nodes, Pods, or Services inside the cluster.
    case occupiedAddresses = "OccupiedAddresses"
    /// Two advertisements of a pool have different rules for owners, or different hooks.
    case differentOwnership = "DifferentOwnership"
    /// Another program on a node uses a port that a peer needs.
    case portTaken = "PortTaken"
    /// Nodes do not answer for the addresses, and there is no hook that moves them.
    case nothingMovesAddresses = "NothingMovesAddresses"
    /// A node cannot have, or must not have, the rules with which addresses behave like a host.
    case noHostRules = "NoHostRules"

    /// Whether other objects, which are normally created next, resolve it.
    var awaitsOthers: Bool {
      switch self {
      case .unknownPool, .unknownPeer, .noPeer, .familyNotCarried, .noPoolSelected, .noNodeSelected,
        .poolNotAdvertised:
        true
      case .selfAnnouncedPool, .unknownInterface, .noInterface, .saidTwice, .doubtfulAddresses,
        .occupiedAddresses, .differentOwnership, .nothingMovesAddresses, .portTaken, .noHostRules:
        false
      }
    }
  }

  package var object: ConfigurationObject
  package var reason: Reason
  package var message: String

  package init(object: ConfigurationObject, reason: Reason, _ message: String) {
    self.object = object
    self.reason = reason
    self.message = message
  }
}

extension ConfigurationWarning: CustomStringConvertible {
  package var description: String { "\(object): \(message)" }
}

extension ConfigurationWarning {
  static func saidTwice(by entry: ConfigurationObject, and object: ConfigurationObject) -> Self {
    ConfigurationWarning(
      object: object, reason: .saidTwice,
      "\(entry) has an identical definition: the two are treated as one, and this definition remains in effect when the other is deleted"
    )
  }
}
