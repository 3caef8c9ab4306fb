package import ClusterConfiguration
package import KubernetesAPI
package import NetworkAddresses

/// A snapshot of one Service, which is the input to every decision about it.
package struct ServiceSituation: Sendable {
  package var key: NamespacedName
  /// The Service's properties, or nil if it was deleted.
  package var facts: ServiceFacts?
  package var endpoints: UsableEndpoints
  package var eligibility: Result<EligibleService, Ineligibility>
  /// The addresses for which kube-proxy has no rules on this node yet (``ProxyWaits``).
  package var unserved: Set<IPAddress> = []

  /// Creates a snapshot and evaluates the Service's eligibility.
  ///
  /// - Parameters:
  ///   - facts: The Service's properties, or nil if it was deleted.
  ///   - loadBalancerClass: The class of Services to handle, or nil for Services without a class.
  ///   - holders: Returns the LoadBalancer Services that have an address in their status.
  package init(
    _ key: NamespacedName, _ facts: ServiceFacts?, endpoints: UsableEndpoints,
    configuration: ValidatedConfiguration, loadBalancerClass: String? = nil,
    holders: (IPAddress) -> [ServiceFacts] = { _ in [] }
  ) {
    self.key = key
    self.facts = facts
    self.endpoints = endpoints
    eligibility = Result { () throws(Ineligibility) in
      try EligibleService(
        facts, loadBalancerClass: loadBalancerClass, configuration: configuration, holders: holders)
    }
  }
}

extension ServiceSituation {
  /// Whether the owners of the Service's addresses are to be recorded, once all speakers support it.
  package var remembersOwners: Bool {
    (try? eligibility.get())?.remembersOwners(with: .known) ?? false
  }
}
