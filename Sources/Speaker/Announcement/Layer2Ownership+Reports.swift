package import KubernetesAPI
package import Layer2
package import NetworkAddresses

/// Handles address reports from the link.
///
/// | Other host with the address | Condition | Action of this node |
/// |---|---|---|
/// | not a node | before the first announcement | does not announce it; reports it in an event and the status, and the controller assigns another address |
/// | not a node | after the first announcement | defends the address and reports the conflict |
/// | a node that ranks higher | partitioned from gossip, but proven alive | yields, and probes that node every second |
/// | a member that gossip cannot reach | its kernel responds on the link | yields, and probes that node every second |
/// | any other node | for longer than a brief overlap | defends the address and reports the conflict |
extension Layer2Ownership {
  /// The time for which two nodes may announce an address during a move before it counts as a split brain.
  private static let overlap = Duration.seconds(2)

  /// The actions to take in response to a report.
  package struct Consequence: Sendable, Hashable {
    package var commands: [Command] = []
    /// Services to reconcile now.
    package var services: [NamespacedName] = []
    /// Services to reconcile after a delay, unless an event comes first.
    package var later: (services: [NamespacedName], delay: Duration)? {
      laterServices.isEmpty ? nil : (laterServices, laterDelay)
    }
    private var laterServices: [NamespacedName] = []
    private var laterDelay = Duration.zero
    package var news: News?

    init() {}

    mutating func lookAgain(at services: [NamespacedName], after delay: Duration) {
      laterServices = services
      laterDelay = delay
    }
  }

  /// An event to report to users.
  package enum News: Sendable, Hashable {
    /// The address is not announced because a host outside the cluster uses it.
    case addressInUse(AddressClaim)
    /// A host outside the cluster claims an announced address.
    case addressConflict(AddressClaim)
    /// Another node announces the same address, or a host forges its frames.
    case splitBrain(AddressClaim, node: String)
  }

  /// Handles a report about an address.
  package mutating func handle(
    _ report: AddressReport, now: ContinuousClock.Instant
  ) -> Consequence {
    var consequence = Consequence()
    switch report {
    case .announcedAfterProbing(let address):
      link.endProbing(address)
      consequence.services = table.services(of: address)
    case .handedOver(let address, _):
      leaving.remove(address)
    case .claimed(let claim):
      if let node = claim.peer {
        handle(claim, of: node, &consequence, now: now)
      } else {
        handleConflict(claim, &consequence, now: now)
      }
    }
    return consequence
  }

  /// Returns the conflicts with other hosts that use addresses of a Service.
  package func conflicts(
    of service: NamespacedName, now: ContinuousClock.Instant
  ) -> [(address: IPAddress, conflict: LinkKnowledge.Conflict)] {
    (self[service]?.announcement?.addresses ?? []).compactMap { address in
      link.conflict(of: address, now: now).map { (address, $0) }
    }
  }

  private mutating func handleConflict(
    _ claim: AddressClaim, _ consequence: inout Consequence, now: ContinuousClock.Instant
  ) {
    guard claim.stage != .watching else { return }
    let isNews = link.noteConflict(claim, now: now)
    consequence.services = table.services(of: claim.address)
    // Update the status once the conflicting host has been silent for long enough.
    consequence.lookAgain(
      at: consequence.services, after: LinkKnowledge.conflictLife + .seconds(1))
    if claim.stage == .announcing { consequence.commands = [.defend(claim.address)] }
    if isNews {
      consequence.news = claim.stage == .probing ? .addressInUse(claim) : .addressConflict(claim)
    }
  }

  private mutating func handle(
    _ claim: AddressClaim, of node: String, _ consequence: inout Consequence,
    now: ContinuousClock.Instant
  ) {
    let witness = link.noteWitness(node, of: claim.address, now: now)
    let announced = table.services(of: claim.address)
    let watched = all.filter { _, outcome in
      guard case .yielded(let announcement, _) = outcome else { return false }
      return announcement.addresses.contains(claim.address)
    }.map(\.key)
    consequence.services = announced
    consequence.lookAgain(
      at: announced + watched, after: LinkKnowledge.witnessLife + .milliseconds(100))
    consequence.commands = noteAnswer(for: claim.address)
    // After the overlap, the node that lost the election should have stopped.
    guard claim.stage == .announcing, witness.last - witness.first >= Self.overlap else { return }
    consequence.commands.append(.defend(claim.address))
    if link.tellWitness(node, of: claim.address) {
      consequence.news = .splitBrain(claim, node: node)
    }
  }
}
