package import KubernetesAPI
import MetalLBAPI

/// A source that is missing from a speaker's configuration, and the announcements that it may define.
///
/// A speaker that started earlier may still use the last valid version of the source.
package struct ConfigurationGap: Sendable, Hashable {
  package enum Cause: Sendable, Hashable {
    case invalid
    /// The source cannot be decoded, or the API server rejects requests for it.
    case unreadable
    /// The API server has not responded yet.
    case awaited
  }

  /// Some of the Services of one pool.
  package struct Scope: Sendable, Hashable {
    package var pool: String
    /// A Service must match at least one of these selectors. An empty list selects all Services.
    package var serviceSelectors: [LabelSelector]

    package init(pool: String, serviceSelectors: [LabelSelector] = []) {
      self.pool = pool
      self.serviceSelectors = serviceSelectors
    }

    package func contains(pool name: String, labels: [String: String]) -> Bool {
      pool == name && serviceSelectors.matches(labels)
    }
  }

  package var source: ConfigurationObject
  package var cause: Cause
  /// Whether the source may define a pool, and therefore any address that belongs to no other pool.
  package var mayDefinePool: Bool
  /// The `announceForClasses` of that pool, or nil if they are unknown.
  package var otherClasses: Set<String>? = []
  /// The Services that the source may announce on layer 2.
  package var layer2: [Scope] = []
  /// The Services that this node may announce over BGP with the source.
  package var bgp: [Scope] = []

  /// Whether the source can define only peers, and therefore no route.
  package var definesOnlyPeers: Bool {
    source.reference.kind == BGPPeer.resource.kind || source.entry?.hasPrefix("peers[") == true
  }

  package init(_ source: ConfigurationObject, cause: Cause, mayDefinePool: Bool = false) {
    self.source = source
    self.cause = cause
    self.mayDefinePool = mayDefinePool
  }
}

/// Derives the ``ConfigurationGap`` values of one speaker.
package struct ConfigurationGapFinder {
  private typealias Scope = ConfigurationGap.Scope

  private let assessment: ConfigurationAssessment
  private let sources: ConfigurationSources
  private let nodeLabels: [String: String]?

  /// - Parameters:
  ///   - assessment: The result of assembling `sources`, with the problems that affect the speaker.
  ///   - nodeLabels: The labels of the speaker's Node, or nil if they cannot be read.
  package init(
    _ assessment: ConfigurationAssessment, of sources: ConfigurationSources,
    nodeLabels: [String: String]?
  ) {
    self.assessment = assessment
    self.sources = sources
    self.nodeLabels = nodeLabels
  }

  /// - Parameter awaitedKinds: The BGP kinds that are needed, but have not been listed yet.
  package func gaps(awaiting awaitedKinds: Set<ResourceKind> = []) -> [ConfigurationGap] {
    var gaps = assessment.problems.filter { $0.consequence == .excluded }.compactMap(gap(for:))
    gaps += awaitedKinds.sorted { $0.kind < $1.kind }.map { bgpGap(of: $0, cause: .awaited) }
    if nodeLabels == nil { gaps.append(bgpGap(of: Node.resource, cause: .unreadable)) }
    return gaps
  }

  private func bgpGap(of kind: ResourceKind, cause: ConfigurationGap.Cause) -> ConfigurationGap {
    var gap = ConfigurationGap(UnreadableSource(kind: kind, message: "").object, cause: cause)
    gap.bgp = allServices
    return gap
  }

  private var pools: [ConfiguredPool] { assessment.configuration.pools }
  private var allServices: [Scope] { pools.map { Scope(pool: $0.name) } }

  /// Returns nil for the kinds that matter only to the objects that refer to them, which have a problem of their own.
  private func gap(for problem: ConfigurationProblem) -> ConfigurationGap? {
    let object = problem.object
    var gap = ConfigurationGap(
      object, cause: problem.error.reason == .unreadable ? .unreadable : .invalid,
      mayDefinePool: problem.affectsPools)
    switch object.reference.kind {
    case IPAddressPool.resource.kind:
      gap.otherClasses = object.find(in: sources.ipAddressPools).map {
        Set($0.spec.extensions?.announceForClasses ?? [])
      }
    case Namespace.resource.kind: break
    case L2Advertisement.resource.kind:
      let spec = object.find(in: sources.l2Advertisements)?.spec
      gap.layer2 = scopes(
        names: spec?.ipAddressPools, selectors: spec?.ipAddressPoolSelectors,
        serviceSelectors: spec?.serviceSelectors)
    case BGPAdvertisement.resource.kind:
      let spec = object.find(in: sources.bgpAdvertisements)?.spec
      gap.bgp = scopes(
        names: spec?.ipAddressPools, selectors: spec?.ipAddressPoolSelectors,
        serviceSelectors: spec?.serviceSelectors)
    case BGPPeer.resource.kind: gap.bgp = scopes(advertisedTo: object.reference.name)
    case ConfigMap.resource.kind: addEntries(of: problem, to: &gap)
    default: return nil
    }
    return gap
  }

  private func addEntries(of problem: ConfigurationProblem, to gap: inout ConfigurationGap) {
    let object = problem.object
    guard let entry = object.entry, object.isObject else {
      // The entries are unknown. Text that never mentions a peer or a pool cannot define it.
      let texts = gap.cause == .invalid ? sources.legacy?.data?.values : nil
      func mentions(_ word: String) -> Bool { texts?.contains { $0.contains(word) } ?? true }
      // An entry can be the only source that announces an IPAddressPool with its name.
      gap.layer2 = pools.filter {
        $0.l2Advertisements.isEmpty && $0.bgpAdvertisements.isEmpty && mentions($0.name)
      }.map { Scope(pool: $0.name) }
      gap.bgp = gap.layer2 + (mentions("peer") ? scopes(advertisedTo: nil) : [])
      return
    }
    if entry.hasPrefix("peers[") {
      gap.bgp = scopes(advertisedTo: nil)
    } else if let configMap = sources.legacy {
      gap.bgp = allServices.filter { ConfigurationObject(configMap, pool: $0.pool) == object }
      if problem.affectsPools {
        gap.layer2 = gap.bgp.filter {
          assessment.configuration.pool(named: $0.pool)?.l2Advertisements.isEmpty == true
        }
        gap.bgp = gap.layer2
      }
    }
  }

  /// Returns the Services that an advertisement selects. A malformed selector may have been meant for anything.
  private func scopes(
    names: [String]?, selectors: [LabelSelector]?, serviceSelectors: [LabelSelector]?
  ) -> [Scope] {
    let selection = try? PoolSelection(names: Array(Set(names ?? [])), selectors: selectors ?? [])
    let areWellFormed = (try? SelectorValidation.check(serviceSelectors, field: "")) != nil
    return pools.filter { pool in
      guard let stored = pool.source.find(in: sources.ipAddressPools) else { return false }
      return ([pool.name] + pool.inheritedNames).contains {
        selection?.selects(name: $0, labels: stored.metadata.labels) ?? true
      }
    }.map { Scope(pool: $0.name, serviceSelectors: areWellFormed ? serviceSelectors ?? [] : []) }
  }

  /// Returns the Services that this node advertises to a peer. Nil stands for any peer.
  private func scopes(advertisedTo peer: String?) -> [Scope] {
    pools.flatMap { pool in
      pool.bgpAdvertisements.filter {
        nodeLabels.map($0.selectsNode) != false && peer.map($0.selectsPeer) != false
      }.map { Scope(pool: pool.name, serviceSelectors: $0.serviceSelectors) }
    }
  }
}
