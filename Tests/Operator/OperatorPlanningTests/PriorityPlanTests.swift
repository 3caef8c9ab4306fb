import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import OperatorPlanning

/// Tests the use of the built-in priority classes, in namespaces that admit them and in namespaces that do not.
@Suite struct PriorityPlanTests {
  private let fixture = PlanFixture()

  private static let rejectionMessage = "insufficient quota to match these scopes"

  private func rejectPriorityClasses() {
    fixture.podRejection = { $0.spec?.priorityClassName == nil ? nil : Self.rejectionMessage }
  }

  @Test func `Speakers get their priority class if the namespace admits it`() async throws {
    let controller = try await fixture.reconcile().snapshot.workload("controller")
    #expect(fixture.speakerPod?.priorityClassName == "system-node-critical")
    #expect(controller?.template?.spec.priorityClassName == "system-cluster-critical")
  }

  @Test func `If a quota forbids the class, MetalLB reports it and keeps running without it`()
    async throws
  {
    let annotation = PriorityAdmission.classRejectionAnnotation
    rejectPriorityClasses()
    try await fixture.reconcile()
    #expect(fixture.speakerPod?.priorityClassName == nil)
    #expect(fixture.speakers?.metadata.annotations[annotation] == Self.rejectionMessage)
    #expect(fixture.message(.platformSupported).contains(Self.rejectionMessage))
    // The quota is gone, but the operator does not restore the class, because it cannot verify that all Pods would be
    // admitted.
    fixture.podRejection = { _ in nil }
    fixture.restart()
    try await fixture.install()
    #expect(fixture.speakerPod?.priorityClassName == nil)
    try await fixture.update(["speakerConfig": ["priorityClassName": "system-node-critical"]])
    #expect(fixture.speakerPod?.priorityClassName == "system-node-critical")
    #expect(fixture.speakers?.metadata.annotations[annotation] == nil)
  }

  @Test func `Pods that a quota blocks later are recreated without the class`() async throws {
    try await fixture.install()
    #expect(fixture.speakerPod?.priorityClassName != nil)
    rejectPriorityClasses()
    try fixture.setStatus(of: "speaker", ["currentNumberScheduled": 1])
    try await fixture.reconcile()
    #expect(fixture.speakerPod?.priorityClassName == nil)
  }
}
