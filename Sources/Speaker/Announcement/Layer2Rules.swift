import ClusterConfiguration
import KubernetesAPI
import Layer2
import NetworkAddresses

/// Decides what one node announces on layer 2.
///
/// ```
/// Service, EndpointSlices, configuration ──▶ ServiceSituation ─┬─▶ Layer2Rules ──▶ Layer2Decision
/// Nodes, membership ───────────────────────▶ ClusterView ──────┘
/// ```
///
/// The decision depends only on the inputs and not on the current owner, so all speakers with the same view of the
/// cluster agree. Recorded owners (``AddressOwners``) are one of the inputs.
package struct Layer2Rules: Sendable, Hashable {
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
  /// - Parameter witnessed: The nodes that are partitioned from gossip, proven alive, and seen answering for the
  ///   Service's addresses on the link. Including them gives both sides of a split brain the same candidates, so that
  ///   only one owner remains.
  package func decide(
    _ situation: ServiceSituation, cluster: ClusterView, witnessed: Set<String> = []
  ) -> Layer2Decision {
    decide(situation, cluster: cluster, witnessed: witnessed, owners: nil, known: nil)
  }

  /// - Parameters:
  ///   - owners: the recorded owners, if any.
  ///   - known: the cached result of the election, if any.
  func decide(
    _ situation: ServiceSituation, cluster: ClusterView, witnessed: Set<String> = [],
    owners: AddressOwners?, known: ElectionMemory.Result?
  ) -> Layer2Decision {
    do throws(WithholdReason) {
      let service = try situation.eligibility.mapError(WithholdReason.ineligible).get()
      let endpoints = situation.endpoints
      guard endpoints.exist else { throw .noUsableEndpoint }
      let advertisements = service.l2Advertisements
      // Left nil because this decision does not need the reasons why other nodes are ineligible.
      var refusals: [String: NodeRefusal]?
      var candidates =
        known?.candidates
        ?? self.candidates(
          AddressOwners.Demand(service, endpoints), cluster: cluster, witnessed: witnessed,
          refusals: &refusals)
      var (known, owners) = (known, owners.flatMap { $0.remembers(situation.key) ? $0 : nil })
      let holders = cluster.holders(of: service)
      if !holders.isEmpty {
        // Only a node to which the address belongs may announce it.
        candidates.removeAll { !holders.permit($0.node) }
        (known, owners) = (nil, nil)
      }
      let placement = Placement(
        of: service, on: candidates, node: node, owners: owners, known: known)
      let leader = placement.leader
      if service.facts.hasSharingAnnotation,
        advertisements.contains(where: { !$0.serviceSelectors.isEmpty })
      {
        throw .sharedIPWithServiceSelector(leader: leader)
      }
      guard let own = cluster.nodes[node],
        advertisements.contains(where: { $0.selectsNode(labels: own.labels) })
      else { throw .noMatchingAdvertisement(leader: leader) }
      guard let leader else {
        if let holder = holders.joined().min() { throw .addressOfNode(holder) }
        throw candidates.isEmpty ? .noCandidate : .ownerUnsettled
      }
      guard leader == node else { throw .otherNodeLeads(leader) }
      var announcement = Layer2Announcement(
        pool: service.pool.name, addresses: placement.addresses,
        terms: terms(of: advertisements, cluster), ignoredEntries: service.ignoredEntries)
      announcement.elsewhere = placement.elsewhere
      return .announce(announcement)
    } catch {
      return .withhold(error)
    }
  }

  private func terms(
    of advertisements: [ConfiguredL2Advertisement], _ cluster: ClusterView
  ) -> AnnouncementTerms {
    guard advertisements.resolveAddresses else { return .silent }
    var terms = AnnouncementTerms(
      interfaces: interfaces(of: advertisements, node: node, cluster),
      refreshInterval: advertisements.compactMap { $0.refreshInterval ?? refreshInterval }.min(),
      detectsDuplicates: advertisements.allSatisfy(\.detectsDuplicates))
    terms.staysOnRestart = advertisements.stayOnRestart
    return terms
  }

  /// Returns the nodes that may announce the Service, with their scores.
  ///
  /// - Parameter refusals: If not nil, receives the reason for each member that is not a candidate.
  func candidates(
    _ demand: AddressOwners.Demand, cluster: ClusterView, witnessed: Set<String>,
    refusals: inout [String: NodeRefusal]?
  ) -> [Layer2Election.Candidate] {
    let advertisements = demand.advertisements
    var names: Set<String> = []
    for name in cluster.members.union(witnessed) {
      guard let node = cluster.nodes[name] else { continue }
      if cluster.away[name] != nil, !advertisements.stayOnRestart {
        refusals?[name] = .noSpeaker
        continue
      }
      if let refusal = refusal(of: name, node, demand, cluster) {
        refusals?[name] = refusal
      } else {
        names.insert(name)
      }
    }
    if !cluster.notServing.isEmpty {
      // A node without a usable interface cannot take over.
      let replacements = names.subtracting(cluster.notServing).filter { name in
        !cluster.extensions.contains(.interfaceAvailability) || !advertisements.resolveAddresses
          || !demand.families.isDisjoint(with: families(of: name, advertisements, cluster))
      }
      if !replacements.isEmpty {
        names.prefer(otherwise: .notServing, &refusals) { !cluster.notServing.contains($0) }
      }
    }
    if cluster.extensions.contains(.interfaceAvailability), advertisements.resolveAddresses {
      let answered = names.reduce(into: [String: Set<AddressFamily>]()) { answered, name in
        // Assume that a node that answers on the link has an interface, unless its metadata shows otherwise.
        answered[name] =
          witnessed.contains(name) && cluster.interfaces[name] == nil
          ? Set(AddressFamily.allCases) : families(of: name, advertisements, cluster)
      }
      let wanted = demand.families
      names.prefer(otherwise: .noInterface, &refusals) {
        !wanted.isDisjoint(with: answered[$0, default: []])
      }
      // Without the metadata of all nodes, the two sides of a split brain would decide differently, and either both or
      // neither would yield.
      if witnessed.allSatisfy({ cluster.interfaces[$0] != nil }) {
        names.prefer(otherwise: .someFamiliesOnly, &refusals) {
          wanted.isSubset(of: answered[$0, default: []])
        }
      }
    }
    if cluster.extensions.contains(.draining) {
      var triggers = advertisements.reduce(into: Set<DrainTrigger>()) {
        $0.formUnion($1.drainTriggers)
      }
      if !cluster.extensions.contains(.drainConditions) {
        triggers.subtract(DrainTrigger.conditions)
      }
      let staying = cluster.staying(of: names, drainedBy: triggers)
      names.prefer(otherwise: .draining, &refusals) { staying.contains($0) }
    }
    return names.map { name in
      let labels = cluster.nodes[name]?.labels ?? [:]
      let score = advertisements.reduce(0) { $0 + $1.preference(nodeLabels: labels) }
      return Layer2Election.Candidate(node: name, score: score)
    }
  }

  /// Returns why a node may not announce the Service, considering only reasons that do not depend on other nodes.
  private func refusal(
    of name: String, _ node: NodeFacts, _ demand: AddressOwners.Demand, _ cluster: ClusterView
  ) -> NodeRefusal? {
    guard demand.advertisements.contains(where: { $0.selectsNode(labels: node.labels) }) else {
      return .notSelected
    }
    return cluster.refusals(of: node, ignoresExclusionLabel: ignoresExclusionLabel).first
      ?? (demand.hosts?.contains(name) ?? true ? nil : .noLocalEndpoint)
  }

  /// Returns the address families for which a node has an interface. Unless all members publish their families, every
  /// interface counts for both.
  private func families(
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

/// The distribution of a Service's addresses over nodes, as one node sees it.
private struct Placement {
  /// The local node if it owns any of the addresses, and otherwise the owner of the first address. Nil if there are no
  /// candidates or the owners are undecided.
  var leader: String?
  /// The addresses that the local node owns, in order.
  var addresses: [IPAddress]
  /// The owners of the other addresses.
  var elsewhere: [IPAddress: String] = [:]

  /// - Parameters:
  ///   - owners: the recorded owners, if any.
  ///   - known: the cached result of the election, if any.
  init(
    of service: EligibleService, on candidates: [Layer2Election.Candidate], node: String,
    owners: AddressOwners?, known: ElectionMemory.Result?
  ) {
    addresses = service.addresses
    guard let owners else {
      leader = known?.leader ?? Layer2Election.leader(of: service.first, among: candidates)
      return
    }
    let nodes = known?.nodes ?? Set(candidates.map(\.node))
    for part in service.parts {
      guard let key = part.first, let owner = owners.owner(of: key, among: nodes) else { continue }
      for address in part { elsewhere[address] = owner }
    }
    addresses = service.addresses.filter { elsewhere[$0] == node }
    if addresses.isEmpty {
      for address in service.addresses where leader == nil { leader = elsewhere[address] }
    } else {
      leader = node
      for address in addresses { elsewhere[address] = nil }
    }
  }
}

extension Set<String> {
  /// Keeps only the nodes that satisfy the condition. If no node does, keeps all of them, because any owner is better
  /// than none.
  fileprivate mutating func prefer(
    otherwise refusal: NodeRefusal, _ refusals: inout [String: NodeRefusal]?,
    _ condition: (String) -> Bool
  ) {
    let preferred = filter(condition)
    guard !preferred.isEmpty, preferred.count < count else { return }
    if refusals != nil {
      for name in subtracting(preferred) { refusals?[name] = refusal }
    }
    self = preferred
  }
}
