import GoldenFiles
import KubernetesAPI
import OperatorRendering
import Testing

@testable import MetalLBAPI

@Suite struct MetalLBValidationTests {
  /// Returns the paths of the invalid fields.
  private func invalidFields(_ change: (inout MetalLB.Spec) -> Void) throws -> [String] {
    var spec = MetalLB.Spec()
    change(&spec)
    return MetalLBValidation.problems(in: spec, environment: try WorkloadsTests.environment())
      .map(\.field)
  }

  @Test(
    arguments: [
      ("16Mi", ["speakerConfig", "controllerConfig"]),
      ("128m", ["speakerConfig", "controllerConfig"]),
      (24_000_000, ["speakerConfig", "controllerConfig"]), ("24Mi", ["controllerConfig"]),
      ("32Mi", []), ("0", []),
    ] as [(JSONValue, [String])])
  func `Warns about a memory limit below the tested ones`(limit: JSONValue, fields: [String]) {
    var spec = MetalLB.Spec()
    spec.speakerConfig = .init()
    spec.speakerConfig?.resources = ["limits": ["memory": limit]]
    spec.controllerConfig = spec.speakerConfig
    var metalLB = MetalLB(metadata: ObjectMeta(name: MetalLB.singletonName))
    metalLB.spec = spec
    let warnings = MetalLBValidation.warnings(about: metalLB, backend: .native)
    #expect(warnings.map { String($0.message.split(separator: ".")[1]) } == fields)
    #expect(warnings.allSatisfy { $0.reason == .lowMemoryLimit })
  }

  @Test func `Validation messages match the golden file`() throws {
    let affinity: JSONValue = [
      "podAffinity": [
        "preferredDuringSchedulingIgnoredDuringExecution": [
          ["weight": 101], [:],
        ],
        "requiredDuringSchedulingIgnoredDuringExecution": [
          ["labelSelector": ["matchExpressions": [["key": "a", "operator": "Lt"]]]]
        ],
      ]
    ]
    var spec = MetalLB.Spec()
    spec.speakerTolerations = [Toleration(key: "a", effect: "NoSchedule", tolerationSeconds: 5)]
    spec.speakerConfig = .init()
    spec.speakerConfig?.affinity = affinity
    spec.speakerGratuitousARPInterval = "often"
    spec.bgpBackend = "bird"
    spec.frrk8sConfig = .init()
    spec.frrk8sConfig?.alwaysBlock = ["192.0.2.1", "x"]
    var external = MetalLB.Spec()
    external.bgpBackend = "frr-k8s-external"
    let environment = try WorkloadsTests.environment()
    let problems = [spec, external].flatMap {
      MetalLBValidation.problems(in: $0, environment: environment)
    }
    try expectGolden(problems.map { "\($0)\n" }.joined(), "validation-messages.txt")
  }

  @Test func `Accepts an empty object`() throws { #expect(try invalidFields { _ in }.isEmpty) }

  @Test func `tolerationSeconds requires the NoExecute effect`() throws {
    let reportedFields = try invalidFields { spec in
      spec.controllerTolerations = [
        Toleration(key: "a", effect: "NoExecute", tolerationSeconds: 5),
        Toleration(key: "a", effect: "NoSchedule", tolerationSeconds: 0),
        Toleration(key: "a", effect: "NoSchedule", tolerationSeconds: 5),
      ]
      spec.speakerTolerations = [Toleration(key: "b", tolerationSeconds: 1)]
    }
    #expect(
      reportedFields == [
        "spec.controllerTolerations[2].tolerationSeconds",
        "spec.speakerTolerations[0].tolerationSeconds",
      ])
  }

  @Test(arguments: [0, 1, 100, 101, -1]) func `Weights must be from 1 to 100`(weight: Int) throws {
    let term: JSONValue = ["weight": .integer(Int64(weight))]
    for kind in ["nodeAffinity", "podAffinity", "podAntiAffinity"] {
      let reportedFields = try invalidFields { spec in
        spec.speakerConfig = .init()
        spec.speakerConfig?.affinity = .object([
          kind: ["preferredDuringSchedulingIgnoredDuringExecution": [term]]
        ])
      }
      let field =
        "spec.speakerConfig.affinity.\(kind).preferredDuringSchedulingIgnoredDuringExecution[0].weight"
      #expect(reportedFields == (1...100 ~= weight ? [] : [field]))
    }
  }

  @Test func `Affinity errors that the API server would reject are reported`() throws {
    func expression(_ text: String) -> JSONValue {
      ["matchExpressions": [["key": "a", "operator": .string(text)]]]
    }
    let required = "requiredDuringSchedulingIgnoredDuringExecution"
    let reportedFields = try invalidFields { spec in
      spec.controllerConfig = .init()
      spec.controllerConfig?.affinity = .object([
        "nodeAffinity": .object([
          required: ["nodeSelectorTerms": [expression("Gt"), expression("in")]]
        ]),
        "podAntiAffinity": .object([
          required: [
            ["topologyKey": "zone", "labelSelector": expression("Exists")],
            ["topologyKey": "", "namespaceSelector": expression("Lt")],
          ]
        ]),
      ])
    }
    let field = "spec.controllerConfig.affinity"
    let second = "\(field).podAntiAffinity.\(required)[1]"
    #expect(
      reportedFields == [
        "\(field).nodeAffinity.\(required).nodeSelectorTerms[1].matchExpressions[0].operator",
        "\(second).topologyKey",
        "\(second).namespaceSelector.matchExpressions[0].operator",
      ])
  }

  @Test func `Only known backend names are accepted`() throws {
    #expect(try invalidFields { $0.bgpBackend = "bird" } == ["spec.bgpBackend"])
    for name in ["", "native", "frr", "frr-k8s"] {
      #expect(try invalidFields { $0.bgpBackend = name }.isEmpty)
    }
  }

  @Test func `An external frr-k8s needs a namespace`() throws {
    #expect(try invalidFields { $0.bgpBackend = "frr-k8s-external" }.count == 1)
    #expect(
      try invalidFields { spec in
        spec.bgpBackend = "frr-k8s-external"
        spec.frrk8sConfig = .init()
        spec.frrk8sConfig?.namespace = "frr-k8s-system"
      }.isEmpty)
    var environment = try WorkloadsTests.environment()
    environment.externalFRRK8sNamespace = "frr-k8s-system"
    var spec = MetalLB.Spec()
    spec.bgpBackend = "frr-k8s-external"
    #expect(MetalLBValidation.problems(in: spec, environment: environment).isEmpty)
  }

  @Test func `alwaysBlock entries must be CIDRs`() throws {
    let reportedFields = try invalidFields { spec in
      spec.frrk8sConfig = .init()
      spec.frrk8sConfig?.alwaysBlock = [" 192.0.2.0/24 ", "2001:db8::/32", "192.0.2.1", "x"]
    }
    #expect(
      reportedFields == ["spec.frrk8sConfig.alwaysBlock[2]", "spec.frrk8sConfig.alwaysBlock[3]"])
  }
}
