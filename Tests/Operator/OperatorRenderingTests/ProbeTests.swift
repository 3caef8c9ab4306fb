import KubernetesAPI
import OperatorRendering
import Testing

/// Tests the kubelet probes of all rendered workloads.
@Suite struct ProbeTests {
  /// Returns the containers of all workloads, each with a descriptive name.
  static func containers(_ platform: Platform) throws -> [(name: String, container: Container)] {
    let image = try ImageReference(OperatorManifest.defaultImage)
    var objects = try OperatorManifest(platform: platform, image: image).objects()
    for backend in BGPBackend.allCases {
      var input = try WorkloadsTests.input(platform)
      input.backend = backend
      objects += try Workloads.render(input)
    }
    var containers: [(name: String, container: Container)] = []
    for object in objects {
      let template = try object.value[path: ["spec", "template"]]?.decode(PodTemplateSpec.self)
      for container in template?.spec.containers ?? [] {
        containers.append(("\(object) \(container.name)", container))
      }
    }
    return containers
  }

  @Test(arguments: Platform.allCases)
  func `A busy process is not mistaken for a dead one`(platform: Platform) throws {
    var count = 0
    for (name, container) in try Self.containers(platform) {
      let probes = [
        (container.livenessProbe, 60), (container.readinessProbe, 30), (container.startupProbe, 60),
      ]
      for case (let probe?, let timeout) in probes {
        count += 1
        #expect((probe.timeoutSeconds ?? 1) >= 10, "\(name)")
        #expect(
          (probe.failureThreshold ?? 3) * (probe.periodSeconds ?? 10) >= timeout, "\(name)")
      }
    }
    #expect(count > 20)
  }

  @Test(arguments: Platform.allCases)
  func `A speaker is probed early, and then at most ten times a minute`(platform: Platform) throws {
    let speakers = try Self.containers(platform).map(\.container).filter { $0.name == "speaker" }
    #expect(speakers.count == BGPBackend.allCases.count)
    for speaker in speakers {
      let periods = [speaker.livenessProbe, speaker.readinessProbe].map { $0?.periodSeconds ?? 10 }
      #expect(periods.map { 60 / $0 }.reduce(0, +) <= 10)
      #expect(speaker.readinessProbe?.initialDelaySeconds == nil)
      #expect(speaker.startupProbe?.periodSeconds == 1)
      // A speaker can be unready for a long time, and must not be restarted for that.
      #expect(speaker.startupProbe?.httpGet?.path == "/healthz")
    }
  }

  /// FRR's sidecars have neither a liveness probe nor a CPU request, because they are idle most of the time.
  @Test(arguments: Platform.allCases)
  func `Every container with a liveness probe requests CPU and memory`(platform: Platform) throws {
    for (name, container) in try Self.containers(platform) where container.livenessProbe != nil {
      let request = container.resources?[path: ["requests", "cpu"]]?.stringValue
      let nanos = request.flatMap { Quantity($0) }?.nanos ?? 0
      #expect(nanos >= 50_000_000, "\(name)")
      #expect(container.resources?[path: ["requests", "memory"]] != nil, "\(name)")
    }
  }
}
