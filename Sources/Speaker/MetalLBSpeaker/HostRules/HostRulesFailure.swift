import LinuxNetwork
import MetalLBAPI

/// The reason why host rules or connection handover are inactive or only partially active on this node.
enum HostRulesFailure: Sendable, Hashable {
  /// kube-proxy is in IPVS mode. IPVS translates connections after the host rules have run, so the rules would
  /// reject every connection.
  case ipvs
  /// The node uses a kube-proxy replacement, which translates connections at an unknown hook.
  case unknownProxy
  case permissionDenied
  /// Only ping replies work, because the kernel cannot reject packets before routing.
  case pingOnly
  case kernel(LinuxError)

  init(_ error: LinuxError) { self = error.isPermissionDenied ? .permissionDenied : .kernel(error) }
}

extension HostRulesFailure: CustomStringConvertible {
  var description: String {
    switch self {
    case .ipvs:
      "kube-proxy is running in IPVS mode, where host rules would reject every connection: set 'mode' to 'nftables' in ConfigMap kube-system/kube-proxy and restart kube-proxy"
    case .unknownProxy:
      "cannot confirm on the node's port 10249 that kube-proxy runs in nftables or iptables mode; with a different service proxy, host rules could reject valid connections"
    case .permissionDenied:
      "the speaker is not permitted to modify nftables: add the NET_ADMIN capability"
    case .pingOnly:
      "addresses respond to ping, but rejecting connections to closed ports requires Linux 5.9 or later"
    case .kernel(let error): "the kernel rejected the rules (\(error))"
    }
  }
}

extension HostRulesFailure {
  var handoverLimitation: HandoverLimitation {
    switch self {
    case .ipvs: .ipvs
    case .unknownProxy: .noKubeProxy
    case .permissionDenied: .permissionDenied
    case .pingOnly, .kernel: .kernelUnsupported
    }
  }

  /// The text of the warning about connection handover.
  var handoverDescription: String {
    switch self {
    case .ipvs:
      "connection handover does not work with kube-proxy in IPVS mode: set 'mode' to 'nftables' in ConfigMap kube-system/kube-proxy and restart kube-proxy"
    case .unknownProxy:
      "connection handover requires kube-proxy in nftables or iptables mode, which cannot be confirmed on the node's port 10249"
    case .permissionDenied, .pingOnly, .kernel: "connection handover is inactive: \(description)"
    }
  }
}
