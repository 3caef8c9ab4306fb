package import ChangePlanning
import ClusterModel
import Diagnosis
package import KubernetesAPI
import MetalLBAPI

extension Inspector {
  /// Predicts the effects of applying and deleting objects. The speakers are queried only if an announcement would
  /// change.
  ///
  /// - Throws: `ConfigurationChangeError`, or `InspectionError` if an object that the plan depends on cannot be read.
  package func plan(applying objects: [JSONValue] = [], deleting deletions: [DeletionArgument] = [])
    async throws -> PlanReport
  {
    var state = try await readState()
    var reader = ChangeSetReader(
      client: client, scope: PlanScope(state, contextNamespace: namespace, input: objects))
    let changes = try await reader.read(applying: objects, deleting: deletions)
    let localServices = changes.localPolicyServices.filter { state.endpoints[$0] == nil }
    let endpoints = try await ClusterReader(client: client, time: time).endpoints(of: localServices)
    state.endpoints.merge(endpoints) { $1 }
    let report = try PlanReport(applying: changes, to: state)
    guard report.dependsOnSpeakers, sendsProbes else { return report }
    state.cluster.updateNodes(from: try await queryNodes(in: state.cluster).responses)
    state.readiness = try await queryReadiness(in: state.cluster)
    return try PlanReport(applying: changes, to: state)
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
