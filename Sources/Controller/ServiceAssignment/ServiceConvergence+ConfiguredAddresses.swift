import ClusterConfiguration
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The handling of addresses that are configured on the network interfaces of nodes (``ConfiguredAddresses``).
extension ServiceConvergence {
  /// The number of nodes above which an address is treated as an anycast address, which any node may announce.
  private static let holderLimit = 16

  /// Applies the speakers' reports. Returns the addresses whose nodes have changed.
  mutating func updateConfiguredHolders(_ configured: ConfiguredAddresses) -> [IPAddress] {
    Set(configuredHolders.keys).union(configured.holders.keys).filter { address in
      let previous = configuredHolders[address] ?? []
      let holders = configured.holders(of: address, previous: previous)
      configuredHolders[address] = holders.isEmpty ? nil : holders
      return holders != previous
    }.sorted()
  }

  /// Determines the annotation that restricts the announcement of a Service's addresses to the nodes that have them.
  mutating func holdersAnnotation(
    for addresses: [IPAddress], _ intent: ServiceIntent
  ) -> AddressHoldersAnnotation {
    let previous = AddressHoldersAnnotation(intent.annotations)
    var annotation = AddressHoldersAnnotation()
    // Speakers read the addresses in the status of Nodes themselves.
    for address in addresses where occupied.nodes[address] == nil {
      let holders = occupied.configured.holders(
        of: address, previous: previous.holders[address] ?? [])
      guard !holders.isEmpty, holders.count <= Self.holderLimit else { continue }
      annotation.holders[address] = holders
      // After a restart of the controller, the annotation is the only record of a node without a report.
      if configuredHolders[address] == nil { configuredHolders[address] = holders }
    }
    return annotation
  }

  /// Whether any speaker reports an address that is configured on its node.
  package var hasConfiguredAddresses: Bool { !occupied.configured.holders.isEmpty }

  /// Returns the Service's addresses that are configured on a node, unless they are shared or were requested.
  package func unrequestedNodeAddresses(of service: Service) -> [IPAddress] {
    let key = ServiceKey(service.namespacedName)
    return (allocator.assignment(of: key)?.addresses ?? []).filter { address in
      occupied.configured.holders[address] != nil && allocator.services(on: address) == [key]
        && request(of: service)?.requestedAddresses.isEmpty == true
    }
  }
}
