import KubernetesAPI
import Layer2
import NetworkAddresses

/// Verifies that replies sent on behalf of an absent owner are delivered.
///
/// Some switches inspect ARP and drop frames whose sender MAC address differs from the frame's source. A third node,
/// which follows the assisting node in the election order, therefore sends requests for an address of the absent owner.
/// If it gets no reply, graceful restart must not be used on this network. A two-node cluster has no third node, so the
/// address stays with its owner.
extension Layer2Ownership {
  struct AnswerCheck: Sendable, Hashable {
    var owner: String
    var service: NamespacedName
    var begin: ContinuousClock.Instant
    /// Whether a reply arrived, or nil while the check is in progress.
    var isAnswered: Bool?
  }

  /// How long to wait for a reply. This allows for three requests.
  package static let answerTime = Duration.milliseconds(3500)

  /// Starts and stops the checks for a Service. One address is checked per absent node.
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

  /// Whether this node follows the assisting node in the election order.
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

  /// Records that a node answers for an address, and returns the commands that stop the check.
  ///
  /// A reply from any node counts, because a speaker that has just started has no record of the absent speaker and
  /// announces the address as its own.
  mutating func noteAnswer(for address: IPAddress) -> [Command] {
    guard let check = answerChecks[address], check.isAnswered == nil else { return [] }
    answerChecks[address]?.isAnswered = true
    return isAnswering(address) ? [] : [.withdraw(address)]
  }
}
