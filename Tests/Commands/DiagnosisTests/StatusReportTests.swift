import Announcement
import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

@Suite struct StatusReportTests {
  private func report(
    _ cluster: ShopCluster, _ services: [Service]? = nil
  ) -> StatusReport {
    let snapshot = cluster.snapshot
    return StatusReport(
      snapshot, inventory: ServiceInventory(services ?? [cluster.service], in: snapshot))
  }

  @Test func `A healthy installation is summarized in a few tables`() throws {
    let report = report(ShopCluster())
    #expect(report.result == .works)
    try expectGolden(report.text(commands: CommandBuilder()).description, "status.txt")
  }

  @Test(arguments: [false, true])
  func `An address of two Services is reported unless they share it`(isShared: Bool) {
    let services = [80, 81].map { port in
      var service = ShopCluster.service("web\(port)", ["192.0.2.8"])
      service.spec?.ports = [Service.Port(port: port)]
      service.metadata.annotations["metallb.io/allow-shared-ip"] = isShared ? "key" : nil
      return service
    }
    let duplicates = report(ShopCluster(), services).problems.filter {
      $0.reason == .duplicateAddress
    }
    #expect(duplicates.map(\.subject.description) == (isShared ? [] : ["192.0.2.8"]))
  }

  @Test(arguments: StatusView.allCases)
  func `Each view matches its golden file`(view: StatusView) throws {
    let text = try report(ShopCluster()).page(
      view, name: nil, namespace: nil, isWide: false, commands: CommandBuilder()
    ).description
    try expectGolden(text, "status-\(view.rawValue).txt")
  }

  @Test func `The explanations of a pool and a node match their golden files`() throws {
    let report = report(ShopCluster())
    try expectGolden(
      report.explanation(ofPool: "gold", style: .plain, commands: CommandBuilder()).text
        .description,
      "explain-pool.txt")
    try expectGolden(
      report.explanation(ofNode: "worker-2", style: .plain, commands: CommandBuilder()).text
        .description,
      "explain-node.txt")
  }

  @Test func `A NetworkUnavailable node is ineligible in both status and explain`() throws {
    var cluster = ShopCluster()
    cluster.nodes[0].status?.conditions?.append(
      NodeCondition(type: "NetworkUnavailable", status: "True"))
    let report = report(cluster)
    #expect(report.nodes.map(\.excludedBy) == ["NetworkUnavailable", nil, nil])
    let explanation = try report.explanation(
      ofNode: "worker-1", style: .plain, commands: CommandBuilder())
    #expect(explanation.result == .broken)
    #expect(
      explanation.text.description.contains(NodeRejection.networkUnavailable.descriptor.message))
  }

  @Test func `JSON output contains the table rows under stable keys`() throws {
    let report = report(ShopCluster())
    let json = report.json(nil)
    #expect(
      json["components"]?[1] == ["name": "speaker", "ready": 3, "desired": 3, "version": "1.4.0"])
    #expect(
      json["pools"] == [
        [
          "name": "gold", "addresses": ["192.0.2.0/28"], "assigned": 1, "available": 15,
          "protocols": ["layer2"],
        ]
      ])
    #expect(
      json["nodes"]?[1] == [
        "name": "worker-2", "speaker": "ready", "addresses": 1, "interfaces": [], "sessions": 0,
        "establishedSessions": 0,
      ])
    #expect(
      report.json(.services) == [
        [
          "namespace": "shop", "name": "web", "addresses": ["192.0.2.8"], "owners": ["worker-2"],
          "state": "announced", "pool": "gold", "since": "2027-01-12T08:00:00Z",
        ]
      ])
    try expectGolden(
      report.text(.services, name: nil, namespace: nil, isWide: true).description,
      "status-services-wide.txt")
  }

  /// Returns the report for the default cluster with the given workloads.
  private func report(
    deployments: [String] = [], daemonSets: [DaemonSet]? = [],
    _ change: (inout ClusterSnapshot) -> Void = { _ in }
  ) -> StatusReport {
    var cluster = ShopCluster().snapshot
    cluster.components = InstalledComponents(
      deployments: deployments.map { ShopCluster.deployment($0) }, daemonSets: daemonSets)
    change(&cluster)
    return StatusReport(cluster, inventory: ServiceInventory([], in: cluster))
  }

  @Test func `Other operators and controllers in the namespace are not components`() {
    let generic = ["control-plane": "controller-manager"]
    let deployments = [
      ("metallb-operator-controller-manager", generic), ("backup-controller-manager", generic),
      ("ingress-controller", ["app.kubernetes.io/component": "controller"]),
      (
        "lb-controller",
        ["app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": "controller"]
      ),
    ].map { name, labels in
      var deployment = ShopCluster.deployment(name)
      deployment.metadata.labels = labels
      return deployment
    }
    let parts = InstalledComponents(deployments: deployments, daemonSets: []).all
    #expect(parts.map(\.objectName) == ["metallb-operator-controller-manager", "lb-controller"])
  }

  @Test func `An operator without a MetalLB object is an incomplete installation`() {
    let report = report(deployments: ["operator"])
    #expect(report.result == .broken)
    let problem = report.problems.first
    #expect(problem?.reason == .componentNotReady)
    #expect(problem?.message.mentions("controller", "speaker", "MetalLB") == true)
    // An empty resource would not restore the user's settings.
    #expect(problem?.advice.fixes == [])
    #expect(
      problem?.advice.map(\.command) == [
        #"echo '{"apiVersion":"metallb.io/v1beta1","kind":"MetalLB","metadata":{"name":"metallb","namespace":"metallb-system"}}' | kubectl apply -f -"#
      ])
  }

  @Test
  func `With a MetalLB object, the next step for missing components is to describe that object`() {
    let report = report(deployments: ["operator", "controller"]) {
      $0.metalLB = MetalLB(metadata: ObjectMeta(name: "metallb", namespace: "metallb-system"))
    }
    #expect(report.problems.first?.reason == .componentNotReady)
    #expect(report.problems.first?.message.contains("speaker") == true)
    #expect(report.problems.first?.message.contains("controller") == false)
    #expect(
      report.problems.first?.advice.map(\.command) == [
        "kubectl -n metallb-system describe metallb metallb"
      ])
  }

  @Test func `A component with zero desired Pods is reported as not running`() {
    let report = report(
      deployments: ["controller"], daemonSets: [ShopCluster.speakerDaemonSet(ready: 0, of: 0)])
    #expect(report.result == .broken)
    #expect(report.problems.first?.reason == .componentNotReady)
    #expect(
      report.problems.first?.advice.last?.command
        == "kubectl -n metallb-system edit daemonset speaker")
  }

  @Test func `A missing installation is reported, and another namespace is suggested`() {
    let empty = { (cluster: inout ClusterSnapshot) in cluster.sources = ConfigurationSources() }
    let absent = report(empty)
    #expect(absent.result == .broken)
    #expect(absent.problems.map(\.reason) == [.notInstalled])
    #expect(
      absent.text(commands: CommandBuilder()).description.hasPrefix(
        "\(absent.problems.first?.message ?? "")\n")
    )
    let elsewhere = report {
      empty(&$0)
      $0.location.otherNamespaces = ["lab"]
    }
    #expect(elsewhere.problems.map(\.reason) == [.notInstalled])
    #expect(elsewhere.problems.first?.message.mentions("metallb-system", "lab") == true)
    #expect(
      elsewhere.problems.first?.advice.map(\.command) == [
        "kubectl metallb status --metallb-namespace lab"
      ])
  }

  @Test func `Unreadable workloads are not reported as missing`() {
    let report = report(deployments: ["controller"], daemonSets: nil)
    #expect(report.problems.isEmpty, "\(report.problems)")
    #expect(report.result == .unclear)
  }

  @Test func `A Service's state is unknown if its announcing nodes cannot be read`() {
    var cluster = ShopCluster().snapshot
    cluster.unreadableKinds = [IPAddressPool.resource, ServiceL2Status.resource]
    cluster.sources = ConfigurationSources()
    (cluster.nodes, cluster.pods, cluster.components) = (nil, nil, nil)
    cluster.layer2Statuses = .forbidden
    let service = ShopCluster().service
    var survey = ServiceInventory([service], in: cluster)
    survey.isPartial = true
    #expect(survey.rows.map(\.state) == [.unknown])
    #expect(survey.rows.map { $0.addresses.map(\.description) } == [["192.0.2.8"]])
    let report = StatusReport(cluster, inventory: survey)
    #expect(report.result == .unclear)
    #expect(report.problems.isEmpty)
    let complete = self.report(ShopCluster()).allProblemsText(commands: CommandBuilder())
      .description
    #expect(report.allProblemsText(commands: CommandBuilder()).description != complete)
  }

  @Test func `No conclusions are drawn from unreadable advertisements and namespaces`() {
    let shop = ShopCluster {
      $0.l2Advertisements = []
      $0.pools = [
        ShopCluster.pool("gold", ["192.0.2.0/28"]) {
          $0.serviceAllocation = .init()
          $0.serviceAllocation?.namespaceSelectors = [LabelSelector(matchLabels: ["team": "shop"])]
        }
      ]
    }
    var cluster = shop.snapshot
    cluster.unreadableKinds = [L2Advertisement.resource, Namespace.resource]
    let explanation = ServiceExplanation(shop.serviceObjects, in: cluster, probeReport: .none)
    #expect(
      explanation.checks.allSatisfy { $0.state != .failed }, "\(explanation.text().description)")
    let waiting = ServiceObjects(service: ShopCluster.service("second", []))
    let address = ServiceExplanation(waiting, in: cluster, probeReport: .none).checks
      .first { $0.label == "address" }
    #expect(address?.state == .unknown)
    let report = StatusReport(cluster, inventory: ServiceInventory([waiting.service], in: cluster))
    #expect(report.problems.isEmpty, "\(report.problems)")
    #expect(report.result == .unclear)
  }

  @Test func `A pending Service is attributed to a quarantined address, not to the controller`() {
    let shop = ShopCluster {
      $0.pools = [ShopCluster.pool("gold", ["192.0.2.8-192.0.2.9"])]
      $0.configurationStates = [ExplainCase.quarantineState("192.0.2.9", seconds: 480)]
    }
    let report = report(shop, [shop.service, ShopCluster.service("second", [])])
    #expect(report.problems.map(\.reason) == [.quarantined])
    #expect(
      report.problems.first?.message.mentions(
        "shop/second", "192.0.2.9", "gold", "02:00:5e:10:00:01", "8m") == true)
  }

  @Test func `Tables are wrapped for terminals but not for pipes`() {
    let terminal = TerminalStyle(isTerminal: true, hasColor: false, width: 80)
    var table = TextTable(header: ["NODE", "LAST ERROR"])
    let words = String(repeating: "word ", count: 30)
    table.add(["worker-1", words + "end"], below: "  fix: x")
    #expect(table.text(.plain).description.split(separator: "\n").map(\.count).max() ?? 0 > 80)
    let lines = table.text(terminal).description.split(separator: "\n")
    #expect(lines.allSatisfy { $0.count <= 80 })
    #expect(lines[2].hasPrefix("          word word"))
    #expect(lines.last == "  fix: x")
    // If the last column does not fit, it is shown below the row.
    var wide = TextTable(header: [String(repeating: "N", count: 60), "LAST ERROR"])
    wide.add(["worker-1", words + "end"])
    let below = wide.text(terminal).description.split(separator: "\n")
    #expect(below[1] == "worker-1")
    #expect(below[2].hasPrefix("  word word") && below.allSatisfy { $0.count <= 80 })
  }

  @Test func `Missing strict ARP is reported regardless of the operator's earlier result`() {
    let report = report(
      deployments: ["operator", "controller"],
      daemonSets: [ShopCluster.speakerDaemonSet(ready: 3, of: 3)]
    ) {
      $0.isStrictARPMissing = true
      $0.metalLB = MetalLB(metadata: ObjectMeta(name: "metallb", namespace: "metallb-system"))
      $0.metalLB?.status = .init()
      $0.metalLB?.status?.conditions = [
        Condition(
          type: "PlatformSupported", status: "True", lastTransitionTime: ShopCluster.now,
          reason: "Supported", message: "")
      ]
    }
    #expect(report.problems.map(\.reason) == [.strictARPMissing])
    #expect(report.problems.first?.advice.first?.command?.contains("kube-proxy") == true)
  }

  @Test func `The nodes view reports speakers that do not see each other`() throws {
    let unseen = [
      "worker-1": ["cp-1", "worker-3"], "worker-2": ["cp-1", "worker-3"], "worker-3": [],
    ]
    let responses = unseen.mapValues { names in
      var response = SpeakerResponse(id: "1")
      response.state = .init(outcome: nil, reason: nil, links: [], members: 3 - names.count)
      response.state?.missingNodes = names
      return response
    }
    let cluster = ShopCluster().snapshot
    let survey = ServiceInventory([ShopCluster().service], in: cluster)
    let report = StatusReport(cluster, inventory: survey, responses: responses)
    let text = try report.page(
      .nodes, name: nil, namespace: nil, isWide: false, commands: CommandBuilder()
    ).description
    #expect(report.result == .broken)
    #expect(report.problems.map(\.reason) == [.speakersPartitioned])
    #expect(report.problems.first?.subject == .node("worker-3"))
    try expectGolden(text, "status-partition.txt")
    // One response is enough, because a speaker lists all the nodes that it cannot reach.
    let pair = StatusReport(
      cluster, inventory: survey, responses: responses.filter { $0.key == "worker-1" })
    #expect(pair.problems.map(\.nodes) == [["worker-1", "worker-3"]])
    var starting = cluster
    starting.pods?[2].status?.conditions?[0].lastTransitionTime = ShopCluster.now
    #expect(
      StatusReport(starting, inventory: survey, responses: responses).problems.allSatisfy {
        !$0.nodes.contains("worker-3")
      })
  }

  /// An upstream speaker reports nothing, so the report of either side must be enough.
  @Test(arguments: [["worker-1"], ["worker-3"], ["worker-1", "worker-2", "worker-3"]])
  func `Speakers with different gossip keys are not reported as a blocked port`(
    reporters: [String]
  ) throws {
    let responses = reporters.map { node in
      let others = node == "worker-3" ? ["worker-1", "worker-2"] : ["worker-3"]
      var response = SpeakerResponse(id: "1")
      response.state = .init(outcome: nil, reason: nil, links: [], members: 3 - others.count)
      response.state?.missingNodes = others
      response.state?.nodesWithOtherKey = others
      return (node, response)
    }
    let cluster = ShopCluster().snapshot
    let report = StatusReport(
      cluster, inventory: ServiceInventory([ShopCluster().service], in: cluster),
      responses: Dictionary(uniqueKeysWithValues: responses))
    #expect(report.problems.map(\.reason) == [.speakersPartitioned])
    let problem = try #require(report.problems.first)
    #expect(problem.message.mentions("worker-1", "worker-3", "gossip key"))
    #expect(problem.advice == [CommandBuilder().gossipKeyAdvice(in: cluster)])
  }

  @Test func `A partitioned speaker is reported even if its unseen node list is truncated`() {
    let names = (0..<50).map { "apart-\($0)" }
    let responses = [("worker-1", 1), ("worker-2", 2), ("worker-3", 3)].map { node, members in
      var response = SpeakerResponse(id: "1")
      response.state = .init(outcome: nil, reason: nil, links: [], members: members)
      response.state?.missingNodes = names
      return (node, response)
    }
    let cluster = ShopCluster().snapshot
    let report = StatusReport(
      cluster, inventory: ServiceInventory([ShopCluster().service], in: cluster),
      responses: Dictionary(uniqueKeysWithValues: responses))
    #expect(report.problems.map(\.reason) == [.speakersPartitioned, .speakersPartitioned])
    #expect(report.problems.map(\.subject.description) == ["node worker-1", "node worker-2"])
    // Each message contains the number of speakers that the node sees, and the total.
    let counts = report.problems.map { $0.message.split(separator: " ").compactMap { Int($0) } }
    #expect(counts == [[1, 3], [2, 3]])
  }

  @Test func `Unreadable advertisements do not cause a pool to be reported as broken`() throws {
    var cluster = ShopCluster { $0.l2Advertisements = [] }.snapshot
    for (missing, result) in [
      ([], .broken), ([L2Advertisement.resource], InspectionResult.unclear),
    ] {
      cluster.unreadableKinds = Set(missing)
      let report = StatusReport(cluster, inventory: nil)
      #expect(
        try report.explanation(ofPool: "gold", style: .plain, commands: CommandBuilder()).result
          == result)
    }
  }

  @Test func `The footer lists what was omitted and who can grant access`() throws {
    var readIssues = ReadIssues()
    readIssues.otherInstallations = ["lab", "test"]
    readIssues.forbiddenQueryNamespace = "metallb-system"
    readIssues.forbiddenResources = ["nodes", "ipaddresspools in metallb-system"]
    readIssues.failedRequests = ["bgppeers in metallb-system: internal error"]
    try expectGolden(readIssues.text(commands: CommandBuilder()).description, "unreadable.txt")
  }

  @Test func `Suggested commands target the same installation`() {
    let commands = CommandBuilder(
      clusterOptions: ["--kubeconfig", "lab.yaml"], metalLBNamespace: "lab")
    #expect(
      commands.metallb("peers").description
        == "kubectl metallb peers --metallb-namespace lab --kubeconfig lab.yaml")
    #expect(commands.kubectl("get pods").description == "kubectl --kubeconfig lab.yaml get pods")
    #expect(
      CommandBuilder(clusterOptions: ["--context", "my lab"]).kubectl("get pods").description
        == "kubectl --context 'my lab' get pods"
    )
  }

  @Test(arguments: [
    ("metallb", "metallb"), ("/metallb", "/metallb"),
    ("/usr/bin/kubectl-metallb", "kubectl metallb"),
  ])
  func `Suggested commands start the tool in the way that it was invoked`(
    argument: String, binary: String
  ) {
    let commands = CommandBuilder(invokedAs: argument)
    #expect(commands.metallb("peers").description == "\(binary) peers")
  }

  @Test func `A nonexistent name is an error instead of an empty table`() {
    let report = report(ShopCluster())
    let errors: [(StatusView, String)] = [
      (.services, "web"),
      (.pools, "gold"),
      (.nodes, "worker-1, worker-2 and worker-3"),
    ]
    for (view, available) in errors {
      #expect {
        try report.page(
          view, name: "nope", namespace: "shop", isWide: false, commands: CommandBuilder()
        ).description
      } throws: {
        "\($0)".mentions("nope", available)
      }
    }
  }

  @Test func `An unannounced Service is a problem unless it was just created`() {
    for (age, result) in [(Duration.seconds(2), InspectionResult.works), (.seconds(20), .broken)] {
      let cluster = ShopCluster()
      let other = ShopCluster.service("other", ["192.0.2.9"], age: age)
      #expect(report(cluster, [cluster.service, other]).result == result)
    }
  }

  @Test(
    arguments: [(nil, .looksHealthy), (.established, .works), (.active, .broken)]
      as [(BGPSessionState.BGPStatus?, InspectionResult)])
  func `Without BGP status objects, the announcing nodes are derived from the rules and sessions`(
    state: BGPSessionState.BGPStatus?, result: InspectionResult
  ) throws {
    let cluster = ShopCluster {
      $0.configureBGP()
      $0.sessions = ["worker-1", "worker-2", "worker-3"].flatMap { node in
        state.map { [ShopCluster.session($0, on: node)] } ?? []
      }
    }
    let snapshot = cluster.snapshot
    var survey = ServiceInventory([cluster.service], in: snapshot)
    survey.applyEndpoints(
      [cluster.service.namespacedName: UsableEndpoints(hasAny: true, nodes: ["worker-1"])],
      in: snapshot)
    let report = StatusReport(snapshot, inventory: survey)
    #expect(report.result == result)
    let row = try #require(survey.rows.first)
    #expect(row.owners == (result != .broken ? ["worker-1", "worker-2", "worker-3"] : []))
    let text = report.text(commands: CommandBuilder()).description
    let cell = state.map { $0 == .active ? "0/1" : "1/1" } ?? "unknown"
    #expect(text.contains("worker-1  ready    0          \(cell)\n"), "\(text)")
  }

  @Test func `A full pool is reported once, with the Services that use its addresses`() throws {
    let cluster = ShopCluster { $0.pools = [ShopCluster.pool("gold", ["192.0.2.8/32"])] }
    let report = report(
      cluster,
      [
        cluster.service, ShopCluster.service("second", []), ShopCluster.service("third", []),
      ])
    #expect(report.result == .broken)
    #expect(report.problems.map(\.reason) == [.poolsFull])
    try expectGolden(report.text(commands: CommandBuilder()).description, "status-pool-full.txt")
    let pools = report.text(.pools, name: "gold", namespace: nil, isWide: false).description
    try expectGolden(pools, "status-pools-full.txt")
  }

  @Test func `Explaining a pool does not trap if its address count overflows`() throws {
    let report = report(ShopCluster { $0.pools[0].spec.addresses += ["2001:db8::/64"] })
    let explanation = try report.explanation(
      ofPool: "gold", style: .plain, commands: CommandBuilder())
    #expect(explanation.result != .broken)
    #expect(explanation.text.description.contains("\(Int64.max)"), "\(explanation.text)")
  }

  @Test func `A speaker that is not running is reported with the reason`() {
    let report = report(
      ShopCluster {
        $0.speakers[2] = ShopCluster.speaker(
          on: "worker-3", isReady: false, waiting: "CrashLoopBackOff")
      })
    #expect(report.result == .broken)
    #expect(report.problems.map(\.reason) == [.componentNotReady])
    #expect(report.problems.first?.message.mentions("worker-3", "4m", "CrashLoopBackOff") == true)
  }

  @Test func `A released ConfigurationState reports no session and takes no query`() {
    var shop = ShopCluster()
    var state = ConfigurationState(
      metadata: ObjectMeta(name: "speaker-worker-1", labels: [StatusLabel.nodeName: "worker-1"]),
      status: ConfigurationState.Status(conditions: [ShopCluster.acceptsQueries]))
    state.metadata.annotations[ConfigurationState.bgpSessionsAnnotation] =
      #"[{"node": "worker-1"}]"#
    for kind in ["Pod", "DaemonSet"] {
      state.metadata.ownerReferences = [
        OwnerReference(apiVersion: "v1", kind: kind, name: "speaker", uid: "1")
      ]
      shop.configurationStates = [state]
      let count = kind == "Pod" ? 1 : 0
      #expect(shop.snapshot.bgpSessionStates.items.count == count)
      #expect(shop.snapshot.queryableSpeakers.count == count)
    }
  }

  @Test func `An interface that no node has is one problem for all nodes and Services`() {
    var shop = ShopCluster()
    shop.layer2Owners = []
    shop.l2Advertisements = [ShopCluster.l2Advertisement("gold") { $0.interfaces = ["eth9"] }]
    shop.speakers[0].status?.conditions?[0].lastTransitionTime = ShopCluster.now
    let configuration = shop.snapshot.configuration
    shop.configurationStates = shop.nodes.map(\.metadata.name).map { node in
      let warnings = configuration.interfaceWarnings(node: node, labels: [:], interfaces: ["eth0"])
      var status = ConfigurationState.Status(conditions: [ShopCluster.acceptsQueries])
      status.problems = ConfigurationState.Problem.entries(errors: [], warnings: warnings)
      status.problems?[0].message = "any text from \(node)"
      return ConfigurationState(
        metadata: ObjectMeta(name: "speaker-\(node)", labels: [StatusLabel.nodeName: node]),
        status: status)
    }
    let services = [shop.service, ShopCluster.service("api", ["192.0.2.9"])]
    let endpoints = services.map { ($0.namespacedName, UsableEndpoints(hasAny: true, nodes: [])) }
    var inventory = ServiceInventory(services, in: shop.snapshot)
    inventory.applyEndpoints(Dictionary(uniqueKeysWithValues: endpoints), in: shop.snapshot)
    let problems = StatusReport(shop.snapshot, inventory: inventory).problems
    #expect(problems.map(\.reason) == [.noOwner])
    #expect(problems.first?.message.mentions("shop/api", "shop/web", "eth9") == true)
    #expect(report(shop, []).problems.map(\.reason) == [.likelyMistake])
  }

  @Test(
    arguments: [
      ([], "was claimed"), (["02:00:5e:10:00:01"], "is also in use"), ([nil], nil),
    ] as [([String?], String?)])
  func `A recorded conflict ends when the other host no longer replies`(
    replies: [String?], text: String?
  ) {
    var shop = ShopCluster()
    shop.conflicts = [
      .init(
        address: "192.0.2.8", macAddress: "02:00:5e:10:00:01", interface: "eth0", announced: true)
    ]
    var response = SpeakerResponse(id: "1")
    response.neighbors = replies.map { .init(address: "192.0.2.8", interface: "eth0", from: $0) }
    let problems = StatusReport(shop.snapshot, inventory: nil, responses: ["worker-2": response])
      .problems
    #expect(problems.map { $0.message.contains(text ?? "") } == (text == nil ? [] : [true]))
    #expect(problems.allSatisfy { $0.state == (replies.isEmpty ? .warning : .failed) })
    #expect(shop.explain().result == .unclear)
  }

  @Test(arguments: ["native", "frr", "frr-k8s"])
  func `Only the routes of FRR outlive a crashed speaker`(backend: String) {
    var sidecar = ContainerStatus(name: "sidecar", image: "a", ready: true, restartCount: 0)
    sidecar.state = ["running": [:]]
    var shop = ShopCluster()
    shop.speakers[1] = ShopCluster.crashedSpeaker(on: "worker-2")
    shop.speakers[1].status?.containerStatuses?.append(sidecar)
    shop.speakers[1].spec?.containers?[0].env = [EnvVar(name: "METALLB_BGP_TYPE", value: backend)]
    let status = ServiceBGPStatus.Status(
      node: "worker-2", serviceName: "web", serviceNamespace: "shop", peers: ["router-a"])
    shop.bgpStatuses = [ServiceBGPStatus(metadata: ObjectMeta(name: "bgp"), status: status)]
    let row = ServiceInventory([shop.service], in: shop.snapshot).rows[0]
    #expect(row.layer2Owners.isEmpty)
    #expect(row.bgpOwners == (backend == "native" ? [] : ["worker-2"]))
  }

  @Test func `A configuration that FRR rejects is reported once for all nodes`() {
    let rejection = Condition(
      type: ConfigurationState.rejectedByFRRCondition, status: "True",
      lastTransitionTime: ShopCluster.now,
      reason: "RejectedByFRR", message: "line 7: no such command")
    let report = report(
      ShopCluster {
        $0.configurationStates = (1...5).map { number in
          ConfigurationState(
            metadata: ObjectMeta(
              name: "speaker-worker-\(number)", labels: [StatusLabel.nodeName: "worker-\(number)"]),
            status: .init(conditions: [rejection]))
        }
      })
    #expect(report.result == .broken)
    #expect(report.problems.map(\.reason) == [.rejectedByFRR])
    #expect(
      report.problems.first?.message.mentions("worker-1", "worker-3", rejection.message) == true)
  }

  @Test func `The overview stays below 60 lines regardless of the number of problems`() {
    let names = (0..<100).map { "worker-\($0)" }
    let cluster = ShopCluster {
      $0.nodes = names.map { ShopCluster.node($0) }
      $0.speakers = names.map {
        ShopCluster.speaker(on: $0, isReady: false, waiting: "CrashLoopBackOff")
      }
      $0.pools = (0..<50).map { ShopCluster.pool("pool-\($0)", ["198.51.100.\($0)/32"]) }
      $0.l2Advertisements = []
    }
    let services = (0..<100).map { ShopCluster.service("web-\($0)", ["198.51.100.\($0 % 50)"]) }
    let text = report(cluster, services).text(commands: CommandBuilder()).description
    #expect(text.count { $0 == "\n" } < 60, "\(text)")
    #expect(text.contains("\n… and 90 more: kubectl metallb status nodes\n"), "\(text)")
    #expect(text.hasSuffix(" more: kubectl metallb status --problems\n"), "\(text)")
  }

  @Test func `JSON output reports problems with known reason codes`() {
    let json = report(
      ShopCluster {
        $0.layer2Owners = []
        $0.l2Advertisements = []
      }
    ).json(nil)
    #expect(json["result"] == "broken")
    #expect(json["distribution"] == "swift")
    #expect(json[path: ["services", "notAnnounced"]] == 1)
    let problems = json["problems"]?.arrayValue ?? []
    #expect(!problems.isEmpty)
    for problem in problems {
      #expect(FindingReason(rawValue: problem["reason"]?.stringValue ?? "") != nil, "\(problem)")
    }
  }
}
