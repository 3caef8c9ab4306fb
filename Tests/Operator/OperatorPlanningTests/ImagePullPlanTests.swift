import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import Testing

@testable import OperatorPlanning

/// Tests that the nodes pull a new speaker image before the speakers restart.
@Suite struct ImagePullPlanTests {
  private let fixture = PlanFixture()

  private static let imagePullFailure: JSONValue = [
    "waiting": ["reason": "ImagePullBackOff", "message": "not found"]
  ]

  private func reportPull(_ state: JSONValue, on nodes: [String] = ["a", "b"]) async throws {
    let status: JSONValue = [
      "name": "speaker-image", "image": "", "imageID": "", "ready": false, "restartCount": 0,
      "state": state,
    ]
    try fixture.setPods(of: "speaker-image", on: nodes, status: ["containerStatuses": [status]])
    try await fixture.reconcile()
  }

  @Test func `The operator waits for the new speaker image while nodes can still pull it`() {
    let (creating, running): (JSONValue, JSONValue) = (
      ["waiting": ["reason": "ContainerCreating"]], ["running": [:]]
    )
    let failing: JSONValue = ["waiting": ["reason": "CrashLoopBackOff"]]
    for (states, expected) in [
      ([], .running), ([creating, creating, creating], .running),
      ([running, failing, creating], .running), ([running, failing, running], .finished),
      // One of the three speaker nodes is down, so its container stays in `ContainerCreating`.
      ([Self.imagePullFailure, Self.imagePullFailure, creating], .running),
      (
        [Self.imagePullFailure, Self.imagePullFailure, Self.imagePullFailure], .failed("not found")
      ),
      ([Self.imagePullFailure, Self.imagePullFailure, running], .running),
    ] as [([JSONValue], ImagePull.Progress)] {
      #expect(
        ImagePull.progress(containerStates: states, speakerCount: 3, elapsed: .zero)
          == expected)
    }
    #expect(
      ImagePull.progress(
        containerStates: [running, creating], speakerCount: 2, elapsed: ImagePull.timeout)
        == .finished)
    // An image that no node has pulled is not rolled out, even after the timeout.
    let initializing: JSONValue = ["waiting": ["reason": "PodInitializing"]]
    #expect(
      ImagePull.progress(
        containerStates: [Self.imagePullFailure, initializing], speakerCount: 2,
        elapsed: ImagePull.timeout)
        == .failed("not found"))
    // Without image pull Pods, only other Pods can show that the image exists.
    for isImageInUse in [true, false] {
      #expect(
        ImagePull.progress(
          containerStates: [], speakerCount: 2, elapsed: ImagePull.timeout,
          isImageInUse: isImageInUse)
          == (isImageInUse ? .finished : .running))
    }
  }

  @Test func `Speakers restart with a new image once their nodes have it`() async throws {
    try await fixture.install()
    fixture.restart(["SPEAKER_IMAGE": PlanFixture.newImage])
    #expect(try await fixture.reconcile().requeueDelay == .seconds(5))
    let pull = try fixture.snapshot().workload("speaker-image")
    #expect(pull?.template?.spec.containers?.map(\.image) == [PlanFixture.newImage])
    #expect(fixture.message(.progressing).hasPrefix("DaemonSet speaker-image"))
    try await reportPull(Self.imagePullFailure)
    #expect(fixture.active(.degraded)?.reason == "ImageUnavailable")
    for text in [PlanFixture.newImage, "not found", "SPEAKER_IMAGE"] {
      #expect(fixture.message(.degraded).contains(text))
    }
    // The image is not rolled out even if no speaker is ready, as when the only speaker has been deleted.
    try fixture.setStatus(
      of: "speaker", ["currentNumberScheduled": 0, "numberReady": 0, "updatedNumberScheduled": 0])
    try await fixture.reconcile()
    #expect(fixture.message(.progressing).contains("DaemonSet speaker: 0/2"))
    #expect(fixture.speakerPod?.containers?.first?.image == TestImages.own)
    try await reportPull(["running": [:]])
    #expect(fixture.speakerPod?.containers?.first?.image == PlanFixture.newImage)
    #expect(fixture[DaemonSet.resource, "speaker-image"] == nil)
  }

  @Test func `Speakers restart with a warning if only some nodes pull the image in time`()
    async throws
  {
    try await fixture.install()
    fixture.restart(["SPEAKER_IMAGE": PlanFixture.newImage])
    try await fixture.reconcile()
    try await reportPull(["running": [:]], on: ["a"])
    #expect(fixture.writes.isEmpty)
    try await fixture.reconcile(after: ImagePull.timeout)
    #expect(fixture.writes.map(\.key.name.name) == ["metallb", "speaker", "speaker-image"])
  }

  @Test func `The image is pulled only once while the speakers wait for frr-k8s`() async throws {
    try await fixture.install()
    fixture.restart(["SPEAKER_IMAGE": PlanFixture.newImage])
    try await fixture.update(["bgpBackend": "frr-k8s"])
    let pull = try #require(fixture[DaemonSet.resource, "speaker-image"])
    try await reportPull(["running": [:]])
    try await fixture.update(["logLevel": "debug"])
    #expect(fixture[DaemonSet.resource, "speaker-image"]?.metadata.uid == pull.metadata.uid)
  }

  @Test(arguments: [BGPBackend.frr, .frrK8s])
  func `The objects of the old backend stay while the speakers wait for a new image`(
    backend: BGPBackend
  ) async throws {
    try await fixture.install(["bgpBackend": .string(backend.rawValue)])
    fixture.restart(["SPEAKER_IMAGE": PlanFixture.newImage])
    try await fixture.update(["bgpBackend": "native"])
    #expect(fixture[DaemonSet.resource, "speaker-image"] != nil)
    #expect(fixture[ConfigMap.resource, "frr-startup"] != nil)
    #expect((fixture[DaemonSet.resource, "frr-k8s"] != nil) == (backend == .frrK8s))
  }

  @Test func `No image is pulled in advance if no node runs a speaker`() async throws {
    try await fixture.install()
    try fixture.setStatus(
      of: "speaker",
      [
        "desiredNumberScheduled": 0, "currentNumberScheduled": 0, "numberReady": 0,
        "updatedNumberScheduled": 0,
      ])
    fixture.restart(["SPEAKER_IMAGE": PlanFixture.newImage])
    try await fixture.reconcile()
    #expect(fixture[DaemonSet.resource, "speaker-image"] == nil)
    #expect(fixture.speakerPod?.containers?.first?.image == PlanFixture.newImage)
  }
}
