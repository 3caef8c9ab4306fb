package import ClusterConfiguration
package import KubernetesAPI
package import NetworkAddresses

/// A snapshot of one Service, which is the input to every decision about it.
package struct ServiceSnapshot: Sendable {
  package var key: NamespacedName
  /// The Service's properties, or nil if it was deleted.
  package var info: ServiceInfo?
  package var endpoints: UsableEndpoints
  /// The endpoints as they were before ``drainTerminatingEndpoints(cluster:exemptNodes:)`` ran, or nil if
  /// no endpoints were removed.
  var endpointsBeforeDrain: UsableEndpoints?
  package var eligibility: Result<EligibleService, Ineligibility>
  /// The addresses for which kube-proxy has no rules on this node yet (``KubeProxySyncGate``).
  package var pendingAddresses: Set<IPAddress> = []

  /// Creates a snapshot and evaluates the Service's eligibility.
  ///
  /// - Parameters:
  ///   - info: The Service's properties, or nil if it was deleted.
  ///   - loadBalancerClass: The class of Services to handle, or nil for Services without a class.
  ///   - servicesWithAddress: Returns the LoadBalancer Services that have an address in their status.
  package init(
    _ key: NamespacedName, _ info: ServiceInfo?, endpoints: UsableEndpoints,
    configuration: ValidatedConfiguration, loadBalancerClass: String? = nil,
    servicesWithAddress: (IPAddress) -> [ServiceInfo] = { _ in [] }
  ) {
    self.key = key
    self.info = info
    self.endpoints = endpoints
    eligibility = Result { () throws(Ineligibility) in
      try EligibleService(
        info, loadBalancerClass: loadBalancerClass, configuration: configuration,
        servicesWithAddress: servicesWithAddress)
    }
  }

  /// Returns whether connection handover moves traffic away from a node whose endpoints are terminating.
  func isDrained(_ node: String) -> Bool {
    endpointsBeforeDrain?.terminatingNodes.contains(node) ?? false
  }

  /// Returns the endpoints from a node's point of view. A drained node can still use its terminating endpoints.
  func endpoints(for node: String) -> UsableEndpoints {
    isDrained(node) ? endpointsBeforeDrain ?? endpoints : endpoints
  }

  /// Returns whether traffic that arrives at a node can reach an endpoint. With `externalTrafficPolicy: Local`, the
  /// endpoint must be on that node.
  package func hasEndpoint(reachableFrom node: String) -> Bool {
    let endpoints = endpoints(for: node)
    return info?.hasLocalTrafficPolicy == true ? endpoints.count(on: node) > 0 : endpoints.hasAny
  }
}
