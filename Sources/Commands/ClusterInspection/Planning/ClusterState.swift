package import ClusterConfiguration
import ConfigurationWatch
package import KubernetesAPI
package import KubernetesClient
import MetalLBAPI
import Synchronization

/// A snapshot of the objects in a live cluster that determine the addresses of Services.
package struct ClusterState: Sendable {
  package var sources: ConfigurationSources
  package var services: [Service]
  /// The controller's load balancer class. If empty, the controller handles Services that have no class.
  package var loadBalancerClass = ""
  package var speakerIdentities = SpeakerIdentities()
}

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
    sources = try await ConfigurationSources(
      reading: client, namespace: namespace,
      onReadFailure: { kind, error in omissions.value.withLock { $0[kind] = error } })
    // These kinds do not affect address assignment, so failing to read them is not an error.
    let others = [BGPPeer.resource, BFDProfile.resource, Community.resource, Node.resource]
    let omission = omissions.value.withLock(\.self).filter { !others.contains($0.key) }
      .min { $0.key.plural < $1.key.plural }
    if let omission { throw omission.value }
    sources.namespaces = try await namespaces
    self.services = try await services
    speakerIdentities = try await client.speakerIdentities(in: namespace)
    let metalLB = try await client.find(MetalLB.self, MetalLB.singletonName, namespace: namespace)
    loadBalancerClass = metalLB?.spec?.loadBalancerClass ?? ""
    // Without the operator, only the controller's arguments specify the class.
    if loadBalancerClass.isEmpty {
      let components = try await ClusterReader(client: client).components(in: namespace)
      loadBalancerClass = components?.loadBalancerClass ?? ""
    }
  }

  /// Applies the change. For a MetalLB object, only the load balancer class is applied, because it determines which
  /// Services the controller handles.
  ///
  /// - Parameter namespace: MetalLB's namespace.
  package mutating func apply(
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
