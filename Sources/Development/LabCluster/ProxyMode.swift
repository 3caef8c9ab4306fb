/// The mechanism that kube-proxy uses to forward packets to Pods.
package enum ProxyMode: String, Sendable, Hashable, CaseIterable {
  case nftables, iptables

  package var otherMode: ProxyMode {
    switch self {
    case .nftables: .iptables
    case .iptables: .nftables
    }
  }
}
