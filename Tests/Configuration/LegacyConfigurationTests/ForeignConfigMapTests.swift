import KubernetesAPI
import LegacyConfiguration
import Testing

@Suite struct ForeignConfigMapTests {
  @Test(
    arguments: [
      (["config": "address-pools: []"], true), (["config": "{}\n"], true), (["config": ""], true),
      // Mistakes in MetalLB's own document must be reported.
      (["config": "address-pools: [{"], true), (["config.yaml": "address-pools: []"], true),
      (["config": "adress-pools: [{addresses: [192.0.2.0/24]}]"], true),
      (["config": #"{"adress-pools": [{"addresses": ["192.0.2.0/24"]}]}"#], true),
      (["config": "listen: 8080"], false), (["nginx.conf": "events {}"], false), ([:], false),
    ] as [([String: String], Bool)])
  func `The ConfigMap config is read unless it belongs to another application`(
    data: [String: String], isRead: Bool
  ) {
    let configMap = ConfigMap(metadata: ObjectMeta(name: "config"), data: data)
    #expect(([configMap].legacyConfiguration(named: "config") != nil) == isRead)
  }
}
