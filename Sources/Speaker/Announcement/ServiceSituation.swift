package import ClusterConfiguration
package import KubernetesAPI
package import NetworkAddresses

/// One Service at one moment: the input of every decision about it.
package struct ServiceSituation: Sendable {
  package var key: NamespacedName
  /// Nil when the Service is gone.
  package var facts: ServiceFacts?
  package var endpoints: UsableEndpoints
  package var eligibility: Result<EligibleService, Ineligibility>
  /// The addresses for which kube-proxy has no rules on this node yet (``ProxyWaits``).
  package var unserved: Set<IPAddress> = []

  /// - Parameters:
  ///   - facts: nil when the Service is gone.
  ///   - loadBalancerClass: the class of Services to handle; nil for those without a class.
  package init(
    _ key: NamespacedName, _ facts: ServiceFacts?, endpoints: UsableEndpoints,
    configuration: ValidatedConfiguration, loadBalancerClass: String? = nil
  ) {
    self.key = key
    self.facts = facts
    self.endpoints = endpoints
    eligibility = Result { () throws(Ineligibility) in
      try EligibleService(
        facts, loadBalancerClass: loadBalancerClass, configuration: configuration)
    }
  }
}

extension ServiceSituation {
  /// Whether the owners of the Service's addresses are to be recorded, once all speakers support it.
  package var remembersOwners: Bool {
    (try? eligibility.get())?.remembersOwners(with: .known) ?? false
  }
}
