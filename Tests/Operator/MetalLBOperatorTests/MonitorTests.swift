import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import Testing

/// Tests the objects that the operator creates for the Prometheus Operator.
@Suite(.serialized, .timeLimit(.minutes(3))) struct MonitorTests {
  @Test(.needsExclusiveCluster)
  func `Monitors are created and deleted according to their settings`()
    async throws
  {
    try await withOperatorFixture(isExclusive: true) { fixture in
      for kind in Monitors.kinds {
        try await fixture.cluster.installCRDs(yaml: OperatorFixture.schemalessCRD(for: kind))
      }
      try await fixture.createMetalLB()
      try await fixture.withOperator([
        "DEPLOY_SERVICEMONITORS": "true", "DEPLOY_PROMETHEUSRULES": "true",
      ]) {
        try await eventually(Monitors.serviceMonitor, "controller-monitor", exists: true, fixture)
        try await eventually(Monitors.serviceMonitor, "speaker-monitor", exists: true, fixture)
        try await fixture.eventuallyExists(Service.self, "speaker-monitor-service")
        try await fixture.cluster.eventually(MetalLB.self, "metallb") {
          $0?.status?.conditions?.contains { $0.type == "Degraded" && $0.status == "False" }
            ?? false
        }
        // Like any other object, a monitor is restored after a manual deletion.
        try await fixture.client.delete(
          Monitors.serviceMonitor, "speaker-monitor", namespace: fixture.namespace)
        try await eventually(Monitors.serviceMonitor, "speaker-monitor", exists: true, fixture)
      }
      let rules = try await fixture.client.list(
        Monitors.prometheusRule, namespace: fixture.namespace)
      #expect(rules.items.count == 1)
      try await fixture.withOperator(["DEPLOY_PODMONITORS": "true"]) {
        try await eventually(Monitors.podMonitor, "speaker", exists: true, fixture)
        try await eventually(Monitors.serviceMonitor, "speaker-monitor", exists: false, fixture)
        try await fixture.cluster.waitForDeletion(Service.self, "speaker-monitor-service")
      }
      try await fixture.withOperator {
        try await eventually(Monitors.podMonitor, "speaker", exists: false, fixture)
        try await eventually(Monitors.podMonitor, "controller", exists: false, fixture)
      }
    }
  }

  @Test func `A missing Prometheus Operator is reported in the status`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator(["DEPLOY_SERVICEMONITORS": "true"]) {
        try await fixture.createMetalLB()
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "MonitorsUnavailable")
        #expect(degraded.message.contains("ServiceMonitor"))
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
      }
    }
  }

  /// The monitors must be optional because MicroShift has no Prometheus Operator.
  @Test(.needsExclusiveCluster)
  func `The OpenShift manifest's monitors are created only if their CRD exists`() async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      let installation = Installation(
        platform: .openshift, image: try ImageReference(OperatorFixture.image))
      let variables = installation.operatorVariables.filter { $0.key.hasPrefix("DEPLOY_") }
      try await fixture.withOperator(variables) {
        try await fixture.installMetalLB()
        try await fixture.eventuallyCondition("Degraded", "False")
      }
      try await fixture.cluster.installCRDs(
        yaml: OperatorFixture.schemalessCRD(for: Monitors.serviceMonitor))
      try await fixture.withOperator(variables) {
        try await eventually(Monitors.serviceMonitor, "speaker-monitor", exists: true, fixture)
      }
    }
  }

  private func eventually(
    _ kind: ResourceKind, _ name: String, exists: Bool, _ fixture: OperatorFixture
  ) async throws {
    try await fixture.cluster.eventually(kind, name, namespace: fixture.namespace) {
      ($0 != nil) == exists
    }
  }
}
