package import KubernetesAPI
package import NetworkAddresses

extension AddressOwners {
  /// An address that moves to another node although its present owner could keep it.
  package struct Move: Sendable, Hashable {
    /// The Services that have the address.
    package var services: [NamespacedName]
    /// The addresses that move together.
    package var addresses: [IPAddress]
    package var from: String
    package var to: String
  }

  /// Returns the moves that balance the addresses, so that the address counts of nodes with the same eligibility differ
  /// by at most one. Only `metallb rebalance` performs these moves.
  package func evening(_ cluster: ClusterView, rules: Layer2Rules) -> [Move] {
    var cluster = cluster
    // A user who rebalances has decided which nodes stay, so treat new nodes as settled.
    cluster.tenures = [:]
    var shares = Shares(self, cluster, rules)
    while shares.improve() {}
    return shares.moved.sorted { $0.key < $1.key }.compactMap { address, to in
      guard let names = services[address], let entry = names.first.flatMap({ entries[$0] }),
        let from = shares.origins[address],
        from != to
      else { return nil }
      return Move(
        services: names, addresses: entry.parts.first { $0.first == address } ?? [address],
        from: from, to: to)
    }
  }

  /// Tracks how many addresses each node owns while the moves are planned.
  private struct Shares {
    private var takers: [Demand: [String]] = [:]
    private var held: [String: Set<IPAddress>] = [:]
    private var demands: [IPAddress: Demand] = [:]
    private var siblings: [IPAddress: [IPAddress]] = [:]
    private var holders: [IPAddress: String] = [:]
    private(set) var origins: [IPAddress: String] = [:]
    private(set) var moved: [IPAddress: String] = [:]

    init(_ owners: AddressOwners, _ cluster: ClusterView, _ rules: Layer2Rules) {
      var ables: [Demand: Takers] = [:]
      for (address, names) in owners.services {
        guard let entry = names.first.flatMap({ owners.entries[$0] }) else { continue }
        let able = ables[entry.demand] ?? Takers(entry.demand, cluster, rules)
        ables[entry.demand] = able
        guard let holder = owners.owner(of: address, among: able.all) else { continue }
        demands[address] = entry.demand
        holders[address] = holder
        held[holder, default: []].insert(address)
        if entry.parts.count > 1 { siblings[address] = entry.keys.filter { $0 != address } }
      }
      takers = ables.mapValues { $0.best.sorted() }
      for name in takers.values.joined() { held[name] = held[name] ?? [] }
      origins = holders
    }

    private func count(_ node: String) -> Int { held[node]?.count ?? 0 }

    /// Performs one move that improves the balance, trying the most loaded node first. Returns false if there is none.
    mutating func improve() -> Bool {
      let fewest = takers.mapValues { nodes in nodes.min { count($0) < count($1) } }
      for node in held.keys.sorted(by: { (count($1), $0) < (count($0), $1) }) {
        for address in (held[node] ?? []).sorted() {
          guard let demand = demands[address], let best = fewest[demand] ?? nil,
            isUnfit(node, demand) || count(node) - count(best) >= 2 || isCrowded(address, node),
            let target = target(for: address, demand, from: node)
          else { continue }
          held[node]?.remove(address)
          held[target, default: []].insert(address)
          holders[address] = target
          moved[address] = target
          return true
        }
      }
      return false
    }

    /// Whether a node has an address only because no better node was available at the time.
    private func isUnfit(_ node: String, _ demand: Demand) -> Bool {
      takers[demand]?.contains(node) == false
    }

    private func isCrowded(_ address: IPAddress, _ node: String) -> Bool {
      siblings[address]?.contains { holders[$0] == node } ?? false
    }

    private func target(
      for address: IPAddress, _ demand: Demand, from node: String
    ) -> String? {
      let avoided = Set((siblings[address] ?? []).compactMap { holders[$0] })
      let free = (takers[demand] ?? []).filter { $0 != node && !avoided.contains($0) }
      guard let best = free.min(by: { count($0) < count($1) }) else { return nil }
      let helps =
        isUnfit(node, demand) || isCrowded(address, node) || count(node) - count(best) >= 2
      return helps ? best : nil
    }
  }
}
