import KubernetesAPI
import Layer2
import NetworkAddresses

/// Checking that the answers of assisting nodes arrive.
///
/// Some switches inspect ARP, and drop frames that name another hardware address than their own. So a third node, the next but one
/// in the order of the election, asks the link for an address of the absent owner. Without an answer, speakers must not wait for
/// each other on this network. With two nodes there is no third one, and the address stays.
extension Layer2Ownership {
  struct AnswerCheck: Sendable, Hashable {
    var owner: String
    var service: NamespacedName
    var begin: ContinuousClock.Instant
    /// Nil while the check goes on.
    var isAnswered: Bool?
  }

  /// The time for an answer to one of three questions.
  package static let answerTime = Duration.milliseconds(3500)

  /// Begins and ends checks because of a Service. One address of each absent node is enough.
  mutating func checkAnswers(
    of situation: ServiceSituation, _ outcome: Outcome, _ cluster: ClusterView,
    now: ContinuousClock.Instant
  ) -> (commands: [Command], isUnanswered: Bool) {
    var commands: [Command] = []
    var isUnanswered = false
    for (address, check) in answerChecks where check.service == situation.key {
      if cluster.away[check.owner] == nil || isAnswering(address) {
        answerChecks[address] = nil
      } else if check.isAnswered == nil, now - check.begin >= Self.answerTime {
        answerChecks[address]?.isAnswered = false
        isUnanswered = true
      } else {
        continue
      }
      if check.isAnswered == nil, !isAnswering(address) { commands.append(.withdraw(address)) }
    }
    guard case .withheld(.otherNodeLeads(let owner)) = outcome, cluster.away[owner] != nil,
      assistance[situation.key] == nil, !answerChecks.values.contains(where: { $0.owner == owner }),
      let service = try? situation.eligibility.get(), isThird(for: service, situation, cluster)
    else { return (commands, isUnanswered) }
    answerChecks[service.first] = AnswerCheck(owner: owner, service: situation.key, begin: now)
    return (commands + [.watch(service.first, service.layer2Interfaces)], isUnanswered)
  }

  /// Whether this node comes after the one that assists.
  private mutating func isThird(
    for service: EligibleService, _ situation: ServiceSituation, _ cluster: ClusterView
  ) -> Bool {
    standIns.follow(cluster)
    let known = standIns.elections.result(
      for: service, situation.endpoints, standIns.present, rules, elects: true)
    guard let helper = known.leader, helper != rules.node else { return false }
    return Layer2Election.leader(
      of: service.first, among: known.candidates.filter { $0.node != helper }) == rules.node
  }

  /// Whether this node answers for an address itself, for example after the assisting node has gone away, too.
  private func isAnswering(_ address: IPAddress) -> Bool {
    assistedServices[address] != nil || !table.services(of: address).isEmpty
  }

  /// Notes that a node answers for an address. Returns the end of its check.
  ///
  /// Any node counts: a speaker that has just started does not know the absent one, and announces the address as its own.
  mutating func noteAnswer(for address: IPAddress) -> [Command] {
    guard let check = answerChecks[address], check.isAnswered == nil else { return [] }
    answerChecks[address]?.isAnswered = true
    return isAnswering(address) ? [] : [.withdraw(address)]
  }
}
