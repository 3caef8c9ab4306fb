import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests the reports on clusters in which other software announces the addresses or owns the CRDs of frr-k8s.
struct OtherSoftwareTests {
  private let shop = ShopCluster { shop in
    shop.pools = [ShopCluster.pool("gold", ["10.9.0.0/28"])]
    shop.service = ShopCluster.service("web", ["10.9.0.8"])
    shop.l2Advertisements = []
    shop.layer2Owners = []
  }

  private func connection(from source: String) throws -> ProbeReport {
    var report = ProbeReport(responses: [:])
    report.connectionAttempts = [
      .init(
        address: try #require(IPAddress("10.9.0.8")), port: 80,
        outcome: .open(after: .milliseconds(1)),
        source: IPAddress(source))
    ]
    return report
  }

  @Test func `An installation with disabled speakers is healthy`() throws {
    var spec = MetalLB.Spec()
    spec.extensions = .init()
    spec.extensions?.speakers = .disabled
    let cluster = ClusterSnapshot(
      location: shop.snapshot.location,
      components: InstalledComponents(
        deployments: [ShopCluster.deployment("controller"), ShopCluster.deployment("operator")],
        daemonSets: []),
      metalLB: MetalLB(metadata: ObjectMeta(name: "metallb"), spec: spec),
      sources: shop.snapshot.sources,
      nodes: shop.nodes, pods: [], now: ShopCluster.now)
    let status = StatusReport(cluster, inventory: ServiceInventory([shop.service], in: cluster))
    #expect(status.problems.isEmpty)
    #expect(cluster.assessment.warnings.isEmpty)
    #expect(
      try status.explanation(ofPool: "gold", commands: CommandBuilder()).result == .looksHealthy)
    #expect(status.result == .works)
    #expect(ServiceExplanation(shop.serviceObjects, in: cluster).result == .looksHealthy)
    let probes = try connection(from: "172.20.0.5")
    #expect(
      ServiceExplanation(shop.serviceObjects, in: cluster, probeReport: probes).result == .works)
  }

  @Test func `A pool without an advertisement works only if a route leads to it`() throws {
    #expect(shop.explain(try connection(from: "172.20.0.5")).result == .works)
    // A client on the link may have a stale ARP cache entry.
    #expect(shop.explain(try connection(from: "10.9.0.100")).result == .broken)
  }

  @Test(arguments: [true, false])
  func `The status of a pool without an advertisement depends on a test connection`(
    isReachable: Bool
  ) throws {
    var cluster = shop.snapshot
    var inventory = ServiceInventory([shop.service], in: cluster)
    let target = try #require(inventory.probeTargets(in: cluster).first)
    cluster.poolProbes = [target.pool.source: isReachable ? .reachable : .unreachable]
    inventory.applyExternalAnnouncements(in: cluster)
    let problems = StatusReport(cluster, inventory: inventory).problems
    #expect(problems.map(\.reason) == (isReachable ? [] : [.noOwner]))
  }

  @Test func `A speaker reports its own sessions without BGPSessionState objects`() throws {
    let sessions = ["worker-1", "worker-2"].map { node in
      var status = BGPSessionState.Status()
      status.node = node
      status.peer = "10.8.0.1"
      status.bgpStatus = .active
      return status
    }
    let annotations = [
      ConfigurationState.bgpSessionsAnnotation: try JSONValue(encoding: sessions).jsonText
    ]
    var shop = shop
    shop.configurationStates = [
      ConfigurationState(metadata: ObjectMeta(name: "speaker-worker-1", annotations: annotations))
    ]
    shop.peers = [
      BGPPeer(
        metadata: ObjectMeta(name: "router", namespace: ShopCluster.namespace),
        spec: BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "10.8.0.1"))
    ]
    #expect(SessionReport(shop.snapshot).downPeersByNode == ["worker-1": ["router"]])
  }
}
