import KubernetesAPI
import Layer2
import NetworkAddresses

/// Decides when this node answers on behalf of a node whose speaker is temporarily down.
///
/// Such a node still forwards traffic, so its addresses do not have to move. Only ARP and NDP requests would go
/// unanswered. The next node in the election order, called the helper, answers them with the owner's MAC address.
/// All speakers compute the same order, so there is exactly one helper.
///
/// The helper takes over the address instead in either of these cases:
///
/// - The last owner was the helper itself or a third node, not the restarting node.
/// - The owner has no known MAC address on any link that the helper can use.
///
/// If the owner fails, is down for too long or becomes ineligible, it stops being a candidate and the election
/// chooses a new owner.
package struct GracefulRestartHelper: Sendable {
  typealias Command = Layer2Ownership.Command
  typealias Outcome = Layer2Ownership.Outcome

  /// The settings for answering on behalf of an address's owner.
  struct ReplySettings: Sendable, Hashable {
    var owner: String
    var macAddresses: NodeMACAddresses
    var interfaces: NameSelection
  }

  /// This node's role for a Service while the speaker on the owning node is down.
  enum Role {
    case uninvolved
    /// This node answers for the addresses on behalf of their owners.
    case respondForOwners([IPAddress: ReplySettings])
    /// This node announces the Service as its own.
    case takeOver(Outcome)
  }

  /// The maximum time to keep answering on an owner's behalf after the owner's speaker has returned.
  package static let maximumOverlap = Duration.seconds(3)

  let policy: Layer2Policy
  /// The addresses for which this node answers on behalf of other nodes, by Service.
  private(set) var replySettingsByService: [NamespacedName: [IPAddress: ReplySettings]] = [:]
  /// The number of Services in `replySettingsByService` that use each address.
  private(set) var serviceCounts: [IPAddress: Int] = [:]
  var verifications: [IPAddress: ReplyVerification] = [:]
  /// The last view of the cluster, and the same view without the members whose speaker is restarting.
  private var cachedViews = (all: ClusterView(), present: ClusterView())
  private var helperElectionCache = ElectionCache()

  init(policy: Layer2Policy) { self.policy = policy }

  /// Elects the helper node for a Service among the members whose speaker is running.
  mutating func electHelper(
    for service: EligibleService, _ endpoints: UsableEndpoints, _ cluster: ClusterView
  ) -> ElectionCache.Result {
    if cluster != cachedViews.all { cachedViews = (cluster, cluster.withoutRestartingMembers) }
    return helperElectionCache.result(
      for: service, endpoints, cachedViews.present, policy, electsLeader: true)
  }

  /// Returns this node's role for a Service.
  ///
  /// - Parameters:
  ///   - outcome: The result of the election among all members, including those that are restarting.
  ///   - previous: The outcome of the previous reconciliation, if any.
  ///   - elections: The cache of the election among all members.
  mutating func role(
    for snapshot: ServiceSnapshot, outcome: Outcome, previous: Outcome?, cluster: ClusterView,
    interfaces: LocalInterfaces, owners: AddressOwners, elections: inout ElectionCache
  ) -> Role {
    guard !cluster.restartingMembers.isEmpty, cluster.aliveNonMembers.isEmpty,
      outcome.hasOtherOwner,
      let service = try? snapshot.eligibility.get(),
      cluster.nodeSetsHoldingAddresses(of: service).isEmpty
    else { return .uninvolved }
    let election = electHelper(for: service, snapshot.endpoints, cluster)
    guard election.leader == policy.node,
      case .announce(let own) = policy.decide(
        snapshot, cluster: cachedViews.present, cachedElection: election),
      own.settings != .routedOnly
    else { return .uninvolved }
    let usable = interfaces.usableNames(for: own.addresses, on: own.settings.interfaces)
    let isRecorded = owners.recordsOwners(for: snapshot.key)
    let all = elections.result(
      for: service, snapshot.endpoints, cluster, policy, electsLeader: false)
    var replies: [IPAddress: ReplySettings] = [:]
    for group in isRecorded ? service.addressGroups : [service.addresses] {
      guard let key = group.first,
        let owner = isRecorded
          ? owners.owner(of: key, among: all.nodes)
          : Layer2Election.leader(
            of: key, among: all.candidates.filter { cluster.restartingMembers[$0.node] != nil }),
        let macAddresses = cluster.restartingMembers[owner]
      else { continue }
      if !isRecorded {
        let isKnown = usable.contains { macAddresses.address(onLinkOf: $0) != nil }
        guard isKnown, previous?.wasOwned(byNodeOtherThan: owner, candidates: all.nodes) != true
        else {
          return .takeOver(
            .applying(
              .announce(own), pendingAddresses: snapshot.pendingAddresses, interfaces: interfaces))
        }
      }
      for address in group {
        replies[address] = ReplySettings(
          owner: owner, macAddresses: macAddresses, interfaces: own.settings.interfaces)
      }
    }
    return .respondForOwners(replies)
  }

  /// Updates which of a Service's addresses this node answers for on behalf of other nodes.
  mutating func updateReplies(
    _ new: [IPAddress: ReplySettings], for service: NamespacedName, cluster: ClusterView,
    table: Layer2AnnouncementTable
  ) -> [Command] {
    let old = replySettingsByService[service] ?? [:]
    guard new != old else { return [] }
    replySettingsByService[service] = new.isEmpty ? nil : new
    var commands: [Command] = []
    for address in new.keys where old[address] == nil { serviceCounts[address, default: 0] += 1 }
    for (address, last) in old.sorted(by: { $0.key < $1.key }) where new[address] == nil {
      let others = serviceCounts[address, default: 1] - 1
      serviceCounts[address] = others > 0 ? others : nil
      // Keep answering if another Service shares the address or if this node has taken the address over.
      guard others == 0, table.services(of: address).isEmpty else { continue }
      let isBack =
        cluster.members.contains(last.owner) && cluster.restartingMembers[last.owner] == nil
      commands.append(
        isBack ? .stopRespondingForOwner(address, within: Self.maximumOverlap) : .withdraw(address))
    }
    for (address, settings) in new.sorted(by: { $0.key < $1.key })
    where old[address] != settings && table.services(of: address).isEmpty {
      commands.append(.respond(address, settings.interfaces, onBehalfOf: settings.macAddresses))
    }
    return commands
  }

  /// Stops answering on behalf of all other nodes.
  mutating func withdrawAll() -> [Command] {
    defer { (replySettingsByService, serviceCounts) = ([:], [:]) }
    return serviceCounts.keys.sorted().map { .withdraw($0) }
  }

  /// Maps each address that this node is proxying to the node that owns the address.
  var ownersByAddress: [IPAddress: String] {
    replySettingsByService.values.reduce(into: [:]) { all, some in
      all.merge(some.mapValues(\.owner)) { first, _ in first }
    }
  }
}

extension Layer2Ownership.Outcome {
  /// Returns true if the previous announcer was this node, or a node other than `owner` that is no longer a candidate.
  fileprivate func wasOwned(byNodeOtherThan owner: String, candidates: Set<String>) -> Bool {
    switch self {
    case .announced: true
    case .withheld(.ownedByOtherNode(let last)): last != owner && !candidates.contains(last)
    case .withheld, .interfacesMissing, .yielded: false
    }
  }

  /// Whether another node owns all or some of the addresses.
  fileprivate var hasOtherOwner: Bool {
    switch self {
    case .withheld(.ownedByOtherNode): true
    case .announced(let announcement): !announcement.otherOwners.isEmpty
    case .withheld, .interfacesMissing, .yielded: false
    }
  }
}

extension LocalInterfaces {
  /// Returns the names of the selected interfaces that support the family of at least one of the addresses.
  fileprivate func usableNames(
    for addresses: [IPAddress], on selection: NameSelection
  ) -> [String] {
    let families = Set(addresses.map(\.family))
    return supportByName.compactMap { name, support in
      guard case .usable(let supported) = support, isSelected(name, by: selection),
        !supported.isDisjoint(with: families)
      else { return nil }
      return name
    }
  }
}
