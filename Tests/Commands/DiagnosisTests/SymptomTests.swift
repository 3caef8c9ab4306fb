import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Diagnosis

/// Tests that `status` names a cause only if it has evidence, and accepts deliberate differences between nodes.
struct SymptomTests {
  private static func unreachableWebhook(in shop: ShopCluster = ShopCluster()) -> ClusterSnapshot {
    var webhook = UnavailableWebhook(service: NamespacedName(namespace: "lb", name: "webhook"))
    webhook.isUnreachable = true
    webhook.nodes = ["worker-3"]
    webhook.rejectedKinds = ["ipaddresspools"]
    var cluster = shop.snapshot
    cluster.unavailableWebhooks = [webhook]
    return cluster
  }

  @Test func `An unreachable webhook names its node, and has only checks as advice`() throws {
    let problems = StatusReport(Self.unreachableWebhook(), inventory: nil).problems
    #expect(problems.map(\.reason) == [.webhookUnreachable])
    let problem = try #require(problems.first)
    #expect(problem.message.contains("lb/webhook on worker-3"))
    for advice in problem.advice {
      let isCheck =
        if case .nextStep(let text, _) = advice { text.hasPrefix("check ") } else { false }
      #expect(isCheck, "\(advice)")
    }
  }

  @Test(arguments: ["worker-3", "worker-1"])
  func `A fault explains an unreachable webhook only on the same node`(node: String) {
    let cluster = Self.unreachableWebhook()
    let remaining: [FindingReason?] = node == "worker-3" ? [] : [.webhookUnreachable]
    var response = SpeakerResponse(id: "1", version: "1")
    response.path = .init(findings: [.init(.forwarding, .forwardingDisabled, "forwarding is off")])
    let forwarding = StatusReport(cluster, inventory: nil, responses: [node: response])
    #expect(forwarding.problems.map(\.reason) == remaining + [.forwardingDisabled])
    #expect(forwarding.result == .broken)

    response.path = nil
    response.state = .init(outcome: nil, reason: nil, links: [], members: 2)
    response.state?.missingNodes = [node]
    let death = StatusReport(
      cluster, inventory: nil, responses: ["worker-2": response], queryFailures: [node: .timedOut])
    #expect(death.problems.map(\.reason) == remaining + [.speakerUnresponsive])
  }

  @Test func `A waiting installation reports neither its webhooks nor the missing pool`() {
    var shop = ShopCluster()
    shop.pools = []
    shop.l2Advertisements = []
    var cluster = Self.unreachableWebhook(in: shop)
    cluster.unavailableWebhooks.append(.init(service: NamespacedName(namespace: "lb", name: "b")))
    let report = StatusReport(cluster, inventory: nil)
    #expect(report.problems.map(\.reason) == [.webhookUnreachable, .webhookUnavailable, .noPool])
    #expect(report.causeOfDelay(hasTimedOut: false) == nil)
    #expect(report.causeOfDelay(hasTimedOut: true)?.reason == .webhookUnreachable)
  }

  enum Placement: CaseIterable { case anywhere, nodeSelector, affinity }

  @Test(arguments: Placement.allCases, [false, true])
  func `A node without a speaker is reported only if the speakers select it`(
    placement: Placement, hasTaintedNode: Bool
  ) {
    var shop = ShopCluster()
    if hasTaintedNode {
      shop.nodes.append(ShopCluster.node("tainted"))
      shop.nodes[3].spec = .init()
      shop.nodes[3].spec?.taints = [Taint(key: "gpu", effect: .noSchedule)]
    }
    for index in shop.nodes.indices { shop.nodes[index].metadata.labels["edge"] = "yes" }
    shop.nodes.append(ShopCluster.node("inner"))
    var daemonSet = ShopCluster.speakerDaemonSet(ready: 3, of: 3)
    var expected: [String] = hasTaintedNode ? ["tainted"] : []
    switch placement {
    case .anywhere: expected.insert("inner", at: 0)
    case .nodeSelector: daemonSet.spec?.template.spec.nodeSelector = ["edge": "yes"]
    case .affinity:
      let term: JSONValue = ["matchExpressions": [["key": "edge", "operator": "Exists"]]]
      daemonSet.spec?.template.spec.affinity = [
        "nodeAffinity": [
          "requiredDuringSchedulingIgnoredDuringExecution": ["nodeSelectorTerms": [term]]
        ]
      ]
    }
    var cluster = shop.snapshot
    cluster.components = InstalledComponents(
      deployments: [ShopCluster.deployment("controller")], daemonSets: [daemonSet])
    #expect(StatusReport(cluster, inventory: nil).problems.flatMap(\.nodes) == expected)
  }

  /// `worker-1` has `eno1`, and `eth0` is down there. The other nodes have only `eth0`.
  @Test(arguments: [
    (["eno1", "eth0"], ""), (["eno1", "eth0", "eht1"], "no selected node can use eht1:"),
    (["eth0"], "node worker-1 cannot announce"),
  ])
  func `An advertisement may list the interfaces of different nodes`(
    listed: [String], mention: String
  ) {
    var shop = ShopCluster { $0.l2Advertisements[0].spec?.interfaces = listed }
    let configuration = shop.snapshot.configuration
    shop.configurationStates = shop.nodes.map(\.metadata.name).map { node in
      let isFirst = node == "worker-1"
      let warnings = configuration.interfaceWarnings(
        node: node, labels: [:], interfaces: isFirst ? ["eno1", "eth0"] : ["eth0"],
        unusable: isFirst ? ["eth0": "eth0 is down"] : [:])
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-\(node)"), status: .init())
      state.status?.problems = ConfigurationState.Problem.entries(errors: [], warnings: warnings)
      return state
    }
    let messages = StatusReport(shop.snapshot, inventory: nil).problems.map(\.message)
    #expect(messages.map { $0.contains(mention) } == (mention.isEmpty ? [] : [true]), "\(messages)")
  }

  @Test func `A waiting installation reports only Pods that have an error`() {
    func cause(speakers: [Pod], daemonSets: [DaemonSet]) -> Finding? {
      var cluster = ShopCluster { ($0.speakers, $0.metalLB) = (speakers, ShopCluster.metalLB()) }
        .snapshot
      cluster.components = InstalledComponents(
        deployments: ["controller", "operator"].map { ShopCluster.deployment($0) },
        daemonSets: daemonSets)
      let report = StatusReport(cluster, inventory: nil)
      #expect(report.causeOfDelay(hasTimedOut: true) != nil)
      return report.causeOfDelay(hasTimedOut: false)
    }
    let one = [ShopCluster.speakerDaemonSet(ready: 0, of: 1)]
    #expect(cause(speakers: [], daemonSets: []) == nil)
    #expect(cause(speakers: [], daemonSets: [ShopCluster.speakerDaemonSet(ready: 0, of: 0)]) == nil)
    #expect(cause(speakers: [], daemonSets: one) == nil)
    for age in [1, 120] {
      var slow = ShopCluster.speaker(on: "worker-1", isReady: false, waiting: "ContainerCreating")
      slow.metadata.creationTimestamp = ShopCluster.now.advanced(by: .seconds(-age))
      #expect(cause(speakers: [slow], daemonSets: one) == nil)
    }
    for reason in ["ErrImagePull", "CreateContainerConfigError", "CrashLoopBackOff"] {
      let broken = ShopCluster.speaker(on: "worker-1", isReady: false, waiting: reason)
      #expect(cause(speakers: [broken], daemonSets: one) != nil)
    }
  }

  @Test(arguments: [false, true])
  func `A crashed node is the only problem before Kubernetes notices it`(isMarkedNotReady: Bool) {
    var shop = ShopCluster { $0.service.spec?.externalTrafficPolicy = .local }
    shop.speakers[1] = ShopCluster.speaker(on: "worker-2", isReady: !isMarkedNotReady)
    shop.speakers[1].status?.containerStatuses = [
      ContainerStatus(name: "speaker", image: "a", ready: true, restartCount: 0)
    ]
    var response = SpeakerResponse(id: "1", version: "1")
    response.state = .init(outcome: nil, reason: nil, links: [], members: 2)
    response.state?.missingNodes = ["worker-2"]
    var cluster = shop.snapshot
    var inventory = ServiceInventory([shop.service], in: cluster)
    cluster.lostNodes = cluster.missingSpeakerNodes(in: ["worker-1": response])
    inventory.updateAnnouncers(in: cluster)
    inventory.applyEndpoints(
      [shop.service.namespacedName: UsableEndpoints(hasAny: true, nodes: ["worker-2"])], in: cluster
    )
    let report = StatusReport(
      cluster, inventory: inventory, responses: ["worker-1": response],
      queryFailures: ["worker-2": .timedOut])
    #expect(inventory.rows.map(\.state) == [.notAnnounced])
    #expect(report.problems.map(\.subject) == [.node("worker-2")])
    #expect(report.problems.first?.message.mentions("node worker-2", "shop/web") == true)
  }
}
