/// The well-known Node labels that determine which nodes announce addresses. Their values are irrelevant.
package enum NodeLabel {
  /// Excludes a node from external load balancing. kubeadm and Talos add this label to control plane nodes.
  package static let exclusion = "node.kubernetes.io/exclude-from-external-load-balancers"
  /// Marks a control plane node.
  package static let controlPlane = "node-role.kubernetes.io/control-plane"

  /// Returns whether a cluster consists only of control plane nodes with the ``exclusion`` label. If such a cluster has no
  /// `exclusionLabelPolicy`, new speakers announce from its control plane nodes.
  ///
  /// - Parameter nodes: The labels of each node.
  package static func isExcludedControlPlane(_ nodes: [[String: String]]) -> Bool {
    !nodes.isEmpty && nodes.allSatisfy { $0[exclusion] != nil && $0[controlPlane] != nil }
  }
}
