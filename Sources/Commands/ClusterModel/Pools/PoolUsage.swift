import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The numbers of assigned and available addresses of a pool. Sums are capped at `Int64.max`.
package struct PoolUsage: Sendable {
  private struct Counts {
    var assigned: Int128
    var available: Int128
    var capacity: Int128

    init(assigned: Int64?, available: Int64?, capacity: Int64? = nil) {
      self.assigned = Int128(assigned ?? 0)
      self.available = Int128(available ?? 0)
      self.capacity = self.assigned + self.available
      if let capacity { self.capacity = Int128(capacity) }
    }
  }

  private let ipv4: Counts
  private let ipv6: Counts

  /// Counts the addresses of the Services. Without an inventory, uses the pool's status, which may be outdated.
  package init(ofPool name: String, in cluster: ClusterSnapshot, inventory: ServiceInventory?) {
    if let pool = inventory?.counters(ofPool: name) {
      ipv4 = Counts(
        assigned: pool.ipv4.assigned, available: pool.ipv4.available, capacity: pool.ipv4.capacity)
      ipv6 = Counts(
        assigned: pool.ipv6.assigned, available: pool.ipv6.available, capacity: pool.ipv6.capacity)
    } else {
      let status = cluster.sources.ipAddressPools.first { $0.metadata.name == name }?.status
      ipv4 = Counts(assigned: status?.assignedIPv4, available: status?.availableIPv4)
      ipv6 = Counts(assigned: status?.assignedIPv6, available: status?.availableIPv6)
    }
  }

  package var assignedCount: Int64 { Int64(clamping: ipv4.assigned + ipv6.assigned) }
  package var availableCount: Int64 { Int64(clamping: ipv4.available + ipv6.available) }

  /// Whether the pool has at most one address per IP family.
  package var isSingleAddress: Bool { ipv4.capacity <= 1 && ipv6.capacity <= 1 }

  /// Returns whether the pool is known to have a free address of the IP family.
  package func hasAvailableAddress(in family: AddressFamily) -> Bool {
    switch family {
    case .ipv4: ipv4.available > 0
    case .ipv6: ipv6.available > 0
    }
  }
}
