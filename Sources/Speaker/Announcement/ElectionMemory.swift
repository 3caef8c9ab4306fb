import KubernetesAPI
import NetworkAddresses

/// A cache of election candidates and leaders.
///
/// In a large cluster, a node that joins or leaves changes the leader of only a few addresses, whereas repeating the
/// election for all addresses would take seconds.
///
/// The results are those of ``Layer2Rules`` and ``Layer2Election``. Services with the same candidates form a group.
/// Each group records which nodes joined and left since the previous view, so that a cached leader is compared only
/// with those nodes.
package struct ElectionMemory: Sendable {
  /// The nodes that may announce a Service, and the one that does.
  struct Result {
    var candidates: [Layer2Election.Candidate]
    /// The names of ``candidates``.
    var nodes: Set<String>
    var leader: String?
  }

  private struct Group {
    let number: Int
    /// A counter that increases whenever a view changes ``best``.
    var turn = 0
    /// The last view that used the group.
    var view: Int
    var candidates: [Layer2Election.Candidate]
    /// The names of ``candidates``.
    var nodes: Set<String>
    /// The candidates with the highest score.
    var best: Set<String>
    /// The changes to ``best`` in recent turns, oldest first.
    var changes: [(gone: Set<String>, new: Set<String>)] = []
  }

  private struct Leader {
    var group: Int
    var turn: Int
    var name: String?
    /// Whether `name` is the actual leader. If false, it is merely a node that ranks ahead of the local node.
    var isFirst = true
  }

  /// The number of changes that a group keeps.
  private static let depth = 16
  /// The number of candidates above which any node that ranks ahead of this node is provisionally treated as the
  /// leader.
  private static let haste = 100
  /// The number of cached leaders at which the cache is emptied.
  private static let limit = 100_000

  private var cluster = ClusterView()
  private var view = 0
  private var groups: [AddressOwners.Demand: Group] = [:]
  private var leaders: [IPAddress: Leader] = [:]
  private var lastGroup = 0
  /// The number of comparisons so far, as a measure of the cost.
  private(set) var comparisonCount = 0

  package init() {}

  /// Returns the candidates for a Service and, optionally, the leader.
  ///
  /// In a large cluster, the initial result for an address names any node that ranks ahead of this node instead of the
  /// actual leader. Otherwise, a starting speaker would compute millions of digests and announce its own addresses too
  /// late.
  ///
  /// - Parameter elects: Whether the caller needs the leader.
  mutating func result(
    for service: EligibleService, _ endpoints: UsableEndpoints, _ cluster: ClusterView,
    _ rules: Layer2Rules, elects: Bool
  ) -> Result {
    let group = group(for: service, endpoints, cluster, rules)
    return Result(
      candidates: group.candidates, nodes: group.nodes,
      leader: elects ? leader(of: service.first, group, rules.node) : nil)
  }

  /// Returns the actual leader for a Service, regardless of the cost.
  mutating func leader(
    for service: EligibleService, _ endpoints: UsableEndpoints, _ cluster: ClusterView,
    _ rules: Layer2Rules
  ) -> String? {
    leader(of: service.first, group(for: service, endpoints, cluster, rules), nil)
  }

  /// True when at least one node may announce the Service.
  package mutating func hasCandidate(
    for service: EligibleService, _ endpoints: UsableEndpoints, _ cluster: ClusterView,
    _ rules: Layer2Rules
  ) -> Bool { !group(for: service, endpoints, cluster, rules).candidates.isEmpty }

  /// True when this node is next in the election after the present owner.
  mutating func isNext(
    after owner: String, for service: EligibleService, _ endpoints: UsableEndpoints,
    _ cluster: ClusterView, _ rules: Layer2Rules
  ) -> Bool {
    let group = group(for: service, endpoints, cluster, rules)
    guard group.nodes.contains(rules.node),
      let own = group.candidates.first(where: { $0.node == rules.node })
    else { return false }
    return Layer2Election.predecessor(
      of: own, for: service.first, among: group.candidates.lazy.filter { $0.node != owner }) == nil
  }

  private mutating func group(
    for service: EligibleService, _ endpoints: UsableEndpoints, _ cluster: ClusterView,
    _ rules: Layer2Rules
  ) -> Group {
    if cluster != self.cluster {
      self.cluster = cluster
      view += 1
      // With externalTrafficPolicy: Local, groups change as Pods move, so evict the unused ones.
      if groups.count > Self.limit / 10 { groups = groups.filter { $0.value.view >= view - 2 } }
    }
    return group(AddressOwners.Demand(service, endpoints), rules)
  }

  private mutating func group(_ demand: AddressOwners.Demand, _ rules: Layer2Rules) -> Group {
    let old = groups[demand]
    if let old, old.view == view { return old }
    var refusals: [String: NodeRefusal]?
    let candidates = rules.candidates(
      demand, cluster: cluster, witnessed: [], refusals: &refusals)
    let nodes = Set(candidates.map(\.node))
    let best = Set(Layer2Election.preferred(candidates))
    var group: Group
    if let old {
      group = old
      group.candidates = candidates
      group.nodes = nodes
      if best != old.best {
        group.turn += 1
        group.changes.append((old.best.subtracting(best), best.subtracting(old.best)))
        group.changes = Array(group.changes.suffix(Self.depth))
        group.best = best
      }
    } else {
      lastGroup += 1
      group = Group(
        number: lastGroup, view: view, candidates: candidates, nodes: nodes, best: best)
    }
    group.view = view
    groups[demand] = group
    return group
  }

  /// Returns the leader for an address, using the cache if possible.
  ///
  /// - Parameter node: The local node, if any node that ranks ahead of it is an acceptable result. Pass nil to get the
  ///   actual leader.
  private mutating func leader(
    of address: IPAddress, _ group: Group, _ node: String?
  ) -> String? {
    let known = leaders[address].flatMap { $0.group == group.number ? $0 : nil }
    if let known, known.turn == group.turn, known.isFirst || node != nil { return known.name }
    var rivals = group.best
    if let known, known.isFirst, let name = known.name {
      let missed = group.turn - known.turn
      let changes = group.changes.suffix(missed)
      if changes.count == missed, !changes.contains(where: { $0.gone.contains(name) }) {
        rivals = changes.reduce(into: Set([name])) { $0.formUnion($1.new) }.intersection(group.best)
      }
    }
    var leader = Leader(group: group.number, turn: group.turn)
    if let node, rivals.count > Self.haste {
      let other =
        rivals.contains(node)
        ? Layer2Election.predecessor(
          of: .init(node: node), for: address, among: rivals.lazy.map { .init(node: $0) })
        : rivals.first
      leader.name = other ?? node
      leader.isFirst = other == nil
    } else {
      comparisonCount += rivals.count
      leader.name = Layer2Election.leader(of: address, among: rivals.map { .init(node: $0) })
    }
    if leaders.count >= Self.limit { leaders = [:] }
    leaders[address] = leader
    return leader.name
  }
}
