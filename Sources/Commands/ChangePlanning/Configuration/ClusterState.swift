package import Announcement
package import ClusterConfiguration
package import ClusterModel
package import KubernetesAPI
import MetalLBAPI

/// The input of a plan: a snapshot of the cluster, and all Services that may use an address.
package struct ClusterState: Sendable {
  package var cluster: ClusterSnapshot
  package var services: [Service]
  /// The endpoints of the Services whose `externalTrafficPolicy` is `Local`.
  package var endpoints: [NamespacedName: UsableEndpoints]
  package var readiness = NodeReadiness()
  /// The names of the Secrets in which the change sets another password, or whose current password is unknown.
  package var changedSecrets: Set<String> = []
  /// The controller's load balancer class. If empty, the controller handles Services that have no class.
  package private(set) var loadBalancerClass: String

  package init(
    _ cluster: ClusterSnapshot, services: [Service],
    endpoints: [NamespacedName: UsableEndpoints] = [:]
  ) {
    self.cluster = cluster
    self.services = services
    self.endpoints = endpoints
    loadBalancerClass = cluster.loadBalancerClass ?? ""
  }

  package var sources: ConfigurationSources { cluster.sources }

  /// Applies a change to the objects. The snapshot's `assessment` is not updated.
  mutating func apply(_ change: ConfigurationChange) throws(ConfigurationChangeError) {
    let namespace = cluster.location.namespace
    switch change {
    case .put(let object) where object["kind"] == "MetalLB":
      let metalLB = try object.decodeChangedObject(MetalLB.self, namespace: namespace)
      let name = metalLB.metadata.name
      guard name == MetalLB.singletonName else { throw .wrongName(name) }
      cluster.metalLB = metalLB
      cluster.sources.areSpeakersDisabled = cluster.areSpeakersDisabled
      loadBalancerClass = metalLB.spec?.loadBalancerClass ?? ""
    case .delete(let kind, let name) where ["metallb", "metallbs"].contains(kind.lowercased()):
      guard cluster.metalLB?.metadata.name == name else { throw .notFound(kind: kind, name: name) }
      cluster.metalLB = nil
    case .put, .delete: try cluster.sources.apply(change, namespace: namespace)
    }
  }

  /// Returns the state as the speakers would see it with a configuration.
  func side(with assessment: ConfigurationAssessment) -> AnnouncementForecast.Side {
    var cluster = cluster
    cluster.assessment = assessment
    cluster.sharingRanks = [:]
    cluster.rankSharedAddresses(of: services.filter(cluster.usesLocalSharing), endpoints: endpoints)
    var view = cluster.view
    // The speakers may all be down for a moment. A change must also be safe for the time after their return.
    if view.members.isEmpty { view.members = Set(view.nodes.keys) }
    return AnnouncementForecast.Side(cluster: cluster, view: view)
  }
}
