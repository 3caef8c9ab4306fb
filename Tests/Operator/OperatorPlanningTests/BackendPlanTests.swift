import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import Testing

@testable import OperatorPlanning

/// Tests changes of the BGP backend, during which the running speakers must keep the objects that they need.
@Suite struct BackendPlanTests {
  private let fixture = PlanFixture()

  @Test(arguments: BGPBackend.allCases)
  func `An installation converges`(backend: BGPBackend) async throws {
    fixture.metalLB?.spec = RenderingVariant(platform: .kubernetes, backend: backend).spec
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.install()
    #expect(fixture.active(.degraded) == nil)
    #expect(fixture.backend == backend)
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.reconcile()
    #expect(fixture.writes.isEmpty)
  }

  @Test func `MetalLB becomes available only after frr-k8s is ready`() async throws {
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.update(["bgpBackend": "frr-k8s"])
    try await fixture.reportReady(["controller", "speaker"])
    #expect(fixture.message(.progressing).hasPrefix("DaemonSet frr-k8s"))
    try await fixture.reportReady()
    #expect(fixture.isAvailable)
  }

  @Test func `A policy that rejects the CRDs of frr-k8s does not block the installation`()
    async throws
  {
    // Kyverno rejects requests with 400.
    fixture.writeError = {
      $0.key.resource == CustomResourceDefinitions.resource ? KubernetesError(.badRequest) : nil
    }
    try await fixture.install(["bgpBackend": "frr-k8s"])
  }

  @Test func `Speakers keep their old backend until frr-k8s is ready`() async throws {
    try await fixture.install()
    try await fixture.update(["bgpBackend": "frr-k8s"])
    #expect(fixture[DaemonSet.resource, "frr-k8s"] != nil)
    #expect(fixture.message(.progressing).contains("DaemonSet frr-k8s"))
    #expect(fixture.backend == .native)
    try await fixture.reportReady()
    #expect(fixture.backend == .frrK8s)
  }

  @Test func `frr-k8s is kept until every node's speaker uses the new backend`() async throws {
    try fixture.addFRRConfigurations()
    try await fixture.install(["bgpBackend": "frr-k8s"])
    try await fixture.update(["bgpBackend": "native"])
    #expect(fixture.backend == .native)
    #expect(fixture.active(.progressing) != nil)
    #expect(fixture[DaemonSet.resource, "frr-k8s"] != nil)
    #expect(fixture.frrConfigurations.count == 3)
    try await fixture.reportReady()
    #expect(fixture[DaemonSet.resource, "frr-k8s"] == nil)
    #expect(fixture.frrConfigurations == ["metallb-mine"])
  }

  @Test func `Switching backends removes the objects that only the previous backend needs`()
    async throws
  {
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.update(["bgpBackend": "frr-k8s"])
    #expect(fixture[DaemonSet.resource, "frr-k8s"] != nil)
    try await fixture.update(["bgpBackend": "frr"])
    #expect(
      fixture.speakerPod?.containers?.map(\.name) == ["speaker", "frr", "reloader", "frr-metrics"])
    #expect(fixture.workloads.map(\.name.name).sorted() == ["controller", "speaker"])
    #expect(fixture[ConfigMap.resource, "frr-startup"] != nil)
    // If the resource specifies no backend, the running backend is kept.
    for backend: JSONValue in ["native", .null] {
      try await fixture.update(["bgpBackend": backend])
      #expect(fixture.speakerPod?.containers?.map(\.name) == ["speaker"])
      #expect(fixture[ConfigMap.resource, "frr-startup"] == nil)
      #expect(
        fixture.active(.progressing)?.observedGeneration == fixture.metalLB?.metadata.generation)
    }
  }

  @Test func `A running speaker keeps its backend`() async throws {
    try fixture.addUnmanagedSpeakers(bgpType: "frr")
    fixture.metalLB?.metadata.annotations[WorkloadTakeover.forceAnnotation] = "true"
    try await fixture.reconcile()
    #expect(fixture.speakerPod?.containers?.map(\.name).contains("reloader") == true)
  }

  @Test func `In frr mode, FRR's startup files are not recreated`() async throws {
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.update(["bgpBackend": "frr"])
    for level: JSONValue in ["debug", "warn"] {
      try await fixture.update(["logLevel": level])
      #expect(fixture[ConfigMap.resource, "frr-startup"] != nil)
      #expect(fixture.writes.map(\.key.name.name) == ["speaker", "controller"])
      fixture.restart(TestImages.upstreamVariables)
    }
  }

  @Test func `FRR's startup files stay until the last speaker with FRR has been replaced`()
    async throws
  {
    try await fixture.install(["bgpBackend": "frr"])
    try await fixture.update(["bgpBackend": "native"])
    try fixture.setStatus(of: "speaker", ["updatedNumberScheduled": 1])
    try await fixture.reconcile()
    #expect(fixture.message(.progressing).contains("2/2 Pods ready, 1 up to date"))
    #expect(fixture[ConfigMap.resource, "frr-startup"] != nil)
    try await fixture.reportReady(["speaker"])
    #expect(fixture[ConfigMap.resource, "frr-startup"] == nil)
  }

  @Test func `The SCC is narrowed only after the last old speaker has been replaced`() async throws
  {
    var allowed: JSONValue? {
      fixture[SecurityContextConstraints.resource, "metallb-speaker"]?.value["allowedCapabilities"]
    }
    fixture.platform = .openshift
    try await fixture.install()
    try await fixture.update(["bgpBackend": "frr-k8s"])
    #expect(allowed == ["NET_ADMIN", "NET_RAW", "NET_BIND_SERVICE"])
    try await fixture.reportReady()
    #expect(fixture.backend == .frrK8s)
    try fixture.setStatus(of: "speaker", ["updatedNumberScheduled": 1])
    try await fixture.reconcile()
    #expect(fixture.message(.progressing).contains("2/2 Pods ready, 1 up to date"))
    #expect(allowed == ["NET_ADMIN", "NET_RAW", "NET_BIND_SERVICE"])
    try await fixture.reportReady()
    #expect(allowed == ["NET_ADMIN", "NET_RAW"])
  }

  @Test func `Speakers are not replaced while a ConfigMap that they need cannot be written`()
    async throws
  {
    try await fixture.install()
    fixture.writeError = { $0.key.name.name == "frr-startup" ? KubernetesError(.invalid) : nil }
    try await fixture.update(["bgpBackend": "frr"])
    #expect(fixture.active(.degraded)?.reason == "FailedToSyncMetalLBResources")
    #expect(fixture.backend == .native)
  }

  @Test func `An FRRConfiguration is deleted when its node should have no speaker`() async throws {
    try fixture.addFRRConfigurations()
    try await fixture.update([
      "bgpBackend": "frr-k8s-external",
      "frrk8sConfig": ["namespace": .string(PlanFixture.namespace)],
    ])
    try fixture.setPods(of: "speaker", on: ["a"], status: [:])
    // Two nodes should have a speaker, so the Pod on node b may be about to be recreated.
    try await fixture.reportReady()
    #expect(fixture.isAvailable)
    #expect(fixture.frrConfigurations == ["metallb-a", "metallb-b", "metallb-mine"])
    try fixture.setStatus(of: "speaker", ["desiredNumberScheduled": 1])
    try await fixture.reconcile()
    #expect(fixture.frrConfigurations == ["metallb-a", "metallb-mine"])
    try await fixture.update(["extensions": ["speakers": "Disabled"]])
    #expect(fixture.speakers == nil)
    #expect(fixture.frrConfigurations == ["metallb-mine"])
  }

  @Test func `Disabling the speakers removes those of a previous installation`() async throws {
    try fixture.addUnmanagedSpeakers()
    try await fixture.install(["bgpBackend": "frr-k8s", "extensions": ["speakers": "Disabled"]])
    #expect(fixture.active(.degraded) == nil)
    #expect(fixture.workloads.map(\.name.name) == ["controller"])
  }

  @Test func `Disabled speakers leave the FRRConfigurations of upstream's chart in place`()
    async throws
  {
    fixture.platformInfo.otherSpeakerDaemonSet = NamespacedName(
      namespace: "metallb-system", name: "metallb-speaker")
    try fixture.addFRRConfigurations()
    try await fixture.install(["extensions": ["speakers": "Disabled"]])
    #expect(fixture.frrConfigurations.count == 3)
    fixture.platformInfo.otherSpeakerDaemonSet = nil
    try await fixture.reconcile()
    #expect(fixture.frrConfigurations == ["metallb-mine"])
  }

  @Test func `Conflicting settings are reported and nothing is changed`() async throws {
    fixture.restart(
      TestImages.upstreamVariables.merging(["FRRK8S_HTTPS_METRICS_PORT": "9120"]) { $1 })
    try await fixture.update(["bgpBackend": "frr-k8s"])
    #expect(fixture.active(.degraded)?.reason == "InvalidOperatorEnvironment")
    #expect(fixture.message(.degraded).contains("METRICS_PORT and FRRK8S_HTTPS_METRICS_PORT"))
    #expect(fixture.workloads.isEmpty)
  }

  @Test func `Upstream's speakers keep their FRRConfigurations while they use frr-k8s`()
    async throws
  {
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.install(["bgpBackend": "frr-k8s"])
    try fixture.addFRRConfigurations()
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.reconcile()
    #expect(fixture.frrConfigurations.count == 3)
  }

  @Test func `The Network Operator is not involved unless the backend is frr-k8s-external`()
    async throws
  {
    fixture.platform = .openshift
    fixture.restart([
      "DEPLOY_FRRK8S_FROM_CNO": "true", "FRRK8S_EXTERNAL_NAMESPACE": "openshift-frr-k8s",
    ])
    try await fixture.install(["bgpBackend": "native"])
    #expect(fixture.active(.degraded) == nil)
  }
}
