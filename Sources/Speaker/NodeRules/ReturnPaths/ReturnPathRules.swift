package import ClusterConfiguration

/// The return paths that a node should have. They exist on every selected node, whether or not it announces an address,
/// so a failover does not wait for them.
package struct ReturnPathRules: Sendable, Hashable {
  package let requests: [ReturnPathRequest]
  package var settings: ReturnPathSettings
  /// The name of the gateway bridge, if OVN-Kubernetes runs in shared gateway mode.
  package var sharedGatewayBridge: String?

  package init(_ requests: [ReturnPathRequest], settings: ReturnPathSettings) {
    self.requests = requests
    self.settings = settings
  }
}
