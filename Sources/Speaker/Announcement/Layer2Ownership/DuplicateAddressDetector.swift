import CompactCollections
import KubernetesAPI
package import Layer2
package import NetworkAddresses

/// Tracks which addresses must be probed before they are announced (RFC 5227, RFC 4862 §5.4), and which addresses are
/// used by hosts outside the cluster.
package struct DuplicateAddressDetector: Sendable {
  /// A host outside the cluster that uses an announced or probed address.
  package struct Conflict: Sendable, Hashable {
    package var macAddress: MACAddress
    package var interface: String
    /// Whether this node still announces the address.
    package var isAnnounced: Bool
    package var lastSeen: ContinuousClock.Instant
  }

  /// The lifetime of a conflict, measured from the conflicting host's last frame.
  package static let conflictLifetime = Duration.seconds(600)
  /// The minimum gap between conflicting frames before a different host can trigger a new event.
  private static let quietPeriod = Duration.seconds(60)
  /// How long an address counts as new after it is assigned. Only new addresses are probed.
  package static let newAddressProbeWindow = Duration.seconds(600)

  /// The number of Services that have each address.
  private var serviceCounts: CompactDictionary<IPAddress, Int> = [:]
  /// The assignment time of each address that no node has announced yet.
  private var assignmentTimes: CompactDictionary<IPAddress, ContinuousClock.Instant> = [:]
  /// The addresses that are currently being probed and are not announced yet.
  package private(set) var probingAddresses: Set<IPAddress> = []
  private var conflicts: [IPAddress: Conflict] = [:]
  /// The addresses that, according to status objects, a speaker has not announced because another host uses them.
  private var blockedAddresses: [NamespacedName: Set<IPAddress>] = [:]

  package init() {}

  // MARK: Newly assigned addresses

  /// Records that addresses are assigned to a Service. A recently assigned address is treated as new (not yet
  /// announced by any node) unless another Service already uses it.
  package mutating func recordAssignment(
    of addresses: some Sequence<IPAddress>, isRecent: Bool, now: ContinuousClock.Instant
  ) {
    for address in addresses {
      serviceCounts[address, default: 0] += 1
      if isRecent, serviceCounts[address] == 1 { assignmentTimes[address] = now }
    }
  }

  /// Records that a Service no longer has the addresses.
  package mutating func recordRelease(of addresses: some Sequence<IPAddress>) {
    for address in addresses {
      let remaining = serviceCounts[address, default: 1] - 1
      serviceCounts[address] = remaining > 0 ? remaining : nil
      if remaining <= 0 { assignmentTimes[address] = nil }
    }
  }

  /// Records that a node has announced the addresses, so they are no longer new.
  package mutating func markAnnounced(_ addresses: some Sequence<IPAddress>) {
    for address in addresses { assignmentTimes[address] = nil }
  }

  /// Returns whether an address must be probed, because no node has announced it yet.
  package func isNew(_ address: IPAddress, now: ContinuousClock.Instant) -> Bool {
    assignmentTimes[address].map { now - $0 < Self.newAddressProbeWindow } ?? false
      || blockedAddresses.values.contains { $0.contains(address) }
  }

  mutating func setBlocked(_ addresses: Set<IPAddress>, of service: NamespacedName) {
    blockedAddresses[service] = addresses.isEmpty ? nil : addresses
  }

  func isBlocked(_ service: NamespacedName) -> Bool { blockedAddresses[service] != nil }

  package mutating func beginProbing(_ address: IPAddress) { probingAddresses.insert(address) }

  /// Ends probing because the address is now announced or has been abandoned.
  package mutating func endProbing(_ address: IPAddress) {
    probingAddresses.remove(address)
    if conflicts[address]?.isAnnounced == false { conflicts[address] = nil }
  }

  /// Discards the state of an address that this node no longer announces.
  package mutating func remove(_ address: IPAddress) {
    probingAddresses.remove(address)
    probingAddresses.shrinkIfSparse()
    conflicts[address] = nil
  }

  // MARK: Address conflicts

  /// Records a claim by a host outside the cluster, and returns whether it must be reported.
  ///
  /// As long as claims continue, only the first host is recorded, because an attacker could forge a new host every
  /// second.
  package mutating func recordConflict(_ claim: AddressClaim, now: ContinuousClock.Instant) -> Bool
  {
    let old = conflict(of: claim.address, now: now)
    if let old, old.isAnnounced == (claim.stage == .announcing),
      now - old.lastSeen < Self.quietPeriod
    {
      conflicts[claim.address]?.lastSeen = now
      return false
    }
    let new = Conflict(
      macAddress: claim.macAddress, interface: claim.interface,
      isAnnounced: claim.stage == .announcing, lastSeen: now)
    conflicts[claim.address] = new
    return old?.macAddress != new.macAddress || old?.isAnnounced != new.isAnnounced
  }

  mutating func removeConflict(of address: IPAddress) { conflicts[address] = nil }

  /// Returns whether this node does not announce an address because another host used it first.
  func isWithheld(_ address: IPAddress) -> Bool { conflicts[address]?.isAnnounced == false }

  package func conflict(of address: IPAddress, now: ContinuousClock.Instant) -> Conflict? {
    conflicts[address].flatMap { now - $0.lastSeen < Self.conflictLifetime ? $0 : nil }
  }
}
