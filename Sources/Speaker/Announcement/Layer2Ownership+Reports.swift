package import KubernetesAPI
package import Layer2
package import NetworkAddresses

/// The reports from the link, and their consequences.
///
/// | Other host with the address | When | This node |
/// |---|---|---|
/// | a host that is no node | before it was announced for the first time | does not announce it, and reports it in event and status; the controller assigns another address |
/// | a host that is no node | later | defends it, and reports it |
/// | a node that comes first in the election | gossip is cut off from it, and it certainly lives | yields, and asks every second whether that node still answers |
/// | any other node | for more than a moment | defends it, and reports it |
extension Layer2Ownership {
  /// The time for which two nodes may announce an address during a move before it counts as a split brain.
  private static let overlap = Duration.seconds(2)

  /// The consequence of a report.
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

  /// An event for users.
  package enum News: Sendable, Hashable {
    /// The address is not announced: a host that is no node uses it.
    case addressInUse(AddressClaim)
    /// A host that is no node claims an announced address.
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

  /// The foreign hosts that use addresses of a Service.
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
    // The status changes once the foreign host has been silent for long enough.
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
    // After the overlap, the node that lost the election should have stopped.
    consequence.commands = noteAnswer(for: claim.address)
    guard claim.stage == .announcing, witness.last - witness.first >= Self.overlap else { return }
    consequence.commands = [.defend(claim.address)]
    if link.tellWitness(node, of: claim.address) {
      consequence.news = .splitBrain(claim, node: node)
    }
  }
}
