import TestEnvironment
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import OperatorRendering
import Testing
import Timekeeping

/// Tests the controller's permission to mark Pods on failed nodes as not ready, which removes them from their Services.
/// The permission exists only while the `failedNodePods` option is enabled.
@Suite(.serialized, .timeLimit(.minutes(3)), .needsExclusiveCluster) struct NodeFailureTests {
  private static let objectName = "metallb-node-failure"

  private func eventuallyPermissions(exist: Bool, _ fixture: OperatorFixture) async throws {
    for kind in [ClusterRoleBinding.resource, NodeFailure.policyBinding, NodeFailure.policy] {
      try await fixture.cluster.eventually(kind, Self.objectName) { ($0 != nil) == exist }
    }
  }

  /// Patches a Pod's status. Returns the error if the patch is denied, or `nil` if it is allowed.
  private func attemptStatusPatch(
    _ pod: Pod, _ change: JSONValue, _ client: APIClient
  ) async throws -> KubernetesError? {
    do {
      _ = try await client.patch(
        Pod.resource, pod.metadata.name, namespace: pod.metadata.namespace,
        .strategicMerge(change), subresource: "status")
      return nil
    } catch let error as KubernetesError where error.isForbidden || error.failure == .invalid {
      return error
    }
  }

  /// Creates a running Pod on a node, with the status that its kubelet would report.
  private func createPod(_ fixture: OperatorFixture) async throws -> Pod {
    var spec = PodSpec()
    spec.nodeName = "w1"
    spec.containers = [Container(name: "web", image: "example.org/web:1")]
    let pod = try await fixture.client.create(
      Pod(
        metadata: ObjectMeta(name: "web", namespace: fixture.namespace, labels: ["app": "web"]),
        spec: spec))
    _ = try await fixture.client.patch(
      Pod.resource, "web", namespace: fixture.namespace,
      .strategicMerge([
        "status": [
          "phase": "Running", "podIP": "10.0.0.1",
          "conditions": [
            ["type": "Ready", "status": "True"], ["type": "ContainersReady", "status": "True"],
          ],
        ]
      ]), subresource: "status")
    return pod
  }

  @Test func `With MarkNotReady, the controller is permitted only to mark Pods not ready`()
    async throws
  {
    try await withOperatorFixture(isExclusive: true) { fixture in
      try await ShippedInstallationTests().install(.kubernetes, fixture)
      let account = try await ShippedInstallationTests().client(
        forAccount: "manager-account", fixture)
      let controller = try await ShippedInstallationTests().client(
        forAccount: "controller", fixture)
      let pod = try await createPod(fixture)
      let notReadyPatch: JSONValue = [
        "status": ["conditions": [["type": "Ready", "status": "False"]]]
      ]
      try await fixture.withOperator(usesLeaderElection: true, as: account) {
        try await fixture.createMetalLB()
        try await fixture.eventuallyExists(Deployment.self, "controller")
        #expect(try await attemptStatusPatch(pod, notReadyPatch, controller)?.isRBACDenied == true)

        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["extensions": ["failover": ["failedNodePods": "MarkNotReady"]]]]))
        try await eventuallyPermissions(exist: true, fixture)
        let deployment = try await fixture.cluster.eventually(
          Deployment.self, "controller", "there are two"
        ) { $0?.spec?.replicas == 2 }
        #expect(deployment?.spec?.template.spec.topologySpreadConstraints?.count == 1)
        // A new policy takes effect after a delay. Until then, patches succeed, so each attempt uses a new label value
        // to make an actual change.
        var attempt = 0
        try await pollUntil("the API server applies the change") {
          attempt += 1
          let forbidden: JSONValue = ["metadata": ["labels": ["attempt": "\(attempt)"]]]
          return try await attemptStatusPatch(pod, forbidden, controller)?.message.contains(
            "MetalLB may")
            == true
        }
        for change: JSONValue in [
          ["metadata": ["labels": ["more": "1"]]], ["metadata": ["annotations": ["a": "1"]]],
          ["status": ["phase": "Failed"]], ["status": ["podIP": "10.0.0.9"]],
          ["status": ["reason": "Evicted"]],
          ["status": ["conditions": [["type": "Ready", "status": "Unknown"]]]],
          ["status": ["conditions": [["type": "ContainersReady", "status": "False"]]]],
          ["status": ["conditions": [["type": "example.org/mine", "status": "False"]]]],
          ["status": ["conditions": [["type": "ContainersReady", "$patch": "delete"]]]],
          ["status": ["conditions": [["type": "Ready", "$patch": "delete"]]]],
        ] {
          let rejection = try await attemptStatusPatch(pod, change, controller)
          #expect(rejection?.message.contains("MetalLB may") == true, "\(change.jsonText)")
        }
        #expect(try await attemptStatusPatch(pod, notReadyPatch, controller) == nil)
        let marked = try await fixture.client.get(
          Pod.self, "web", namespace: fixture.namespace)
        #expect(!marked.isReady)
        let back: JSONValue = ["status": ["conditions": [["type": "Ready", "status": "True"]]]]
        #expect(try await attemptStatusPatch(pod, back, controller) != nil)
        // The policy does not restrict other users.
        #expect(try await attemptStatusPatch(pod, back, fixture.client) == nil)

        // Like any other object, the policy is restored after a manual deletion.
        try await fixture.client.delete(NodeFailure.policy, Self.objectName)
        try await eventuallyPermissions(exist: true, fixture)

        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["extensions": .null]]))
        try await eventuallyPermissions(exist: false, fixture)
        try await fixture.cluster.eventually(Deployment.self, "controller", "there is one") {
          $0?.spec?.replicas == 1
        }
        try await pollUntil("the API server applies the change") {
          try await attemptStatusPatch(pod, notReadyPatch, controller)?.isRBACDenied == true
        }
      }
    }
  }

  @Test(.faultInjection)
  func `Missing admission policies are reported, and the permission is not granted`() async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      for kind in [NodeFailure.policy, NodeFailure.policyBinding] {
        try fixture.cluster.inject(.status(404), ["\(kind.plural).\(kind.group)"])
      }
      try fixture.cluster.inject(.status(404), verbs: [Fault.Match.discoveryVerb])
      try await fixture.withOperator {
        try await fixture.createMetalLB {
          $0.extensions = .init(failover: .init(failedNodePods: .markNotReady))
        }
        let warning = try await fixture.eventuallyCondition(
          "PlatformSupported", "True", reason: "NodeFailureUnavailable")
        #expect(warning.message.hasPrefix("spec.extensions.failover.failedNodePods"))
        let deployment = try await fixture.eventuallyExists(Deployment.self, "controller")
        #expect(deployment.spec?.replicas == 1)
        let binding = try await fixture.client.find(ClusterRoleBinding.self, Self.objectName)
        #expect(binding == nil)
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        try await fixture.eventuallyCondition("Degraded", "False")
      }
    }
  }
}
