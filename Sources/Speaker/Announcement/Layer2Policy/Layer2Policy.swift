package import ClusterConfiguration
import KubernetesAPI
import Layer2
package import NetworkAddresses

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
  /// The nodes that may announce despite the exclusion label.
  package var exemptNodes: ExemptNodes
  /// The gratuitous ARP interval, or nil to disable periodic announcements.
  package var refreshInterval: Duration?

  package init(
    node: String, exemptNodes: ExemptNodes = .noNodes, refreshInterval: Duration? = nil
  ) {
    self.node = node
    self.exemptNodes = exemptNodes
    self.refreshInterval = refreshInterval
  }

  /// Decides whether this node announces a Service.
  ///
  /// - Parameters:
  ///   - owners: The recorded owners, if any.
  ///   - cachedElection: The cached result of the election, if any.
  func decide(
    _ snapshot: ServiceSnapshot, cluster: ClusterView, owners: AddressOwners? = nil,
    cachedElection: ElectionCache.Result? = nil
  ) -> Layer2Decision {
    do throws(Layer2WithholdReason) {
      let service = try snapshot.eligibility.mapError(Layer2WithholdReason.ineligible).get()
      guard snapshot.endpoints.hasAny else { throw .noUsableEndpoint }
      let advertisements = service.l2Advertisements
      let candidates =
        cachedElection?.candidates
        ?? self.candidates(
          PlacementConstraints(service, snapshot.endpoints, cluster), cluster: cluster)
      let placement = Placement(
        of: service, on: candidates, node: node,
        owners: owners.flatMap { $0.recordsOwners(for: snapshot.key) ? $0 : nil },
        cachedElection: cachedElection)
      let leader = placement.leader
      if service.info.hasSharingAnnotation,
        advertisements.contains(where: { !$0.serviceSelectors.isEmpty })
      {
        throw .sharedIPWithServiceSelector(leader: leader)
      }
      guard let own = cluster.nodes[node],
        advertisements.contains(where: { $0.selectsNode(labels: own.labels) })
      else { throw .noMatchingAdvertisement(leader: leader) }
      guard let leader else { throw candidates.isEmpty ? .noCandidate : .ownerUndecided }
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
      refreshInterval: refreshInterval,
      detectsDuplicates: advertisements.allSatisfy(\.detectsDuplicateAddresses),
      usesGracefulRestart: advertisements.usesGracefulRestart)
  }

  /// Returns the nodes that may announce the Service, without recording rejection reasons.
  package func candidates(_ constraints: PlacementConstraints, cluster: ClusterView)
    -> [Layer2Election.Candidate]
  {
    var rejections: [String: NodeRejection]?
    return candidates(constraints, cluster: cluster, rejections: &rejections)
  }

  /// Returns the nodes that may announce the Service, with their scores.
  ///
  /// - Parameter rejections: If not nil, receives the reason for each node that is not a candidate.
  package func candidates(
    _ constraints: PlacementConstraints, cluster: ClusterView,
    rejections: inout [String: NodeRejection]?
  ) -> [Layer2Election.Candidate] {
    let advertisements = constraints.advertisements
    var names: Set<String> = []
    for (name, node) in cluster.nodes {
      let rejection = rejection(of: name, node, constraints, cluster)
      if rejection == nil { names.insert(name) } else { rejections?[name] = rejection }
    }
    func prefer(over rejection: NodeRejection, _ condition: (String) -> Bool) {
      let others = names.keepPreferred(condition)
      for name in others { rejections?[name] = rejection }
    }
    // Services that share an address reach the same nodes here. Each Service keeps either all of them or none.
    func applySharingRanks() {
      guard let best = constraints.sharingRanks?.best(among: names) else { return }
      for name in names {
        let hasEndpoint = constraints.endpointNodes?.contains(name) == true
        guard !hasEndpoint || !best.contains(name) else { continue }
        names.remove(name)
        rejections?[name] = hasEndpoint ? .sharedAddressElsewhere : .noLocalEndpoint
      }
    }
    prefer(over: .incompleteConfiguration) { !constraints.unconfiguredNodes.contains($0) }
    if cluster.extensions.contains(.ranking) {
      if let holder = constraints.holder { prefer(over: .addressOfOtherNode) { $0 == holder } }
      let reach = Dictionary(
        uniqueKeysWithValues: names.map { ($0, self.reach(of: $0, constraints, cluster)) })
      prefer(over: .noInterface) { reach[$0]?.families.isEmpty == false }
      prefer(over: .otherNetwork) { reach[$0]?.isOnSubnet == true }
      prefer(over: .notServing) { cluster.nodes[$0]?.serves(constraints.traffic) == true }
      applySharingRanks()
      prefer(over: .someFamiliesOnly) { reach[$0]?.families == constraints.families }
      prefer(over: .draining) { !cluster.isDraining($0) }
    } else {
      applySharingRanks()
    }
    return names.map { .init(node: $0, score: score(of: $0, advertisements, cluster)) }
  }

  /// Returns the total weight of the advertisements' preferences for a node.
  func score(of node: String, _ advertisements: [ConfiguredL2Advertisement], _ cluster: ClusterView)
    -> Int
  {
    let labels = cluster.nodes[node]?.labels ?? [:]
    return advertisements.reduce(0) { $0 + $1.preferenceWeight(nodeLabels: labels) }
  }

  /// Returns whether every candidate could take over the Service from `nodes`. A candidate needs the address families
  /// and the subnet that those nodes have.
  func allCandidatesCanReplace(
    _ nodes: Set<String>, _ constraints: PlacementConstraints, cluster: ClusterView
  ) -> Bool {
    let needed = nodes.map { reach(of: $0, constraints, cluster) }
    return candidates(constraints, cluster: cluster).allSatisfy { candidate in
      let offered = reach(of: candidate.node, constraints, cluster)
      return needed.allSatisfy {
        $0.families.isSubset(of: offered.families) && (offered.isOnSubnet || !$0.isOnSubnet)
      }
    }
  }

  /// Returns why a node is not eligible to announce the Service. These rules are upstream's, except that a node may
  /// stay eligible while its speaker restarts or its network is briefly reported as unavailable.
  private func rejection(
    of name: String, _ node: NodeState, _ constraints: PlacementConstraints, _ cluster: ClusterView
  ) -> NodeRejection? {
    let advertisements = constraints.advertisements
    guard node.isMember, node.speaker != .restarting || advertisements.usesGracefulRestart else {
      return .noSpeaker
    }
    guard advertisements.contains(where: { $0.selectsNode(labels: node.labels) }) else {
      return .notSelected
    }
    if node.isNetworkUnavailable,
      !cluster.extensions.contains(.serviceProbes) || node.hasLostNetwork(for: constraints.traffic)
    {
      return .networkUnavailable
    }
    return node.rejections(exemptNodes: exemptNodes).first
      ?? (constraints.allowsAddress(on: name) ? nil : .noLocalEndpoint)
  }

  /// Returns which of the Service's address families a node can announce, and whether it is attached to the Service's
  /// subnet. A node whose interfaces are unknown is assumed to be suitable.
  private func reach(
    of node: String, _ constraints: PlacementConstraints, _ cluster: ClusterView
  ) -> (families: Set<AddressFamily>, isOnSubnet: Bool) {
    guard let metadata = cluster.nodes[node]?.metadata,
      constraints.advertisements.respondsToAddressResolution
    else { return (constraints.families, true) }
    let selection = interfaces(of: constraints.advertisements, node: node, cluster)
    let selected = metadata.interfaces.filter { selection.contains($0.name) }
    func isOnSubnet(_ interface: SpeakerMetadata.Interface) -> Bool {
      interface.links.contains { constraints.network.subnets.contains($0.subnet) }
    }
    if metadata.flags.contains(.unknownInterfaces) {
      // An incomplete list can still show that the interfaces for this Service have failed.
      let relevant = selected.filter { selection != .all || isOnSubnet($0) }
      let hasFailed = !relevant.isEmpty && relevant.allSatisfy(\.families.isEmpty)
      return hasFailed ? ([], false) : (constraints.families, true)
    }
    let usable = selected.filter { !$0.families.isEmpty }
    // A node does not need an address on a network to announce there. The name then identifies the interface.
    func isAttachedWithoutAddress(_ interface: SpeakerMetadata.Interface) -> Bool {
      interface.links.isEmpty
        && (selection.names.contains(interface.name)
          || constraints.network.interfaceNames.contains(interface.name))
    }
    let mayBeAttached =
      selected.contains(where: isOnSubnet)
      ? usable.contains(where: isOnSubnet) : usable.contains(where: isAttachedWithoutAddress)
    return (
      constraints.families.intersection(usable.flatMap(\.families)),
      constraints.network.subnets.isEmpty || mayBeAttached
    )
  }

  /// Returns the union of the interfaces of all advertisements that select a node.
  package func interfaces(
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
      for address in group where address != service.borrowedAddress { otherOwners[address] = owner }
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
  /// Keeps only the nodes that satisfy the condition, and returns the others. If no node does, keeps all of them,
  /// because any announcer is better than none.
  @discardableResult
  mutating func keepPreferred(_ condition: (String) -> Bool) -> Set<String> {
    let others = filter { !condition($0) }
    guard others.count < count else { return [] }
    subtract(others)
    return others
  }
}
