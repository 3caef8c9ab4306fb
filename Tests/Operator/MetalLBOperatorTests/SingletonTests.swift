import TestEnvironment
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import MetalLBOperator
import PrometheusMetrics
import Testing

/// Checks that only one MetalLB resource takes effect and that only one operator is active.
@Suite(.serialized, .timeLimit(.minutes(3))) struct SingletonTests {
  @Test func `An object with the wrong name gets a status and deploys nothing`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB("metallb2")
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "IncorrectMetalLBResourceName", of: "metallb2")
        #expect(degraded.message.contains("metallb2"))
        try await fixture.eventuallyEvent("IncorrectMetalLBResourceName", about: "metallb2")
        let speaker = try await fixture.client.find(
          DaemonSet.self, "speaker", namespace: fixture.namespace)
        #expect(speaker == nil)
      }
    }
  }

  @Test(.needsExclusiveCluster)
  func `An object with the wrong name does not affect the installation`() async throws {
    // In a shared cluster, the platform condition changes when the speakers of an earlier test are deleted.
    try await withOperatorFixture(isExclusive: true) { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB("wrong")
        try await fixture.installMetalLB()
        try await fixture.eventuallyCondition("Degraded", "True", of: "wrong")
        let before = try await fixture.client.get(
          MetalLB.self, "metallb", namespace: fixture.namespace)
        try await fixture.client.delete(MetalLB.self, "wrong", namespace: fixture.namespace)
        // Once an object created later has a status, the operator must have processed the deletion.
        try await fixture.createMetalLB("another")
        try await fixture.eventuallyCondition("Degraded", "True", of: "another")
        let after = try await fixture.client.get(
          MetalLB.self, "metallb", namespace: fixture.namespace)
        #expect(after.status == before.status)
        _ = try await fixture.client.get(DaemonSet.self, "speaker", namespace: fixture.namespace)
      }
    }
  }

  @Test(.needsExclusiveCluster)
  func `An object in another namespace gets a status and deploys nothing`()
    async throws
  {
    // In a shared cluster, the operators of all other tests would also update the object.
    try await withOperatorFixture(isExclusive: true) { fixture in
      let other = fixture.cluster.uniqueName("elsewhere")
      _ = try await fixture.client.create(Namespace(metadata: ObjectMeta(name: other)))
      try await fixture.withOperator {
        try await fixture.createMetalLB(namespace: other)
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "IncorrectMetalLBResourceNamespace", namespace: other)
        #expect(degraded.message.contains(fixture.namespace))
        try await fixture.createPool("gold", ["192.0.2.0/28"], namespace: other)
        try await fixture.eventuallyPool(
          "gold", namespace: other, accepted: "False", reason: "IncorrectAddressPoolNamespace")
      }
      try await fixture.client.delete(Namespace.self, other)
    }
  }

  @Test(.needsExclusiveCluster) func `An object that another operator manages is not modified`()
    async throws
  {
    try await withOperatorFixture(isExclusive: true) { fixture in
      let other = fixture.cluster.uniqueName("elsewhere")
      _ = try await fixture.client.create(Namespace(metadata: ObjectMeta(name: other)))
      try await fixture.createMetalLB(namespace: other)
      let condition: JSONValue = [
        "type": "Available", "status": "True", "reason": "Available", "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
      ]
      _ = try await fixture.client.patch(
        MetalLB.self, "metallb", namespace: other,
        .merge(["status": ["conditions": [condition]]]), subresource: "status")
      try await fixture.withOperator {
        try await fixture.createMetalLB("wrong")
        try await fixture.eventuallyCondition("Degraded", "True", of: "wrong")
      }
      let metalLB = try await fixture.client.get(MetalLB.self, "metallb", namespace: other)
      #expect(metalLB.status?.conditions?.map(\.type) == ["Available"])
      try await fixture.client.delete(Namespace.self, other)
    }
  }

  @Test func `Only the leader is active, and another operator can take over`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator(identity: "one", usesLeaderElection: true) {
        try await fixture.cluster.eventually(Lease.self, OperatorOptions.leaseName) {
          $0?.spec?.holderIdentity == "one"
        }
        try await fixture.createMetalLB()
        try await fixture.eventuallyCondition("Progressing", "True")
      }
      try await fixture.withOperator(identity: "two", usesLeaderElection: true) {
        try await fixture.cluster.eventually(Lease.self, OperatorOptions.leaseName) {
          $0?.spec?.holderIdentity == "two"
        }
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        // A third operator does not get the Lease, so it changes nothing.
        try await fixture.withOperator(
          ["DISABLE_NETWORK_POLICIES": "true"], identity: "three", usesLeaderElection: true
        ) {
          try await fixture.createMetalLB("wrong")
          try await fixture.eventuallyCondition("Degraded", "True", of: "wrong")
          let policy = try await fixture.client.find(
            NetworkPolicy.self, "controller", namespace: fixture.namespace)
          #expect(policy != nil)
        }
      }
    }
  }

  @Test func `Reconciles and leadership are recorded in metrics`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator(usesLeaderElection: true) {
        try await fixture.createMetalLB("wrong")
        try await fixture.eventuallyCondition("Degraded", "True", of: "wrong")
        try await fixture.createMetalLB()
        try await fixture.eventuallyCondition("Progressing", "True")
        // Reconciles run one at a time, so the second object's status was written after the first reconcile
        // finished.
        let page = fixture.metrics.render()
        #expect(page.contains("metallb_operator_leader_bool 1"))
        let lines = page.split(separator: "\n")
        #expect(lines.count { $0.hasPrefix("# HELP ") } == lines.count { $0.hasPrefix("# TYPE ") })
        #expect(
          page.contains(
            #"metallb_operator_reconciles_total{reconciler="ignored",result="success"}"#)
            || page.contains(
              #"metallb_operator_reconciles_total{result="success",reconciler="ignored"}"#),
          "\(page)")
      }
    }
  }

  @Test func `The leader metric is reset when the Lease is lost`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator(usesLeaderElection: true) {
        try await fixture.createMetalLB()
        try await fixture.eventuallyCondition("Progressing", "True")
        #expect(fixture.metrics.render().contains("metallb_operator_leader_bool 1"))
        _ = try await fixture.client.patch(
          Lease.self, OperatorOptions.leaseName, namespace: fixture.namespace,
          .merge(["spec": ["holderIdentity": "two", "leaseDurationSeconds": 3600]]))
        try await pollUntil("the operator reports that it is not the leader") {
          fixture.metrics.render().contains("metallb_operator_leader_bool 0")
        }
      }
    }
  }
}
