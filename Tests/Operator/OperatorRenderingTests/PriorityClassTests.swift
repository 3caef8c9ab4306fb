import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

/// Tests the priority classes and CPU requests that protect MetalLB's Pods on a busy node.
@Suite struct PriorityClassTests {
  /// The priority class of a workload's Pods, and the CPU requests of its containers.
  struct PrioritySettings: Sendable, Hashable {
    var priorityClass: String?
    var requests: [String: String]

    init(_ priorityClass: String?, _ requests: [String: String]) {
      self.priorityClass = priorityClass
      self.requests = requests
    }
  }

  private static func prioritySettings(
    _ input: RenderingInput, _ kind: String, _ name: String
  ) throws -> PrioritySettings {
    let spec = try WorkloadsTests.object(input, kind, name)[path: ["spec", "template", "spec"]]
    let requests = (spec?["containers"]?.arrayValue ?? []).compactMap { container in
      container[path: ["resources", "requests", "cpu"]]?.stringValue.map {
        (container["name"]?.stringValue ?? "", $0)
      }
    }
    return PrioritySettings(
      spec?["priorityClassName"]?.stringValue, Dictionary(uniqueKeysWithValues: requests))
  }

  @Test func `Speakers and the controller get a critical class and a CPU request`() throws {
    let input = try WorkloadsTests.input()
    let speaker = try Self.prioritySettings(input, "DaemonSet", "speaker")
    #expect(speaker == .init("system-node-critical", ["speaker": "100m"]))
    let controller = try Self.prioritySettings(input, "Deployment", "controller")
    #expect(controller == .init("system-cluster-critical", ["controller": "100m"]))
  }

  @Test func `FRR gets a critical class and a CPU request with either FRR backend`() throws {
    var input = try WorkloadsTests.input()
    input.backend = .frr
    let speaker = try Self.prioritySettings(input, "DaemonSet", "speaker")
    #expect(speaker == .init("system-node-critical", ["speaker": "100m", "frr": "100m"]))
    input.backend = .frrK8s
    let frrK8s = try Self.prioritySettings(input, "DaemonSet", "frr-k8s")
    #expect(frrK8s == .init("system-node-critical", ["controller": "100m", "frr": "100m"]))
    let cleaner = try Self.prioritySettings(input, "Deployment", "statuscleaner")
    #expect(cleaner == .init("system-cluster-critical", ["frr-k8s-statuscleaner": "100m"]))
  }

  struct OverrideCase: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var priorityClass: String?
    var resources: JSONValue?
    var expected: PrioritySettings
  }

  /// A CPU request without a built-in priority class could leave a speaker pending on a full node.
  @Test(arguments: [
    OverrideCase(
      testDescription: "another class", priorityClass: "edge", expected: .init("edge", [:])),
    OverrideCase(testDescription: "no class", priorityClass: "", expected: .init(nil, [:])),
    OverrideCase(
      testDescription: "the default class", priorityClass: "system-node-critical",
      expected: .init("system-node-critical", ["speaker": "100m"])),
    OverrideCase(
      testDescription: "resources", resources: ["requests": ["cpu": "1"]],
      expected: .init("system-node-critical", ["speaker": "1"])),
    OverrideCase(
      testDescription: "no resources", resources: [:], expected: .init("system-node-critical", [:])),
  ])
  func `Settings in the MetalLB object override the defaults`(testCase: OverrideCase) throws {
    let input = try WorkloadsTests.input { spec in
      var configuration = MetalLB.ComponentConfig()
      configuration.priorityClassName = testCase.priorityClass
      configuration.resources = testCase.resources
      spec.speakerConfig = configuration
    }
    #expect(try Self.prioritySettings(input, "DaemonSet", "speaker") == testCase.expected)
  }

  @Test func `A rejected class is omitted with its request, and the reason is recorded`() throws {
    var input = try WorkloadsTests.input()
    for admission in [PriorityAdmission.classRejected("insufficient quota"), .unknown] {
      input.priorityAdmissions = ["speaker": admission, "controller": admission]
      for (kind, name) in [("DaemonSet", "speaker"), ("Deployment", "controller")] {
        #expect(try Self.prioritySettings(input, kind, name) == .init(nil, [:]))
        let annotations = try WorkloadsTests.object(input, kind, name)[
          path: ["metadata", "annotations"]]
        #expect(
          annotations?[PriorityAdmission.classRejectionAnnotation]
            == (admission == .unknown ? nil : "insufficient quota"))
      }
    }
  }

  @Test(arguments: [
    PriorityAdmission.admitted, .requestRejected("minimum cpu"), .classRejected("exceeded quota"),
    .unknown,
  ])
  func `The admission result can be read from the workload`(admission: PriorityAdmission) throws {
    var input = try WorkloadsTests.input()
    input.backend = .frrK8s
    let workloads = [
      "speaker": "DaemonSet", "frr-k8s": "DaemonSet", "controller": "Deployment",
      "statuscleaner": "Deployment",
    ]
    input.priorityAdmissions = workloads.mapValues { _ in admission }
    for (name, kind) in workloads {
      let object = try WorkloadsTests.object(input, kind, name)
      let stored = PriorityAdmission(
        annotations: try object["metadata"]?.decode(ObjectMeta.self).annotations ?? [:],
        template: try object[path: ["spec", "template"]]?.decode(PodTemplateSpec.self))
      #expect(stored == admission, "\(name)")
    }
  }
}
