package import ChangePlanning
import ClusterConfiguration
import ClusterModel
import ConfigurationWatch
import KubernetesAPI
package import KubernetesClient
import MetalLBAPI

extension ClusterState {
  /// Reads the state from a cluster. Kinds that are not installed are treated as empty, but unreadable kinds are an
  /// error.
  ///
  /// - Parameter namespace: MetalLB's namespace.
  /// - Throws: An error if an object that affects addresses or announcements cannot be read.
  package init(reading client: APIClient, namespace: String) async throws {
    async let namespaces = client.list(Namespace.self).items
    async let services = client.list(Service.self).items
    var sources = try await ConfigurationSources(reading: client, namespace: namespace)
    sources.namespaces = try await namespaces
    self.init(sources: sources, services: try await services)
    speakerIdentities = try await client.speakerIdentities(in: namespace)
    let metalLB = try await client.find(MetalLB.self, MetalLB.singletonName, namespace: namespace)
    loadBalancerClass = metalLB?.spec?.loadBalancerClass ?? ""
    // Without the operator, only the controller's arguments specify the class.
    if loadBalancerClass.isEmpty {
      let reader = ClusterReader(client: client)
      let components = try await reader.components(in: namespace)
      if components?.loadBalancerClass == nil { try reader.requireEverythingRead() }
      loadBalancerClass = components?.loadBalancerClass ?? ""
    }
  }
}
