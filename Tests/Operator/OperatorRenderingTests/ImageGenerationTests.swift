import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

/// Checks that the operator adapts its output to the configured images. The flags of each upstream release come from
/// that release's manifests.
@Suite struct ImageGenerationTests {
  struct Row: CustomTestStringConvertible {
    var image: String
    /// The expected flags of the controller and of the speaker, in that order.
    var expectedArguments: [[String]]
    var expectedProbeTarget: String
    var expectedScheme = "http"
    var testDescription: String { image }
  }

  static let currentArguments = [
    ["--port=9120", "--health-probe-port=17472", "--log-level=info", "--webhook-mode=disabled"],
    ["--port=9120", "--health-probe-port=17472", "--log-level=info"],
  ]

  @Test(arguments: [
    Row(
      image: "quay.io/metallb/COMPONENT:v0.12.1",
      expectedArguments: Array(
        repeating: ["--port=9120", "--config=config", "--log-level=info"], count: 2),
      expectedProbeTarget: "9120/metrics"),
    Row(
      image: "registry.local:5000/metallb/COMPONENT:v0.15.3",
      expectedArguments: [
        ["--port=9120", "--log-level=info", "--webhook-mode=disabled"],
        ["--port=9120", "--log-level=info"],
      ], expectedProbeTarget: "9120/metrics"),
    Row(
      image: "example.org/metallb/COMPONENT:v0.16.0",
      expectedArguments: currentArguments.map { $0.filter { !$0.hasPrefix("--health") } },
      expectedProbeTarget: "9120",
      expectedScheme: "https"),
    Row(
      image: "quay.io/metallb/COMPONENT:v0.16.1", expectedArguments: currentArguments,
      expectedProbeTarget: "17472/healthz",
      expectedScheme: "https"),
    Row(
      image: "quay.io/metallb/COMPONENT:main", expectedArguments: currentArguments,
      expectedProbeTarget: "17472/healthz",
      expectedScheme: "https"),
    // Our image always gets the current flags, regardless of its tag.
    Row(
      image: "registry.local/metallb:v0.9.0", expectedArguments: currentArguments,
      expectedProbeTarget: "17472/healthz",
      expectedScheme: "https"),
  ])
  func `Pods get the flags and probes that their image supports`(row: Row) throws {
    func reference(_ component: String) -> String {
      row.image.replacing("COMPONENT", with: component)
    }
    let environment = try OperatorEnvironment(
      variables: [
        "OPERATOR_NAMESPACE": "metallb-system", "CONTROLLER_IMAGE": reference("controller"),
        "SPEAKER_IMAGE": reference("speaker"), "DEPLOY_SERVICEMONITORS": "true",
      ])
    let objects = try Workloads.render(
      RenderingInput(
        metalLB: MetalLB(metadata: ObjectMeta(name: "metallb", namespace: "metallb-system")),
        environment: environment, platform: .kubernetes))
    for (index, component) in ["controller", "speaker"].enumerated() {
      let workload = try #require(
        objects.first {
          $0.name.name == component && $0.value[path: ["spec", "template"]] != nil
        })
      let container = workload.value[path: ["spec", "template", "spec", "containers"]]?[0]
      #expect(container?["args"] == .strings(row.expectedArguments[index]))
      let probe = container?["livenessProbe"].flatMap { $0["httpGet"] ?? $0["tcpSocket"] }
      let port = probe?["port"]?.integerValue ?? 0
      #expect("\(port)\(probe?["path"]?.stringValue ?? "")" == row.expectedProbeTarget)
      let monitor = objects.first { $0.name.name == "\(component)-monitor" }
      let endpoint = monitor?.value[path: ["spec", "endpoints"]]?[0]
      #expect(endpoint?["scheme"] == .string(row.expectedScheme))
      #expect((endpoint?["tlsConfig"] != nil) == (row.expectedScheme == "https"))
    }
  }
}
