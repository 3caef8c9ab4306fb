import Algorithms
package import KubernetesAPI
package import NetworkAddresses

/// The configuration of a cluster, independent of the form in which it was written.
///
/// ```
/// the kinds of metallb.io ─────────┐  one kind at a time     ranking of conflicts
/// ConfigMap `config` (any format) ─┼─▶ Validation/… ───▶ ConfigurationAssembler ──▶ ValidatedConfiguration
/// Namespaces, Secrets ─────────────┘  errors in one object   problems, warnings
/// ```
///
/// A `ConfigurationAssembler` turns ``ConfigurationSources`` into a ``ConfigurationAssessment``, which contains this
/// value and the errors of all rejected objects. An invalid object never affects other objects. The controller, the
/// speakers, the operator and the webhooks all use the same rules. Node selectors are kept unresolved, so that a new
/// node does not change the configuration. Nodes are used only to check whether two objects select the same node.
///
/// Pools do not overlap, names are unique, and every selector, address and interface list is well formed.
package struct ValidatedConfiguration: Sendable, Hashable {
  /// How long an address stays assigned and announced after a change of the configuration has made it invalid. A change
  /// that spans several objects reaches the cluster one object at a time.
  package static let gracePeriod = Duration.seconds(10)

  /// The pools, sorted by name.
  package let pools: [ConfiguredPool]
  /// The peers, sorted by name.
  package let peers: [ConfiguredPeer]
  /// All ranges, sorted by first address, each with the index of its pool.
  private let ranges: [PoolRange]

  private struct PoolRange: Hashable {
    var range: AddressRange
    var pool: Int
  }

  /// - Parameter pools: The pools, in any order. They must have unique names and must not overlap.
  package init(pools: [ConfiguredPool] = [], peers: [ConfiguredPeer] = []) {
    self.peers = peers.sorted { $0.name < $1.name }
    let sorted = pools.sorted { $0.name < $1.name }
    self.pools = sorted
    ranges = sorted.indices
      .flatMap { index in sorted[index].ranges.map { PoolRange(range: $0, pool: index) } }
      .sorted { $0.range.first < $1.range.first }
  }

  package func pool(named name: String) -> ConfiguredPool? {
    let index = pools.partitioningIndex { $0.name >= name }
    return index < pools.count && pools[index].name == name ? pools[index] : nil
  }

  /// Returns the pool that contains the address, using binary search.
  package func pool(containing address: IPAddress) -> ConfiguredPool? {
    let next = ranges.partitioningIndex { $0.range.first > address }
    guard next > 0, ranges[next - 1].range.contains(address) else { return nil }
    return pools[ranges[next - 1].pool]
  }

  /// Returns whether speakers announce a Service of another load balancer class. This requires an address in the
  /// Service's status from a pool with a matching `announceForClasses`.
  package func announcesOtherClassService(_ service: Service) -> Bool {
    guard let name = service.spec?.loadBalancerClass else { return false }
    return service.ingressIPs.compactMap { IPAddress($0) }.contains { address in
      pool(containing: address)?.announcesService(
        ofOtherClass: name, namespace: service.namespacedName.namespace,
        labels: service.metadata.labels) ?? false
    }
  }

  /// Returns a pool that overlaps the range.
  func pool(overlapping range: AddressRange) -> ConfiguredPool? {
    let next = ranges.partitioningIndex { $0.range.first > range.last }
    guard next > 0, ranges[next - 1].range.overlaps(range) else { return nil }
    return pools[ranges[next - 1].pool]
  }
}
