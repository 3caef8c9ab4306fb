import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import Testing

/// Tests that the objects that speakers depend on are kept until no speaker Pod uses them.
@Suite(.serialized, .timeLimit(.minutes(3)), .needsExclusiveCluster) struct PrerequisiteTests {
  private static let scc = SecurityContextConstraints.resource
  private static let newImageVariables = ["SPEAKER_IMAGE": "example.org/metallb:v2"]

  private func setBackend(_ backend: BGPBackend, _ fixture: OperatorFixture) async throws {
    let metalLB = try await fixture.client.patch(
      MetalLB.self, "metallb", namespace: fixture.namespace,
      .merge(["spec": ["bgpBackend": .string(backend.rawValue)]]))
    let generation = metalLB.metadata.generation
    try await fixture.cluster.eventually(MetalLB.self, "metallb", "the change is reconciled") {
      $0?.status?.observedGeneration == generation
    }
  }

  private func eventuallyProgressing(messageContaining text: String, _ fixture: OperatorFixture)
    async throws
  {
    try await fixture.cluster.eventually(MetalLB.self, "metallb", text) {
      $0?.status?.conditions?.first { $0.type == "Progressing" }?.message.contains(text) == true
    }
  }

  @Test func `The SCC is narrowed only after the last old speaker has been replaced`() async throws
  {
    try await withOperatorFixture(isExclusive: true) { fixture in
      func allowed() async throws -> JSONValue? {
        try await fixture.client.get(Self.scc, "metallb-speaker")["allowedCapabilities"]
      }
      try await fixture.installOpenShiftCRDs()
      try await fixture.withOperator {
        try await fixture.installMetalLB()
        // The old speakers keep running until frr-k8s is ready, so their capabilities are still allowed.
        try await setBackend(.frrK8s, fixture)
        #expect(try await allowed() == ["NET_RAW", "NET_BIND_SERVICE"])

        try await fixture.reportFRRK8sReady()
        try await fixture.cluster.eventually(DaemonSet.self, "speaker", "it has the new backend") {
          $0.flatMap { BGPBackend(speaker: $0) } == .frrK8s
        }
        try await fixture.reportPods(of: "speaker", created: 2, updated: 1)
        try await eventuallyProgressing(messageContaining: "2/2 Pods ready, 1 up to date", fixture)
        #expect(try await allowed() == ["NET_RAW", "NET_BIND_SERVICE"])

        try await fixture.reportPods(of: "speaker", created: 2, updated: 2)
        try await fixture.cluster.eventually(Self.scc, "metallb-speaker", "it is narrowed") {
          $0?["allowedCapabilities"] == ["NET_RAW"]
        }
      }
    }
  }

  @Test(arguments: [BGPBackend.frr, .frrK8s])
  func `The objects of the old backend stay while the speakers wait for a new image`(
    backend: BGPBackend
  ) async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      try await fixture.createMetalLB { $0.bgpBackend = backend.rawValue }
      try await fixture.withOperator {
        try await fixture.eventuallyCondition("Progressing", "True")
        try await fixture.reportWorkloadsReady()
        if backend == .frrK8s { try await fixture.reportFRRK8sReady() }
        try await fixture.eventuallyCondition("Available", "True")
      }
      try await fixture.withOperator(Self.newImageVariables) {
        try await fixture.eventuallyExists(DaemonSet.self, "speaker-image")
        try await setBackend(.native, fixture)
        let (client, namespace) = (fixture.client, fixture.namespace)
        #expect(try await client.find(ConfigMap.self, "frr-startup", namespace: namespace) != nil)
        let frrK8s = try await client.find(DaemonSet.self, "frr-k8s", namespace: namespace)
        #expect((frrK8s != nil) == (backend == .frrK8s))
      }
    }
  }

  @Test func `FRR's startup files stay until the last speaker with FRR has been replaced`()
    async throws
  {
    try await withOperatorFixture { fixture in
      try await fixture.createMetalLB { $0.bgpBackend = "frr" }
      try await fixture.withOperator {
        try await fixture.eventuallyCondition("Progressing", "True")
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        try await setBackend(.native, fixture)
        try await fixture.reportPods(of: "speaker", created: 2, updated: 1)
        try await eventuallyProgressing(messageContaining: "2/2 Pods ready, 1 up to date", fixture)
        _ = try await fixture.client.get(
          ConfigMap.self, "frr-startup", namespace: fixture.namespace)
        try await fixture.reportPods(of: "speaker", created: 2, updated: 2)
        try await fixture.cluster.waitForDeletion(ConfigMap.self, "frr-startup")
      }
    }
  }

  @Test func `Speakers are not replaced while a ConfigMap that they need cannot be written`()
    async throws
  {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.installMetalLB()
        _ = try await fixture.client.create(
          [
            "apiVersion": "v1", "kind": "ConfigMap", "immutable": true,
            "metadata": [
              "name": "frr-startup", "namespace": .string(fixture.namespace),
              "labels": ["app": "metallb"],
            ],
          ], ConfigMap.resource)
        try await setBackend(.frr, fixture)
        try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "FailedToSyncMetalLBResources")
        let speaker = try await fixture.eventuallyExists(DaemonSet.self, "speaker")
        #expect(BGPBackend(speaker: speaker) == .native)
      }
    }
  }
}
