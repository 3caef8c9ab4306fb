import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import OperatorPlanning

/// Tests which failures of a single request a reconciliation can work around.
@Suite struct FailedLookupPlanTests {
  private let fixture = PlanFixture()

  @Test(arguments: [
    (Deployment.resource, "controller", false), (NetworkPolicy.resource, "controller", true),
    (ConfigMap.resource, ObjectName.tlsConfigMap, false),
  ])
  func `Only an optional object of the installation may be unreadable when names are checked`(
    kind: ResourceKind, name: String, isTolerated: Bool
  ) async throws {
    let object = RenderedObject(
      resource: kind, value: ["metadata": ["name": .string(name), "namespace": "metallb-system"]])
    fixture.readError = { $0 == .object(ObjectKey(object)) ? KubernetesError(.forbidden) : nil }
    let reconciliation = Reconciliation(
      try fixture.snapshot(), history: ReconcileHistory(), cluster: fixture)
    #expect((try? await reconciliation.nameConflicts(of: [object])) == (isTolerated ? [] : nil))
  }

  @Test func `A timeout of the repeated dry run does not remove the priority class`() async throws {
    fixture.podRejection = { $0.spec?.priorityClassName == nil ? nil : "insufficient quota" }
    fixture.readError = { [unowned fixture] in
      fixture.reads.contains($0) ? KubernetesError(.timeout) : nil
    }
    try await fixture.reconcile()
    #expect(fixture.speakerPod?.priorityClassName == "system-node-critical")
  }

  @Test(arguments: [true, false])
  func `A diagnosis does without the Pods unless every request would fail`(isForbidden: Bool)
    async throws
  {
    try await fixture.install()
    try fixture.setStatus(of: "speaker", ["numberReady": 1])
    let error = KubernetesError(isForbidden ? .forbidden : .unauthorized)
    fixture.readError = { if case .pods = $0 { error } else { nil } }
    try await fixture.reconcile()
    let plan = try await fixture.reconcile(after: .seconds(60))
    #expect((plan.failure == nil) == isForbidden)
  }
}
