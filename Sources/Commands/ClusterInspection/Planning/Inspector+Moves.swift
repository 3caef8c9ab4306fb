import Announcement
import KubernetesAPI
import KubernetesClient
import MetalLBAPI

/// Plans for moving addresses between nodes.
extension Inspector {
  /// - Throws: ``InspectionError`` when there is no such node, or Services may not be read.
  package func drain(_ node: String) async throws -> DrainPlan {
    let (cluster, services, endpoints) = try await everything()
    guard cluster.nodes?.contains(where: { $0.metadata.name == node }) == true else {
      throw InspectionError("node \"\(node)\" not found")
    }
    return DrainPlan(node, services: services, endpoints: endpoints, in: cluster)
  }

  /// - Parameter isWanted: A closure that receives the plan and returns whether to execute it.
  /// - Throws: ``InspectionError`` if an object that the plan depends on cannot be read, or if the user may not move
  ///   addresses.
  package func rebalance(if isWanted: (RebalancePlan) throws -> Bool) async throws {
    let (cluster, services, endpoints) = try await everything()
    try cluster.require(ServiceL2Status.resource)
    guard cluster.layer2Statuses.value != nil else {
      throw InspectionError(
        "this installation does not support rebalancing: the \(ServiceL2Status.resource.plural) CRD is not installed"
      )
    }
    let plan = RebalancePlan(services: services, endpoints: endpoints, in: cluster)
    guard try isWanted(plan), !plan.moves.isEmpty else { return }
    let namespace = cluster.location.namespace
    do {
      try await plan.carryOut(client, namespace: namespace)
    } catch let error as KubernetesError where error.isMissingRight {
      throw InspectionError(
        "you do not have permission to move addresses; an administrator can grant it with: \(commands.grant("metallb-tools-rebalance", in: namespace))"
      )
    }
  }

  private func everything() async throws -> (
    ClusterKnowledge, [Service], [NamespacedName: UsableEndpoints]
  ) {
    let reader = SourceReader(client: client)
    async let found = reader.loadBalancers()
    var cluster = try await cluster(reader)
    let all = try await found.items
    cluster.note(reader)
    // Unreadable objects would count as absent, and the plan would be wrong.
    try cluster.require(
      Service.resource, Node.resource, Pod.resource, IPAddressPool.resource,
      L2Advertisement.resource, BGPAdvertisement.resource)
    let ownClass = cluster.loadBalancerClass ?? ""
    let services = all.filter {
      ($0.spec?.loadBalancerClass ?? "") == ownClass || cluster.announcesOtherClass($0)
    }
    return (cluster, services, try await reader.endpoints(ofLocal: services))
  }
}
