package import ChangePlanning
import ClusterConfiguration
import ClusterModel
import Diagnosis
package import KubernetesAPI
import MetalLBAPI

extension Inspector {
  /// Predicts the effects of a configuration change. The speakers are queried only if an announcement would change.
  ///
  /// - Parameter secrets: The Secrets that are applied along with the changes.
  /// - Throws: `ConfigurationChangeError`, or `InspectionError` if an object that the plan depends on cannot be read.
  package func plan(_ changes: [ConfigurationChange], secrets: [Secret] = []) async throws
    -> PlanReport
  {
    var state = try await readState()
    state.changedSecrets = try await changedPasswords(among: secrets, in: state.cluster)
    let report = try PlanReport(changes, to: state)
    guard report.dependsOnSpeakers, sendsProbes else { return report }
    state.cluster.updateNodes(from: try await queryNodes(in: state.cluster).responses)
    state.readiness = try await queryReadiness(in: state.cluster)
    return try PlanReport(changes, to: state)
  }

  /// Reads the input of a plan. Unreadable objects are an error, because they would count as absent.
  func readState() async throws -> ClusterState {
    let reader = ClusterReader(client: client, time: time)
    async let found = reader.servicesUsingAddresses()
    var cluster = try await readSnapshot(using: reader)
    let services = try await found.items
    let endpoints = try await reader.endpoints(ofLocalPolicyServices: services)
    cluster.copyReadFailures(from: reader)
    try cluster.requireReadable(
      Service.resource, Namespace.resource, Node.resource, Pod.resource, EndpointSlice.resource,
      MetalLB.resource, IPAddressPool.resource, L2Advertisement.resource,
      BGPAdvertisement.resource, BGPPeer.resource)
    if cluster.components?.loadBalancerClass == nil, cluster.metalLB == nil {
      try cluster.requireReadable(Deployment.resource, DaemonSet.resource)
    }
    return ClusterState(cluster, services: services, endpoints: endpoints)
  }

  /// Returns the names of the peers' Secrets whose password is not known to stay the same.
  private func changedPasswords(among secrets: [Secret], in cluster: ClusterSnapshot) async throws
    -> Set<String>
  {
    let namespace = cluster.location.namespace
    let used = Set(cluster.configuration.peers.compactMap(\.passwordSecret))
    var changed: Set<String> = []
    for secret in secrets
    where used.contains(secret.metadata.name) && secret.metadata.namespace ?? namespace == namespace
    {
      let password =
        secret.stringData?["password"].map { encodeBase64(Array($0.utf8)) }
        ?? secret.data?["password"]
      let stored = try await ClusterReader(client: client).find(
        Secret.self, secret.metadata.name, in: namespace, reportsFailure: false)
      if (stored.value ?? nil)?.data?["password"] != password {
        changed.insert(secret.metadata.name)
      }
    }
    return changed
  }

  /// Asks the live speakers whether their nodes can take over traffic.
  func queryReadiness(in cluster: ClusterSnapshot, except node: String? = nil) async throws
    -> NodeReadiness
  {
    let speakers = cluster.queryableSpeakers.filter { $0.key != node }
    let results = try await queryClient(for: cluster)
      .send(speakers.values.map { (speaker: $0, topics: [.state, .path]) })
    return NodeReadiness(
      cluster, responses: results?.responses ?? [:], queryFailures: results?.queryFailures ?? [:],
      failure: results == nil ? .forbidden : cluster.reasonForNoQueries)
  }
}
