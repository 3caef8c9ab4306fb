import ClusterConfiguration
import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// The work of one pass over all AddressPools: validating each pool against the others, and rendering the ConfigMap.
enum RenderedPools {
  /// Returns non-overlapping pools, each with a range, a CIDR block and an IPv6 range.
  static func make(_ count: Int) -> [AddressPool] {
    (0..<count).map { index in
      let (high, low) = (index / 256, index % 256)
      return AddressPool(
        metadata: ObjectMeta(name: "pool-\(index)", namespace: "metallb-system"),
        spec: AddressPool.Spec(
          protocol: "layer2",
          addresses: [
            "10.\(high).\(low).10-10.\(high).\(low).99", "172.\(16 + high).\(low).0/28",
            "fd00:\(index)::10-fd00:\(index)::99",
          ]))
    }
  }

  static func text(_ pools: [AddressPool]) throws -> String {
    try AddressPoolAdmission(pools: pools, ipAddressPools: [], rendered: []).document.yamlText()
  }
}
