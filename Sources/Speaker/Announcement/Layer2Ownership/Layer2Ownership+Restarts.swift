import CompactCollections
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses

/// Handles the addresses of nodes whose speaker is starting or restarting.
///
/// Such a node still forwards traffic, so its addresses do not have to move. Only ARP and NDP requests would go
/// unanswered. The first running node in the election order, called the helper, answers them with the owner's MAC
/// address. All speakers compute the same order, so there is exactly one helper.
///
/// The helper announces an address as its own if the elected node did not have it before, or if that node has no known
/// MAC address on the address's network.
extension Layer2Ownership {
  /// The settings for answering on behalf of an address's owner.
  struct ProxiedAddress: Sendable, Hashable {
    var owner: String
    var macAddresses: [String: MACAddress]
    var interfaces: NameSelection
  }

  /// Adjusts the result of an election, and returns the addresses to answer for on behalf of their owners.
  mutating func applyRestarts(
    to outcome: inout Outcome, _ snapshot: ServiceSnapshot, _ election: ElectionCache.Result,
    _ cluster: ClusterView, _ interfaces: LocalInterfaces, now: ContinuousClock.Instant
  ) -> [IPAddress: ProxiedAddress] {
    func speaker(_ node: String) -> NodeState.Speaker { cluster.nodes[node]?.speaker ?? .absent }
    let isStarting = speaker(policy.node) == .starting
    let isDeferring = isStarting && election.nodes.contains { !speaker($0).isInTransition }
    if isDeferring, outcome.announcement != nil { outcome = .withheld(.starting) }
    let isAffected = outcome.otherOwners.contains { speaker($0).isInTransition }
    servicesInTransition.set(snapshot.key, isMember: isAffected || isDeferring)
    guard isAffected, !isDeferring, cluster.extensions.contains(.ranking),
      let service = try? snapshot.eligibility.get(), election.nodes.contains(policy.node)
    else { return [:] }

    let own = Layer2Election.Candidate(
      node: policy.node, score: policy.score(of: policy.node, service.l2Advertisements, cluster))
    let helpers = election.candidates.lazy.filter {
      isStarting ? speaker($0.node) == .starting : !speaker($0.node).isInTransition
    }
    var takeover = election
    takeover.leader = policy.node
    guard
      Layer2Election.anyNode(outranking: own, for: service.primaryAddress, among: helpers) == nil,
      case .announce(let announcement) = policy.decide(
        snapshot, cluster: cluster, cachedElection: takeover),
      announcement.settings != .routedOnly
    else { return [:] }

    let isRecorded = owners.recordsOwners(for: snapshot.key)
    var proxied: [IPAddress: ProxiedAddress] = [:]
    for group in isRecorded ? service.addressGroups : [service.addresses] {
      guard let key = group.first,
        let owner = isRecorded
          ? owners.owner(of: key, among: election.nodes)
          : Layer2Election.leader(
            of: service.primaryAddress,
            among: election.candidates.filter { speaker($0.node).isInTransition }),
        owner != policy.node, speaker(owner).isInTransition
      else { continue }
      let macAddresses = cluster.nodes[owner]?.metadata.map(interfaces.macAddresses) ?? [:]
      let facing = interfaces.interfaces(facing: key, in: announcement.settings.interfaces)
      let hasMACAddress = facing.contains { macAddresses[$0.name] != nil }
      // The clients can be on a network without a subnet, which the two nodes know by different names.
      let ownerInterfaces = cluster.nodes[owner]?.metadata?.usableInterfaces ?? []
      let hasUnmatchedNetwork =
        facing.contains { $0.links.isEmpty && $0.isWorking && macAddresses[$0.name] == nil }
        && ownerInterfaces.contains { remote in
          remote.links.isEmpty
            && !interfaces.published.contains { $0.links.isEmpty && $0.name == remote.name }
        }
      let reachesAllClients = hasMACAddress && !hasUnmatchedNetwork
      let mustMove = !reachesAllClients && speaker(owner) != .starting
      if isRecorded, mustMove {
        owners.acquire(group)
        outcome = .applying(
          policy.decide(snapshot, cluster: cluster, owners: owners, cachedElection: election),
          pendingAddresses: snapshot.pendingAddresses, interfaces: interfaces)
        continue
      }
      let mustProbe = group.contains { duplicateDetector.isNew($0, now: now) }
      let previous = outcomes[snapshot.key]
      let hadOtherOwner =
        previous?.announcement != nil
        || previous?.otherOwners.contains { $0 != owner && !election.nodes.contains($0) } == true
      if !isRecorded, hadOtherOwner || mustProbe || mustMove {
        outcome = .applying(
          .announce(announcement), pendingAddresses: snapshot.pendingAddresses,
          interfaces: interfaces)
        return [:]
      }
      for address in group where !mustProbe && hasMACAddress && address != service.borrowedAddress {
        proxied[address] = ProxiedAddress(
          owner: owner, macAddresses: macAddresses, interfaces: announcement.settings.interfaces)
      }
    }
    return proxied
  }

  /// Updates which of a Service's addresses this node answers for on behalf of other nodes.
  mutating func updateProxiedAddresses(
    _ new: [IPAddress: ProxiedAddress], for service: NamespacedName, _ cluster: ClusterView
  ) -> [Command] {
    let old = proxiedAddresses[service] ?? [:]
    guard new != old else { return [] }
    proxiedAddresses[service] = new.isEmpty ? nil : new
    var commands: [Command] = []
    for address in Set(old.keys).union(new.keys).sorted() {
      let count =
        proxyCounts[address, default: 0] + (new[address] == nil ? -1 : old[address] == nil ? 1 : 0)
      proxyCounts[address] = count > 0 ? count : nil
      guard announcementTable.services(of: address).isEmpty else { continue }
      if let proxied = new[address] {
        commands.append(.respond(address, proxied.interfaces, onBehalfOf: proxied.macAddresses))
      } else if count == 0, let owner = old[address]?.owner {
        commands.append(
          cluster.nodes[owner]?.speaker == .running
            ? .stopRespondingForOwner(address, within: OwnershipTiming.transferTimeout)
            : .withdraw(address))
      }
    }
    return commands
  }
}
