import ClusterConfiguration
package import KubernetesAPI
package import NetworkAddresses

/// Tracks the recorded owner of each address.
///
/// Owners are recorded, rather than computed from node names, for `ownership: Balanced` and for Services with several
/// addresses.
///
/// ```
///  ServiceL2Status objects ─▶ records ─┐               ┌─▶ an owner keeps its address as long as it can announce it
///  Services, EndpointSlices ───────────┼─▶ settle(…) ──┤
///  members, Nodes, configuration ──────┘               └─▶ an address without an owner goes to the node with the fewest
/// ```
///
/// The owner of an address records it in its `ServiceL2Status`, with a term that increases with each new owner. Among
/// the nodes that may announce an address, the node with the highest term owns it. All speakers read the same objects
/// and follow the same rules, so they agree without exchanging messages. If a speaker lags behind, two speakers may
/// announce an address until both have read the higher term. The objects survive a restart of all speakers.
///
/// The owner changes only if:
/// - the node is no longer a candidate, because its speaker is gone, it is being drained, or it lost its interface or
///   its last endpoint;
/// - two addresses of one Service are on the same node, and a settled node has none of them;
/// - a user ran `metallb rebalance`, which annotates the owner's object.
package struct AddressOwners: Sendable {
  /// One node's ownership record for a Service.
  package struct Record: Sendable, Hashable {
    package var node: String
    /// The term of each owned address. Nil if the speaker does not record owners, in which case the node owns all
    /// addresses of the Service with term 0.
    package var terms: [IPAddress: Int64]?
    /// The next owner of each address that a user has asked to move.
    package var successors: [IPAddress: String]

    package init(
      node: String, terms: [IPAddress: Int64]?, successors: [IPAddress: String] = [:]
    ) {
      self.node = node
      self.terms = terms
      self.successors = successors
    }
  }

  /// A recorded owner.
  struct Holder {
    var node: String
    var term: Int64
    var successor: String?
  }

  /// The properties of a Service that determine which nodes may announce it.
  ///
  /// Services with equal properties are decided together, so ``Layer2Rules/candidates(_:cluster:witnessed:refusals:)``
  /// sees nothing else of a Service.
  struct Demand: Hashable {
    let pool: String
    let families: Set<AddressFamily>
    /// The nodes with endpoints, with `externalTrafficPolicy: Local`; otherwise nil.
    let hosts: Set<String>?
    /// The pool's advertisements that select the Service, regardless of which nodes they select.
    let advertisements: [ConfiguredL2Advertisement]

    init(_ service: EligibleService, _ endpoints: UsableEndpoints) {
      pool = service.pool.name
      families = Set(service.addresses.map(\.family))
      hosts = service.facts.isLocal ? endpoints.nodes : nil
      advertisements = service.l2Advertisements
    }

    /// Omits the advertisements, which are expensive to hash.
    func hash(into hasher: inout Hasher) {
      hasher.combine(pool)
      hasher.combine(families.count)
      hasher.combine(hosts)
    }
  }

  struct Entry: Hashable {
    /// The addresses, in groups that each have a single owner.
    var parts: [[IPAddress]]
    var demand: Demand

    /// The first address of each part, which identifies the part.
    var keys: [IPAddress] { parts.compactMap(\.first) }
  }

  /// The name of the local node.
  let node: String
  /// The Services whose owners are recorded.
  private(set) var entries: [NamespacedName: Entry] = [:]
  /// The Services that use each address in `Entry.keys`. Services that share an address have the same owner.
  private(set) var services: [IPAddress: [NamespacedName]] = [:]
  private var records: [NamespacedName: [Record]] = [:]
  /// The addresses that this node has taken over, with their terms. They take effect before other nodes have read the
  /// record.
  private var taken: [IPAddress: Int64] = [:]
  /// The next owner of each address that is unowned or is moving away from its owner.
  private var dealt: [IPAddress: String] = [:]
  /// Addresses that are moving although their current owner could keep them.
  private var leaving: Set<IPAddress> = []
  /// The nodes that have been members at any time since this process started.
  private var seen: Set<String> = []
  /// Whether every Service has been read. Until then, the address counts of the nodes are incomplete.
  package var isComplete = false
  /// Whether something changed since ``settle(_:rules:)``.
  package private(set) var isStale = false
  /// Whether recorded ownership is in effect. It requires support from all members.
  private var isActive = false

  package init(node: String) { self.node = node }

  // MARK: Inputs

  /// Updates a Service.
  ///
  /// - Parameter extensions: The capabilities that all speakers have.
  package mutating func note(
    _ situation: ServiceSituation, extensions: SpeakerMetadata.Capabilities
  ) {
    let service = try? situation.eligibility.get()
    let new = service.flatMap { $0.remembersOwners(with: extensions) ? $0 : nil }.map { service in
      Entry(parts: service.parts, demand: Demand(service, situation.endpoints))
    }
    let old = entries[situation.key]
    guard old != new else { return }
    entries[situation.key] = new
    let (before, after) = (Set(old?.keys ?? []), Set(new?.keys ?? []))
    for address in before.subtracting(after) {
      services[address]?.removeAll { $0 == situation.key }
      if services[address]?.isEmpty == true {
        services[address] = nil
        taken[address] = nil
      }
    }
    for address in after.subtracting(before) {
      services[address, default: []].append(situation.key)
      services[address]?.sort()
    }
    isStale = true
  }

  /// Updates the records of all nodes about a Service. Returns whether they changed.
  @discardableResult
  package mutating func note(_ new: [Record], about service: NamespacedName) -> Bool {
    let sorted = new.sorted { $0.node < $1.node }
    guard records[service] ?? [] != sorted else { return false }
    records[service] = sorted.isEmpty ? nil : sorted
    isStale = true
    return true
  }

  /// Whether the owners of the Service's addresses are to be recorded, once all speakers support it.
  package func knows(_ service: NamespacedName) -> Bool { entries[service] != nil }

  /// Whether the owners of the Service's addresses are recorded.
  package func remembers(_ service: NamespacedName) -> Bool {
    isActive && entries[service] != nil
  }

  // MARK: Owners

  /// Returns the current or next owner of an address, or nil if it is undecided.
  ///
  /// - Parameter nodes: The nodes that may announce the address.
  package func owner(of address: IPAddress, among nodes: Set<String>) -> String? {
    let holder = holder(of: address, among: nodes)
    guard let next = dealt[address], nodes.contains(next),
      holder == nil || leaving.contains(address)
    else { return holder }
    return next
  }

  /// Returns the recorded owner of an address, or the successor that a user chose.
  ///
  /// - Parameter nodes: The nodes that may announce the address.
  func holder(of address: IPAddress, among nodes: Set<String>) -> String? {
    guard let last = last(of: address, among: nodes) else { return nil }
    return last.successor.flatMap { nodes.contains($0) ? $0 : nil } ?? last.node
  }

  /// Returns the owner with the highest term.
  ///
  /// - Parameter nodes: The nodes to consider, or nil for all nodes.
  func last(of address: IPAddress, among nodes: Set<String>? = nil) -> Holder? {
    var best: Holder?
    func consider(_ node: String, _ term: Int64, _ successor: String? = nil) {
      guard nodes?.contains(node) ?? true else { return }
      if let best, term <= best.term {
        // Two nodes took over the address at the same time.
        guard term == best.term, node != best.node,
          FairShare.rank(of: node, for: address) < FairShare.rank(of: best.node, for: address)
        else { return }
      }
      best = Holder(node: node, term: term, successor: successor)
    }
    for service in services[address] ?? [] {
      for record in records[service] ?? [] {
        guard let term = record.terms.map({ $0[address] }) ?? 0 else { continue }
        consider(record.node, term, record.successors[address])
      }
    }
    // The informer may not have this node's own record yet.
    if let term = taken[address], term > best?.term ?? -1 || best?.node != node {
      consider(node, term)
    }
    return best
  }

  /// Makes this node the owner of the addresses. The term is chosen only once, because two partitioned nodes would
  /// otherwise outbid each other forever.
  mutating func take(_ addresses: some Sequence<IPAddress>) {
    for address in addresses where services[address] != nil && taken[address] == nil {
      let last = last(of: address)
      taken[address] =
        last.map { $0.node == node ? max(1, $0.term) : $0.term + 1 } ?? 1
    }
  }

  /// Gives up addresses that other nodes own.
  mutating func leave(_ addresses: some Sequence<IPAddress>) {
    for address in addresses { taken[address] = nil }
  }

  /// Returns the terms of the Service's addresses that this node owns, whether or not it announces them.
  package func terms(of service: NamespacedName) -> [IPAddress: Int64] {
    var terms: [IPAddress: Int64] = [:]
    for part in entries[service]?.parts ?? [] {
      guard let key = part.first else { continue }
      let last = last(of: key)
      guard let term = taken[key] ?? (last?.node == node ? last?.term : nil) else { continue }
      for address in part { terms[address] = term }
    }
    return terms
  }

  /// Whether other nodes own all addresses that a record claims.
  package func isOutdated(_ record: Record, about service: NamespacedName) -> Bool {
    (entries[service]?.keys ?? []).allSatisfy { key in
      guard record.terms?[key] != nil || record.terms == nil else { return true }
      return last(of: key).map { $0.node != record.node } ?? true
    }
  }

  /// Returns the owner of each group of a Service's addresses. The addresses in a group move together.
  package func placement(
    of service: NamespacedName, in cluster: ClusterView, rules: Layer2Rules
  ) -> [(addresses: [IPAddress], node: String?)] {
    guard let entry = entries[service] else { return [] }
    let able = Takers(entry.demand, cluster, rules).all
    return entry.parts.map { part in
      (part, part.first.flatMap { owner(of: $0, among: able) })
    }
  }

  // MARK: Assigning unowned addresses

  /// Chooses nodes for addresses without an owner. Returns the Services whose decision may change.
  package mutating func settle(
    _ cluster: ClusterView, rules: Layer2Rules
  ) -> Set<NamespacedName> {
    isStale = false
    let (dealtBefore, leavingBefore) = (dealt, leaving)
    (dealt, leaving) = ([:], [])
    isActive = cluster.extensions.contains(.balancedOwnership)
    if !isActive { taken = [:] }
    seen.formUnion(cluster.members)
    if isActive, isComplete { deal(cluster, rules) }
    guard dealt != dealtBefore || leaving != leavingBefore else { return [] }
    let addresses = Set(dealt.keys).union(dealtBefore.keys)
      .filter { dealt[$0] != dealtBefore[$0] || leaving.contains($0) != leavingBefore.contains($0) }
    return Set(addresses.flatMap { services[$0] ?? [] })
  }

  private mutating func deal(_ cluster: ClusterView, _ rules: Layer2Rules) {
    var takers: [Demand: Takers] = [:]
    var loads: [String: Int] = [:]
    var orphans: [Demand: [IPAddress]] = [:]
    // The owners of the addresses of each Service with several addresses.
    var neighbours: [NamespacedName: Set<String>] = [:]
    for (address, names) in services {
      guard let name = names.first, let entry = entries[name] else { continue }
      let able = takers[entry.demand] ?? Takers(entry.demand, cluster, rules)
      takers[entry.demand] = able
      if let holder = holder(of: address, among: able.all) {
        loads[holder, default: 0] += 1
        if entry.parts.count > 1 { neighbours[name, default: []].insert(holder) }
      } else if !isAwaited(address, cluster) {
        orphans[entry.demand, default: []].append(address)
      }
    }
    for name in neighbours.keys.sorted() {
      guard let entry = entries[name], let able = takers[entry.demand] else { continue }
      for (address, holder) in crowded(entry, able) {
        leaving.insert(address)
        loads[holder, default: 0] -= 1
        orphans[entry.demand, default: []].append(address)
      }
    }
    // Assign the addresses with the fewest eligible nodes first.
    let order = orphans.map { (demand: $0.key, addresses: $0.value.sorted()) }.sorted {
      let counts = (takers[$0.demand]?.best.count ?? 0, takers[$1.demand]?.best.count ?? 0)
      return counts.0 == counts.1
        ? ($0.addresses.first ?? .v4(.unspecified)) < ($1.addresses.first ?? .v4(.unspecified))
        : counts.0 < counts.1
    }
    for (demand, addresses) in order {
      var share = FairShare(
        addresses.count, to: takers[demand]?.best ?? [], loads: loads)
      for address in addresses {
        let name = services[address]?.first
        let avoided = name.flatMap { neighbours[$0] } ?? []
        guard let node = share.take(address, avoiding: avoided) else { break }
        dealt[address] = node
        loads[node, default: 0] += 1
        if let name, (entries[name]?.parts.count ?? 0) > 1 {
          neighbours[name, default: []].insert(node)
        }
      }
    }
  }

  /// Returns the addresses that should move because their owner has another address of the same Service.
  ///
  /// At most one address is returned for each node that has no address of the Service. Each owner keeps its address
  /// with the lowest term.
  private func crowded(_ entry: Entry, _ able: Takers) -> [(IPAddress, holder: String)] {
    let held = entry.keys.compactMap { key in
      holder(of: key, among: able.all).map { node in
        (address: key, node: node, term: last(of: key)?.term ?? 0)
      }
    }.sorted { ($0.term, $0.address) < ($1.term, $1.address) }
    var nodes: Set<String> = []
    let extra = held.filter { !nodes.insert($0.node).inserted }
    let free = able.best.subtracting(nodes).count - (entry.parts.count - held.count)
    return extra.suffix(max(0, min(free, extra.count))).map { ($0.address, $0.node) }
  }

  /// Whether to wait for the last owner of an address, because all speakers are starting and the owner's may not have
  /// joined yet. An owner that joined and then left is not awaited.
  private func isAwaited(_ address: IPAddress, _ cluster: ClusterView) -> Bool {
    guard cluster.isStarting, let last = last(of: address)?.node else { return false }
    return cluster.nodes[last] != nil && !seen.contains(last)
  }

  /// The nodes that are eligible to own the addresses of Services with the same `Demand`.
  struct Takers {
    /// The nodes that may keep an address.
    var all: Set<String>
    /// The nodes that receive unowned addresses: those with the highest preference. Recently started nodes are excluded
    /// unless there are no others.
    var best: Set<String>

    init(_ demand: Demand, _ cluster: ClusterView, _ rules: Layer2Rules) {
      var refusals: [String: NodeRefusal]?
      let candidates = rules.candidates(
        demand, cluster: cluster, witnessed: [], refusals: &refusals)
      all = Set(candidates.map(\.node))
      let preferred = Set(Layer2Election.preferred(candidates))
      let steady = preferred.filter { cluster.tenures[$0, default: .settled] == .settled }
      best = steady.isEmpty ? preferred : steady
    }
  }
}

extension EligibleService {
  /// Whether the owners of its addresses are to be recorded, once all speakers support it.
  ///
  /// Older speakers treat `Balanced` as `Upstream`. While one of them is a member, all speakers must do the same, or two
  /// nodes would announce the same address.
  func remembersOwners(with extensions: SpeakerMetadata.Capabilities) -> Bool {
    let advertisements = l2Advertisements
    guard !advertisements.isEmpty else { return false }
    return facts.hasSeveralAddresses
      || advertisements.allSatisfy {
        $0.isBalanced && (!$0.needsCamelCaseSupport || extensions.contains(.camelCaseValues))
      }
  }

  /// The addresses, in groups that each have a single owner. The first address of a group determines the owner.
  ///
  /// With one address per family, all addresses form one group. With several, the first addresses of both families form
  /// a group, then the second addresses, and so on.
  var parts: [[IPAddress]] {
    guard facts.hasSeveralAddresses else { return [addresses] }
    var parts: [[IPAddress]] = []
    var counts: [AddressFamily: Int] = [:]
    for address in addresses {
      let index = counts[address.family, default: 0]
      counts[address.family] = index + 1
      if index < parts.count { parts[index].append(address) } else { parts.append([address]) }
    }
    return parts
  }
}
