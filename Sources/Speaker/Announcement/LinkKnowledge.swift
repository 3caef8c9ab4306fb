package import Layer2
package import NetworkAddresses

/// The state of addresses as observed on the link, excluding this node's own announcements.
package struct LinkKnowledge: Sendable {
  /// A host outside the cluster that uses an announced or probed address.
  package struct Conflict: Sendable, Hashable {
    package var hardwareAddress: MACAddress
    package var interface: String
    /// Whether this node still announces the address.
    package var isAnnounced: Bool
    package var lastHeard: ContinuousClock.Instant
  }

  /// A node that was seen answering for an address.
  package struct Witness: Sendable, Hashable {
    package var first: ContinuousClock.Instant
    package var last: ContinuousClock.Instant
    /// Whether this has been reported to users.
    fileprivate var isTold = false

    package init(first: ContinuousClock.Instant, last: ContinuousClock.Instant) {
      (self.first, self.last) = (first, last)
    }
  }

  /// How long a node counts as answering after its last frame. The node is probed every second.
  package static let witnessLife = Duration.seconds(3)
  /// How long a conflict is kept after the last frame from the conflicting host.
  package static let conflictLife = Duration.seconds(600)
  /// How long a conflict must be quiet before a different conflicting host is reported in a new event.
  private static let dispute = Duration.seconds(60)
  /// The time for which a newly assigned address is worth probing.
  package static let freshLife = Duration.seconds(600)

  /// The number of Services that have each address.
  private var holders: [IPAddress: Int] = [:]
  private var fresh: [IPAddress: ContinuousClock.Instant] = [:]
  /// Addresses that are probed before they are announced.
  package private(set) var probed: Set<IPAddress> = []
  private var conflicts: [IPAddress: Conflict] = [:]
  private var witnesses: [IPAddress: [String: Witness]] = [:]

  package init() {}

  // MARK: Newly assigned addresses

  /// Records that a Service has the addresses. An address that was just assigned counts as new, because no node has
  /// announced it yet, unless another Service shares it.
  package mutating func noteAssigned(
    _ addresses: some Sequence<IPAddress>, justNow: Bool, now: ContinuousClock.Instant
  ) {
    for address in addresses {
      holders[address, default: 0] += 1
      if justNow, holders[address] == 1 { fresh[address] = now }
    }
  }

  /// Records that a Service no longer has the addresses.
  package mutating func noteReleased(_ addresses: some Sequence<IPAddress>) {
    for address in addresses {
      let rest = holders[address, default: 1] - 1
      holders[address] = rest > 0 ? rest : nil
      if rest <= 0 { fresh[address] = nil }
    }
  }

  /// Records that a node has announced the addresses, so they are no longer new.
  package mutating func noteKnown(_ addresses: some Sequence<IPAddress>) {
    for address in addresses { fresh[address] = nil }
  }

  package func isFresh(_ address: IPAddress, now: ContinuousClock.Instant) -> Bool {
    fresh[address].map { now - $0 < Self.freshLife } ?? false
  }

  package mutating func beginProbing(_ address: IPAddress) { probed.insert(address) }

  /// Ends probing because the address is now announced or has been abandoned.
  package mutating func endProbing(_ address: IPAddress) {
    probed.remove(address)
    if conflicts[address]?.isAnnounced == false { conflicts[address] = nil }
  }

  /// Discards the state of an address that this node no longer announces.
  package mutating func forget(_ address: IPAddress) {
    probed.remove(address)
    conflicts[address] = nil
  }

  // MARK: Address conflicts

  /// Records a claim by a host outside the cluster, and returns whether it must be reported.
  ///
  /// As long as claims continue, only the first host is recorded, because an attacker could forge a new host every
  /// second.
  package mutating func noteConflict(_ claim: AddressClaim, now: ContinuousClock.Instant) -> Bool {
    let old = conflict(of: claim.address, now: now)
    if let old, old.isAnnounced == (claim.stage == .announcing), now - old.lastHeard < Self.dispute
    {
      conflicts[claim.address]?.lastHeard = now
      return false
    }
    let new = Conflict(
      hardwareAddress: claim.hardwareAddress, interface: claim.interface,
      isAnnounced: claim.stage == .announcing, lastHeard: now)
    conflicts[claim.address] = new
    return old?.hardwareAddress != new.hardwareAddress || old?.isAnnounced != new.isAnnounced
  }

  package func conflict(of address: IPAddress, now: ContinuousClock.Instant) -> Conflict? {
    conflicts[address].flatMap { now - $0.lastHeard < Self.conflictLife ? $0 : nil }
  }

  // MARK: Nodes that answer

  /// Records that a node answers for an address, and returns the period for which it has done so continuously.
  package mutating func noteWitness(
    _ node: String, of address: IPAddress, now: ContinuousClock.Instant
  ) -> Witness {
    var witness = witnesses[address]?[node] ?? Witness(first: now, last: now)
    if now - witness.last >= Self.witnessLife { witness = Witness(first: now, last: now) }
    witness.last = now
    witnesses[address, default: [:]][node] = witness
    return witness
  }

  /// Returns whether to emit an event because another node also answers for an address. Returns true only once until
  /// that node stops answering.
  mutating func tellWitness(_ node: String, of address: IPAddress) -> Bool {
    guard witnesses[address]?[node]?.isTold == false else { return false }
    witnesses[address]?[node]?.isTold = true
    return true
  }

  /// Discards the observations of nodes that have left or failed, because their earlier frames are no longer evidence.
  package mutating func forgetWitnesses(_ nodes: Set<String>) {
    guard !nodes.isEmpty else { return }
    witnesses = witnesses.compactMapValues { known in
      let rest = known.filter { !nodes.contains($0.key) }
      return rest.isEmpty ? nil : rest
    }
  }

  /// Discards all observations of nodes answering for an address.
  package mutating func forgetWitnesses(of address: IPAddress) { witnesses[address] = nil }

  /// The nodes that recently answered for any of the addresses.
  package mutating func witnesses(
    of addresses: some Sequence<IPAddress>, now: ContinuousClock.Instant
  ) -> Set<String> {
    var nodes: Set<String> = []
    for address in addresses {
      guard let known = witnesses[address] else { continue }
      let alive = known.filter { now - $0.value.last < Self.witnessLife }
      witnesses[address] = alive.isEmpty ? nil : alive
      nodes.formUnion(alive.keys)
    }
    return nodes
  }
}
