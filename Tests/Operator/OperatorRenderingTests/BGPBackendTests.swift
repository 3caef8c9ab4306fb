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

  @Test(
    arguments: ["metallb:1", "speaker:v0.12.1", "origin-metallb:4.20"], [nil, "false", "true"])
  func `Only UPSTREAM_IMAGES declares that images are upstream's`(image: String, value: String?)
    throws
  {
    var variables = ["OPERATOR_NAMESPACE": "a", "SPEAKER_IMAGE": image]
    variables["CONTROLLER_IMAGE"] = image.replacing("speaker", with: "controller")
    variables["UPSTREAM_IMAGES"] = value
    let images = try OperatorEnvironment(variables: variables).images
    #expect(images.areUpstreamImages == (value == "true"))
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
