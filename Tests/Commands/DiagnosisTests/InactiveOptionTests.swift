import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

@Suite struct InactiveOptionTests {
  /// Returns the messages of `status` about options that have no effect.
  private func inactiveOptions(in shop: ShopCluster) -> [String] {
    let cluster = shop.snapshot
    let report = StatusReport(cluster, inventory: ServiceInventory([], in: cluster))
    return report.problems.filter { $0.reason == .inactiveOption }.map(\.message)
  }

  @Test(arguments: [false, true])
  func `MarkNotReady is reported as inactive next to an upstream speaker`(hasUpstream: Bool) {
    var shop = ShopCluster()
    shop.metalLB = MetalLB(metadata: ObjectMeta(name: "metallb"), spec: MetalLB.Spec())
    shop.metalLB?.spec?.extensions = .init(failover: .init(failedNodePods: .markNotReady))
    shop.upstreamNodes = hasUpstream ? ["worker-1"] : []
    #expect(
      inactiveOptions(in: shop).map { $0.contains("upstream") } == (hasUpstream ? [true] : []))
  }

  @Test(arguments: [false, true])
  func `Handover is reported as inactive next to an upstream speaker`(hasUpstream: Bool) {
    var shop = ShopCluster()
    shop.metalLB = MetalLB(metadata: ObjectMeta(name: "metallb"), spec: MetalLB.Spec())
    shop.metalLB?.spec?.extensions = .init(failover: .init(connections: .handover))
    shop.upstreamNodes = hasUpstream ? ["worker-1"] : []
    #expect(inactiveOptions(in: shop).isEmpty != hasUpstream)
  }
}
