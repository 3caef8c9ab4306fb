package import Announcement
package import ClusterModel
package import KubernetesAPI

/// The moves that `metallb rebalance` makes to distribute addresses evenly across nodes.
///
/// Only addresses with Balanced placement are moved. Other addresses use hash-based ownership, as in upstream
/// MetalLB.
package struct RebalancePlan: Sendable {
  package private(set) var moves: [AddressOwners.Move] = []
  /// The number of Services that use Balanced placement.
  package private(set) var balancedServiceCount = 0
  /// Whether the plan is based on a speaker's view of the nodes.
  package let isVerified: Bool
  /// The annotations that request the moves, keyed by the name of the current owner's status object.
  package private(set) var requestsByStatusName: [String: String] = [:]

  /// - Parameters:
  ///   - services: All LoadBalancer Services.
  ///   - endpoints: The endpoints, keyed by Service. Omits Services whose endpoints are not known.
  package init(
    services: [Service], endpoints: [NamespacedName: UsableEndpoints],
    in cluster: ClusterSnapshot
  ) {
    isVerified = cluster.reportedNodes != nil
    let owners = cluster.recordedOwners(of: services, endpoints: endpoints, in: cluster.view)
    balancedServiceCount = services.count { owners.recordsOwners(for: $0.namespacedName) }
    moves = owners.rebalancingMoves(cluster.view, policy: cluster.layer2Policy)
    requestsByStatusName = cluster.requests(for: moves)
  }

  /// Returns the net change in the number of addresses that a node owns.
  package func netAddressChange(for node: String) -> Int {
    moves.reduce(0) { sum, move in
      let count = move.addresses.count
      return sum + (move.to == node ? count : 0) - (move.from == node ? count : 0)
    }
  }

}
