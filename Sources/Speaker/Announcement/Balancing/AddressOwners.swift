import ClusterConfiguration
import CompactCollections
package import KubernetesAPI
package import NetworkAddresses

/// Tracks the recorded owner of each address.
///
/// For `placement: Balanced` and for Services with several addresses, owners are recorded rather than computed
/// from node names.
///
/// ```
///  ServiceL2Status objects ─▶ records ─┐                 ┌─▶ an owner keeps its address as long as it can announce it
///  Services, EndpointSlices ───────────┼─▶ assignOwners ─┤
///  members, Nodes, configuration ──────┘                 └─▶ an unowned address goes to the least loaded node
/// ```
///
/// Each node records its addresses in its `ServiceL2Status` objects, which survive a restart of all speakers. Each
/// address has a term: a counter that increases with each new owner. The eligible node with the highest term owns
/// the address. All speakers read the same objects and follow the same rules, so they agree without exchanging
/// messages. If a speaker lags behind, two speakers may announce an address until both have read the higher term.
///
/// The owner changes only in these cases:
/// - The node is no longer a candidate: it is being drained, or it lost its speaker, interface or last endpoint.
/// - The node has two addresses of one Service while another node has none.
/// - A user ran `metallb rebalance`, which annotates the owner's `ServiceL2Status`.
package struct AddressOwners: Sendable {
  /// One node's ownership record for a Service.
  package struct Record: Sendable, Hashable {
    package var node: String
    /// The term of each owned address. A term is a counter that increases with each new owner.
    ///
    /// This is nil if the speaker does not record owners. The node then owns all of the Service's addresses with
    /// term 0.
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

  /// A change of owner that the new owner has recorded.
  package struct Takeover: Sendable, Hashable {
    package var address: IPAddress
    package var term: Int64

    package init(address: IPAddress, term: Int64) {
      self.address = address
      self.term = term
    }
  }

  /// A node that is recorded as the owner of an address, with its term and any requested successor.
  struct RecordedOwner {
    var node: String
    var term: Int64
    var successor: String?
  }

  struct ServiceEntry: Hashable {
    /// The Service's address groups. All addresses in a group have the same owner.
    var addressGroups: [[IPAddress]]
    /// See ``EligibleService/borrowedAddress``.
    var borrowedAddress: IPAddress?
    var constraints: PlacementConstraints

    /// The first address of each group, which identifies the group.
    var groupKeys: [IPAddress] { addressGroups.compactMap(\.first) }

    /// Returns a record's term for a group, or nil if the record does not claim the group.
    func term(of key: IPAddress, in record: Record) -> Int64? {
      guard let terms = record.terms else { return 0 }
      return key == borrowedAddress ? terms.values.max() : terms[key]
    }
  }

  /// The name of the local node.
  let localNode: String
  /// The Services whose owners are recorded.
  private(set) var entries: CompactDictionary<NamespacedName, ServiceEntry> = [:]
  /// The Services that use each address in `ServiceEntry.groupKeys`. Services that share an address have the same owner.
  private(set) var servicesByAddress: CompactDictionary<IPAddress, [NamespacedName]> = [:]
  private var recordsByService: CompactDictionary<NamespacedName, [Record]> = [:]
  /// The addresses that this node has taken over, with their terms. These claims take effect locally even before other
  /// nodes have read this node's record.
  private var acquiredTerms: CompactDictionary<IPAddress, Int64> = [:]
  /// The next owner of each address that is unowned or is moving away from its owner.
  private var pendingOwners: [IPAddress: String] = [:]
  /// The addresses that are moving even though their current owner is still eligible.
  private var movingAddresses: Set<IPAddress> = []
  /// Whether every Service has been read. Until then, the address counts of the nodes are incomplete.
  package var hasSynced = false
  /// Whether a Service or a record has changed since the last call to ``assignOwners(_:policy:)``.
  package private(set) var needsAssignment = false
  /// Whether recorded ownership is in effect. It requires support from all members.
  private var isRecordingActive = false
  /// This node's last takeover, for as long as its record exists.
  private(set) var latestTakeover: Takeover?
  /// The takeovers that other members have published and that the records do not show, by member.
  private var missedTakeovers: [String: Takeover] = [:]

  package init(localNode: String) { self.localNode = localNode }

  /// Whether any Service is configured for recorded ownership.
  var isInUse: Bool { !entries.isEmpty }

  // MARK: Inputs

  /// Adds, updates or removes the entry for a Service.
  package mutating func update(_ snapshot: ServiceSnapshot, cluster: ClusterView) {
    let service = try? snapshot.eligibility.get()
    let new = service.flatMap { $0.recordsOwners ? $0 : nil }.map { service in
      ServiceEntry(
        addressGroups: service.addressGroups, borrowedAddress: service.borrowedAddress,
        constraints: PlacementConstraints(service, snapshot.endpoints, cluster))
    }
    let old = entries[snapshot.key]
    guard old != new else { return }
    entries[snapshot.key] = new
    let (before, after) = (Set(old?.groupKeys ?? []), Set(new?.groupKeys ?? []))
    for address in before.subtracting(after) {
      servicesByAddress[address]?.removeAll { $0 == snapshot.key }
      if servicesByAddress[address]?.isEmpty == true {
        servicesByAddress[address] = nil
        acquiredTerms[address] = nil
      }
    }
    for address in after.subtracting(before) {
      servicesByAddress[address, default: []].append(snapshot.key)
      servicesByAddress[address]?.sort()
    }
    needsAssignment = true
  }

  /// Replaces the ownership records of all nodes for a Service. Returns whether that can change an owner.
  @discardableResult
  package mutating func setRecords(_ new: [Record], for service: NamespacedName) -> Bool {
    let sorted = new.sorted { $0.node < $1.node }
    let old = exchange(&recordsByService[service], with: sorted.isEmpty ? nil : sorted) ?? []
    guard old != sorted else { return false }
    missedTakeovers = missedTakeovers.filter { isMissing($0.value) }
    let oldTerms = old.first { $0.node == localNode }?.terms ?? [:]
    let newTerms = sorted.first { $0.node == localNode }?.terms ?? [:]
    if let address = latestTakeover?.address, oldTerms[address] != newTerms[address] {
      latestTakeover = nil
    }
    guard let entry = entries[service] else { return false }
    for address in entry.groupKeys {
      guard let term = newTerms[address], term > oldTerms[address] ?? 1 else { continue }
      latestTakeover = Takeover(address: address, term: term)
    }
    needsAssignment = true
    return true
  }

  /// Compares another member's ``latestTakeover`` with the records.
  mutating func compareRecords(with takeover: Takeover?, of node: String) {
    missedTakeovers[node] = takeover.flatMap { isMissing($0) ? $0 : nil }
  }

  private func isMissing(_ takeover: Takeover) -> Bool {
    let records = servicesByAddress[takeover.address, default: []].flatMap {
      recordsByService[$0] ?? []
    }
    return records.compactMap { $0.terms?[takeover.address] }.max() ?? .max < takeover.term
  }

  /// Returns whether the Service's owners are recorded, and this node is known to have missed some records.
  func hasOutdatedRecords(for service: NamespacedName) -> Bool {
    !missedTakeovers.isEmpty && recordsOwners(for: service)
  }

  /// Returns whether recorded ownership is currently in effect for the Service.
  package func recordsOwners(for service: NamespacedName) -> Bool {
    isRecordingActive && entries[service] != nil
  }

  // MARK: Owners

  /// Returns the current or next owner of an address, or nil if it is undecided.
  ///
  /// - Parameter nodes: The nodes that may announce the address.
  package func owner(of address: IPAddress, among nodes: Set<String>) -> String? {
    let holder = recordedOwner(of: address, among: nodes)
    guard let next = pendingOwners[address], nodes.contains(next),
      holder == nil || movingAddresses.contains(address)
    else { return holder }
    return next
  }

  /// Returns the recorded owner of an address, or the successor that a user chose.
  ///
  /// - Parameter nodes: The nodes that may announce the address.
  func recordedOwner(of address: IPAddress, among nodes: Set<String>) -> String? {
    guard let last = latestRecord(of: address, among: nodes) else { return nil }
    return last.successor.flatMap { nodes.contains($0) ? $0 : nil } ?? last.node
  }

  /// Returns the owner with the highest term.
  ///
  /// - Parameter nodes: The nodes to consider, or nil for all nodes.
  func latestRecord(of address: IPAddress, among nodes: Set<String>? = nil) -> RecordedOwner? {
    var best: RecordedOwner?
    func consider(_ node: String, _ term: Int64, _ successor: String? = nil) {
      guard nodes?.contains(node) ?? true else { return }
      if let best, term <= best.term {
        // Equal terms mean that two nodes took over the address at the same time. The lower rank wins.
        guard term == best.term, node != best.node,
          AddressDistributor.rank(of: node, for: address)
            < AddressDistributor.rank(of: best.node, for: address)
        else { return }
      }
      best = RecordedOwner(node: node, term: term, successor: successor)
    }
    for service in servicesByAddress[address] ?? [] {
      for record in recordsByService[service] ?? [] {
        guard let term = entries[service]?.term(of: address, in: record) else { continue }
        consider(record.node, term, record.successors[address])
      }
    }
    // Also consider this node's local claim, because the informer may not have received its record yet.
    if let term = acquiredTerms[address], term > best?.term ?? -1 || best?.node != localNode {
      consider(localNode, term)
    }
    return best
  }

  /// Makes this node the owner of the addresses. An address that this node already claims keeps its term. Otherwise,
  /// two partitioned nodes would keep raising their terms to override each other.
  mutating func acquire(_ addresses: some Sequence<IPAddress>) {
    for address in addresses
    where servicesByAddress[address] != nil && acquiredTerms[address] == nil {
      let last = latestRecord(of: address)
      // Any speaker can write any term. If the largest term has been reached, the rank decides between equal terms.
      let next = last.map { $0.node == localNode || $0.term == .max ? $0.term : $0.term + 1 }
      acquiredTerms[address] = max(1, next ?? 1)
    }
  }

  /// Drops all claims that are not in a status object yet. Call this when the candidates change.
  ///
  /// While the API server is down, other speakers cannot see the claims. Without them, all speakers decide on the basis
  /// of the same records.
  mutating func dropUnrecordedClaims() { acquiredTerms = [:] }

  /// Drops this node's claims to addresses that other nodes now own.
  mutating func release(_ addresses: some Sequence<IPAddress>) {
    for address in addresses { acquiredTerms[address] = nil }
  }

  /// Returns the term of each address that this node owns for the Service, including unannounced addresses.
  package func terms(of service: NamespacedName) -> [IPAddress: Int64] {
    var terms: [IPAddress: Int64] = [:]
    for group in entries[service]?.addressGroups ?? [] {
      guard let key = group.first else { continue }
      let last = latestRecord(of: key)
      guard let term = acquiredTerms[key] ?? (last?.node == localNode ? last?.term : nil) else {
        continue
      }
      for address in group where address != entries[service]?.borrowedAddress {
        terms[address] = term
      }
    }
    return terms
  }

  /// Returns whether a record is outdated because its node no longer owns any of the addresses that it claims.
  package func isOutdated(_ record: Record, for service: NamespacedName) -> Bool {
    (entries[service]?.groupKeys ?? []).allSatisfy { key in
      guard entries[service]?.term(of: key, in: record) != nil else { return true }
      return latestRecord(of: key).map { $0.node != record.node } ?? true
    }
  }

  /// Returns the owner of each group of a Service's addresses. The addresses in a group move together.
  package func placement(
    of service: NamespacedName, in cluster: ClusterView, policy: Layer2Policy
  ) -> [(addresses: [IPAddress], node: String?)] {
    guard let entry = entries[service] else { return [] }
    let eligible = EligibleNodes(entry.constraints, cluster, policy).all
    return entry.addressGroups.map { group in
      (group, group.first.flatMap { owner(of: $0, among: eligible) })
    }
  }

  // MARK: Assigning unowned addresses

  /// Assigns owners to unowned addresses. Returns the Services whose announcements may need to change.
  package mutating func assignOwners(
    _ cluster: ClusterView, policy: Layer2Policy
  ) -> Set<NamespacedName> {
    needsAssignment = false
    let (previousPendingOwners, previousMovingAddresses) = (pendingOwners, movingAddresses)
    (pendingOwners, movingAddresses) = ([:], [])
    isRecordingActive = cluster.extensions.contains(.balancedOwnership)
    if !isRecordingActive { acquiredTerms = [:] }
    if isRecordingActive, hasSynced { distributeUnownedAddresses(cluster, policy) }
    guard pendingOwners != previousPendingOwners || movingAddresses != previousMovingAddresses
    else { return [] }
    let addresses = Set(pendingOwners.keys).union(previousPendingOwners.keys)
      .filter {
        pendingOwners[$0] != previousPendingOwners[$0]
          || movingAddresses.contains($0) != previousMovingAddresses.contains($0)
      }
    return Set(addresses.flatMap { servicesByAddress[$0] ?? [] })
  }

  private mutating func distributeUnownedAddresses(_ cluster: ClusterView, _ policy: Layer2Policy) {
    var eligibleNodes: [PlacementConstraints: EligibleNodes] = [:]
    var loads: [String: Int] = [:]
    var unowned: [PlacementConstraints: [IPAddress]] = [:]
    // The nodes that own at least one address of each multi-address Service.
    var siblingOwners: [NamespacedName: Set<String>] = [:]
    for (address, names) in servicesByAddress {
      guard
        let (name, entry, eligible) = firstPlaceable(
          of: names, cluster, policy, cache: &eligibleNodes)
      else { continue }
      if let holder = recordedOwner(of: address, among: eligible.all) {
        loads[holder, default: 0] += entry.constraints.load
        if entry.addressGroups.count > 1 { siblingOwners[name, default: []].insert(holder) }
      } else {
        unowned[entry.constraints, default: []].append(address)
      }
    }
    for name in siblingOwners.keys.sorted() {
      guard let entry = entries[name], let eligible = eligibleNodes[entry.constraints] else {
        continue
      }
      for (address, holder) in colocatedAddresses(entry, eligible) {
        movingAddresses.insert(address)
        loads[holder, default: 0] -= entry.constraints.load
        unowned[entry.constraints, default: []].append(address)
      }
    }
    // Assign the addresses with the fewest eligible nodes first.
    let groups = unowned.map { constraints, addresses in
      (
        nodes: eligibleNodes[constraints]?.preferredNodes ?? [], addresses: addresses.sorted(),
        load: constraints.load
      )
    }.sorted { ($0.nodes.count, $0.addresses[0]) < ($1.nodes.count, $1.addresses[0]) }
    for (nodes, addresses, load) in groups {
      var distributor = AddressDistributor(addresses.count, to: nodes, loads: loads)
      for address in addresses {
        let name = servicesByAddress[address]?.first
        let avoided = name.flatMap { siblingOwners[$0] } ?? []
        guard let node = distributor.assign(address, avoiding: avoided) else { break }
        pendingOwners[address] = node
        loads[node, default: 0] += load
        if let name, (entries[name]?.addressGroups.count ?? 0) > 1 {
          siblingOwners[name, default: []].insert(node)
        }
      }
    }
  }

  /// Returns the first of an address's Services that has eligible nodes. It determines where the address can be placed,
  /// so that a Service without Pods does not block the others.
  func firstPlaceable(
    of names: [NamespacedName], _ cluster: ClusterView, _ policy: Layer2Policy,
    cache: inout [PlacementConstraints: EligibleNodes]
  ) -> (name: NamespacedName, entry: ServiceEntry, eligible: EligibleNodes)? {
    for name in names {
      guard let entry = entries[name] else { continue }
      let eligible = cache[entry.constraints] ?? EligibleNodes(entry.constraints, cluster, policy)
      cache[entry.constraints] = eligible
      if !eligible.all.isEmpty { return (name, entry, eligible) }
    }
    return nil
  }

  /// Returns the addresses that should move because they share a node with another address of the same Service.
  ///
  /// The result has at most one address per available destination, which is a node with none of the Service's
  /// addresses. Each owner keeps the address with the lowest term.
  private func colocatedAddresses(_ entry: ServiceEntry, _ eligible: EligibleNodes) -> [(
    IPAddress, holder: String
  )] {
    let held = entry.groupKeys.compactMap { key in
      recordedOwner(of: key, among: eligible.all).map { node in
        (address: key, node: node, term: latestRecord(of: key)?.term ?? 0)
      }
    }.sorted { ($0.term, $0.address) < ($1.term, $1.address) }
    var nodes: Set<String> = []
    let extra = held.filter { !nodes.insert($0.node).inserted }
    let free =
      eligible.preferredNodes.subtracting(nodes).count - (entry.addressGroups.count - held.count)
    return extra.suffix(max(0, min(free, extra.count))).map { ($0.address, $0.node) }
  }

  /// The nodes that are eligible to own the addresses of Services with the same `PlacementConstraints`.
  struct EligibleNodes {
    /// The nodes that may keep an address.
    var all: Set<String>
    /// The nodes with the highest preference, which receive the unowned addresses. Nodes whose speaker is starting or
    /// restarting are excluded unless that would leave the set empty.
    var preferredNodes: Set<String>

    init(_ constraints: PlacementConstraints, _ cluster: ClusterView, _ policy: Layer2Policy) {
      let candidates = policy.candidates(constraints, cluster: cluster)
      all = Set(candidates.map(\.node))
      preferredNodes = Set(Layer2Election.highestScoringNodes(among: candidates))
      preferredNodes.keepPreferred { cluster.nodes[$0]?.speaker.isInTransition == false }
    }
  }
}

extension PlacementConstraints {
  /// How much an address adds to its owner's load. All speakers must count the same addresses.
  fileprivate var load: Int { unconfiguredNodes.isEmpty ? 1 : 0 }
}

extension EligibleService {
  /// Whether the Service is configured for recorded ownership, which takes effect once all speakers support it.
  package var recordsOwners: Bool {
    let advertisements = l2Advertisements
    return !advertisements.isEmpty
      && (info.hasMultipleAddresses || advertisements.allSatisfy(\.isBalanced))
  }

  /// The Service's address groups. All addresses in a group have the same owner, which is determined by the group's
  /// first address.
  ///
  /// Addresses are paired by position: the first IPv4 address with the first IPv6 address, the second with the
  /// second, and so on. A Service with one address per family therefore has a single group, which starts with
  /// its ``primaryAddress``.
  var addressGroups: [[IPAddress]] {
    guard sharingGroup == nil else {
      return [[primaryAddress] + addresses.filter { $0 != primaryAddress }]
    }
    guard info.hasMultipleAddresses else { return [addresses] }
    var addressGroups: [[IPAddress]] = []
    var counts: [AddressFamily: Int] = [:]
    for address in addresses {
      let index = counts[address.family, default: 0]
      counts[address.family] = index + 1
      if index < addressGroups.count {
        addressGroups[index].append(address)
      } else {
        addressGroups.append([address])
      }
    }
    return addressGroups
  }
}
