import FailoverForecasting
import KubernetesAPI
import MetalLBAPI
import Testing

/// The cluster tests compare these forecasts with what a client measures.
@Suite struct FailoverModelTests {
  private static let kubeProxy = FailoverReport(
    dataPlane: .kubeProxyNftables, bypass: .active, detectionSeconds: 4)
  private static let ovn = FailoverReport(
    dataPlane: .ovnSharedGateway, bypass: .noKubeProxy, detectionSeconds: 4)

  private func model(_ reports: [FailoverReport?], marking: PodMarking? = nil) -> FailoverModel {
    let states = zip("abcde", reports).map { node, report in
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-\(node)"), status: .init())
      state.status?.extensions = .init()
      state.status?.extensions?.failover = report
      return state
    }
    var model = FailoverModel(states: states)
    model.marking = marking
    return model
  }

  private func model(_ report: FailoverReport, count: Int = 3, marking: PodMarking? = nil)
    -> FailoverModel
  {
    model(Array(repeating: report, count: count), marking: marking)
  }

  private func texts(_ model: FailoverModel, hasBGP: Bool = false) -> [String] {
    model.summary(hasLayer2: !hasBGP, hasBGP: hasBGP).map(\.forecast.text)
  }

  private func pod(owner: String = "ReplicaSet", volume: JSONValue = ["projected": [:]]) throws
    -> Pod
  {
    var volume = volume
    volume["name"] = "data"
    let reference: JSONValue = [
      "apiVersion": "apps/v1", "kind": .string(owner), "name": "web", "uid": "1",
      "controller": true,
    ]
    let pod: JSONValue = [
      "metadata": ["name": "web-1", "ownerReferences": [reference]], "spec": ["volumes": [volume]],
    ]
    return try pod.decode(Pod.self)
  }

  @Test func `With kube-proxy, only traffic inside the cluster waits for Kubernetes`() {
    #expect(
      texts(model(Self.kubeProxy)) == [
        "up to 5 s, because the speakers need 4 s to detect a crash; to shorten it, set spec.extensions.failover.detection to Fast",
        "up to 60 s, because cluster IPs keep a failed Pod until Kubernetes notices; to shorten it, set spec.extensions.failover.failedNodePods to MarkNotReady",
      ])
    let marking = model(Self.kubeProxy, marking: .allServices).summary(
      hasLayer2: true, hasBGP: false)
    #expect(marking.map(\.forecast.seconds) == [5, 8])
  }

  @Test(arguments: PodMarking.Obstacle.allCases)
  func `Without the bypass, the time depends on whether Pods are marked`(
    obstacle: PodMarking.Obstacle
  ) {
    #expect(texts(model(Self.ovn, marking: .automatic))[0].hasPrefix("up to 7 s"))
    var inactive = model(Self.ovn)
    #expect(
      texts(inactive)[0].hasPrefix("up to 60 s") && texts(inactive)[0].hasSuffix("to MarkNotReady"))
    inactive.markingObstacle = obstacle
    #expect(
      texts(inactive)[0]
        == "up to 60 s, because \(obstacle.cause); to shorten it, \(obstacle.remedy)")
    var alone = model(Self.ovn, marking: .automatic)
    alone.hasSecondController = false
    #expect(texts(alone)[0].hasPrefix("up to 60 s, because only one controller"))
  }

  @Test(
    arguments: [
      (.disabled, 4, 3, "remove spec.extensions.failover.connections"),
      (.permissionDenied, 4, 3, "permit the speakers to have NET_ADMIN"),
      (.noKernelProbes, 9, 3, "use the default failure detection and gossip settings"),
      ("KernelUnsupported", 4, 3, "set spec.extensions.failover.failedNodePods to MarkNotReady"),
      (
        .noKubeProxy, 4, 2,
        "run a speaker on a third node, and set spec.extensions.failover.failedNodePods to MarkNotReady"
      ),
    ] as [(FailoverReport.BypassState, Int, Int, String)])
  func `One inactive bypass limits the cluster, and has its own remedy`(
    bypass: FailoverReport.BypassState, seconds: Int, count: Int, remedy: String
  ) {
    let odd = FailoverReport(
      dataPlane: .kubeProxyIPTables, bypass: bypass, detectionSeconds: seconds)
    let model = model([odd] + Array(repeating: Self.kubeProxy, count: count - 1))
    let forecast = model.summary(hasLayer2: true, hasBGP: false)[0].forecast
    #expect(forecast.seconds == 60 && forecast.limit == .endpoints && forecast.remedy == remedy)
    #expect(model.backends(.init(), on: ["b"]).seconds == seconds + 1)
  }

  @Test func `A Service's own properties can prolong the outage`() throws {
    func seconds(
      _ report: FailoverReport, _ marking: PodMarking?,
      _ edit: (inout FailoverModel.Backends) throws -> Void
    ) throws -> Int? {
      var service = FailoverModel.Backends()
      service.pods = [try pod()]
      try edit(&service)
      return model(report, marking: marking).backends(service, on: ["a", "b", "c"]).seconds
    }
    #expect(try seconds(Self.kubeProxy, nil) { $0.allowsBypass = false } == 60)
    #expect(try seconds(Self.kubeProxy, .allServices) { $0.allowsBypass = false } == 7)
    #expect(try seconds(Self.kubeProxy, nil) { $0.onlyControlPlaneNode = "a" } == 5)
    #expect(try seconds(Self.ovn, .automatic) { $0.onlyControlPlaneNode = "a" } == nil)
    #expect(try seconds(Self.ovn, .automatic) { $0.hasDatagramPort = true } == 15)
    #expect(try seconds(Self.ovn, .allServices) { $0.hasDatagramPort = true } == 7)
    #expect(
      try seconds(Self.ovn, .allServices) { $0.pods += [try pod(owner: "StatefulSet")] } == 60)
    for source in ["persistentVolumeClaim", "hostPath", "ephemeral", "nfs", "csi"] {
      let stateful = try pod(volume: .object([source: [:]]))
      #expect(try seconds(Self.ovn, .automatic) { $0.pods += [stateful] } == 60)
      #expect(try seconds(Self.ovn, .allServices) { $0.pods += [stateful] } == 7)
    }
    for source in ["configMap", "secret", "emptyDir", "projected", "downwardAPI", "image"] {
      #expect(
        try seconds(Self.ovn, .automatic) { $0.pods += [try pod(volume: .object([source: [:]]))] }
          == 7)
    }
  }

  @Test(
    arguments: [
      (
        90, nil,
        "up to 91 s, because peer router has no BFD; to shorten it, set spec.bfdProfile in the BGPPeer"
      ),
      (90, .down, "up to 91 s, because BFD is down for peer router"),
      (nil, nil, "minutes or longer, because peer router has no BFD and no hold timer"),
      (6, .up, "up to 7 s, because peer router detects a crash with BFD"),
      (1, .up, "up to 5 s, because the speakers need 4 s"), (9_000_000_000, nil, "up to 86401 s"),
    ] as [(Int?, BGPSessionState.BFDStatus?, String)])
  func `With BGP, the slowest router counts`(
    seconds: Int?, bfd: BGPSessionState.BFDStatus?, text: String
  ) {
    var report = Self.kubeProxy
    report.routers = [
      .init(peer: "quick", detectionSeconds: 1, bfd: .up),
      .init(peer: "router", detectionSeconds: seconds, bfd: bfd),
    ]
    let model = model([Self.kubeProxy, report])
    #expect(texts(model, hasBGP: true)[0].hasPrefix(text))
    #expect(model.bgp(["b": ["quick"]]).seconds == 2)
  }

  @Test func `Nothing is promised without evidence`() {
    let unknown = "unknown, because the speaker on b has not reported its state"
    #expect(texts(model([Self.kubeProxy, nil, Self.kubeProxy])) == [unknown])
    #expect(
      texts(model(Self.kubeProxy), hasBGP: true)[0]
        == "unknown, because no BGP session has been established")
    #expect(
      texts(model(Self.kubeProxy, count: 1)).map { $0.hasPrefix("minutes or longer") } == [true])
    #expect(texts(model([])).isEmpty)
  }
}
