package import KubernetesAPI

/// `metallb.io/v1beta1 L2Advertisement`: announces the addresses of pools with ARP and NDP.
package struct L2Advertisement: ConfigurationResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "L2Advertisement", plural: "l2advertisements")

  package var metadata: ObjectMeta
  /// If omitted, the advertisement selects all pools, nodes and interfaces.
  package var spec: Spec?
  package var status: Status?

  package struct Spec: Codable, Sendable, Hashable {
    package var ipAddressPools: [String]?
    package var ipAddressPoolSelectors: [LabelSelector]?
    package var nodeSelectors: [LabelSelector]?
    package var interfaces: [String]?
    package var serviceSelectors: [LabelSelector]?
    package var preferredNodeSelectors: [PreferredNodeSelector]?
    /// Fields that upstream does not have. If they are omitted, the behavior matches upstream unless noted otherwise.
    package var extensions: Extensions?

    package init() {}
  }

  package struct Extensions: Codable, Sendable, Hashable {
    /// Whether to probe the link for address conflicts before announcing a newly assigned address: `Enabled` (the
    /// default) or `Disabled`.
    package var duplicateAddressDetection: FeatureState?
    /// `Hash` (the default) or `Balanced`. With `Balanced`, addresses are spread evenly across the nodes and move
    /// only when necessary. Takes effect once all speakers support it.
    package var placement: Placement?
    /// `Keep` (the default) or `Move`. With `Keep`, an address stays on its node while that node's speaker restarts,
    /// and another node answers ARP and NDP on its behalf. Takes effect once all speakers support it.
    package var onRestart: RestartPolicy?
    /// Whether nodes answer ARP and NDP for the addresses: `Enabled` (the default) or `Disabled`. In clouds that
    /// emulate ARP, only the cloud's API can move an address.
    package var addressResolution: FeatureState?
    /// The endpoint to call in clouds where addresses can be moved only through an API.
    package var floatingIPHook: FloatingIPHook?
    package var returnPath: ReturnPath?

    package init() {}
  }

  /// The path of replies to requests that arrive on the advertisement's network.
  package struct ReturnPath: Codable, Sendable, Hashable {
    /// The routers that replies are sent through, such as `10.50.0.1/24`. At most one per IP family.
    package var gateways: [String]?

    package init(gateways: [String]) { self.gateways = gateways }
  }

  /// The values of ``Extensions/onRestart``.
  package struct RestartPolicy: OpenEnum {
    package static let move: Self = "Move"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// An endpoint that is called whenever an address moves to another node.
  package struct FloatingIPHook: Codable, Sendable, Hashable {
    /// The HTTPS URL of the endpoint.
    package var url: String
    /// The name of a Secret in MetalLB's namespace. Each entry is sent as a header, except `ca.crt`, which contains CA
    /// certificates to trust instead of the default ones.
    package var secretName: String?
  }

  package struct Status: ReadinessStatus {
    package var observedGeneration: Int64?
    package var conditions: [Condition]?
    package var conflictsWith: [String]?
    package var extensions: StatusExtensions?

    package init() {}
  }

  /// Fields that upstream does not have.
  package struct StatusExtensions: Codable, Sendable, Hashable {
    /// The result of the ``Extensions/floatingIPHook`` call for each address.
    package var floatingIPs: [FloatingIP]?

    package init(floatingIPs: [FloatingIP]? = nil) { self.floatingIPs = floatingIPs }
  }

  /// The state of a floating IP move: `Calling` until the hook endpoint accepts the move, and then `Accepted`.
  package struct FloatingIPState: OpenEnum {
    package static let calling: Self = "Calling"
    package static let accepted: Self = "Accepted"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  package struct FloatingIP: Codable, Sendable, Hashable {
    package var address: String
    /// The target node of the move.
    package var node: String
    /// The target node of the last move that the hook endpoint accepted.
    package var previousNode: String?
    /// A sequence number that increases each time the node changes.
    package var number: Int64
    package var state: FloatingIPState
    /// The error from the last hook call, if it failed.
    package var message: String?

    package init(
      address: String, node: String, previousNode: String? = nil, number: Int64,
      state: FloatingIPState,
      message: String? = nil
    ) {
      self.address = address
      self.node = node
      self.previousNode = previousNode
      self.number = number
      self.state = state
      self.message = message
    }
  }

  package struct PreferredNodeSelector: Codable, Sendable, Hashable {
    /// The weight, from 1 to 100. The weights of all entries that match a node are summed.
    package var weight: Int
    package var preference: LabelSelector
  }

  package init(metadata: ObjectMeta, spec: Spec? = nil) {
    self.metadata = metadata
    self.spec = spec
  }
}
