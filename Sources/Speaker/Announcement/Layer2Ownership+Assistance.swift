import KubernetesAPI
import Layer2
package import NetworkAddresses

/// Answers on behalf of nodes whose speaker is temporarily down.
///
/// Such a node still forwards traffic, so its addresses do not have to move. Only ARP and NDP requests would go
/// unanswered. The next node in the election order answers them with the owner's MAC address. All speakers compute the
/// same order, so exactly one node assists. That node takes over the address instead if:
///
/// - it announced the address itself until now, or the last owner was a third node, so the absent node never owned it;
/// - it has no interface on a link for which it has the owner's MAC address.
///
/// If the owner fails, is absent for too long or becomes ineligible, it stops being a candidate and the election
/// chooses a new owner.
extension Layer2Ownership {
  /// How to answer for the address of another node.
  struct Assistance: Sendable, Hashable {
    var owner: String
    var links: LinkAddresses
    var interfaces: NameSelection
  }

  enum Absence {
    /// The addresses for which this node must answer on behalf of other nodes. Usually empty.
    case assistance([IPAddress: Assistance])
    case takeover(Outcome)
  }

  /// The cluster without absent members, and the election among the others.
  struct StandIns {
    var cluster = ClusterView()
    var present = ClusterView()
    var elections = ElectionMemory()

    mutating func follow(_ cluster: ClusterView) {
      guard cluster != self.cluster else { return }
      self.cluster = cluster
      present = cluster.withoutAbsentees
    }
  }

  /// The maximum time for which this node keeps assisting after the owner's speaker has returned.
  package static let assistanceOverlap = Duration.seconds(3)

  mutating func absence(
    in situation: ServiceSituation, _ outcome: Outcome, _ cluster: ClusterView,
    _ interfaces: LocalInterfaces
  ) -> Absence {
    guard !cluster.away.isEmpty, cluster.cutOff.isEmpty, outcome.hasOtherOwner,
      let service = try? situation.eligibility.get(), cluster.holders(of: service).isEmpty
    else { return .assistance([:]) }
    standIns.follow(cluster)
    let known = standIns.elections.result(
      for: service, situation.endpoints, standIns.present, rules, elects: true)
    guard known.leader == rules.node,
      case .announce(let wish) = rules.decide(
        situation, cluster: standIns.present, owners: nil, known: known), wish.terms != .silent
    else { return .assistance([:]) }
    let usable = interfaces.usable(for: wish.addresses, on: wish.terms.interfaces)
    let remembers = owners.remembers(situation.key)
    let all = elections.result(for: service, situation.endpoints, cluster, rules, elects: false)
    var assistance: [IPAddress: Assistance] = [:]
    for part in remembers ? service.parts : [service.addresses] {
      guard let key = part.first,
        let owner = remembers
          ? owners.owner(of: key, among: all.nodes)
          : Layer2Election.leader(
            of: key, among: all.candidates.filter { cluster.away[$0.node] != nil }),
        let links = cluster.away[owner]
      else { continue }
      if !remembers {
        let isKnown = usable.contains { links.address(onLinkOf: $0) != nil }
        guard isKnown, !hadOtherOwner(situation.key, than: owner, cluster, all.nodes) else {
          return .takeover(
            Self.outcome(
              of: .announce(wish), unserved: situation.unserved, interfaces: interfaces))
        }
      }
      for address in part {
        assistance[address] = Assistance(
          owner: owner, links: links, interfaces: wish.terms.interfaces)
      }
    }
    return .assistance(assistance)
  }

  /// Whether the Service was last announced by this node, or by a third node that is no longer a candidate.
  private func hadOtherOwner(
    _ service: NamespacedName, than owner: String, _ cluster: ClusterView, _ nodes: Set<String>
  ) -> Bool {
    switch self[service] {
    case .announced: true
    case .withheld(.otherNodeLeads(let last)): last != owner && !nodes.contains(last)
    case .withheld, .interfacesMissing, .yielded, nil: false
    }
  }

  /// Updates the addresses of a Service for which this node answers on behalf of other nodes.
  mutating func setAssistance(
    _ new: [IPAddress: Assistance], for service: NamespacedName, _ cluster: ClusterView
  ) -> [Command] {
    let old = assistance[service] ?? [:]
    guard new != old else { return [] }
    assistance[service] = new.isEmpty ? nil : new
    var commands: [Command] = []
    for address in new.keys where old[address] == nil { assistedServices[address, default: 0] += 1 }
    for (address, last) in old.sorted(by: { $0.key < $1.key }) where new[address] == nil {
      let others = assistedServices[address, default: 1] - 1
      assistedServices[address] = others > 0 ? others : nil
      // Another Service may share the address, and this node may have taken it over.
      guard others == 0, table.services(of: address).isEmpty else { continue }
      let isBack = cluster.members.contains(last.owner) && cluster.away[last.owner] == nil
      commands.append(
        isBack ? .endAssistance(address, within: Self.assistanceOverlap) : .withdraw(address))
    }
    for (address, assistance) in new.sorted(by: { $0.key < $1.key })
    where old[address] != assistance && table.services(of: address).isEmpty {
      commands.append(.assist(address, assistance.interfaces, as: assistance.links))
    }
    return commands
  }

  /// The addresses for which this node answers on behalf of other nodes, with the names of their owners.
  package var assistedAddresses: [IPAddress: String] {
    assistance.values.reduce(into: [:]) { all, some in
      all.merge(some.mapValues(\.owner)) { first, _ in first }
    }
  }
}

extension Layer2Ownership.Outcome {
  /// Whether another node owns all or some of the addresses.
  fileprivate var hasOtherOwner: Bool {
    switch self {
    case .withheld(.otherNodeLeads): true
    case .announced(let announcement): !announcement.elsewhere.isEmpty
    case .withheld, .interfacesMissing, .yielded: false
    }
  }
}

extension LocalInterfaces {
  /// The interfaces of a selection on which this node can answer for any of the addresses.
  fileprivate func usable(
    for addresses: [IPAddress], on selection: NameSelection
  ) -> [String] {
    let families = Set(addresses.map(\.family))
    return abilities.compactMap { name, ability in
      guard case .answers(let answered) = ability, isSelected(name, by: selection),
        !answered.isDisjoint(with: families)
      else { return nil }
      return name
    }
  }
}
