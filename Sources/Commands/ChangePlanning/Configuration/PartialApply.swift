import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// A state that a cluster can pass through while a tool applies several changes, one at a time and in any order.
struct PartialApply {
  /// The order that leads to this state, such as `IPAddressPool high is applied first`.
  var order: String
  var sources: ConfigurationSources
  /// Whether an object was created or updated. The webhooks do not validate the result of a deletion.
  var isValidated: Bool

  /// Returns the states after only one change, and after all changes except one.
  ///
  /// A conflict involves at most three objects. Of those, either one has been changed or one has not, so these states
  /// contain every conflict that any order can cause.
  static func states(
    of changes: [ConfigurationChange], from state: ClusterState, old: ValidatedConfiguration,
    new: ValidatedConfiguration
  ) -> [Self] {
    let changes = changes.filter { $0.object.kind != "Service" }
    guard changes.count > 1, !areIndependentPeers(changes, in: state, old: old, new: new) else {
      return []
    }
    let independent = independentPools(among: changes, old: old, new: new)
    let ordered = changes.filter { !independent.contains($0.object.name) }
    // All changes have been applied once without an error. Here, only the deletion of an object that another change
    // creates can fail.
    func applying(_ changes: some Sequence<ConfigurationChange>, to state: ClusterState)
      -> ClusterState
    {
      changes.reduce(into: state) { try? $0.apply($1) }
    }
    let updateCount = changes.count { !$0.isDeletion }
    // Halving the list applies each change once per level, instead of once for every other change.
    func statesWithoutOne(of rest: ArraySlice<ConfigurationChange>, _ state: ClusterState) -> [Self]
    {
      guard rest.count > 1 else {
        return rest.map {
          Self(
            order: "\($0.summary) last", sources: state.sources,
            isValidated: updateCount > ($0.isDeletion ? 0 : 1))
        }
      }
      let (head, tail) = (rest.prefix(rest.count / 2), rest.dropFirst(rest.count / 2))
      return statesWithoutOne(of: head, applying(tail, to: state))
        + statesWithoutOne(of: tail, applying(head, to: state))
    }
    guard !ordered.isEmpty else { return [] }
    let first = ordered.map {
      Self(
        order: "\($0.summary) first", sources: applying([$0], to: state).sources,
        isValidated: !$0.isDeletion)
    }
    let base = applying(changes.filter { independent.contains($0.object.name) }, to: state)
    return first + statesWithoutOne(of: ordered[...], base)
  }

  /// Returns whether the changes only add peers, or edit settings in which no peer can conflict with another.
  private static func areIndependentPeers(
    _ changes: [ConfigurationChange], in state: ClusterState, old: ValidatedConfiguration,
    new: ValidatedConfiguration
  ) -> Bool {
    guard changes.allSatisfy({ $0.object.kind == "BGPPeer" && !$0.isDeletion }) else {
      return false
    }
    let stored = Set((state.sources.bgpPeers ?? []).map(\.metadata.name))
    let kept = Set(old.peers.map(\.identity)).intersection(new.peers.map(\.identity)).map(\.name)
    return stored.subtracting(kept).isDisjoint(with: changes.map(\.object.name))
  }

  /// Returns the names of the changed pools whose position in the order has no effect. If only pools change, those are
  /// the pools that replace no other, and that neither take addresses from another pool nor give it any.
  private static func independentPools(
    among changes: [ConfigurationChange], old: ValidatedConfiguration, new: ValidatedConfiguration
  ) -> Set<String> {
    guard changes.allSatisfy({ $0.object.kind == "IPAddressPool" && !$0.isDeletion }) else {
      return []
    }
    var names = Set(changes.map(\.object.name).filter { new.pool(named: $0) != nil })
    let pools = old.pools + new.pools
    for pool in pools where !pool.formerNames.isEmpty {
      names.subtract(pool.formerNames + [pool.name])
    }
    let ranges = pools.flatMap { pool in pool.ranges.map { (range: $0, pool: pool.name) } }
    var open: [(range: AddressRange, pool: String)] = []
    for entry in ranges.sorted(by: { $0.range.first < $1.range.first }) {
      open.removeAll { !$0.range.overlaps(entry.range) }
      for other in open where other.pool != entry.pool { names.subtract([other.pool, entry.pool]) }
      open.append(entry)
    }
    return names
  }
}

extension ConfiguredPeer {
  /// The peer without the settings that concern only its own sessions.
  fileprivate var identity: ConfiguredPeer {
    var peer = withoutTimers
    peer.password = nil
    peer.passwordSecret = nil
    peer.bfdProfile = nil
    return peer
  }
}

extension ConfigurationChange {
  fileprivate var isDeletion: Bool {
    switch self {
    case .put: false
    case .delete, .deleteService: true
    }
  }

  fileprivate var object: (kind: String, name: String) {
    switch self {
    case .put(let object): (object["kind"]?.stringValue ?? "", object.namespacedName.name)
    case .delete(let kind, let name): (kind, name)
    case .deleteService(let name): ("Service", name.name)
    }
  }

  fileprivate var summary: String {
    "\(object.kind) \(object.name) is \(isDeletion ? "deleted" : "applied")"
  }
}
