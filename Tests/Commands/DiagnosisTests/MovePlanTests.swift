import Announcement
import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests of `metallb plan --drain` and `metallb rebalance`. In `ShopCluster`, worker-2 announces `shop/web`.
@Suite struct MovePlanTests {
  private func drainPlan(for node: String, in shop: ShopCluster) -> DrainPlan {
    DrainPlan(node, services: [shop.service], endpoints: [:], in: shop.snapshot)
  }

  private static func balancedAdvertisement() -> L2Advertisement {
    ShopCluster.l2Advertisement("gold") {
      $0.extensions = .init()
      $0.extensions?.placement = "Balanced"
    }
  }

  @Test func `A drain plan shows where and when each address moves`() throws {
    let plan = drainPlan(for: "worker-2", in: ShopCluster())
    #expect(plan.rows.map(\.service.name) == ["web"])
    #expect(plan.rows.first?.nextNodes.count == 1 && plan.rows.first?.nextNodes != ["worker-2"])
    #expect(plan.rows.first?.movesOnCordon == false)
    #expect(!plan.isDisruptive)
    #expect(plan.text(.plain).description.contains("drainOn"))
    try expectGolden(plan.text(.plain).description, "plan-drain.txt")
    #expect(drainPlan(for: "worker-1", in: ShopCluster()).rows.isEmpty)
  }

  @Test func `Draining the only eligible node is disruptive`() {
    let plan = drainPlan(
      for: "worker-2", in: ShopCluster { $0.speakers = [ShopCluster.speaker(on: "worker-2")] })
    #expect(plan.rows.first?.nextNodes == [])
    #expect(plan.isDisruptive)
  }

  /// Returns the plan for worker-2 when the advertisement names `eth1`, which only the given nodes have.
  private func drainPlan(withInterfaceOn nodes: [String]?, isBalanced: Bool) -> DrainPlan {
    let shop = ShopCluster {
      $0.l2Advertisements = [
        ShopCluster.l2Advertisement("gold") {
          $0.interfaces = ["eth1"]
          $0.extensions = .init()
          if isBalanced { $0.extensions?.placement = "Balanced" }
        }
      ]
    }
    var cluster = shop.snapshot
    if let nodes {
      var view = cluster.view
      for node in view.members {
        view.nodes[node]?.metadata = SpeakerMetadata(interfaces: [
          .init(name: nodes.contains(node) ? "eth1" : "eth0", families: [.ipv4, .ipv6])
        ])
      }
      cluster.reportedNodes = view.response
    }
    let readiness = NodeReadiness(["worker-1": .confirmed, "worker-3": .confirmed])
    return DrainPlan(
      "worker-2", services: [shop.service], endpoints: [:], in: cluster, readiness: readiness)
  }

  @Test(arguments: [false, true])
  func `Draining the only node with the required interface names no successor and is disruptive`(
    isBalanced: Bool
  ) {
    let plan = drainPlan(withInterfaceOn: ["worker-2"], isBalanced: isBalanced)
    #expect(plan.rows.map(\.nextNodes) == [[]])
    #expect(plan.isDisruptive && plan.progress.exitStatus.rawValue == 2)
    for other in ["worker-1", "worker-3"] {
      let plan = drainPlan(withInterfaceOn: ["worker-2", other], isBalanced: isBalanced)
      #expect(plan.rows.map(\.nextNodes) == [[other]])
      #expect(plan.isVerified && !plan.text(.plain).description.contains("Not verified"))
    }
  }

  @Test func `A plan without the view of a speaker is labeled as unverified`() {
    let plan = drainPlan(withInterfaceOn: nil, isBalanced: false)
    #expect(
      plan.text(.plain).description.contains("Not verified") && plan.json["verified"] == false)
    #expect(!plan.isVerified && !plan.isDisruptive)
    #expect(drainPlan(for: "worker-1", in: ShopCluster()).isVerified)
  }

  @Test func `An address with the policy Local follows its only Pod`() {
    let shop = ShopCluster { $0.service.spec?.externalTrafficPolicy = .local }
    let endpoints = [
      shop.service.namespacedName: UsableEndpoints(hasAny: true, nodes: ["worker-2"])
    ]
    let plan = DrainPlan(
      "worker-2", services: [shop.service], endpoints: endpoints, in: shop.snapshot)
    #expect(plan.isDisruptive && plan.rows.map(\.followsPod) == [true])
    #expect(!plan.text(.plain).description.contains("never"))
  }

  @Test(
    arguments: ["worker-1", "worker-2"],
    [["worker-1"], ["worker-2", "worker-2"], ["worker-1", "worker-2"], ["worker-1", nil], []])
  func `A Service with the policy Cluster is named if all its Pods are on the node`(
    node: String, podNodes: [String?]
  ) {
    let shop = ShopCluster()
    let slice = EndpointSlice(
      metadata: ObjectMeta(name: "web"), addressType: "IPv4",
      endpoints: podNodes.enumerated().map { .init(addresses: ["10.0.0.\($0)"], nodeName: $1) })
    let plan = DrainPlan(
      node, services: [shop.service],
      endpoints: [shop.service.namespacedName: UsableEndpoints([slice])], in: shop.snapshot)
    let isNamed = Set(podNodes) == [node]
    #expect(plan.json["servicesWithoutOtherPods"] == (isNamed ? ["shop/web"] : []))
    #expect(plan.text(.plain).description.contains("All Pods of shop/web") == isNamed)
  }

  @Test(arguments: [false, true])
  func `An address with the policy Local moves when its Pod is evicted`(usesBGP: Bool) {
    let shop = ShopCluster {
      $0.service.spec?.externalTrafficPolicy = .local
      if usesBGP { $0.configureBGP() }
    }
    let endpoints = [
      shop.service.namespacedName: UsableEndpoints(hasAny: true, nodes: ["worker-1", "worker-2"])
    ]
    let plan = DrainPlan(
      "worker-2", services: [shop.service], endpoints: endpoints, in: shop.snapshot)
    #expect(plan.json["moves"]?[0]?["movesOnEviction"] == true)
    #expect(plan.text(.plain).description.mentions("on eviction", "DaemonSet", "Not checked"))
  }

  @Test func `With Balanced placement, a plan is inconclusive if the owners cannot be read`() {
    let shop = ShopCluster { $0.l2Advertisements = [Self.balancedAdvertisement()] }
    var cluster = shop.snapshot
    cluster.layer2Statuses = .forbidden
    cluster.unreadableKinds = [ServiceL2Status.resource]
    for node in shop.nodes.map(\.metadata.name) {
      #expect(!DrainPlan(node, services: [shop.service], endpoints: [:], in: cluster).isVerified)
    }
  }

  @Test func `A node is drained only if it has no addresses and a connection count of zero`() {
    func plan(_ node: String, connections: Int, _ shop: ShopCluster = ShopCluster()) -> DrainPlan {
      var plan = drainPlan(for: node, in: shop)
      plan.heldConnections = .counted(connections)
      return plan
    }
    #expect(plan("worker-1", connections: 0).progress.exitStatus.rawValue == 0)
    #expect(plan("worker-1", connections: 17).progress.exitStatus.rawValue == 3)
    #expect(plan("worker-1", connections: 17).json["heldConnections"] == 17)
    #expect(plan("worker-1", connections: 17).text(.plain).description.contains("17"))
    #expect(plan("worker-2", connections: 0).progress.exitStatus.rawValue == 3)
    let alone = ShopCluster { $0.speakers = [ShopCluster.speaker(on: "worker-2")] }
    #expect(plan("worker-2", connections: 0, alone).progress.exitStatus.rawValue == 2)
  }

  @Test func `A missing connection count is never treated as zero`() {
    var unreadable = SpeakerResponse(id: "1")
    unreadable.handover = .init()
    var plan = drainPlan(for: "worker-1", in: ShopCluster())
    #expect(plan.progress.exitStatus.rawValue == 1)
    for response in [
      nil, SpeakerResponse(id: "1"), SpeakerResponse(id: "1", error: .busy), unreadable,
    ] {
      plan.heldConnections = HeldConnections(response)
      #expect(plan.progress.exitStatus.rawValue == 1)
      #expect(plan.json["heldConnections"] == .null)
    }
  }

  @Test func `With maxNextHops set to 1, another node takes over the route`() {
    let shop = ShopCluster {
      $0.configureBGP()
      $0.bgpAdvertisements[0].spec = .init()
      $0.bgpAdvertisements[0].spec?.extensions = .init()
      $0.bgpAdvertisements[0].spec?.extensions?.maxNextHops = 1
    }
    let plans = shop.nodes.map { drainPlan(for: $0.metadata.name, in: shop) }
    #expect(plans.flatMap(\.rows).map(\.nextNodes.count) == [1])
  }

  @Test(arguments: [
    "kind: BGPPeer, spec: {myASN: 1, peerASN: 2, peerAddress: 10.0.0.1, nodeSelectors: [{matchLabels: {a: b}}]}",
    "kind: BGPAdvertisement, spec: {peers: [other]}",
    "kind: BGPAdvertisement, spec: {nodeSelectors: [{matchLabels: {a: b}}]}",
    "kind: BGPAdvertisement, spec: {serviceSelectors: [{matchLabels: {a: b}}]}", nil,
  ])
  func `A selector or peer change that stops an announcement is disruptive`(
    object: String?
  ) throws {
    let shop = ShopCluster { $0.configureBGP() }
    var change = ConfigurationChange.delete(kind: "bgppeer", name: "router-a")
    if let object {
      let name = object.contains("BGPPeer") ? "router-a" : "gold"
      change = .put(try JSONValue(yaml: "{metadata: {name: \(name)}, \(object)}"))
    }
    let state = ClusterState(shop.snapshot, services: [shop.service])
    let report = try PlanReport([change], to: state)
    #expect(report.plan.changes.map(\.kind) == [.notAnnounced])
  }

  @Test func `With Balanced placement and drainOn, an address moves when its node is cordoned`() {
    let plan = drainPlan(
      for: "worker-2",
      in: ShopCluster {
        $0.l2Advertisements = [Self.balancedAdvertisement()]
        $0.drainOn = "Drained,Cordoned,Sunday"
      })
    #expect(plan.rows.first?.movesOnCordon == true)
    #expect(plan.rows.first?.nextNodes.count == 1)
    #expect(!plan.text(.plain).description.contains("drainOn"))
  }

  @Test func `A single upstream speaker restores the upstream election order and is reported`() {
    let shop = ShopCluster {
      $0.l2Advertisements = [Self.balancedAdvertisement()]
      $0.upstreamNodes = ["worker-3"]
    }
    let owner = shop.explain().checks.first { $0.step == .owner }
    #expect(shop.snapshot.speakerIdentities.upstreamNodes == ["worker-3"])
    #expect(
      owner?.message.split(separator: ";").last.map(String.init)?.mentions("worker-3", "upstream")
        == true)
    let ours = ShopCluster { $0.l2Advertisements = [Self.balancedAdvertisement()] }.explain().text()
      .description
    #expect(!ours.contains("upstream"), "\(ours)")
  }

  @Test func `Without Balanced placement, there is nothing to rebalance`() {
    let shop = ShopCluster()
    let plan = RebalancePlan(services: [shop.service], endpoints: [:], in: shop.snapshot)
    #expect(
      plan.moves.isEmpty
        && plan.text(.plain).description.mentions("spec.extensions.placement", "Balanced"))
  }

  @Test func `The even share is reported before any address moves`() throws {
    // worker-2 announces two Services. `ShopCluster` provides the status object for one, and this test adds the other.
    let shop = ShopCluster { $0.l2Advertisements = [Self.balancedAdvertisement()] }
    var cluster = shop.snapshot
    let second = ShopCluster.service("api", ["192.0.2.9"])
    let status = ServiceL2Status(
      metadata: ObjectMeta(
        name: "l2-api", namespace: ShopCluster.namespace,
        labels: ServiceL2Status.labels(for: second.namespacedName, node: "worker-2")),
      status: .init(node: "worker-2", serviceName: "api", serviceNamespace: "shop"))
    cluster.layer2Statuses = .found(cluster.layer2Statuses.items + [status])
    let plan = RebalancePlan(services: [shop.service, second], endpoints: [:], in: cluster)
    #expect(plan.moves.count == 1)
    #expect(plan.moves.first?.from == "worker-2")
    try expectGolden(plan.text(.plain).description, "rebalance.txt")

    let survey = ServiceInventory([shop.service, second], in: cluster)
    let report = StatusReport(cluster, inventory: survey, plan: plan)
    let next = try #require(plan.moves.first?.to)
    let shares = Dictionary(
      uniqueKeysWithValues: report.nodes.map { ($0.name, $0.balancedAddressCount) })
    #expect(shares["worker-2"] == 1 && shares[next] == 1)
    #expect(report.problems.map(\.reason) == [.unevenShare])
    #expect(report.problems.first?.message.mentions(next, "worker-2", "2 of 2") == true)
    #expect(report.problems.first?.advice.fixes == ["kubectl metallb rebalance --yes"])
    try expectGolden(
      report.allProblemsText(commands: CommandBuilder()).description, "status-uneven.txt")
  }
}
