import ClusterConfiguration
import KubernetesAPI
import Layer2
import NetworkAddresses

/// Decides what one node announces on layer 2.
///
/// ```
/// Service, EndpointSlices, configuration ──▶ ServiceSnapshot ─┬─▶ Layer2Policy ──▶ Layer2Decision
/// Nodes, membership ───────────────────────▶ ClusterView ─────┘
/// ```
///
/// The decision depends only on the inputs and not on the current owner, so all speakers with the same view of the
/// cluster agree. Recorded owners (``AddressOwners``) are one of the inputs.
package struct Layer2Policy: Sendable, Hashable {
  /// The name of the node that the decisions apply to.
  package var node: String
  /// Whether nodes that are excluded from external load balancers may still announce.
  package var ignoresExclusionLabel: Bool
  /// The gratuitous ARP interval for advertisements that do not set one, or nil to disable periodic announcements.
  package var refreshInterval: Duration?

  package init(
    node: String, ignoresExclusionLabel: Bool = false, refreshInterval: Duration? = nil
  ) {
    self.node = node
    self.ignoresExclusionLabel = ignoresExclusionLabel
    self.refreshInterval = refreshInterval
  }

  /// Decides whether this node announces a Service.
  ///
  /// - Parameters:
  ///   - observedOwners: The nodes that are partitioned from gossip, proven alive, and seen answering for the Service's
  ///     addresses on the link. Including them gives both sides of a split brain the same candidates, so that only one
  ///     owner remains.
  ///   - owners: The recorded owners, if any.
  ///   - cachedElection: The cached result of the election, if any.
  func decide(
    _ snapshot: ServiceSnapshot, cluster: ClusterView, observedOwners: Set<String> = [],
    owners: AddressOwners? = nil, cachedElection: ElectionCache.Result? = nil
  ) -> Layer2Decision {
    do throws(Layer2WithholdReason) {
      let service = try snapshot.eligibility.mapError(Layer2WithholdReason.ineligible).get()
      let endpoints = snapshot.endpoints
      guard endpoints.hasAny else { throw .noUsableEndpoint }
      let advertisements = service.l2Advertisements
      var candidates =
        cachedElection?.candidates
        ?? self.candidates(
          AddressOwners.PlacementConstraints(service, endpoints), cluster: cluster,
          observedOwners: observedOwners)
      var (cachedElection, owners) = (
        cachedElection, owners.flatMap { $0.recordsOwners(for: snapshot.key) ? $0 : nil }
      )
      let holders = cluster.nodeSetsHoldingAddresses(of: service)
      if !holders.isEmpty {
        // Only the node that has an address as its Node address may announce it.
        candidates.removeAll { !holders.allContain($0.node) }
        (cachedElection, owners) = (nil, nil)
      }
      let placement = Placement(
        of: service, on: candidates, node: node, owners: owners, cachedElection: cachedElection)
      let leader = placement.leader
      if service.info.hasSharingAnnotation,
        advertisements.contains(where: { !$0.serviceSelectors.isEmpty })
      {
        throw .sharedIPWithServiceSelector(leader: leader)
      }
      guard let own = cluster.nodes[node],
        advertisements.contains(where: { $0.selectsNode(labels: own.labels) })
      else { throw .noMatchingAdvertisement(leader: leader) }
      guard let leader else {
        if let holder = holders.joined().min() { throw .addressOfNode(holder) }
        throw candidates.isEmpty ? .noCandidate : .ownerUndecided
      }
      guard leader == node else { throw .ownedByOtherNode(leader) }
      return .announce(
        Layer2Announcement(
          pool: service.pool.name, addresses: placement.addresses,
          settings: settings(of: advertisements, cluster), ignoredEntries: service.ignoredEntries,
          otherOwners: placement.otherOwners))
    } catch {
      return .withhold(error)
    }
  }

  private func settings(
    of advertisements: [ConfiguredL2Advertisement], _ cluster: ClusterView
  ) -> AnnouncementSettings {
    guard advertisements.respondsToAddressResolution else { return .routedOnly }
    return AnnouncementSettings(
      interfaces: interfaces(of: advertisements, node: node, cluster),
      refreshInterval: advertisements.compactMap { $0.refreshInterval ?? refreshInterval }.min(),
      detectsDuplicates: advertisements.allSatisfy(\.detectsDuplicateAddresses),
      usesGracefulRestart: advertisements.usesGracefulRestart)
  }

  /// Returns the nodes that may announce the Service, without recording rejection reasons.
  func candidates(
    _ constraints: AddressOwners.PlacementConstraints, cluster: ClusterView,
    observedOwners: Set<String> = []
  ) -> [Layer2Election.Candidate] {
    var rejections: [String: NodeRejection]?
    return candidates(
      constraints, cluster: cluster, observedOwners: observedOwners, rejections: &rejections)
  }

  /// Returns the nodes that may announce the Service, with their scores.
  ///
  /// - Parameter rejections: If not nil, receives the reason for each member that is not a candidate.
  func candidates(
    _ constraints: AddressOwners.PlacementConstraints, cluster: ClusterView,
    observedOwners: Set<String>,
    rejections: inout [String: NodeRejection]?
  ) -> [Layer2Election.Candidate] {
    let advertisements = constraints.advertisements
    var names: Set<String> = []
    for name in cluster.members.union(observedOwners) {
      guard let node = cluster.nodes[name] else { continue }
      if cluster.restartingMembers[name] != nil, !advertisements.usesGracefulRestart {
        rejections?[name] = .noSpeaker
      } else if let rejection = rejection(of: name, node, constraints, cluster) {
        rejections?[name] = rejection
      } else {
        names.insert(name)
      }
    }
    let checksInterfaces =
      cluster.extensions.contains(.interfaceAvailability)
      && advertisements.respondsToAddressResolution
    if !cluster.kubeProxyFailedMembers.isEmpty {
      // A node without a usable interface cannot take over.
      let replacements = names.subtracting(cluster.kubeProxyFailedMembers).filter { name in
        !checksInterfaces
          || !constraints.families.isDisjoint(
            with: announceableFamilies(of: name, advertisements, cluster))
      }
      if !replacements.isEmpty {
        names.keepPreferred(rejectingOthersAs: .kubeProxyFailed, &rejections) {
          !cluster.kubeProxyFailedMembers.contains($0)
        }
      }
    }
    if checksInterfaces {
      let supportedFamilies = names.reduce(into: [String: Set<AddressFamily>]()) {
        supportedFamilies, name in
        // If a node answers on the link but has no known metadata, assume that it supports both address families.
        supportedFamilies[name] =
          observedOwners.contains(name) && cluster.interfaces[name] == nil
          ? Set(AddressFamily.allCases) : announceableFamilies(of: name, advertisements, cluster)
      }
      let requiredFamilies = constraints.families
      names.keepPreferred(rejectingOthersAs: .noInterface, &rejections) {
        !requiredFamilies.isDisjoint(with: supportedFamilies[$0, default: []])
      }
      // Apply this preference only if the metadata of all nodes is known. Otherwise, the two sides of a split brain
      // would decide differently, and either both or neither would yield.
      if observedOwners.allSatisfy({ cluster.interfaces[$0] != nil }) {
        names.keepPreferred(rejectingOthersAs: .someFamiliesOnly, &rejections) {
          requiredFamilies.isSubset(of: supportedFamilies[$0, default: []])
        }
      }
    }
    if cluster.extensions.contains(.draining) {
      var triggers = Set(advertisements.flatMap(\.drainTriggers))
      if !cluster.extensions.contains(.drainConditions) {
        triggers.subtract(DrainTrigger.conditions)
      }
      let staying = cluster.excludingDrained(from: names, triggers: triggers)
      names.keepPreferred(rejectingOthersAs: .draining, &rejections) { staying.contains($0) }
    }
    return names.map { name in
      let labels = cluster.nodes[name]?.labels ?? [:]
      let score = advertisements.reduce(0) { $0 + $1.preferenceWeight(nodeLabels: labels) }
      return Layer2Election.Candidate(node: name, score: score)
    }
  }

  /// Returns whether every candidate could take over the Service from `nodes`. A candidate needs an interface for
  /// each address family that the Service uses and that `nodes` can announce.
  func allCandidatesCanReplace(
    _ nodes: Set<String>, _ constraints: AddressOwners.PlacementConstraints, cluster: ClusterView
  ) -> Bool {
    let advertisements = constraints.advertisements
    guard advertisements.respondsToAddressResolution else { return true }
    let needed = constraints.families.intersection(
      nodes.flatMap { announceableFamilies(of: $0, advertisements, cluster) })
    return candidates(constraints, cluster: cluster).allSatisfy {
      needed.isSubset(of: announceableFamilies(of: $0.node, advertisements, cluster))
    }
  }

  /// Returns why a node may not announce the Service, considering only reasons that do not depend on other nodes.
  private func rejection(
    of name: String, _ node: NodeInfo, _ constraints: AddressOwners.PlacementConstraints,
    _ cluster: ClusterView
  ) -> NodeRejection? {
    guard constraints.advertisements.contains(where: { $0.selectsNode(labels: node.labels) }) else {
      return .notSelected
    }
    return cluster.rejections(of: node, ignoresExclusionLabel: ignoresExclusionLabel).first
      ?? (constraints.endpointNodes?.contains(name) ?? true ? nil : .noLocalEndpoint)
  }

  /// Returns the address families for which a node has an interface. Unless all members publish their families, every
  /// interface is assumed to support both IPv4 and IPv6.
  private func announceableFamilies(
    of node: String, _ advertisements: [ConfiguredL2Advertisement], _ cluster: ClusterView
  ) -> Set<AddressFamily> {
    let selection = interfaces(of: advertisements, node: node, cluster)
    let present = cluster.interfaces[node, default: [:]].filter { selection.contains($0.key) }
    guard cluster.extensions.contains(.familyAvailability) else {
      return present.isEmpty ? [] : Set(AddressFamily.allCases)
    }
    return present.values.reduce([]) { $0.union($1) }
  }

  /// Returns the union of the interfaces of all advertisements that select a node.
  private func interfaces(
    of advertisements: [ConfiguredL2Advertisement], node: String, _ cluster: ClusterView
  ) -> NameSelection {
    let labels = cluster.nodes[node]?.labels ?? [:]
    return advertisements.filter { $0.selectsNode(labels: labels) }.interfaceSelection
  }
}

/// The owners of a Service's addresses, from the local node's point of view.
private struct Placement {
  /// The local node if it owns any of the addresses. Falls back to the owner of the first address. Nil if there
  /// are no candidates or the owners are undecided.
  var leader: String?
  /// The addresses that the local node owns, in order.
  var addresses: [IPAddress]
  /// The owners of the other addresses.
  var otherOwners: [IPAddress: String] = [:]

  /// - Parameters:
  ///   - owners: The recorded owners, if any.
  ///   - cachedElection: The cached result of the election, if any.
  init(
    of service: EligibleService, on candidates: [Layer2Election.Candidate], node: String,
    owners: AddressOwners?, cachedElection: ElectionCache.Result?
  ) {
    addresses = service.addresses
    guard let owners else {
      leader =
        cachedElection?.leader
        ?? Layer2Election.leader(of: service.primaryAddress, among: candidates)
      return
    }
    let nodes = cachedElection?.nodes ?? Set(candidates.map(\.node))
    for group in service.addressGroups {
      guard let key = group.first, let owner = owners.owner(of: key, among: nodes) else { continue }
      for address in group { otherOwners[address] = owner }
    }
    addresses = service.addresses.filter { otherOwners[$0] == node }
    if addresses.isEmpty {
      for address in service.addresses where leader == nil { leader = otherOwners[address] }
    } else {
      leader = node
      for address in addresses { otherOwners[address] = nil }
    }
  }
}

extension Set<String> {
  /// Keeps only the nodes that satisfy the condition. If no node does, keeps all of them, because any owner is better
  /// than none.
  fileprivate mutating func keepPreferred(
    rejectingOthersAs rejection: NodeRejection, _ rejections: inout [String: NodeRejection]?,
    _ condition: (String) -> Bool
  ) {
    let preferred = filter(condition)
    guard !preferred.isEmpty, preferred.count < count else { return }
    if rejections != nil {
      for name in subtracting(preferred) { rejections?[name] = rejection }
    }
    self = preferred
  }
}
