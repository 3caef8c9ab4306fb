import MetalLBAPI

/// The nodes that may announce addresses although they have the exclusion label.
package enum ExemptNodes: Sendable, Hashable {
  case noNodes, controlPlane, allNodes

  /// Creates the value for a speaker's settings.
  ///
  /// - Parameters:
  ///   - ignoresLabel: Whether the speaker runs with `--ignore-exclude-lb`.
  ///   - exemptsControlPlane: Whether `METALLB_CONTROL_PLANE_EXEMPTION` is `Enabled`.
  package init(ignoresLabel: Bool, exemptsControlPlane: Bool) {
    self = ignoresLabel ? .allNodes : exemptsControlPlane ? .controlPlane : .noNodes
  }

  /// Returns whether the exclusion label keeps a node with these labels from announcing.
  package func excludesNode(labels: [String: String]) -> Bool {
    guard labels[NodeLabel.exclusion] != nil else { return false }
    return switch self {
    case .noNodes: true
    case .controlPlane: labels[NodeLabel.controlPlane] == nil
    case .allNodes: false
    }
  }
}
