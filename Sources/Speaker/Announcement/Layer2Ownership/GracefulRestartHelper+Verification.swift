import KubernetesAPI
import Layer2
import NetworkAddresses

/// Verifies that replies sent on behalf of a restarting owner are delivered.
///
/// Some switches inspect ARP and drop frames whose sender MAC address differs from the frame's source. A third node,
/// which follows the helper node in the election order, therefore sends requests for one of the restarting owner's
/// addresses. If it gets no reply, graceful restart must not be used on this network. A two-node cluster has no third
/// node, so the replies are not verified and the address stays with its owner.
extension GracefulRestartHelper {
  struct ReplyVerification: Sendable, Hashable {
    var owner: String
    var service: NamespacedName
    var startTime: ContinuousClock.Instant
    /// Whether a reply arrived, or nil while the check is in progress.
    var hasReply: Bool?
  }

  /// The time to wait for a reply. This allows for three requests.
  package static let replyTimeout = Duration.milliseconds(3500)

  /// Starts and stops the reply verification for a Service. One address is verified per restarting node.
  mutating func verifyReplies(
    for snapshot: ServiceSnapshot, outcome: Outcome, cluster: ClusterView,
    table: Layer2AnnouncementTable, now: ContinuousClock.Instant
  ) -> (commands: [Command], hasTimedOut: Bool) {
    var commands: [Command] = []
    var hasTimedOut = false
    for (address, check) in verifications where check.service == snapshot.key {
      if cluster.restartingMembers[check.owner] == nil || isResponding(address, table) {
        verifications[address] = nil
      } else if check.hasReply == nil, now - check.startTime >= Self.replyTimeout {
        verifications[address]?.hasReply = false
        hasTimedOut = true
      } else {
        continue
      }
      if check.hasReply == nil, !isResponding(address, table) {
        commands.append(.withdraw(address))
      }
    }
    guard case .withheld(.ownedByOtherNode(let owner)) = outcome,
      cluster.restartingMembers[owner] != nil,
      replySettingsByService[snapshot.key] == nil,
      !verifications.values.contains(where: { $0.owner == owner }),
      let service = try? snapshot.eligibility.get(),
      isNextAfterHelper(for: service, snapshot, cluster)
    else { return (commands, hasTimedOut) }
    verifications[service.primaryAddress] = ReplyVerification(
      owner: owner, service: snapshot.key, startTime: now)
    return (commands + [.watch(service.primaryAddress, service.layer2Interfaces)], hasTimedOut)
  }

  /// Returns whether a reply verification is in progress for a Service.
  func isVerifyingReplies(for service: NamespacedName) -> Bool {
    verifications.values.contains { $0.service == service && $0.hasReply == nil }
  }

  /// Returns whether this node follows the helper node in the election order.
  private mutating func isNextAfterHelper(
    for service: EligibleService, _ snapshot: ServiceSnapshot, _ cluster: ClusterView
  ) -> Bool {
    let election = electHelper(for: service, snapshot.endpoints, cluster)
    guard let helper = election.leader, helper != policy.node else { return false }
    return Layer2Election.leader(
      of: service.primaryAddress, among: election.candidates.filter { $0.node != helper })
      == policy.node
  }

  /// Returns whether this node itself answers for an address. This can happen if the helper node's speaker is also
  /// down.
  private func isResponding(_ address: IPAddress, _ table: Layer2AnnouncementTable) -> Bool {
    serviceCounts[address] != nil || !table.services(of: address).isEmpty
  }

  /// Records that a node replied for an address, and returns the commands that stop the verification.
  ///
  /// A reply from any node counts, because a speaker that has just started has no record of the restarting speaker
  /// and announces the address as its own.
  mutating func recordReply(for address: IPAddress, table: Layer2AnnouncementTable) -> [Command] {
    guard let check = verifications[address], check.hasReply == nil else { return [] }
    verifications[address]?.hasReply = true
    return isResponding(address, table) ? [] : [.withdraw(address)]
  }
}
