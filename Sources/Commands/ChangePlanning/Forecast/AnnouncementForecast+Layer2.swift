import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import NetworkAddresses

extension AnnouncementForecast {
  /// The nodes that may announce a Service, and the reasons why the others may not.
  struct Candidates {
    var eligible: Set<Layer2Election.Candidate>
    var rejections: [String: NodeRejection]
  }

  typealias CandidateCache = [PlacementConstraints: Candidates]

  /// The layer 2 election for a Service. Ranking the nodes is expensive, so it is done only on demand.
  private struct Election {
    var side: Side
    var service: EligibleService
    var advertisements: [ConfiguredL2Advertisement]
    var candidates: Candidates

    var order: [String] {
      Layer2Election.order(of: service.primaryAddress, among: Array(candidates.eligible))
    }

    var leader: String? {
      Layer2Election.leader(of: service.primaryAddress, among: Array(candidates.eligible))
    }

    func isEligible(_ node: String) -> Bool {
      side.view.nodes[node] != nil && candidates.rejections[node] == nil
    }

    /// Returns whether the order is that of an earlier election, without the nodes that are no longer eligible.
    func keepsRanking(of old: Election) -> Bool {
      let keepsScores = candidates.eligible.isSubset(of: old.candidates.eligible)
      return keepsScores && service.primaryAddress == old.service.primaryAddress
        || order == old.order.filter(isEligible)
    }

    /// The reason why no node announces the Service, or nil if one is elected.
    var obstacle: String? {
      if service.info.hasSharingAnnotation,
        advertisements.contains(where: { !$0.serviceSelectors.isEmpty })
      {
        return Layer2WithholdReason.sharedIPWithServiceSelector(leader: nil).descriptor.message
      }
      guard candidates.eligible.isEmpty else { return nil }
      let reasons = text(of: candidates.rejections.mapValues(\.descriptor))
      return "no node would be eligible to announce it in layer 2 mode (\(reasons))"
    }

    func selection(on node: String) -> NameSelection {
      side.cluster.layer2Policy.interfaces(of: advertisements, node: node, side.view)
    }

    /// Returns the interfaces on which a node can announce an address, and whether it may have others.
    func interfaces(of node: String, for address: IPAddress) -> (
      known: [SpeakerMetadata.Interface], isComplete: Bool
    ) {
      guard let metadata = side.view.nodes[node]?.metadata else { return ([], false) }
      let selection = selection(on: node)
      let known = metadata.interfaces.filter {
        selection.contains($0.name) && $0.families.contains(address.family)
      }
      return (known, !metadata.flags.contains(.unknownInterfaces))
    }

    /// Returns a failure if a node is known to lack an interface for one of the addresses.
    func missingInterface(on node: String) -> Outcome? {
      guard advertisements.respondsToAddressResolution else { return nil }
      let address = service.addresses.first { address in
        let (known, isComplete) = interfaces(of: node, for: address)
        return known.isEmpty && isComplete
      }
      guard let address else { return nil }
      let names = selection(on: node).names.sorted()
      let named = names.isEmpty ? "" : " named \(names.formattedList())"
      return .broken("\(node) would be elected, but has no usable interface\(named) for \(address)")
    }
  }

  /// - Parameter successors: The nodes that take over, if they are already known.
  func layer2Outcome(of service: Service, successors: [String]? = nil) -> Outcome {
    let old = election(for: service, in: before, &candidates.before)
    let owners = old.map { currentOwners(of: service, $0) } ?? []
    let hasFailed =
      old.map { old in
        old.obstacle != nil || owners.allSatisfy { old.missingInterface(on: $0) != nil }
      } ?? false
    guard let new = election(for: service, in: after, &candidates.after) else {
      return old == nil || hasFailed ? .unused : .ended
    }
    // A temporary failure, such as a dead node, must not hide a lasting one.
    if let obstacle = new.obstacle, obstacle != old?.obstacle { return .broken(obstacle) }
    guard !hasFailed else { return .unused }
    guard let old else {
      // An addition endangers nothing, so only a known failure counts.
      let outcomes = nextOwners(new).map { new.missingInterface(on: $0) ?? outcome(ofMovingTo: $0) }
      return outcomes.allSatisfy(\.isBroken) ? outcomes.worst : .unused
    }
    let recordsOwners = new.service.recordsOwners
    let keepsRanking = recordsOwners || new.keepsRanking(of: old)
    let keepsOwners =
      old.service.recordsOwners == recordsOwners && keepsRanking
      && owners.allSatisfy { new.isEligible($0) || !old.isEligible($0) }
    let outcomes = (successors ?? (keepsOwners ? owners : nextOwners(new))).flatMap { node in
      let isOwner = owners.contains(node)
      let keepsInterfaces = isOwner && new.selection(on: node).includes(old.selection(on: node))
      let links =
        keepsInterfaces
        ? [] : (isOwner ? [node] : owners).map { linkOutcome(from: $0, old, to: node, new) }
      return links + (isOwner ? [] : [outcome(ofMovingTo: node)])
    }
    return (outcomes + [deliveryOutcome(from: old.advertisements, to: new.advertisements)]).worst
  }

  private func election(for service: Service, in side: Side, _ cache: inout CandidateCache)
    -> Election?
  {
    let snapshot = snapshot(of: service, in: side)
    guard let eligible = try? snapshot.eligibility.get() else { return nil }
    let advertisements = eligible.pool.l2Advertisements(
      selecting: side.changedServices[snapshot.key] ?? service)
    guard !advertisements.isEmpty else { return nil }
    let constraints = PlacementConstraints(eligible, snapshot.endpoints, side.view)
    let candidates = cache[constraints] ?? Candidates(constraints, in: side)
    cache[constraints] = candidates
    return Election(
      side: side, service: eligible, advertisements: advertisements, candidates: candidates)
  }

  private func currentOwners(of service: Service, _ election: Election) -> [String] {
    let observed = model[service, endpoints(of: service)].announcers(.layer2).names
    return observed.isEmpty ? [election.leader].compactMap(\.self) : observed
  }

  /// Returns the nodes that can win an election. Without a speaker's view, the ranking of the nodes is unknown.
  private func nextOwners(_ election: Election) -> [String] {
    let isPredictable = after.cluster.reportedNodes != nil && !election.service.recordsOwners
    return isPredictable ? [election.leader].compactMap(\.self) : election.order
  }

  /// Returns whether the clients that reach one node's interfaces also reach those of another.
  private func linkOutcome(from owner: String, _ old: Election, to node: String, _ new: Election)
    -> Outcome
  {
    guard new.advertisements.respondsToAddressResolution else { return .safe }
    if let failure = new.missingInterface(on: node) { return failure }
    return new.service.addresses.map { address in
      func isOnSubnet(_ interface: SpeakerMetadata.Interface) -> Bool {
        interface.links.contains { $0.subnet.contains(address) }
      }
      let used = old.interfaces(of: owner, for: address)
      let offered = new.interfaces(of: node, for: address)
      if offered.known.contains(where: isOnSubnet) { return .safe }
      guard used.isComplete, offered.isComplete else {
        return .unverified("it would depend on the interfaces of \(node), which are unknown")
      }
      // A node needs no address on a network to announce there, so only other subnets rule an interface out.
      if used.known.contains(where: isOnSubnet), offered.known.allSatisfy({ !$0.links.isEmpty }) {
        return .broken(
          "\(node) would announce it only on interfaces outside the subnet of \(address)")
      }
      let facing =
        used.known.contains(where: isOnSubnet) ? used.known.filter(isOnSubnet) : used.known
      let lost = facing.filter { interface in
        !offered.known.contains { $0.name == interface.name || $0.sharesSubnet(with: interface) }
      }
      guard !lost.isEmpty else { return .safe }
      return .unverified(
        "its clients may be on \(lost.map(\.name).formattedList()) of \(owner), and \(node) would announce it on \(offered.known.map(\.name).formattedList())"
      )
    }.worst
  }

  /// Checks the settings whose effect depends on the network outside the cluster.
  private func deliveryOutcome(
    from old: [ConfiguredL2Advertisement], to new: [ConfiguredL2Advertisement]
  ) -> Outcome {
    if old.respondsToAddressResolution, !new.respondsToAddressResolution {
      return .unverified("the nodes would no longer answer ARP and NDP requests for it")
    }
    if !old.compactMap(\.floatingIPHook).allSatisfy(new.compactMap(\.floatingIPHook).contains) {
      return .unverified("its floating IP hook would change")
    }
    if Set(old.flatMap(\.gateways)) != Set(new.flatMap(\.gateways)) {
      return .unverified("its replies would take another path")
    }
    return .safe
  }
}

extension AnnouncementForecast.Candidates {
  fileprivate init(_ constraints: PlacementConstraints, in side: AnnouncementForecast.Side) {
    var rejections: [String: NodeRejection]? = [:]
    let policy = side.cluster.layer2Policy
    eligible = Set(policy.candidates(constraints, cluster: side.view, rejections: &rejections))
    self.rejections = rejections ?? [:]
  }
}

extension NameSelection {
  fileprivate func includes(_ other: NameSelection) -> Bool {
    other == .named(other.names) ? other.names.allSatisfy(contains) : self != .named(names)
  }
}
