import KubernetesAPI
import NetworkAddresses

extension Layer2Ownership {
  /// Runs the election for a Service. Partitioned nodes that answer for its addresses on the link are candidates, too.
  mutating func elect(
    _ situation: ServiceSituation, _ cluster: ClusterView, _ interfaces: LocalInterfaces,
    now: ContinuousClock.Instant
  ) -> Outcome {
    let addresses = situation.facts?.addresses ?? []
    let hidden = splitBrain.hiddenCandidates(for: addresses, in: cluster, now: now)
    var cached: ElectionMemory.Result?
    // The cached election does not include nodes that are seen only on the link.
    if hidden.isEmpty, let service = try? situation.eligibility.get() {
      cached = elections.result(
        for: service, situation.endpoints, cluster, rules,
        elects: !owners.remembers(situation.key))
    }
    let outcome = Outcome.applying(
      rules.decide(
        situation, cluster: cluster, witnessed: hidden, owners: owners, known: cached),
      unserved: situation.unserved, interfaces: interfaces)
    if let announcement = outcome.announcement,
      let successor = splitBrain.successor(for: announcement.addresses, in: cluster, now: now)
    {
      return .yielded(announcement, to: successor)
    }
    switch outcome {
    case .withheld(.otherNodeLeads(let leader)):
      duplicates.markAnnounced(addresses)
      guard hidden.contains(leader),
        case .announce(let own) = rules.decide(
          situation, cluster: cluster, owners: owners, known: nil)
      else { return outcome }
      return .yielded(own, to: leader)
    case .announced(var announcement) where !announcement.elsewhere.isEmpty:
      duplicates.markAnnounced(announcement.elsewhere.keys)
      guard !hidden.isDisjoint(with: announcement.elsewhere.values),
        case .announce(let own) = rules.decide(
          situation, cluster: cluster, owners: owners, known: nil)
      else { return outcome }
      announcement.watched = own.addresses.filter { announcement.elsewhere[$0] != nil }
      return .announced(announcement)
    case .announced, .withheld, .interfacesMissing, .yielded:
      return outcome
    }
  }

  /// Returns the owner of a Service if this node is next in the election order, and nil otherwise.
  ///
  /// In a large cluster, ``reconcile(_:cluster:interfaces:now:)`` may have named a node that is not the leader. This
  /// method completes the election and corrects the stored outcome.
  package mutating func ownerToMonitor(
    of situation: ServiceSituation, cluster: ClusterView, now: ContinuousClock.Instant
  ) -> String? {
    let key = situation.key
    guard case .withheld(.otherNodeLeads(var owner)) = outcomes[key],
      let service = try? situation.eligibility.get(), cluster.holders(of: service).isEmpty
    else { return nil }
    if !owners.remembers(key),
      splitBrain.hiddenCandidates(for: service.facts.addresses, in: cluster, now: now).isEmpty,
      let leader = elections.leader(for: service, situation.endpoints, cluster, rules),
      leader != rules.node
    {
      owner = leader
      outcomes[key] = .withheld(.otherNodeLeads(leader))
    }
    let isNext = elections.isNext(after: owner, for: service, situation.endpoints, cluster, rules)
    return isNext ? owner : nil
  }
}
