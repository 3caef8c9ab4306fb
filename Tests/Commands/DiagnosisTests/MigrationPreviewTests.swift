import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import ChangePlanning

struct MigrationPreviewTests {
  private func takeover(deployments: [JSONValue] = [], daemonSets: [JSONValue] = []) throws
    -> WorkloadTakeover
  {
    var spec = MetalLB.Spec()
    spec.bgpBackend = "frr-k8s"
    return try MigrationPreview(
      metalLB: MetalLB(
        metadata: ObjectMeta(name: "metallb", namespace: ShopCluster.namespace), spec: spec),
      platform: .kubernetes, deployments: deployments, daemonSets: daemonSets,
      excludedInterfaces: nil
    ).takeover
  }

  @Test(arguments: [
    ("frr:10.6.2", 0), ("frr-k8s:v0.0.27", 0), ("frr:9.1.0", 0), ("frr:99.0.0", 1),
    ("frr-k8s:v9.0.0", 1),
  ])
  func `An image that is newer than the default is reported`(image: String, count: Int) throws {
    var daemonSet = ShopCluster.speakerDaemonSet(
      Container(name: "main", image: "example.org/\(image)"), ready: 1, of: 1)
    daemonSet.metadata.name = "frr-k8s-daemon"
    #expect(try takeover(daemonSets: [daemonSet.jsonValue()]).lostSettings.count == count)
  }

  @Test func `The suggested resource adds no speakers to an installation without speakers`() throws
  {
    var controller = ShopCluster.deployment("controller", Container(name: "controller", image: "a"))
    controller.spec?.template.metadata.labels = ["app": "metallb", "component": "controller"]
    let spec = try takeover(deployments: [controller.jsonValue()]).suggestedSpec
    #expect(spec.extensions?.speakers == .disabled)
  }
}
