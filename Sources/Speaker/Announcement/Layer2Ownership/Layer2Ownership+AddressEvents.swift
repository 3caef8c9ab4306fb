package import KubernetesAPI
package import Layer2
package import NetworkAddresses

/// Handles address events from the link.
///
/// | Other host with the address | Condition | Action of this node |
/// |---|---|---|
/// | not a node | before the first announcement | does not announce it; reports it in an event and the status, and the controller assigns another address |
/// | not a node | after the first announcement | defends the address and reports the conflict |
/// | a node that ranks higher | partitioned from gossip, but proven alive | yields, and probes that node every second |
/// | a member that gossip cannot reach | its kernel responds on the link | yields, and probes that node every second |
/// | any other node | for longer than a brief overlap | defends the address and reports the conflict |
extension Layer2Ownership {
  /// The actions to take in response to an event.
  package struct Reaction: Sendable {
    package var commands: [Command] = []
    /// Services to reconcile now.
    package var services: [NamespacedName] = []
    /// Services to reconcile again after a delay.
    package var requeue: (services: [NamespacedName], delay: Duration)?
    package var event: ConflictEvent?

    fileprivate mutating func schedule(_ services: [NamespacedName], after delay: Duration) {
      requeue = services.isEmpty ? nil : (services, delay)
    }
  }

  /// A conflict to report to users.
  package enum ConflictEvent: Sendable, Hashable {
    /// The address is not announced because a host outside the cluster uses it.
    case addressInUse(AddressClaim)
    /// A host outside the cluster claims an announced address.
    case addressConflict(AddressClaim)
    /// Another node announces the same address, or a host forges its frames.
    case splitBrain(AddressClaim, node: String)
  }

  /// Handles an event about an address.
  package mutating func handle(
    _ addressEvent: AddressEvent, now: ContinuousClock.Instant
  ) -> Reaction {
    var reaction = Reaction()
    switch addressEvent {
    case .announcedAfterProbing(let address):
      duplicateDetector.endProbing(address)
      reaction.services = announcementTable.services(of: address)
    case .handedOver(let address, _):
      pendingHandovers?.remove(address)
    case .claimed(let claim):
      if let node = claim.peer {
        handlePeerClaim(claim, of: node, &reaction, now: now)
      } else {
        handleConflict(claim, &reaction, now: now)
      }
    }
    return reaction
  }

  /// Returns the conflicts with other hosts that use addresses of a Service.
  package func conflicts(
    of service: NamespacedName, now: ContinuousClock.Instant
  ) -> [(address: IPAddress, conflict: DuplicateAddressDetector.Conflict)] {
    (self[service]?.announcement?.addresses ?? []).compactMap { address in
      duplicateDetector.conflict(of: address, now: now).map { (address, $0) }
    }
  }

  private mutating func handleConflict(
    _ claim: AddressClaim, _ reaction: inout Reaction, now: ContinuousClock.Instant
  ) {
    guard claim.stage != .watching else { return }
    let isNew = duplicateDetector.recordConflict(claim, now: now)
    reaction.services = announcementTable.services(of: claim.address)
    // Update the status again when the conflict expires.
    reaction.schedule(
      reaction.services, after: DuplicateAddressDetector.conflictLifetime + .seconds(1))
    if claim.stage == .announcing { reaction.commands = [.defend(claim.address)] }
    if isNew {
      reaction.event = claim.stage == .probing ? .addressInUse(claim) : .addressConflict(claim)
    }
  }

  private mutating func handlePeerClaim(
    _ claim: AddressClaim, of node: String, _ reaction: inout Reaction,
    now: ContinuousClock.Instant
  ) {
    let duration = splitBrainResolver.recordFrame(from: node, for: claim.address, now: now)
    let announced = announcementTable.services(of: claim.address)
    let yielded = outcomes.compactMap { service, outcome -> NamespacedName? in
      guard case .yielded(let announcement, _) = outcome else { return nil }
      return announcement.addresses.contains(claim.address) ? service : nil
    }
    reaction.services = announced
    reaction.schedule(announced + yielded, after: SplitBrainResolver.recheckDelay)
    reaction.commands = restartHelper.recordReply(for: claim.address, table: announcementTable)
    // A brief overlap is normal during a move. After that, the node that lost the election should have stopped
    // announcing.
    guard claim.stage == .announcing, duration >= SplitBrainResolver.toleratedOverlap else {
      return
    }
    reaction.commands.append(.defend(claim.address))
    if splitBrainResolver.markReported(node, for: claim.address) {
      reaction.event = .splitBrain(claim, node: node)
    }
  }
}
