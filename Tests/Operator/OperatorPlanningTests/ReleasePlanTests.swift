import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import Testing

/// Tests the release that the status of the MetalLB resource names.
@Suite struct ReleasePlanTests {
  private let fixture = PlanFixture()
  private var release: MetalLB.Release? { fixture.metalLB?.status?.extensions }

  private func startUpgrade(_ variables: [String: String] = [:]) async throws {
    let images = ["CONTROLLER_IMAGE": PlanFixture.newImage, "SPEAKER_IMAGE": PlanFixture.newImage]
    fixture.restart(images.merging(variables) { $1 })
    try await fixture.reconcile()
  }

  @Test func `A new release is named only after its last speaker is ready`() async throws {
    try await fixture.install()
    #expect(release == MetalLB.Release(version: ProductVersion.current, image: TestImages.own))
    try await startUpgrade()
    // Every workload is ready, but the speakers wait for their image.
    try await fixture.reportReady()
    #expect(release == nil && fixture.speakerPod?.containers?[0].image == TestImages.own)
    try await fixture.reconcile(after: .seconds(301))
    #expect(fixture.speakerPod?.containers?[0].image == PlanFixture.newImage)
    try fixture.setStatus(of: "speaker", ["updatedNumberScheduled": 1])
    try await fixture.reconcile()
    #expect(release == nil)
    try await fixture.reportReady()
    #expect(release?.image == PlanFixture.newImage)
  }

  @Test func `An operator with another environment is named only after its last speaker is ready`()
    async throws
  {
    fixture.restart(["POD_TEMPLATE_HASH": "old"])
    try await fixture.install()
    fixture.restart(["POD_TEMPLATE_HASH": "new", "METRICS_PORT": "9999"])
    try await fixture.reconcile()
    #expect(release?.operatorRevision == "old" && release?.version == ProductVersion.current)
    try await fixture.reportReady(["controller"])
    #expect(release?.operatorRevision == "old")
    try await fixture.reportReady()
    #expect(release?.operatorRevision == "new")
  }

  @Test func `The release stays while its Pods restart`() async throws {
    try await fixture.install()
    try await fixture.update(["logLevel": "debug"])
    #expect(!fixture.isAvailable && release?.image == TestImages.own)
  }

  @Test func `An operator that leaves the ready workloads unchanged names no release`() async throws
  {
    try await fixture.install()
    fixture.metalLB?.spec?.bgpBackend = "unknown"
    try await startUpgrade()
    #expect(fixture.isAvailable && release == nil)
  }
}
