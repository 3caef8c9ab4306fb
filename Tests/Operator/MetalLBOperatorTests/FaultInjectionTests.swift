import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import Testing

/// Runs the operator against an API server with injected faults.
@Suite(.timeLimit(.minutes(3)), .faultInjection)
struct FaultInjectionTests {
  @Test func `HTTP 429, HTTP 500 and lost responses only delay an installation`() async throws {
    try await withOperatorFixture { fixture in
      let writes = ["create", "update", "patch", "delete"]
      let here = [fixture.namespace]
      let kinds = [
        "daemonsets", "deployments", "configmaps", "secrets", "services", "metallbs/status",
        "addresspools/status",
      ]
      let cluster = fixture.cluster
      let faults = [
        try cluster.inject(
          .status(500), kinds, verbs: writes, namespaces: here, .init(every: 3)),
        try cluster.inject(
          .status(429, retryAfter: 1), kinds, verbs: writes, namespaces: here,
          .init(after: 1, count: 2)),
        try cluster.inject(
          .reset(afterProcessing: true), kinds, verbs: writes, namespaces: here, .init(every: 4)),
        try cluster.inject(.closeWatch(afterEvents: 2), namespaces: here, .init(every: 2)),
      ]

      try await fixture.withOperator {
        while (try? await fixture.createMetalLB()) == nil {
          if try await fixture.client.find(
            MetalLB.self, "metallb", namespace: fixture.namespace) != nil
          {
            break
          }
        }
        try await fixture.eventuallyExists(DaemonSet.self, "speaker")
        try await fixture.eventuallyExists(Deployment.self, "controller")
        #expect(faults.reduce(0) { $0 + $1.remove().affected } > 0)

        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
      }
    }
  }
}
