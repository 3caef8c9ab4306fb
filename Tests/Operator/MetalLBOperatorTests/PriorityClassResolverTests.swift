import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import Testing
import WebhookServer
import WebhookTesting

/// Tests the use of the built-in priority classes, in namespaces that admit them and in namespaces that do not.
@Suite(.serialized, .timeLimit(.minutes(3))) struct PriorityClassResolverTests {
  private static let rejectionMessage = "insufficient quota to match these scopes"

  /// Rejects Pods with a priority class while `body` runs, as a quota might.
  private func withQuota<Result: Sendable>(
    _ fixture: OperatorFixture, _ body: () async throws -> Result
  ) async throws -> Result {
    var webhook = ValidatingWebhookDescriptor.metalLB
    webhook.name = "quota.example.com"
    webhook.resource = Pod.resource
    webhook.operations = ["CREATE"]
    var names = WebhookServerNames.operator
    names.webhooks = [webhook]
    let handler = WebhookHandler.admission { request in
      request.object?[path: ["spec", "priorityClassName"]] == nil
        ? .allowed() : .denied(Self.rejectionMessage)
    }
    return try await withRegisteredWebhooks(
      names, [webhook.path: handler], in: fixture.cluster, body)
  }

  private func waitForSpeakerDaemonSet(_ fixture: OperatorFixture) async throws -> DaemonSet {
    try await fixture.eventuallyExists(DaemonSet.self, "speaker")
  }

  @Test func `Speakers get their priority class if the namespace admits it`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        let template = try await waitForSpeakerDaemonSet(fixture).spec?.template
        #expect(template?.spec.priorityClassName == "system-node-critical")
        let controller = try await fixture.eventuallyExists(Deployment.self, "controller")
        #expect(controller.spec?.template.spec.priorityClassName == "system-cluster-critical")
      }
    }
  }

  @Test func `If a quota forbids the class, MetalLB reports it and keeps running without it`()
    async throws
  {
    try await withOperatorFixture { fixture in
      try await withQuota(fixture) {
        try await fixture.withOperator {
          try await fixture.createMetalLB()
          let rejected = try await waitForSpeakerDaemonSet(fixture)
          #expect(rejected.spec?.template.spec.priorityClassName == nil)
          #expect(
            rejected.metadata.annotations[PriorityAdmission.classRejectionAnnotation]?.contains(
              Self.rejectionMessage)
              == true
          )
          try await fixture.cluster.eventually(MetalLB.self, "metallb", "says why") { metalLB in
            metalLB?.status?.conditions?.contains {
              $0.type == "PlatformSupported" && $0.message.contains(Self.rejectionMessage)
            } ?? false
          }
        }
      }
      // The quota is gone, but the operator does not restore the class, because it cannot verify that all Pods would be
      // admitted.
      try await fixture.withOperator {
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        #expect(
          try await waitForSpeakerDaemonSet(fixture).spec?.template.spec.priorityClassName == nil)
        // A user sets the class explicitly.
        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["speakerConfig": ["priorityClassName": "system-node-critical"]]]))
        try await fixture.cluster.eventually(DaemonSet.self, "speaker", "has the class") {
          $0?.spec?.template.spec.priorityClassName == "system-node-critical"
            && $0?.metadata.annotations[PriorityAdmission.classRejectionAnnotation] == nil
        }
      }
    }
  }

  @Test func `Pods that a quota blocks later are recreated without the class`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        #expect(
          try await waitForSpeakerDaemonSet(fixture).spec?.template.spec.priorityClassName != nil)
        try await fixture.eventuallyExists(Deployment.self, "controller")
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        try await withQuota(fixture) {
          try await fixture.patchStatus(DaemonSet.self, "speaker", ["currentNumberScheduled": 1])
          try await fixture.cluster.eventually(DaemonSet.self, "speaker", "goes without") {
            $0?.spec?.template.spec.priorityClassName == nil
          }
        }
      }
    }
  }
}
