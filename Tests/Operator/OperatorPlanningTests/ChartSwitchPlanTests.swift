import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import OperatorPlanning

struct ChartSwitchPlanTests {
  @Test(arguments: [
    ("metallb", "OTHER", "Running", true), ("metallb", "OTHER", "Pending", true),
    ("renamed", "METALLB_DEPLOYMENT", "Running", true), ("metallb", "OTHER", "Failed", false),
    ("ingress", "OTHER", "Running", false),
  ])
  func `Only the controller waits for the controller of another chart`(
    name: String, variable: String, phase: String, waits: Bool
  ) async throws {
    let fixture = PlanFixture()
    let labels = ["app.kubernetes.io/name": name, "app.kubernetes.io/component": "controller"]
    let pod: JSONValue = [
      "metadata": ["name": "old", "labels": .strings(labels)],
      "spec": ["containers": [["name": "controller", "env": [["name": .string(variable)]]]]],
      "status": ["phase": .string(phase)],
    ]
    fixture.pods = [try pod.decode(Pod.self)]
    try await fixture.reconcile()
    #expect(fixture.speakers != nil)
    #expect((fixture[Deployment.resource, "controller"] == nil) == waits)
    #expect(fixture.message(.progressing).contains("Pod old") == waits)
    fixture.pods = []
    try await fixture.install()
  }
}
