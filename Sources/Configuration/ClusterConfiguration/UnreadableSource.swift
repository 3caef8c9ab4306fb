package import KubernetesAPI
import MetalLBAPI

/// An object that cannot be decoded, or a kind that the API server refuses to list.
package struct UnreadableSource: Sendable, Hashable {
  package var kind: ResourceKind
  /// The metadata of the object, or nil if the whole kind is unreadable.
  package var metadata: ObjectMeta?
  /// The field that cannot be decoded, or an empty string.
  package var field: String
  /// The cause and its fix.
  package var message: String
  /// Whether an earlier version of the object, or earlier objects of the kind, are still among the sources.
  package var hasEarlierVersion: Bool

  package init(
    kind: ResourceKind, metadata: ObjectMeta? = nil, field: String = "", message: String,
    hasEarlierVersion: Bool = false
  ) {
    self.kind = kind
    self.metadata = metadata
    self.field = field
    self.message = message
    self.hasEarlierVersion = hasEarlierVersion
  }

  /// The object to report on. For a whole kind, the reference has no name.
  package var object: ConfigurationObject {
    ConfigurationObject(
      reference: ObjectReference(
        apiVersion: kind.apiVersion, kind: kind.kind, namespace: metadata?.namespace,
        name: metadata?.name, uid: metadata?.uid),
      entry: metadata == nil ? "resource type \(kind.kind)" : nil)
  }

  package var error: FieldError { FieldError(.unreadable, field: field, message) }

  /// Whether objects may exist that are not among the sources in any version.
  fileprivate var hidesObjects: Bool { metadata == nil || !hasEarlierVersion }

  /// Returns whether the source may be or contain the named object. Nil stands for any name.
  fileprivate func covers(_ name: String?) -> Bool {
    name == nil || metadata == nil || metadata?.name == name
  }
}

extension ConfigurationAssessment {
  /// Adds a problem for each unreadable source, and corrects the reports that describe its objects as missing.
  mutating func reportUnreadableSources(of sources: ConfigurationSources) {
    let unreadable = sources.unreadable.filter(sources.depends)
    let hiding = unreadable.filter(\.hidesObjects)
    for index in problems.indices {
      let problem = problems[index]
      guard let cause = hiding.first(where: { sources.mayDefineReference(of: problem, in: $0) })
      else { continue }
      problems[index].error = FieldError(
        .unreadable, field: problem.error.field,
        "the reference cannot be resolved, because \(cause.object) is unreadable")
    }
    warnings.removeAll { warning in
      hiding.contains { warning.reason.kindsAssumedComplete.contains($0.kind) }
    }
    let poolKinds = [
      IPAddressPool.resource, AddressPool.resource, ConfigMap.resource, Namespace.resource,
    ]
    let added = unreadable.map { source in
      ConfigurationProblem(
        object: source.object, error: source.error,
        consequence: source.hasEarlierVersion ? .lastValidVersion : .excluded,
        affectsPools: poolKinds.contains(source.kind))
    }
    problems.insert(contentsOf: added, at: 0)
  }

  /// Whether a source of pools is unreadable. If so, the pools may allow addresses that they seem to forbid.
  package var hasUnreadablePools: Bool {
    problems.contains { $0.affectsPools && $0.error.reason == .unreadable }
  }
}

extension ConfigurationSources {
  /// Returns whether a source matters. Secrets and Namespaces matter only if another object refers to them.
  fileprivate func depends(on source: UnreadableSource) -> Bool {
    switch source.kind {
    case Secret.resource:
      knownPeers.compactMap(\.spec.passwordSecret?.name).contains {
        !$0.isEmpty && source.covers($0)
      }
    case Namespace.resource:
      ipAddressPools.contains { $0.spec.serviceAllocation?.namespaceSelectors?.isEmpty == false }
    default: true
    }
  }

  /// Returns whether the problem is a reference to something that the source may define.
  fileprivate func mayDefineReference(
    of problem: ConfigurationProblem, in source: UnreadableSource
  ) -> Bool {
    var peer: BGPPeer? { problem.object.find(in: knownPeers) }
    let reason = problem.error.reason
    return switch source.kind {
    case Secret.resource:
      reason == .secretNotFound && source.covers(peer?.spec.passwordSecret?.name)
    case BFDProfile.resource: reason == .unknownBFDProfile && source.covers(peer?.spec.bfdProfile)
    case Community.resource: reason == .unknownCommunity
    case ConfigMap.resource: reason == .unknownBFDProfile || reason == .unknownCommunity
    default: false
    }
  }
}

extension ConfigurationWarning.Reason {
  /// The kinds in which the warning claims that an object does not exist.
  fileprivate var kindsAssumedComplete: [ResourceKind] {
    switch self {
    case .unknownPool, .noPoolSelected: [IPAddressPool.resource, ConfigMap.resource]
    case .unknownPeer, .noPeer, .familyNotCarried: [BGPPeer.resource, ConfigMap.resource]
    case .poolNotAdvertised:
      [L2Advertisement.resource, BGPAdvertisement.resource, Community.resource]
    case .selfAnnouncedPool, .unknownInterface, .noInterface, .noNodeSelected, .duplicateDefinition,
      .suspiciousAddresses, .occupiedAddresses, .outsideSubnet, .poolReplaced,
      .inheritedAdvertisement, .differentOwnership, .emptyPassword, .portInUse,
      .nothingMovesAddresses, .noHostRules, .noReturnPath, .unsupportedByBackend, .ignoredField,
      .unreadableInput, .unknownValue:
      []
    }
  }
}
