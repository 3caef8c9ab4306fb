import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import OperatorPlanning

/// Tests when the controller marks the Pods of failed nodes, and that this never blocks anything else.
@Suite struct PodMarkingPlanTests {
  enum Hindrance: CaseIterable {
    case twoNodes, oldKubernetes, forbiddenPolicies, forbiddenBindings, refusedPolicy,
      refusedBinding, takenName
    case fullPodQuota, fullCPUQuota
  }

  private let fixture = PlanFixture()

  init() { fixture.nodeCount = 3 }

  private var controller: Deployment? {
    try? fixture[Deployment.resource, "controller"]?.value.decode(Deployment.self)
  }
  private var permissions: [ResourceKind] {
    NodeFailure.kinds.filter {
      fixture[$0, NodeFailure.name]?.metadata.labels[Inventory.label] != nil
    }
  }

  private func expect(_ marking: PodMarking?, sourceLocation: SourceLocation = #_sourceLocation) {
    #expect(
      controller.flatMap(PodMarking.init(controller:)) == marking, sourceLocation: sourceLocation)
    #expect(
      controller?.spec?.replicas == (marking == nil ? nil : 2), sourceLocation: sourceLocation)
    #expect(
      permissions == (marking == nil ? [] : NodeFailure.kinds), sourceLocation: sourceLocation)
  }

  private func report(_ dataPlanes: DataPlane?...) async throws {
    fixture.configurationStates = zip("abc", dataPlanes).map { node, dataPlane in
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-\(node)"), status: .init())
      state.status?.extensions = .init()
      state.status?.extensions?.failover = FailoverReport(dataPlane: dataPlane)
      return state
    }
    try await fixture.reconcile()
  }

  private func failover(_ fields: JSONValue) -> JSONObject { ["extensions": ["failover": fields]] }

  private func limitPods(spare: Int) {
    fixture.quotas = [
      ["status": ["hard": ["pods": .string("\(6 + spare)")], "used": ["pods": "6"]]]
    ]
  }

  @Test(arguments: DataPlane.allCases)
  func `Only a majority with OVN-Kubernetes or Cilium turns the automatic form on`(
    dataPlane: DataPlane
  ) async throws {
    try await fixture.install()
    let speakers = fixture.speakers?.spec
    try await report(dataPlane)
    expect(nil)
    try await report(dataPlane, dataPlane, .kubeProxyNftables)
    expect([.ovnSharedGateway, .ovnLocalGateway, .cilium].contains(dataPlane) ? .automatic : nil)
    #expect(fixture.speakers?.spec == speakers)
  }

  @Test func `Only a majority with kube-proxy turns it off`() async throws {
    try await fixture.install()
    try await report(.cilium, .cilium, .cilium)
    try await fixture.reportReady()
    fixture.restart()
    try await report()
    try await report(nil, .unknown, .kubeProxyIPVS)
    // A node that is unreachable no longer counts as desired.
    try fixture.setStatus(of: "speaker", ["desiredNumberScheduled": 2, "numberMisscheduled": 1])
    try await fixture.reconcile()
    expect(.automatic)
    try await report(.cilium, .kubeProxyIPVS, .kubeProxyIPVS)
    expect(nil)
  }

  @Test(
    arguments: [
      (["failedNodePods": "Keep"], nil), (["connections": "Reset"], nil),
      (["detection": "GossipOnly"], nil),
      (["detection": "Fast"], .automatic),
      (["failedNodePods": "MarkNotReady", "connections": "Reset"], .allServices),
    ] as [(JSONValue, PodMarking?)])
  func `The user's settings override the automatic form`(fields: JSONValue, marking: PodMarking?)
    async throws
  {
    try await fixture.install()
    try await report(.cilium, .cilium, .cilium)
    try await fixture.update(failover(fields))
    expect(marking)
    fixture.metalLB = nil
    try await fixture.reconcile()
    expect(nil)
  }

  @Test func `Setting the field restarts no speaker`() async throws {
    try await fixture.install()
    let speakers = fixture.speakers?.spec
    try await fixture.update(failover(["failedNodePods": "MarkNotReady"]))
    #expect(fixture.speakers?.spec == speakers)
  }

  @Test(arguments: Hindrance.allCases, PodMarking.allCases)
  func `A hindrance only leaves the form inactive`(hindrance: Hindrance, marking: PodMarking)
    async throws
  {
    var obstacle = PodMarking.Obstacle.rejected
    func refuse(_ kinds: ResourceKind...) {
      fixture.objectRejection = { kinds.contains($0.resource) ? "denied" : nil }
      fixture.writeError = {
        kinds.contains($0.key.resource) ? KubernetesError(.forbidden, detail: "denied") : nil
      }
    }
    let foreign = ObjectKey(ClusterRoleBinding.resource, NodeFailure.name)
    switch hindrance {
    case .twoNodes: (fixture.nodeCount, obstacle) = (2, .tooFewSpeakers)
    case .oldKubernetes:
      (fixture.unservedKinds, obstacle) = (
        [NodeFailure.policy, NodeFailure.policyBinding], .noAdmissionPolicies
      )
    case .forbiddenPolicies:
      fixture.forbiddenKinds = [NodeFailure.policy, NodeFailure.policyBinding]
      refuse(NodeFailure.policy, NodeFailure.policyBinding)
    case .forbiddenBindings: fixture.forbiddenKinds = [ClusterRoleBinding.resource]
    case .refusedPolicy: refuse(NodeFailure.policy)
    case .refusedBinding: refuse(ClusterRoleBinding.resource)
    case .takenName:
      fixture.objects[foreign] = try LiveObject([
        "metadata": ["name": .string(NodeFailure.name), "labels": ["app": "other"]]
      ])
    case .fullPodQuota:
      obstacle = .quota
      limitPods(spare: marking == .automatic ? 1 : 0)
    case .fullCPUQuota:
      (obstacle, fixture.quotas) = (.quota, [["status": ["hard": ["cpu": "1"]]]])
    }
    try await fixture.update(
      marking == .allServices ? failover(["failedNodePods": "MarkNotReady"]) : [:])
    if hindrance == .fullCPUQuota {
      fixture.podRejection = {
        $0.spec?.containers?.count == (marking == .automatic ? 2 : 1) ? "exceeded quota: cpu" : nil
      }
    }
    try await report(.cilium, .cilium)
    for _ in 1...2 { try await fixture.reportReady() }
    expect(nil)
    #expect(controller?.metadata.annotations[PodMarking.Obstacle.annotation] == obstacle.rawValue)
    #expect(fixture.isAvailable && fixture.active(.degraded) == nil)
    #expect(
      fixture.message(.platformSupported).contains(obstacle.cause) == (marking == .allServices))
    try await fixture.reconcile(after: .seconds(60))
    #expect(fixture.writes.isEmpty)

    (fixture.nodeCount, fixture.unservedKinds, fixture.forbiddenKinds, fixture.objects[foreign]) = (
      3, [], [], nil
    )
    fixture.podRejection = { _ in nil }
    refuse()
    limitPods(spare: marking == .automatic ? 2 : 1)
    try await fixture.reportReady()
    expect(marking)
    #expect(controller?.metadata.annotations[PodMarking.Obstacle.annotation] == nil)
  }

  @Test func `A second controller that cannot start leaves MetalLB available`() async throws {
    try await fixture.install(failover(["failedNodePods": "MarkNotReady"]))
    try fixture.setStatus(
      of: "controller", ["replicas": 1, "updatedReplicas": 1, "readyReplicas": 1])
    try await fixture.reconcile(after: .seconds(3600))
    #expect(fixture.isAvailable && fixture.active(.degraded) == nil)
    // An incomplete rollout is not a takeover, which would stop both controllers.
    #expect(controller?.spec?.strategy?["rollingUpdate"] == ["maxSurge": 0, "maxUnavailable": 1])
    try fixture.setStatus(of: "controller", ["readyReplicas": 0])
    try await fixture.reconcile()
    #expect(!fixture.isAvailable)
  }

  @Test func `The admission policy stays for as long as the permission may exist`() async throws {
    try await fixture.install(failover(["failedNodePods": "MarkNotReady"]))
    fixture.forbiddenKinds = [ClusterRoleBinding.resource]
    try await fixture.reconcile()
    try await fixture.reportReady()
    #expect(permissions == NodeFailure.kinds && fixture.isAvailable)
    fixture.forbiddenKinds = []
    try await fixture.update(failover(["failedNodePods": "Keep"]))
    expect(nil)
  }

  @Test
  func `Each Deployment leaves an unreachable node soon, unless the user's tolerations apply`()
    async throws
  {
    let own: JSONValue = [["operator": "Exists"]]
    try await fixture.update([
      "bgpBackend": "frr-k8s", "controllerTolerations": own, "speakerTolerations": own,
    ])
    let deployments = try fixture.snapshot().deployments.values
    #expect(deployments.count == 2)
    for deployment in deployments {
      #expect(
        deployment.spec?.template.spec.tolerations?.suffix(2) == [
          Toleration(operator: .exists), .unreachableNode,
        ])
    }
  }
}
