package import ClusterConfiguration

/// What a configuration is checked against, apart from MetalLB's own objects.
package struct ClusterAddresses: Sendable {
  /// The labels of all nodes, or nil if the nodes are unknown.
  package let nodeLabels: [[String: String]]?
  /// The addresses that the cluster itself uses.
  package let occupied: OccupiedAddresses

  package init(nodeLabels: [[String: String]]?, occupied: OccupiedAddresses) {
    self.nodeLabels = nodeLabels
    self.occupied = occupied
  }
}
