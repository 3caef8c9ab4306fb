import Announcement
import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import OperatorRendering
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterModel
@testable import Reports

/// Tests of `metallb plan --migrate` against upstream MetalLB.
@Suite struct MigrationReportTests {
  private func report(_ shop: ShopCluster) -> MigrationReport {
    MigrationReport([shop.service], endpoints: [:], in: shop.snapshot, migrated: shop.snapshot)
  }

  /// Returns an upstream cluster whose owner is the node that both implementations elect.
  private func upstreamCluster(_ change: (inout ShopCluster) -> Void = { _ in }) throws
    -> ShopCluster
  {
    var shop = ShopCluster { $0.runUpstreamSpeakers() }
    let owner = try #require(
      try shop.snapshot.eligibility(of: shop.service, endpoints: UsableEndpoints?.none).order.first)
    shop.layer2Owners = [(owner, 3)]
    change(&shop)
    return shop
  }

  @Test func `No changes are reported when both implementations agree`() throws {
    let report = report(try upstreamCluster())
    #expect(!report.hasDifferences)
    try expectGolden(report.text(.plain).description, "migration.txt")
  }

  /// Compares upstream speakers that have extra flags with the workloads for a MetalLB resource.
  private func report(
    _ shop: ShopCluster, flags: [String], spec: MetalLB.Spec? = nil
  ) throws -> MigrationReport {
    var container = Container(name: "speaker", image: "example.org/speaker")
    container.args = flags + ["--ml-bindaddr=status.podIP", "--ml-labels=app=metallb"]
    container.env = [EnvVar(name: "METALLB_ML_SECRET_KEY", value: "")]
    let source: JSONValue = ["secretKeyRef": ["name": "memberlist", "key": "secretkey"]]
    container.env?[0].valueFrom = try source.decode(EnvVar.Source.self)
    var speaker = ShopCluster.speakerDaemonSet(container, ready: 3, of: 3)
    speaker.spec?.template.metadata.labels = speaker.metadata.labels
    speaker.spec?.template.spec.tolerations = [
      Toleration(key: "node-role.kubernetes.io/master", operator: "Exists", effect: "NoSchedule")
    ]
    let preview = try MigrationPreview(
      metalLB: MetalLB(
        metadata: ObjectMeta(name: "metallb", namespace: ShopCluster.namespace), spec: spec),
      platform: .kubernetes, deployments: [], daemonSets: [try speaker.jsonValue()],
      excludedInterfaces: nil)
    return try MigrationReport([shop.service], endpoints: [:], in: shop.snapshot, preview: preview)
  }

  @Test func `A lost flag is reported with its effect and a resource that preserves it`() throws {
    let flags = ["--ignore-exclude-lb"]
    let shop = try upstreamCluster { shop in
      for index in shop.nodes.indices {
        shop.nodes[index].metadata.labels[NodeState.exclusionLabel] = ""
      }
    }
    let lost = try report(shop, flags: flags)
    #expect(lost.moves.map(\.expectedNode) == [nil])
    try expectGolden(lost.text(.plain).description, "migration-settings.txt")
    let spec = try #require(lost.json["suggestedResource"]).decode(MetalLB.self).spec
    #expect(try !report(shop, flags: flags, spec: spec).hasDifferences)
  }

  @Test func `Services of a class that would no longer be handled are reported`() throws {
    let shop = try upstreamCluster {
      $0.loadBalancerClass = "example.com/lb"
      $0.service.spec?.loadBalancerClass = "example.com/lb"
    }
    let lost = try report(shop, flags: ["--lb-class=example.com/lb"])
    #expect(lost.unhandledServices == [shop.service.namespacedName])
    #expect(
      lost.json[path: ["suggestedResource", "spec", "loadBalancerClass"]] == "example.com/lb")
  }

  @Test func `The node selector of the MetalLB resource decides which nodes can announce`() throws {
    var shop = try upstreamCluster()
    let index = try #require(
      shop.nodes.firstIndex { $0.metadata.name != shop.layer2Owners?.first?.node })
    shop.nodes[index].metadata.labels["role"] = "edge"
    var spec = MetalLB.Spec()
    spec.nodeSelector = ["role": "edge"]
    let moves = try report(shop, flags: [], spec: spec).moves
    #expect(moves.map(\.expectedNode) == [shop.nodes[index].metadata.name])
  }

  @Test func `A Service that would move to another node is reported`() throws {
    let agreed = try upstreamCluster().layer2Owners?.first?.node
    let other = agreed == "worker-1" ? "worker-2" : "worker-1"
    let report = report(try upstreamCluster { $0.layer2Owners = [(other, 3)] })
    #expect(report.moves.map(\.expectedNode) == [agreed])
    #expect(report.moves.map(\.currentNode) == [other])
    try expectGolden(report.text(.plain).description, "migration-move.txt")
  }

  @Test func `If no node is eligible, the reason is a sentence in text and a key in JSON`() throws {
    // No node is eligible, because the Service's addresses come from two pools.
    let report = report(
      try upstreamCluster {
        $0.service = ShopCluster.service("web", ["192.0.2.8", "198.51.100.1"])
        $0.pools.append(ShopCluster.pool("other", ["198.51.100.0/29"]))
      })
    let reason = try #require(report.moves.first?.reason)
    #expect(report.text(.plain).description.contains(reason.message))
    #expect(report.json["moves"]?[0]?["reason"]?.stringValue == "IPNotAllowed")
  }

  @Test func `An address that would be lost and an invalid pool are reported`() throws {
    let report = report(
      try upstreamCluster { $0.pools = [ShopCluster.pool("gold", ["192.0.2.0/29"])] })
    #expect(report.addressChanges.map(\.before) == [["192.0.2.8"]])
    let rejected = self.report(
      try upstreamCluster { $0.pools.append(ShopCluster.pool("other", ["192.0.2.0/28"])) })
    #expect(rejected.rejectionMessages.count == 1 && rejected.addressChanges.isEmpty)
  }
}
