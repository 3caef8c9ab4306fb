import CompactCollections
package import KubernetesAPI
package import Layer2
package import NetworkAddresses

/// Handles address events from the link.
///
/// | Other host with the address | Condition | Action of this node |
/// |---|---|---|
/// | not a node | before the first announcement | does not announce it; reports it in an event and the status, and the controller assigns another address |
/// | not a node | after the first announcement | defends the address and reports the conflict |
/// | a node that is partitioned from gossip | see `SplitBrainResolver` | yields, and probes that node every second |
/// | any other node | for longer than a brief overlap | defends the address and reports the conflict |
extension Layer2Ownership {
  /// The actions to take in response to an event.
  package struct Reaction: Sendable {
    package var commands: [Command] = []
    /// Services to reconcile now.
    package var services: [NamespacedName] = []
    package var event: ConflictEvent?
  }

  /// A conflict to report to users.
  package enum ConflictEvent: Sendable, Hashable {
    /// The address is not announced because a host outside the cluster uses it.
    case addressInUse(AddressClaim)
    /// A host outside the cluster claims an announced address.
    case addressConflict(AddressClaim)
    /// Another node announces the same address, or a host forges its frames. If the address is only watched, this node
    /// has yielded to the other node.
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
    case .transferred(let address, _):
      pendingTransfers?.remove(address)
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
    if claim.stage == .announcing { reaction.commands = [.defend(claim.address)] }
    if isNew {
      reaction.event = claim.stage == .probing ? .addressInUse(claim) : .addressConflict(claim)
    }
  }

  private mutating func handlePeerClaim(
    _ claim: AddressClaim, of node: String, _ reaction: inout Reaction,
    now: ContinuousClock.Instant
  ) {
    let isFirst = splitBrainResolver.recordFrame(from: node, for: claim.address, now: now)
    reaction.services = announcementTable.services(of: claim.address)
    // A brief overlap is normal during a move. After that, the node that lost the election should have stopped
    // announcing.
    guard let isFirst else { return }
    if claim.stage == .announcing {
      reaction.commands = [.defend(claim.address)]
    } else if isFirst {
      reaction.services = outcomes.filter { $0.value.watchedAddresses.contains(claim.address) }
        .keys.sorted()
    }
    if isFirst { reaction.event = .splitBrain(claim, node: node) }
  }
}
