import Announcement
import GoldenFiles
import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Testing

@testable import ClusterInspection

/// Tests of `metallb shadow` against upstream MetalLB.
@Suite struct ShadowReportTests {
  private func report(_ shop: ShopCluster) -> ShadowReport {
    ShadowReport([shop.service], endpoints: [:], in: shop.cluster)
  }

  /// Returns an upstream cluster whose owner is the node that both implementations elect.
  private func upstream(_ change: (inout ShopCluster) -> Void = { _ in }) throws -> ShopCluster {
    var shop = ShopCluster { $0.make = "quay.io/metallb/controller:v0.15.3" }
    let owner = try #require(
      try shop.cluster.standing(of: shop.service, UsableEndpoints?.none).order.first)
    shop.owners = [(owner, 3)]
    change(&shop)
    return shop
  }

  @Test func `No changes are reported when both implementations agree`() throws {
    let report = report(try upstream())
    #expect(!report.isDifferent)
    try expectGolden(report.text(.plain), "shadow.txt")
  }

  @Test func `Moves observed on the link are reported only for Service addresses`() throws {
    var report = report(try upstream())
    let (one, other) = (MACAddress(number: 0x0a), MACAddress(number: 0x0b))
    let moves = try ["192.0.2.8", "192.0.2.77"].map { text in
      HeardMove(
        time: Timestamp(seconds: 0),
        move: .init(
          address: try #require(IPv4Address(text)), from: one, to: try #require(other),
          silence: .seconds(5.2)))
    }
    report.hear(moves)
    try expectGolden(report.text(.plain), "shadow-listen.txt")
    #expect(report.json["heard"]?[0]?["silenceMilliseconds"] == 5200)
    #expect(report.json["heard"]?[1] == nil)
  }

  @Test func `A different owner is reported`() throws {
    let agreed = try upstream().owners?.first?.node
    let other = agreed == "worker-1" ? "worker-2" : "worker-1"
    let report = report(try upstream { $0.owners = [(other, 3)] })
    #expect(report.moves.map(\.expected) == [agreed])
    #expect(report.moves.map(\.node) == [other])
    try expectGolden(report.text(.plain), "shadow-move.txt")
  }

  @Test func `If no node is eligible, the reason is a sentence in text and a key in JSON`() throws {
    // Its addresses come from two pools.
    let report = report(
      try upstream {
        $0.service = ShopCluster.service("web", ["192.0.2.8", "198.51.100.1"])
        $0.pools.append(ShopCluster.pool("other", ["198.51.100.0/29"]))
      })
    let reason = try #require(report.moves.first?.reason)
    #expect(report.text(.plain).contains(reason.sentence))
    #expect(report.json["nodes"]?[0]?["reason"]?.stringValue == "ipNotAllowed")
  }

  @Test func `An address that would be lost and an invalid pool are reported`() throws {
    let report = report(
      try upstream { $0.pools = [ShopCluster.pool("gold", ["192.0.2.0/29"])] })
    #expect(report.addresses.map(\.before) == [["192.0.2.8"]])
    let refused = self.report(
      try upstream { $0.pools.append(ShopCluster.pool("other", ["192.0.2.0/28"])) })
    #expect(refused.refused.count == 1 && refused.addresses.isEmpty)
  }
}
