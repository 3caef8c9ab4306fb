/// The software that forwards Service traffic on a node.
package enum DataPlane: String, Codable, Sendable, Hashable, CaseIterable {
  case kubeProxyIPTables = "KubeProxyIPTables"
  case kubeProxyNftables = "KubeProxyNftables"
  case kubeProxyIPVS = "KubeProxyIPVS"
  /// OVN-Kubernetes in shared gateway mode. Traffic from the uplink to a Service port bypasses the host's routing and
  /// netfilter rules.
  case ovnSharedGateway = "OVNSharedGateway"
  /// OVN-Kubernetes in local gateway mode (`routingViaHost: true`). The host translates Service traffic.
  case ovnLocalGateway = "OVNLocalGateway"
  /// Cilium as a replacement for kube-proxy.
  case cilium = "Cilium"
  /// The software was not detected, or a later version reports a value that is not recognized.
  case unknown = "Unknown"

  package var isKubeProxy: Bool {
    [.kubeProxyIPTables, .kubeProxyNftables, .kubeProxyIPVS].contains(self)
  }
  package var isOVN: Bool { self == .ovnSharedGateway || self == .ovnLocalGateway }

  /// Whether only a change of the endpoints can keep connections away from a failed node, because no bypass can run.
  package var needsPodMarking: Bool { isOVN || self == .cilium }

  package init(from decoder: any Decoder) throws {
    self = Self(rawValue: try decoder.singleValueContainer().decode(String.self)) ?? .unknown
  }
}
