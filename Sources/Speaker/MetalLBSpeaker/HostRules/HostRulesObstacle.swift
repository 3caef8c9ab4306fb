import LinuxNetwork

/// Why this node has no host rules, or not all of them.
enum HostRulesObstacle: Sendable, Hashable {
  /// kube-proxy translates connections only behind the place of these rules, which would refuse them all.
  case ipvs
  /// Another program does kube-proxy's work, and it is unknown when.
  case unknownProxy
  case noRight
  /// The kernel cannot refuse packets before they are routed.
  case pingOnly
  case kernel(LinuxError)

  init(_ error: LinuxError) { self = error.isPermissionDenied ? .noRight : .kernel(error) }
}

extension HostRulesObstacle: CustomStringConvertible {
  var description: String {
    switch self {
    case .ipvs:
      "kube-proxy is running in IPVS mode, where host rules would reject every connection: set 'mode' to 'nftables' in ConfigMap kube-system/kube-proxy and restart kube-proxy"
    case .unknownProxy:
      "cannot confirm on the node's port 10249 that kube-proxy runs in nftables or iptables mode; with a different service proxy, host rules could reject valid connections"
    case .noRight: "the speaker is not permitted to modify nftables: add the NET_ADMIN capability"
    case .pingOnly:
      "addresses respond to ping, but rejecting connections to closed ports requires Linux 5.9 or later"
    case .kernel(let error): "the kernel rejected the rules (\(error))"
    }
  }
}
