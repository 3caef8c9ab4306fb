package import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI

/// A snapshot of the objects in a live cluster that determine the addresses of Services.
package struct ClusterState: Sendable {
  package var sources: ConfigurationSources
  package var services: [Service]
  /// The controller's load balancer class. If empty, the controller handles Services that have no class.
  package var loadBalancerClass = ""
  package var speakerIdentities = SpeakerIdentities()

  package init(sources: ConfigurationSources, services: [Service], loadBalancerClass: String = "") {
    self.sources = sources
    self.services = services
    self.loadBalancerClass = loadBalancerClass
  }
}

extension ClusterState {
  /// Applies the change. For a MetalLB object, only the load balancer class is applied, because it determines which
  /// Services the controller handles.
  ///
  /// - Parameter namespace: MetalLB's namespace.
  mutating func apply(
    _ change: ConfigurationChange, namespace: String
  ) throws(ConfigurationChangeError) {
    guard case .put(let object) = change, object["kind"] == "MetalLB" else {
      try sources.apply(change, namespace: namespace)
      return
    }
    let metalLB = try object.decodeChangedObject(MetalLB.self, namespace: namespace)
    let name = metalLB.metadata.name
    guard name == MetalLB.singletonName else { throw .wrongName(name) }
    loadBalancerClass = metalLB.spec?.loadBalancerClass ?? ""
  }
}
