import CompactCollections
package import NetworkAddresses

/// The solicited-node groups to join on each interface. They are reference-counted, because several addresses can share
/// a group (RFC 4291 §2.7.1).
package struct SolicitedNodeGroups: Sendable {
  package enum Change: Hashable, Sendable {
    case join(MulticastMembership)
    case leave(MulticastMembership)
  }

  private var referenceCounts: CompactDictionary<MulticastMembership, Int> = [:]
  private var changes: [Change] = []

  mutating func join(_ address: IPv6Address, on interface: Int32) {
    let membership = MulticastMembership(
      group: address.solicitedNodeGroup, interfaceIndex: interface)
    let count = referenceCounts[membership, default: 0]
    referenceCounts[membership] = count + 1
    if count == 0 { changes.append(.join(membership)) }
  }

  mutating func leave(_ address: IPv6Address, on interface: Int32) {
    let membership = MulticastMembership(
      group: address.solicitedNodeGroup, interfaceIndex: interface)
    guard let count = referenceCounts[membership] else { return }
    referenceCounts[membership] = count > 1 ? count - 1 : nil
    if count == 1 { changes.append(.leave(membership)) }
  }

  /// Returns the changes since the last call, in order.
  mutating func takeChanges() -> [Change] { exchange(&changes, with: []) }
}
