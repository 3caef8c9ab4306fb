import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import OperatorRendering
import Testing
import Timekeeping

/// The right to take Pods of dead nodes out of their Services, which exists only while somebody wants it.
@Suite(.serialized, .timeLimit(.minutes(3)), .needsClusterOfItsOwn) struct NodeFailureTests {
  private static let name = "metallb-node-failure"

  private func eventuallyRights(_ exist: Bool, _ fixture: OperatorFixture) async throws {
    for kind in [ClusterRoleBinding.resource, NodeFailure.policyBinding, NodeFailure.policy] {
      try await fixture.cluster.eventually(kind, Self.name) { ($0 != nil) == exist }
    }
  }

  /// The patch of a Pod's status that this account may make, or the error.
  private func refusal(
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

  /// Asks an API server that follows a change after a moment, and says nothing when it has.
  private func eventually(_ condition: () async throws -> Bool) async throws {
    for _ in 0..<300 {
      if try await condition() { return }
      try await TimeSource.system.sleep(for: .milliseconds(100))
    }
    Issue.record("the API server has not followed within 30 s")
  }

  /// A Pod that runs on a node, as its kubelet reports it.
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

  @Test func `The controller may set Pods to not ready, and nothing else, while the option is on`()
    async throws
  {
    try await withOperatorFixture(isAlone: true) { fixture in
      try await ShippedInstallationTests().install(.kubernetes, fixture)
      let account = try await ShippedInstallationTests().client(of: "manager-account", fixture)
      let controller = try await ShippedInstallationTests().client(of: "controller", fixture)
      let pod = try await createPod(fixture)
      let mark: JSONValue = ["status": ["conditions": [["type": "Ready", "status": "False"]]]]
      try await fixture.withOperator(isElected: true, as: account) {
        try await fixture.createMetalLB()
        try await fixture.eventuallyExists(Deployment.self, "controller")
        #expect(try await refusal(pod, mark, controller)?.isMissingRight == true)

        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["extensions": ["nodeFailure": "Fast"]]]))
        try await eventuallyRights(true, fixture)
        let deployment = try await fixture.cluster.eventually(
          Deployment.self, "controller", "there are two"
        ) { $0?.spec?.replicas == 2 }
        #expect(deployment?.spec?.template.spec.topologySpreadConstraints?.count == 1)
        // API servers follow a new policy after a moment. Until then they take the change, so the next one has to differ.
        var attempt = 0
        try await eventually {
          attempt += 1
          let forbidden: JSONValue = ["metadata": ["labels": ["attempt": "\(attempt)"]]]
          return try await refusal(pod, forbidden, controller)?.message.contains("MetalLB may")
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
          let refusal = try await refusal(pod, change, controller)
          #expect(refusal?.message.contains("MetalLB may") == true, "\(change.jsonText)")
        }
        #expect(try await refusal(pod, mark, controller) == nil)
        let marked = try await fixture.client.get(
          Pod.self, "web", namespace: fixture.namespace)
        #expect(!marked.isReady)
        let back: JSONValue = ["status": ["conditions": [["type": "Ready", "status": "True"]]]]
        #expect(try await refusal(pod, back, controller) != nil)
        // Others are not limited by the policy.
        #expect(try await refusal(pod, back, fixture.client) == nil)

        // By hand, as every other object.
        try await fixture.client.delete(NodeFailure.policy, Self.name)
        try await eventuallyRights(true, fixture)

        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["extensions": .null]]))
        try await eventuallyRights(false, fixture)
        try await fixture.cluster.eventually(Deployment.self, "controller", "there is one") {
          $0?.spec?.replicas == 1
        }
        try await eventually {
          try await refusal(pod, mark, controller)?.isMissingRight == true
        }
      }
    }
  }

  @Test func `The right goes with the MetalLB object`() async throws {
    try await withOperatorFixture(isAlone: true) { fixture in
      try await ShippedInstallationTests().install(.kubernetes, fixture)
      let account = try await ShippedInstallationTests().client(of: "manager-account", fixture)
      try await fixture.withOperator(isElected: true, as: account) {
        try await fixture.createMetalLB { $0.extensions = .init(nodeFailure: "Fast") }
        try await eventuallyRights(true, fixture)
        try await fixture.client.delete(MetalLB.self, "metallb", namespace: fixture.namespace)
        try await eventuallyRights(false, fixture)
      }
    }
  }

  @Test(.faultsOnRequest)
  func `A cluster without admission policies is told so, and nobody gets the right`() async throws {
    try await withOperatorFixture(isAlone: true) { fixture in
      for kind in [NodeFailure.policy, NodeFailure.policyBinding] {
        try fixture.cluster.inject(.status(404), ["\(kind.plural).\(kind.group)"])
      }
      try await fixture.withOperator {
        try await fixture.createMetalLB { $0.extensions = .init(nodeFailure: "Fast") }
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "NodeFailureUnavailable")
        #expect(degraded.message.hasPrefix("spec.extensions.nodeFailure"))
        let deployment = try await fixture.eventuallyExists(Deployment.self, "controller")
        #expect(deployment.spec?.replicas == 1)
        let binding = try await fixture.client.find(ClusterRoleBinding.self, Self.name)
        #expect(binding == nil)
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
      }
    }
  }
}
