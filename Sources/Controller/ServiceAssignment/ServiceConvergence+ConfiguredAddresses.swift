import ClusterConfiguration
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The rules for addresses that are configured on node interfaces (`NodeInterfaceAddresses`).
extension ServiceConvergence {
  /// An address configured on more than this many nodes is treated as an anycast address, which any node may announce.
  private static let anycastNodeThreshold = 16

  /// Applies the interface addresses that speakers report. Returns the addresses that are now configured on a different
  /// set of nodes.
  mutating func updateInterfaceAddresses(_ configured: NodeInterfaceAddresses) -> [IPAddress] {
    Set(nodesByConfiguredAddress.keys).union(configured.nodesByAddress.keys).filter { address in
      let previous = nodesByConfiguredAddress[address] ?? []
      let nodes = configured.nodeNames(with: address, previous: previous)
      nodesByConfiguredAddress[address] = nodes.isEmpty ? nil : nodes
      return nodes != previous
    }.sorted()
  }

  /// Returns the annotation that lists which nodes have the Service's addresses configured on an interface. Only those
  /// nodes may announce the addresses.
  mutating func configuredOnNodesAnnotation(
    for addresses: [IPAddress], intent: ServiceIntent
  ) -> ConfiguredOnNodesAnnotation {
    let previous = ConfiguredOnNodesAnnotation(intent.annotations)
    var annotation = ConfiguredOnNodesAnnotation()
    // Skip addresses that appear in a Node's status, because speakers read those directly.
    for address in addresses where occupiedAddresses.nodes[address] == nil {
      let nodes = occupiedAddresses.interfaceAddresses.nodeNames(
        with: address, previous: previous.nodesByAddress[address] ?? [])
      guard !nodes.isEmpty, nodes.count <= Self.anycastNodeThreshold else { continue }
      annotation.nodesByAddress[address] = nodes
      // After a controller restart, the annotation is the only record of a node whose speaker has not reported yet.
      if nodesByConfiguredAddress[address] == nil { nodesByConfiguredAddress[address] = nodes }
    }
    return annotation
  }

  /// Whether any speaker has reported interface addresses for its node.
  package var hasNodeInterfaceAddresses: Bool {
    !occupiedAddresses.interfaceAddresses.nodesByAddress.isEmpty
  }

  /// Returns the Service's automatically assigned addresses that are also configured on a node interface. Shared
  /// addresses are omitted.
  package func unrequestedNodeAddresses(of service: Service) -> [IPAddress] {
    let key = ServiceKey(service.namespacedName)
    return (allocator.assignment(of: key)?.addresses ?? []).filter { address in
      occupiedAddresses.interfaceAddresses.nodesByAddress[address] != nil
        && allocator.services(on: address) == [key]
        && request(of: service)?.requestedAddresses.isEmpty == true
    }
  }
}
