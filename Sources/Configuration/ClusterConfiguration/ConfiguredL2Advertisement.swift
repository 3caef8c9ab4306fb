package import KubernetesAPI
package import MetalLBAPI

/// The validated settings for announcing a pool's addresses with ARP and NDP.
package struct ConfiguredL2Advertisement: Sendable, Hashable {
  /// The object or ConfigMap entry that defines the advertisement.
  package var source: ConfigurationObject
  /// A node must match at least one of these selectors. An empty list selects all nodes.
  package var nodeSelectors: [LabelSelector]
  /// The sorted names of the host interfaces to announce on. An empty list selects all interfaces.
  package var interfaces: [String]
  /// A Service must match at least one of these selectors. An empty list selects all Services.
  package var serviceSelectors: [LabelSelector]
  package var preferredNodes: [PreferredNodes]
  /// Whether duplicate address detection runs before an address is first announced.
  package var detectsDuplicateAddresses = true
  /// Whether address ownership is evenly balanced and sticky, instead of following upstream's election order.
  package var isBalanced = false
  /// Whether a node keeps its addresses while its speaker restarts.
  package var isStickyAcrossRestarts = true
  /// Whether nodes answer ARP and NDP for the addresses.
  package var respondsToAddressResolution = true
  /// The endpoint to call whenever an address moves to another node.
  package var floatingIPHook: L2Advertisement.FloatingIPHook?
  /// The routers that replies are sent through, at most one per IP family.
  package var gateways: [Gateway] = []

  /// A weighted preference for the nodes that match a selector.
  package struct PreferredNodes: Sendable, Hashable {
    /// The weight, from 1 to 100.
    package var weight: Int
    /// An empty selector matches every node.
    package var selector: LabelSelector

    package init(weight: Int, selector: LabelSelector) {
      self.weight = weight
      self.selector = selector
    }
  }

  package init(
    source: ConfigurationObject, nodeSelectors: [LabelSelector] = [], interfaces: [String] = [],
    serviceSelectors: [LabelSelector] = [], preferredNodes: [PreferredNodes] = []
  ) {
    self.source = source
    self.nodeSelectors = nodeSelectors
    self.interfaces = interfaces
    self.serviceSelectors = serviceSelectors
    self.preferredNodes = preferredNodes
  }

  package func selectsNode(labels: [String: String]) -> Bool {
    nodeSelectors.matches(labels)
  }

  package func selectsService(labels: [String: String]) -> Bool {
    serviceSelectors.matches(labels)
  }

  /// Returns the total weight of the preferences that match the node, or 0 if the node is not eligible to announce.
  package func preferenceWeight(nodeLabels labels: [String: String]) -> Int {
    guard selectsNode(labels: labels) else { return 0 }
    return preferredNodes.reduce(0) { $0 + ($1.selector.matches(labels) ? $1.weight : 0) }
  }

  /// Returns whether the two advertisements are equivalent. Advertisements with node preferences are never equivalent,
  /// because their weights are summed.
  func isEquivalent(to other: Self) -> Bool {
    var other = other
    other.source = source
    return preferredNodes.isEmpty && self == other
  }
}
