package import Announcement
package import ClusterConfiguration
package import ClusterModel
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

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
  /// The Services that the applied changes have created or updated.
  private(set) var changedServices: [NamespacedName: Service] = [:]
  private(set) var deletedServices: Set<NamespacedName> = []
  /// Whether an applied change has deleted MetalLB's namespace.
  private(set) var isUninstalled = false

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
    case .put(let object) where object["kind"] == "Service":
      var service = try object.decodeChangedObject(
        Service.self, namespace: object.namespacedName.namespace)
      service.assumeClusterIPs(family: services.first?.spec?.ipFamilies?.first ?? .ipv4)
      services.removeAll { $0.namespacedName == service.namespacedName }
      services.append(service)
      changedServices[service.namespacedName] = service
    case .deleteService(let name): deleteServices { $0 == name }
    case .delete(let kind, let name) where ["namespace", "namespaces"].contains(kind.lowercased()):
      try cluster.sources.apply(change, namespace: namespace)
      deleteServices { $0.namespace == name }
      isUninstalled = isUninstalled || name == namespace
    case .put, .delete: try cluster.sources.apply(change, namespace: namespace)
    }
  }

  private mutating func deleteServices(where isDeleted: (NamespacedName) -> Bool) {
    deletedServices.formUnion(services.map(\.namespacedName).filter(isDeleted))
    services.removeAll { isDeleted($0.namespacedName) }
    changedServices = changedServices.filter { !isDeleted($0.key) }
  }

  /// Returns the state as the speakers would see it with a configuration.
  func side(with assessment: ConfigurationAssessment) -> AnnouncementForecast.Side {
    var cluster = cluster
    cluster.assessment = assessment
    cluster.groupSharedAddresses(of: services)
    cluster.sharingRanks = [:]
    cluster.rankSharedAddresses(of: services.filter(cluster.usesLocalSharing), endpoints: endpoints)
    var view = cluster.view
    // The speakers may all be down for a moment. A change must also be safe for the time after their return.
    if view.members.isEmpty { view.members = Set(view.nodes.keys) }
    return AnnouncementForecast.Side(cluster: cluster, view: view, changedServices: changedServices)
  }

  /// Returns the Services for which a change alters anything that their announcement depends on.
  func services(
    affectedBy after: ClusterState, old: ValidatedConfiguration, new: ValidatedConfiguration
  ) -> [Service] {
    let keepsSpeakers =
      cluster.metalLB.map(\.spec) == after.cluster.metalLB.map(\.spec) && old.peers == new.peers
      && changedSecrets.isEmpty
    guard keepsSpeakers else { return services }
    func settings(for address: IPAddress, in configuration: ValidatedConfiguration)
      -> ConfiguredPool?
    {
      var pool = configuration.pool(containing: address)
      pool?.ranges = []
      pool?.autoAssign = true
      return pool
    }
    // The nodes that announce a shared address depend on all of its Services.
    let edited = after.deletedServices.union(after.changedServices.keys)
    let editedAddresses = Set(
      services.filter { edited.contains($0.namespacedName) }.flatMap(\.ingressIPs))
    return services.filter { service in
      service.ingressIPs.contains { text in
        editedAddresses.contains(text)
          || IPAddress(text).map { settings(for: $0, in: old) != settings(for: $0, in: new) }
            == true
      }
    }
  }
}
