import Announcement
import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests that `metallb status` reports installation problems even while the existing Services remain announced.
@Suite struct InstallationProblemTests {
  @Test(arguments: [
    ("registry.example.org:5000/metallb:v1.4.0", "1.4.0"),
    ("metallb:v1.4.0@sha256:0123456789abcdef0123456789abcdef", "1.4.0"),
    ("metallb@sha256:0123456789abcdef0123456789abcdef", "sha256:0123456789ab"),
  ])
  func `The version comes from the component's own container`(image: String, version: String) {
    var pod = PodSpec()
    pod.containers = [
      Container(name: "istio-proxy", image: "proxy:9.9"), Container(name: "speaker", image: image),
    ]
    let speaker = DaemonSet(
      metadata: ObjectMeta(name: "speaker", labels: ["component": "speaker"]),
      spec: .init(
        selector: LabelSelector(), template: PodTemplateSpec(metadata: ObjectMeta(), spec: pod)))
    #expect(InstalledComponents(deployments: [], daemonSets: [speaker]).version == version)
  }

  struct Scenario: CustomTestStringConvertible, Sendable {
    var testDescription: String
    var expectedReason: FindingReason
    var expectedResult = InspectionResult.broken
    /// A value that the problem's message must contain.
    var expectedSubstring: String
    var injectProblem: @Sendable (inout ClusterSnapshot) -> Void

    var report: StatusReport {
      var cluster = ShopCluster { $0.metalLB = ShopCluster.metalLB() }.snapshot
      injectProblem(&cluster)
      let service = ShopCluster().service
      var inventory = ServiceInventory([service], in: cluster)
      inventory.applyEndpoints(
        [service.namespacedName: UsableEndpoints(hasAny: true, nodes: ["worker-1"])], in: cluster)
      return StatusReport(cluster, inventory: inventory)
    }
  }

  private static func kubeProxyPod(on node: String, isReady: Bool = true) -> Pod {
    var pod = ShopCluster.pod("kube-proxy-\(node)", in: "kube-system", on: node, isReady: isReady)
    pod.metadata.ownerReferences = [
      OwnerReference(apiVersion: "apps/v1", kind: "DaemonSet", name: "kube-proxy", uid: "1")
    ]
    return pod
  }

  static let scenarios = [
    Scenario(
      testDescription: "the resource is degraded", expectedReason: .degraded,
      expectedSubstring: "no image"
    ) {
      $0.metalLB = ShopCluster.metalLB(
        ("Degraded", "True", "ImageUnavailable", "no image"),
        ("Stalled", "True", "ImageUnavailable", "no image"))
    },
    Scenario(
      testDescription: "the resource is stalled", expectedReason: .degraded,
      expectedSubstring: "quota"
    ) {
      $0.metalLB = ShopCluster.metalLB(("Stalled", "True", "PodsRejected", "quota"))
    },
    Scenario(
      testDescription: "another controller competes", expectedReason: .platform,
      expectedSubstring: "K3s"
    ) {
      $0.metalLB = ShopCluster.metalLB(("PlatformSupported", "False", "ServiceLBPresent", "K3s"))
    },
    Scenario(
      testDescription: "the cloud is unsupported", expectedReason: .platform,
      expectedResult: .works,
      expectedSubstring: "AWS"
    ) {
      $0.metalLB = ShopCluster.metalLB(("PlatformSupported", "False", "CloudUnsupported", "AWS"))
    },
    Scenario(
      testDescription: "only another project's operator runs", expectedReason: .operatorMissing,
      expectedSubstring: "operator"
    ) {
      var other = ShopCluster.deployment("operator")
      other.metadata = ObjectMeta(
        name: "backup-controller-manager", labels: ["control-plane": "controller-manager"])
      $0.components = InstalledComponents(
        deployments: [other, ShopCluster.deployment("controller")],
        daemonSets: [ShopCluster.speakerDaemonSet(ready: 3, of: 3)])
    },
    Scenario(
      testDescription: "a speaker is missing", expectedReason: .componentNotReady,
      expectedSubstring: "worker-3"
    ) {
      $0.pods?.removeLast()
    },
    Scenario(
      testDescription: "the gossip port is taken", expectedReason: .componentNotReady,
      expectedSubstring: "7946"
    ) {
      var pod = ShopCluster.speaker(on: "worker-3", isReady: false, waiting: "CrashLoopBackOff")
      pod.status?.containerStatuses?[0].lastState = [
        "terminated": ["message": "memberlist cannot listen on port 7946\n"]
      ]
      $0.pods?[2] = pod
    },
    Scenario(
      testDescription: "speakers reject a Secret", expectedReason: .objectRejected,
      expectedSubstring: "long"
    ) {
      $0.configurationStates = .found(
        ["worker-1", "worker-2"].map {
          ShopCluster.invalidConfigurationState(
            on: $0, error: "BGPPeer metallb-system/a: the password is too long")
        })
    },
    Scenario(
      testDescription: "a speaker reports a warning", expectedReason: .likelyMistake,
      expectedResult: .works,
      expectedSubstring: "3784"
    ) {
      let warnings = Condition(
        type: "configReconcilerWarnings", status: "True", lastTransitionTime: ShopCluster.now,
        reason: "LikelyMistakes", message: "BGPPeer metallb-system/a: port 3784 is in use")
      $0.configurationStates = .found([
        ConfigurationState(
          metadata: ObjectMeta(name: "speaker-worker-1"), status: .init(conditions: [warnings]))
      ])
    },
    Scenario(
      testDescription: "the pool is the unedited sample", expectedReason: .documentationAddress,
      expectedResult: .works, expectedSubstring: "192.0.2.0/28"
    ) {
      $0.nodes = ShopCluster { $0.assignNodeAddresses("10.1.0") }.nodes
    },
    Scenario(
      testDescription: "all speakers run out of memory", expectedReason: .componentNotReady,
      expectedSubstring: "OOMKilled"
    ) {
      $0.pods = (1...3).map { ShopCluster.crashedSpeaker(on: "worker-\($0)") }
      $0.layer2Statuses = .found([])
    },
    Scenario(
      testDescription: "a speaker is ready between its crashes",
      expectedReason: .componentRestarted,
      expectedResult: .works, expectedSubstring: "restarted 4 times"
    ) {
      $0.pods?[0] = ShopCluster.crashedSpeaker(on: "worker-1", reason: "Error", isReady: true)
      $0.pods?[1] = ShopCluster.crashedSpeaker(on: "worker-2", secondsAgo: 3600, isReady: true)
      $0.pods?[2] = ShopCluster.crashedSpeaker(on: "worker-3", reason: "Unknown", isReady: true)
    },
    Scenario(
      testDescription: "the owner's speaker is being replaced", expectedReason: .componentUpdating,
      expectedResult: .unclear, expectedSubstring: "worker-2"
    ) {
      $0.pods?[1] = ShopCluster.speaker(on: "worker-2", isReady: false)
      $0.pods?[1].metadata.creationTimestamp = ShopCluster.now
      $0.layer2Statuses = .found([])
    },
    Scenario(
      testDescription: "a node with two components is down", expectedReason: .componentNotReady,
      expectedSubstring: "node worker-3"
    ) {
      let labels = ["app": "metallb", "component": "controller"]
      $0.metalLB = ShopCluster.metalLB(("Degraded", "True", "NodesNotReady", "worker-3"))
      $0.nodes?[2].status?.conditions = []
      $0.pods?[2] = ShopCluster.speaker(on: "worker-3", isReady: false)
      $0.pods?.append(ShopCluster.pod("controller", on: "worker-3", labels: labels, isReady: false))
    },
    Scenario(
      testDescription: "a kube-proxy Pod is not ready", expectedReason: .proxyNotReady,
      expectedSubstring: "worker-2"
    ) {
      $0.kubeProxyPods = (1...3).map { kubeProxyPod(on: "worker-\($0)", isReady: $0 != 2) }
    },
  ]

  @Test(arguments: scenarios) func `Each problem is reported exactly once`(scenario: Scenario) {
    let report = scenario.report
    #expect(report.problems.map(\.reason) == [scenario.expectedReason])
    #expect(report.problems.first?.message.contains(scenario.expectedSubstring) == true)
    #expect(report.result == scenario.expectedResult)
  }

  @Test func `The output for each problem matches the golden file`() throws {
    let sections = Self.scenarios.map {
      "# \($0.testDescription)\n\($0.report.allProblemsText(commands: CommandBuilder()).description)"
    }
    try expectGolden(sections.joined(separator: "\n"), "status-problems.txt")
  }

  @Test func `A speaker that does not respond makes the result inconclusive`() {
    let shop = ShopCluster()
    let survey = ServiceInventory([shop.service], in: shop.snapshot)
    for (queryFailure, result) in [
      (ProbeReport.QueryFailure.timedOut, InspectionResult.unclear), (.busy, .works),
    ] {
      let report = StatusReport(
        shop.snapshot, inventory: survey, queryFailures: ["worker-1": queryFailure])
      #expect(report.result == result)
    }
  }

  @Test(arguments: [false, true])
  func `The explanation of a Service names a broken kube-proxy on an announcing node`(isBGP: Bool) {
    let shop = ShopCluster { if isBGP { $0.configureBGP() } }
    var cluster = shop.snapshot
    cluster.kubeProxyPods = (1...3).map { Self.kubeProxyPod(on: "worker-\($0)", isReady: $0 != 2) }
    let explanation = ServiceExplanation(shop.serviceObjects, in: cluster)
    let check = explanation.checks.first { $0.reason == .proxyNotReady }
    #expect(explanation.result == .unclear)
    #expect(check?.message.contains("worker-2") == true)
  }

  @Test func `An overwritten Service status is reported even without the operator`() {
    var state = ConfigurationState(metadata: ObjectMeta(name: "controller"), status: .init())
    state.status?.extensions = .init()
    state.status?.extensions?.contestedServices = [.init(service: "shop/web", manager: "other")]
    let shop = ShopCluster { $0.configurationStates = [state] }
    let report = StatusReport(shop.snapshot, inventory: nil)
    #expect(report.problems.map(\.reason) == [.statusOverwritten])
    #expect(report.result == .broken)
    #expect(shop.explain().cause?.reason == .statusOverwritten)
  }

  @Test func `Both the reason for a missing announcement and a proxy label are reported`() {
    let shop = ShopCluster {
      $0.layer2Owners = []
      $0.service.spec?.externalTrafficPolicy = "Local"
      $0.service.metadata.labels["service.kubernetes.io/service-proxy-name"] = "other"
    }
    var survey = ServiceInventory([shop.service], in: shop.snapshot)
    survey.applyEndpoints(
      [shop.service.namespacedName: UsableEndpoints(hasAny: true, nodes: [])], in: shop.snapshot)
    let problems = StatusReport(shop.snapshot, inventory: survey).problems
    #expect(problems.map(\.reason) == [.noOwner, .otherProxy])
    #expect(problems.first?.message.contains("nodeName") == true)
  }

  @Test func `The available addresses exclude buggy and quarantined addresses`() {
    let shop = ShopCluster {
      $0.pools = [ShopCluster.pool("gold", ["192.0.2.0/23"]) { $0.avoidBuggyIPs = true }]
      $0.configurationStates = [ExplainCase.quarantineState("192.0.2.9", seconds: 60)]
    }
    let text = StatusReport(
      shop.snapshot, inventory: ServiceInventory([shop.service], in: shop.snapshot)
    )
    .text(.pools, name: nil, namespace: nil, isWide: false)
    #expect(
      text.description.mentions(
        "192.0.2.1-192.0.2.7", "192.0.2.10-192.0.2.254", "192.0.3.1-192.0.3.254"),
      "\(text)")
  }

  @Test(arguments: [false, true])
  func `The exemption of control plane nodes is shown, and does not cover workers`(isExempt: Bool) {
    let shop = ShopCluster {
      $0.exemptsControlPlane = isExempt
      for index in $0.nodes.indices { $0.nodes[index].metadata.labels[NodeLabel.exclusion] = "" }
      $0.nodes[0].metadata.labels[NodeLabel.controlPlane] = ""
    }
    let report = StatusReport(shop.snapshot, inventory: ServiceInventory([], in: shop.snapshot))
    #expect(report.nodes.filter(\.rejections.isEmpty).map(\.name) == (isExempt ? ["worker-1"] : []))
    #expect(report.problems.contains { $0.reason == .noNode } == !isExempt)
    let text = report.text(commands: CommandBuilder()).description
    #expect(text.contains("Control plane nodes announce") == isExempt)
  }

  @Test func `Deliberate restrictions on a node are listed but are not failures`() throws {
    let shop = ShopCluster {
      $0.drainOn = "Cordoned"
      $0.nodes[0].spec = .init()
      $0.nodes[0].spec?.unschedulable = true
      $0.nodes[0].metadata.labels[NodeState.exclusionLabel] = ""
    }
    var report = StatusReport(
      shop.snapshot, inventory: ServiceInventory([shop.service], in: shop.snapshot))
    report.localEndpoints = [
      shop.service.namespacedName: UsableEndpoints(hasAny: true, nodes: ["worker-2"])
    ]
    func reasons(_ node: String) throws -> [String] {
      let explanation = try report.explanation(
        ofNode: node, style: .plain, commands: CommandBuilder())
      #expect(explanation.result == .looksHealthy)
      return (explanation.json["restrictions"]?.arrayValue ?? [])
        .compactMap { $0["reason"]?.stringValue }
    }
    #expect(try reasons("worker-1") == ["Excluded", "Draining", "NoLocalEndpoint"])
    #expect(try reasons("worker-2") == [])
  }

  @Test(
    arguments: [
      (["second"], true), ([ShopCluster.namespace], false),
      ([ShopCluster.namespace, "second"], false), ([], false),
    ] as [(Set<String>, Bool)])
  func `A shared object is reported if it refers only to another namespace`(
    namespaces: Set<String>, isReported: Bool
  ) {
    var cluster = ShopCluster { $0.metalLB = ShopCluster.metalLB() }.snapshot
    cluster.sharedObjectNamespaces = ["ClusterRoleBinding shared": namespaces]
    let problems = StatusReport(cluster, inventory: nil).problems.filter {
      $0.reason == .conflictingInstallation
    }
    #expect(problems.count == (isReported ? 1 : 0))
    #expect(
      problems.allSatisfy { $0.message.mentions("namespace second", "ClusterRoleBinding shared") })
  }
}
