import ClusterConfiguration
package import KubernetesAPI
package import NetworkAddresses

/// Compares addresses with the cluster's node and Pod networks.
extension ClusterSnapshot {
  /// The blocks that RFC 5737 and RFC 3849 reserve for documentation.
  private static let documentationBlocks = [
    "192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32",
  ].compactMap { AddressRange($0) }

  /// The addresses of all nodes.
  package var nodeAddresses: [IPAddress] { (nodes ?? []).flatMap(\.parsedAddresses) }

  /// Returns the addresses of a node. Empty if the node is unknown.
  package func addresses(ofNode name: String) -> [IPAddress] {
    nodes?.first { $0.metadata.name == name }?.parsedAddresses ?? []
  }

  /// Returns whether the range was probably copied from an example. This is true for ranges reserved for
  /// documentation, unless the nodes also use documentation addresses, as they might in a lab.
  package func isExampleRange(_ range: AddressRange) -> Bool {
    func isReserved(_ address: IPAddress) -> Bool {
      Self.documentationBlocks.contains { $0.contains(address) }
    }
    guard isReserved(range.first) else { return false }
    let addresses = nodeAddresses
    return !addresses.isEmpty && !addresses.contains(where: isReserved)
  }

  /// Returns whether the address belongs to a node or a Pod. kube-proxy translates connections from such an address
  /// before they reach the network.
  package func isInsideCluster(_ address: IPAddress) -> Bool {
    let podNetworks = (nodes ?? []).flatMap { $0.spec?.podCIDRs ?? [] }.compactMap { CIDRBlock($0) }
    // Some network plugins ignore `podCIDRs`. Also check the Pods in MetalLB's namespace, where the documentation
    // suggests running this tool.
    let podAddresses = (pods ?? []).compactMap(\.status?.podIP).compactMap { IPAddress($0) }
    return (nodeAddresses + podAddresses).contains(address)
      || podNetworks.contains { $0.contains(address) }
  }

  /// Returns whether all connections succeeded from outside the cluster and through a route to the address. A connection
  /// to an on-link address does not count, because it may use a stale ARP or NDP cache entry.
  package func succeededThroughRoute(_ attempts: [ProbeReport.ConnectionAttempt]) -> Bool {
    !attempts.isEmpty
      && attempts.allSatisfy { attempt in
        guard attempt.isOpen, let source = attempt.source, !isInsideCluster(source) else {
          return false
        }
        return !([source] + nodeAddresses).contains(where: attempt.address.probablySharesSubnet)
      }
  }

  /// Returns whether the Service has another load balancer class but is still announced by MetalLB. This requires
  /// the Service's pool to list that class in `announceForClasses`.
  package func announcesDespiteOtherClass(_ service: Service) -> Bool {
    service.spec?.loadBalancerClass != loadBalancerClass
      && configuration.announcesOtherClassService(service)
  }
}

extension Node {
  package var parsedAddresses: [IPAddress] {
    (status?.addresses ?? []).compactMap { IPAddress($0.address) }
  }
}

extension IPAddress {
  /// Returns whether both addresses are in the same /24 or /64. The real prefix length is unknown, but most subnets are
  /// at least this large.
  package func probablySharesSubnet(with other: IPAddress) -> Bool {
    CIDRBlock(self, prefixLength: family == .ipv4 ? 24 : 64)?.contains(other) == true
  }
}
