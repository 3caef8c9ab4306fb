package import ClusterConfiguration
import KubernetesAPI
package import NetworkAddresses

/// Ranks the nodes for an address that `Local` Services with different Pods share (`localSharing: Enabled`).
///
/// A node ranks higher if it has usable endpoints for more of the Services. Among nodes with the same number, the node
/// that has an endpoint of the oldest Service ranks higher. Two nodes therefore have the same rank only if they serve
/// the same Services, so a router that spreads traffic across them never sends a connection to a node without a Pod.
///
/// All Services of the address, or of its ``SharingGroup``, use the same ranks. The best nodes announce the Services that
/// they serve, and the remaining Services are not announced.
package struct SharingRanks: Sendable, Hashable {
  /// The rank of each node that has an endpoint of any of the Services. Lower values are better.
  private let ranksByNode: [String: Int]

  /// Returns nil if the address needs no ranks, because its pool does not enable `localSharing` or all of its Services
  /// have their endpoints on the same nodes.
  ///
  /// - Parameters:
  ///   - services: The Services that have the address, or another address of its group, in their status.
  ///   - loadBalancerClass: The class of Services to handle, or nil for Services without a class.
  package init?(
    of address: IPAddress,
    services: some Sequence<(info: ServiceInfo, endpoints: UsableEndpoints)>,
    configuration: ValidatedConfiguration, loadBalancerClass: String?
  ) {
    guard configuration.pool(containing: address)?.extensions.allowsLocalSharing == true else {
      return nil
    }
    let endpoints = services.filter {
      $0.info.usesLocalSharing && $0.info.loadBalancerClass == loadBalancerClass
    }.sorted { $0.info.isOlder(than: $1.info) }.map(\.endpoints)
    guard Set(endpoints.map { [$0.nodes, $0.terminatingNodes] }).count > 1 else { return nil }

    var servedByNode: [String: [Int]] = [:]
    for (index, usable) in endpoints.enumerated() {
      for node in usable.nodes { servedByNode[node, default: []].append(index) }
    }
    let order = Set(servedByNode.values).sorted {
      $0.count == $1.count ? $0.lexicographicallyPrecedes($1) : $0.count > $1.count
    }
    let ranks = Dictionary(uniqueKeysWithValues: zip(order, 0...))
    ranksByNode = servedByNode.compactMapValues { ranks[$0] }
  }

  /// Returns whether a node has an endpoint of any of the Services.
  func contains(_ node: String) -> Bool { ranksByNode[node] != nil }

  /// Returns the nodes that have the best rank among `nodes`.
  func best(among nodes: Set<String>) -> Set<String> {
    let best = nodes.lazy.compactMap { ranksByNode[$0] }.min()
    return nodes.filter { ranksByNode[$0] == best }
  }
}

extension ServiceInfo {
  /// Whether a pool's `localSharing` setting applies to the Service.
  package var usesLocalSharing: Bool {
    isLoadBalancer && hasLocalTrafficPolicy && hasSharingAnnotation
  }
}

extension ServiceSnapshot {
  /// Makes the decisions about the Service follow the ranks of its first address, if that address has any.
  package mutating func applySharingRanks(_ ranks: [IPAddress: SharingRanks]) {
    guard !ranks.isEmpty, case .success(var service) = eligibility, service.info.usesLocalSharing
    else { return }
    service.sharingRanks = ranks[service.primaryAddress]
    eligibility = .success(service)
  }
}
