import Announcement
package import ChangePlanning
import ClusterConfiguration
import ClusterModel
import Diagnosis
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import Timekeeping

/// Computes and executes plans that move addresses between nodes.
extension Inspector {
  /// - Parameters:
  ///   - checksNextNodes: Whether to ask the other speakers whether their nodes can take over.
  ///   - needsCount: Whether to report a missing connection count even if the user has not asked for connection handover.
  /// - Throws: `InspectionError` if the node does not exist, or if the Services cannot be read.
  package func drainPlan(for node: String, checksNextNodes: Bool = true, needsCount: Bool = false)
    async throws -> DrainPlan
  {
    let (cluster, services, endpoints) = try await readPlanInputs(
      draining: node, readsAllEndpoints: checksNextNodes)
    guard cluster.nodes?.contains(where: { $0.metadata.name == node }) == true else {
      throw InspectionError("node \"\(node)\" not found")
    }
    if cluster.configuration.pools.contains(where: { !$0.bgpAdvertisements.isEmpty }) {
      try cluster.requireReadable(BGPPeer.resource)
    }
    var plan = DrainPlan(node, services: services, endpoints: endpoints, in: cluster)
    if checksNextNodes, !plan.rows.isEmpty {
      let readiness = try await queryReadiness(in: cluster, except: node)
      plan = DrainPlan(
        node, services: services, endpoints: endpoints, in: cluster, readiness: readiness)
    }
    if cluster.hasConnectionHandover {
      let held = try await heldConnections(on: node, in: cluster)
      if held.count != nil || needsCount || cluster.requestsConnectionHandover {
        plan.heldConnections = held
      }
    }
    return plan
  }

  /// Waits until the node announces no address and holds no connection, and returns the last plan.
  ///
  /// - Parameter interval: The time between two checks. A speaker responds to at most 60 queries per minute.
  /// - Throws: `InspectionError` if connection handover is disabled.
  package func waitUntilDrained(
    _ node: String, timeout: Duration, interval: Duration = .seconds(3)
  ) async throws -> DrainPlan {
    let deadline = time.now.advanced(by: timeout)
    while true {
      do {
        // The last plan is shown if addresses remain.
        let isLast = time.now >= deadline
        let plan = try await drainPlan(for: node, checksNextNodes: isLast, needsCount: true)
        switch plan.heldConnections {
        case .notCounted:
          throw InspectionError(
            "cannot count the connections on \(node): the speakers count them only with connection handover, which spec.extensions.failover.connections: Reset turns off"
          )
        case .forbidden: return plan
        case .counted, .unknown:
          if plan.progress == .drained || isLast { return plan }
        }
      } catch let error as KubernetesError where error.isTransient && time.now < deadline {
        // Retry, because the API server may be restarting during the same maintenance window.
      }
      try await time.sleep(for: min(interval, max(deadline - time.now, .zero)))
    }
  }

  private func heldConnections(
    on node: String, in cluster: ClusterSnapshot
  ) async throws -> HeldConnections {
    if cluster.reasonForNoQueries == .forbidden { return .forbidden }
    guard let state = cluster.queryableSpeakers[node] else {
      return .unknown(reason: "the node has no speaker that responds to queries")
    }
    guard let results = try await queryClient(for: cluster).send([(state, [.handover])]) else {
      return .forbidden
    }
    return results.queryFailures[node].map { .unknown(reason: $0.text) }
      ?? HeldConnections(results.responses[node])
  }

  /// - Parameter shouldExecute: A closure that receives the plan and returns whether to execute it.
  /// - Throws: `InspectionError` if an object that the plan depends on cannot be read, or if the user may not move
  ///   addresses.
  package func rebalance(if shouldExecute: (RebalancePlan) throws -> Bool) async throws {
    let (cluster, services, endpoints) = try await readPlanInputs()
    try cluster.requireReadable(ServiceL2Status.resource, ConfigurationState.resource)
    guard cluster.hasStatusObjects(for: .layer2) else {
      throw InspectionError(
        "this installation does not support rebalancing: the \(ServiceL2Status.resource.plural) CRD is not installed"
      )
    }
    let plan = RebalancePlan(services: services, endpoints: endpoints, in: cluster)
    guard try shouldExecute(plan), !plan.moves.isEmpty else { return }
    let namespace = cluster.location.namespace
    do {
      try await plan.execute(using: client, namespace: namespace)
    } catch let error as KubernetesError where error.isRBACDenied {
      throw InspectionError(
        "you do not have permission to move addresses; an administrator can grant it with: \(commands.grantRoleCommand("metallb-tools-rebalance", in: namespace))"
      )
    }
  }

  /// - Parameters:
  ///   - node: The node to drain. Its speaker is asked for its view only if no other responds, because it must also count
  ///     connections.
  ///   - readsAllEndpoints: Whether to also read the endpoints that decide no announcement.
  private func readPlanInputs(draining node: String? = nil, readsAllEndpoints: Bool = false)
    async throws -> (
      ClusterSnapshot, [Service], [NamespacedName: UsableEndpoints]
    )
  {
    let reader = ClusterReader(client: client)
    async let found = reader.loadBalancerServices()
    var cluster = try await readSnapshot(using: reader)
    let all = try await found.items
    cluster.copyReadFailures(from: reader)
    // Unreadable objects would count as absent, and the plan would be wrong.
    try cluster.requireReadable(
      Service.resource, Node.resource, Pod.resource, IPAddressPool.resource,
      L2Advertisement.resource, BGPAdvertisement.resource, DaemonSet.resource)
    if cluster.components?.loadBalancerClass == nil, cluster.metalLB == nil {
      try cluster.requireReadable(Deployment.resource, MetalLB.resource)
    }
    cluster.updateNodes(from: try await queryNodes(in: cluster, except: node).responses)
    if cluster.reportedNodes == nil, let speaker = node.flatMap({ cluster.queryableSpeakers[$0] }) {
      let results = try await queryClient(for: cluster).send([(speaker, [.nodes])])
      cluster.updateNodes(from: results?.responses ?? [:])
    }
    let ownClass = cluster.loadBalancerClass ?? ""
    let services = all.filter {
      ($0.spec?.loadBalancerClass ?? "") == ownClass || cluster.announcesDespiteOtherClass($0)
    }
    let endpoints =
      if cluster.infersAnnouncers || readsAllEndpoints {
        try await reader.endpoints(of: services.map(\.namespacedName))
      } else {
        try await reader.endpoints(ofLocalPolicyServices: services)
      }
    cluster.copyReadFailures(from: reader)
    // With the policy Local, the endpoints determine which nodes can take over.
    if services.contains(where: { $0.spec?.externalTrafficPolicy == .local }) {
      try cluster.requireReadable(EndpointSlice.resource)
    }
    cluster.groupSharedAddresses(of: services)
    cluster.rankSharedAddresses(of: services, endpoints: endpoints)
    return (cluster, services, endpoints)
  }
}

extension RebalancePlan {
  /// Requests that the owners transfer the addresses. An owner keeps responding for an address until it sees the next
  /// owner's announcement on the link.
  ///
  /// - Parameter namespace: MetalLB's namespace.
  fileprivate func execute(using client: APIClient, namespace: String) async throws {
    for (name, text) in requestsByStatusName.sorted(by: { $0.key < $1.key }) {
      do {
        _ = try await client.patch(
          ServiceL2Status.self, name, namespace: namespace,
          .merge([
            "metadata": ["annotations": [AddressOwners.Record.successorAnnotation: .string(text)]]
          ]))
      } catch let error as KubernetesError where error.isObjectNotFound {
        // Another node already owns the addresses.
        continue
      }
    }
  }
}
