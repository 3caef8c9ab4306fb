import MetalLBAPI

/// A feature that keeps rules in a node's kernel. Each has its own nftables table.
package enum NodeFeature: String, Sendable, Hashable, CaseIterable {
  /// Keeps new connections away from the Pods of failed nodes. See ``BypassPlanner``.
  case bypass = "Bypass"
  /// Forwards the packets of connections that other nodes hold. See ``Handover``.
  case handover = "Handover"
  /// Replies to ping, and rejects connections to closed ports. See ``PingPlanner``.
  case ping = "Ping"
  /// Sends replies through the router that the requests came from. See ``ReturnPathPlanner``.
  case returnPaths = "ReturnPaths"

  /// Whether users have to ask for the feature, and therefore need a warning if it does not work.
  package var isOptIn: Bool { self == .ping || self == .returnPaths }

  /// Returns why the feature cannot work with a data plane, or nil if it can.
  func obstacle(on dataPlane: DataPlane) -> InactiveReason? {
    switch (self, dataPlane) {
    // Another data plane can enforce network policies where the bypass would skip them.
    case (.bypass, _): dataPlane.isKubeProxy ? nil : .noKubeProxy
    case (_, .kubeProxyIPVS): .ipvs
    // Ping leaves the ports of Services alone, so it does not depend on where connections are translated.
    case (.ping, _), (_, .kubeProxyIPTables), (_, .kubeProxyNftables), (_, .ovnLocalGateway): nil
    // The host still translates the connections of all interfaces except the gateway bridge.
    case (.returnPaths, .ovnSharedGateway): nil
    case (_, .ovnSharedGateway): .ovnSharedGateway
    // Handover drops untranslated packets, so it cannot safely be tried with an unknown service proxy.
    case (_, .cilium), (_, .unknown): .unsupportedDataPlane
    }
  }
}

/// Whether a feature works on a node. It is known before the feature is needed.
package enum FeatureStatus: Sendable, Hashable {
  case active
  case inactive(InactiveReason)

  package var reason: InactiveReason? {
    if case .inactive(let reason) = self { reason } else { nil }
  }
}

/// The reason why a feature does not work on a node.
package enum InactiveReason: Sendable, Hashable {
  case starting
  case permissionDenied
  /// The kernel has rejected the rules with this error. `isUnsupported` means that it lacks an expression or a hook.
  case kernel(String, isUnsupported: Bool = false)
  /// Only ping replies work, because the kernel cannot reject packets before routing.
  case pingOnly
  /// kube-proxy is in IPVS mode, which assigns the addresses to the node and translates connections after routing.
  case ipvs
  /// OVN-Kubernetes is in shared gateway mode, where Service traffic bypasses netfilter.
  case ovnSharedGateway
  /// The node uses a kube-proxy replacement, which translates connections at an unknown hook.
  case unsupportedDataPlane
  case noKubeProxy
  case unknownMasqueradeMark
  /// kube-proxy runs next to Cilium, which takes the Services' packets before netfilter sees them.
  case proxyWithoutTraffic
  case noGossip
  case upstreamSpeakers
  /// The speakers cannot tell the crash of a node from that of its speaker.
  case noKernelProbes

  /// The name in metrics.
  package var name: String {
    switch self {
    case .pingOnly: "PingOnly"
    case .noKubeProxy: "NoKubeProxy"
    case .unknownMasqueradeMark: "UnknownMasqueradeMark"
    case .proxyWithoutTraffic: "ProxyWithoutTraffic"
    case .noKernelProbes: "NoKernelProbes"
    default: handoverLimitation.rawValue
    }
  }

  /// The form in which `metallb explain` receives the reason.
  var handoverLimitation: HandoverLimitation {
    switch self {
    case .starting: .starting
    case .permissionDenied: .permissionDenied
    case .kernel: .kernelUnsupported
    case .ipvs: .ipvs
    case .ovnSharedGateway: .ovnSharedGateway
    case .unsupportedDataPlane: .unsupportedDataPlane
    case .noGossip: .noGossip
    case .upstreamSpeakers: .upstreamSpeakers
    case .pingOnly, .noKubeProxy, .unknownMasqueradeMark, .proxyWithoutTraffic, .noKernelProbes:
      .unknown
    }
  }
}

extension InactiveReason: CustomStringConvertible {
  package var description: String {
    switch self {
    case .starting: "the speaker is starting"
    case .permissionDenied:
      "the speaker is not permitted to modify nftables: add the NET_ADMIN capability"
    case .kernel(let error, _): "the kernel rejected the rules (\(error))"
    case .pingOnly:
      "addresses respond to ping, but rejecting connections to closed ports requires Linux 5.9 or later"
    case .ipvs:
      "kube-proxy is running in IPVS mode, which this feature does not support: set 'mode' to 'nftables' in ConfigMap kube-system/kube-proxy and restart kube-proxy"
    case .ovnSharedGateway:
      "OVN-Kubernetes runs in shared gateway mode, where Service traffic bypasses the host: switch to local gateway mode (routingViaHost: true)"
    case .unsupportedDataPlane:
      "this feature requires OVN-Kubernetes, or kube-proxy in nftables or iptables mode with its metrics on the node's port 10249, and neither was detected"
    case .noKubeProxy:
      "this feature requires kube-proxy with its metrics on the node's port 10249"
    case .unknownMasqueradeMark: "kube-proxy's page /configz does not show its masquerade bit"
    case .proxyWithoutTraffic:
      "Cilium seems to handle Services in place of kube-proxy"
    case .noGossip: "gossip (memberlist) is disabled"
    case .upstreamSpeakers: "upstream MetalLB speakers are running"
    case .noKernelProbes:
      "the speakers do not probe the kernels of silent nodes, because of 'detection: GossipOnly' or --ml-wan-config"
    }
  }
}
