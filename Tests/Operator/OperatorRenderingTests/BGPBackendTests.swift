import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@Suite struct BGPBackendTests {
  @Test(arguments: BGPBackend.allCases) func `The spec sets the backend`(backend: BGPBackend) throws
  {
    let metalLB = WorkloadsTests.metalLB { $0.bgpBackend = backend.rawValue }
    let environment = try WorkloadsTests.environment()
    #expect(BGPBackend.effective(for: metalLB, environment: environment, speaker: nil) == backend)
  }

  @Test func `Native is the default unless OpenShift's network operator runs frr-k8s`() throws {
    var environment = try WorkloadsTests.environment()
    let metalLB = WorkloadsTests.metalLB { $0.bgpBackend = "" }
    #expect(BGPBackend.effective(for: metalLB, environment: environment, speaker: nil) == .native)
    environment.usesNetworkOperatorFRRK8s = true
    #expect(
      BGPBackend.effective(for: metalLB, environment: environment, speaker: nil) == .frrK8sExternal)
  }

  @Test(arguments: BGPBackend.allCases)
  func `A running speaker keeps its backend`(backend: BGPBackend) throws {
    var input = try WorkloadsTests.input()
    input.environment.externalFRRK8sNamespace = "frr-k8s-system"
    input.backend = backend
    let speaker = try WorkloadsTests.object(input, "DaemonSet", "speaker").decode(DaemonSet.self)
    var environment = input.environment
    environment.usesNetworkOperatorFRRK8s = true
    #expect(
      BGPBackend.effective(for: input.metalLB, environment: environment, speaker: speaker)
        == backend)
  }

  struct ImageCase: CustomTestStringConvertible {
    var controller: String
    var speaker: String
    var upstreamOverride: String? = nil
    var areUpstreamImages: Bool
    var testDescription: String {
      "\(controller), \(speaker), \(upstreamOverride ?? "no override")"
    }
  }

  @Test(arguments: [
    ImageCase(
      controller: "quay.io/metallb/controller:v0.16.1", speaker: "quay.io/metallb/speaker:v0.16.1",
      areUpstreamImages: true),
    ImageCase(
      controller: "example.org/metallb:1", speaker: "example.org/metallb:1",
      areUpstreamImages: false),
    // Both names refer to our image.
    ImageCase(
      controller: "example.org/a/metallb:1", speaker: "mirror.example.org/metallb:1",
      areUpstreamImages: false),
    ImageCase(
      controller: "example.org/metallb-controller:1", speaker: "example.org/metallb-speaker:1",
      areUpstreamImages: false),
    ImageCase(
      controller: "example.org/controller:1", speaker: "example.org/speaker:1",
      upstreamOverride: "false",
      areUpstreamImages: false),
    ImageCase(
      controller: "example.org/metallb-controller:1", speaker: "example.org/metallb-speaker:1",
      upstreamOverride: "true", areUpstreamImages: true),
  ])
  func `Upstream's images are recognized`(row: ImageCase) throws {
    var variables = [
      "OPERATOR_NAMESPACE": "a", "CONTROLLER_IMAGE": row.controller, "SPEAKER_IMAGE": row.speaker,
    ]
    variables["UPSTREAM_IMAGES"] = row.upstreamOverride
    let images = try OperatorEnvironment(variables: variables).images
    #expect(images.areUpstreamImages == row.areUpstreamImages)
  }

  @Test func `An unrelated DaemonSet does not determine the backend`() throws {
    let unrelated = DaemonSet(
      metadata: ObjectMeta(name: "speaker"),
      spec: .init(
        selector: LabelSelector(),
        template: PodTemplateSpec(metadata: ObjectMeta(), spec: PodSpec())))
    #expect(
      BGPBackend.effective(
        for: WorkloadsTests.metalLB(), environment: try WorkloadsTests.environment(),
        speaker: unrelated) == .native)
  }
}
