package import NetworkAddresses

/// The addresses that may have open connections on this node. The node must be in each address's handover chain.
package struct HeldAddresses: Sendable, Hashable {
  /// The time allowed for routers and neighbor caches to converge after a withdrawal. New connections may still
  /// arrive during this period.
  package static let convergenceTime = Duration.seconds(10)

  private var announcedAddresses: Set<IPAddress> = []
  private var withdrawalTimes: [IPAddress: ContinuousClock.Instant] = [:]
  private var addressesWithConnections: Set<IPAddress> = []

  package init() {}

  package var all: Set<IPAddress> {
    announcedAddresses.union(withdrawalTimes.keys).union(addressesWithConnections)
  }

  /// Returns whether the node holds one of these addresses without announcing it.
  package func isDraining(anyOf addresses: Set<IPAddress>) -> Bool {
    !addressesWithConnections.subtracting(announcedAddresses).union(withdrawalTimes.keys)
      .isDisjoint(with: addresses)
  }

  /// Sets the addresses that the node announces over any protocol, and returns those that it has withdrawn.
  @discardableResult
  package mutating func setAnnounced(_ addresses: Set<IPAddress>, now: ContinuousClock.Instant)
    -> Set<IPAddress>
  {
    let withdrawn = announcedAddresses.subtracting(addresses)
    for address in withdrawn { withdrawalTimes[address] = now }
    for address in addresses.subtracting(announcedAddresses) { withdrawalTimes[address] = nil }
    announcedAddresses = addresses
    return withdrawn
  }

  /// Sets the addresses that have open connections.
  ///
  /// - Parameter time: The time at which the conntrack dump started.
  package mutating func setAddressesWithConnections(
    _ addresses: Set<IPAddress>, at time: ContinuousClock.Instant
  ) {
    addressesWithConnections = addresses
    withdrawalTimes = withdrawalTimes.filter { time - $0.value < Self.convergenceTime }
  }
}
