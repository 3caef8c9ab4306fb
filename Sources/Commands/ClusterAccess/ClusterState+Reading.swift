package import ChangePlanning
import ClusterConfiguration
import ClusterModel
import ConfigurationWatch
import KubernetesAPI
package import KubernetesClient
import MetalLBAPI
import Synchronization

extension ClusterState {
  /// Reads the state from a cluster. Kinds that are not installed are treated as empty, but unreadable kinds are an
  /// error.
  ///
  /// - Parameter namespace: MetalLB's namespace.
  /// - Throws: An error if an object that affects address assignment cannot be read.
  package init(reading client: APIClient, namespace: String) async throws {
    async let namespaces = client.list(Namespace.self).items
    async let services = client.list(Service.self).items
    final class Omissions: Sendable { let value = Mutex<[ResourceKind: KubernetesError]>([:]) }
    let omissions = Omissions()
    var sources = try await ConfigurationSources(
      reading: client, namespace: namespace,
      onReadFailure: { kind, error in omissions.value.withLock { $0[kind] = error } })
    // These kinds do not affect address assignment, so failing to read them is not an error.
    let others = [BGPPeer.resource, BFDProfile.resource, Community.resource, Node.resource]
    let omission = omissions.value.withLock(\.self).filter { !others.contains($0.key) }
      .min { $0.key.plural < $1.key.plural }
    if let omission { throw omission.value }
    sources.namespaces = try await namespaces
    self.init(sources: sources, services: try await services)
    speakerIdentities = try await client.speakerIdentities(in: namespace)
    let metalLB = try await client.find(MetalLB.self, MetalLB.singletonName, namespace: namespace)
    loadBalancerClass = metalLB?.spec?.loadBalancerClass ?? ""
    // Without the operator, only the controller's arguments specify the class.
    if loadBalancerClass.isEmpty {
      let components = try await ClusterReader(client: client).components(in: namespace)
      loadBalancerClass = components?.loadBalancerClass ?? ""
    }
  }
}
