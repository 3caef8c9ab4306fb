package import NetworkAddresses

/// The addresses of Services that are connected through shared addresses, directly or in a chain.
///
/// Upstream elects a node for each Service from its first address and its IP families. Two nodes then answer for an
/// address whose Services differ in either. All Services of a group therefore hold one election, with the first address
/// of the oldest Service. A Service that joins a group does not change that address.
package struct SharingGroup: Sendable, Hashable {
  /// The address that determines the election, followed by the others in ascending order.
  package let addresses: [IPAddress]

  /// Returns the groups that contain any of some addresses, keyed by each of their addresses. The value is nil for
  /// Services that all list the same addresses in the same order, because they need no group.
  ///
  /// - Parameter servicesWithAddress: Returns the eligible Services that have an address.
  package static func groups(
    containing addresses: some Sequence<IPAddress>,
    servicesWithAddress: (IPAddress) -> [EligibleService]
  ) -> [IPAddress: SharingGroup?] {
    var groups: [IPAddress: SharingGroup?] = [:]
    for start in addresses where groups[start] == nil {
      var (connected, pending) = (Set([start]), [start])
      var lists: Set<[IPAddress]> = []
      var oldest: EligibleService?
      while let address = pending.popLast() {
        for service in servicesWithAddress(address)
        where !service.info.hasMultipleAddresses && service.addresses.contains(address) {
          if oldest.map({ service.info.isOlder(than: $0.info) }) ?? true { oldest = service }
          guard lists.insert(service.addresses).inserted else { continue }
          pending += service.addresses.filter { connected.insert($0).inserted }
        }
      }
      var group: SharingGroup?
      if lists.count > 1, let first = oldest?.addresses.first {
        group = SharingGroup(addresses: [first] + connected.subtracting([first]).sorted())
      }
      for address in connected { groups.updateValue(group, forKey: address) }
    }
    return groups
  }
}

extension EligibleService {
  /// The addresses that the elected node should be able to announce.
  var electionAddresses: [IPAddress] { sharingGroup?.addresses ?? addresses }

  /// The ``primaryAddress`` if it belongs only to other Services of the group.
  var borrowedAddress: IPAddress? {
    sharingGroup == nil || addresses.contains(primaryAddress) ? nil : primaryAddress
  }
}

extension ServiceSnapshot {
  /// The addresses of the Service's ``SharingGroup``, or nil if it has none.
  var sharedElectionAddresses: [IPAddress]? {
    guard case .success(let service) = eligibility else { return nil }
    return service.sharingGroup?.addresses
  }

  /// Makes the Service take part in the election of its group, if it has one and all speakers do the same.
  package mutating func applySharingGroups(
    _ groups: [IPAddress: SharingGroup], in cluster: @autoclosure () -> ClusterView
  ) {
    guard !groups.isEmpty, case .success(var service) = eligibility,
      !service.info.hasMultipleAddresses, let group = groups[service.primaryAddress],
      cluster().extensions.contains(.sharingGroups)
    else { return }
    service.sharingGroup = group
    service.primaryAddress = group.addresses[0]
    eligibility = .success(service)
  }
}
