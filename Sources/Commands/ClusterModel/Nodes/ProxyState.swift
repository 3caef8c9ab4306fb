package import KubernetesAPI

/// The state of kube-proxy on a node.
package enum ProxyState: Sendable {
  case ready
  case notReady(Pod)
  /// Only other nodes have a Pod.
  case missing
  /// No node has a readable Pod. K3s, for example, embeds kube-proxy.
  case unknown
}

extension ClusterSnapshot {
  /// The state of kube-proxy on each node that has a live speaker, sorted by node name.
  package var proxyStates: [(node: String, state: ProxyState)] {
    let pods = Dictionary(
      grouping: kubeProxyPods.filter { !$0.isLeftover(now: now) }, by: \.spec?.nodeName)
    return liveSpeakerNodes.sorted().map { node in
      guard !pods.isEmpty else { return (node, .unknown) }
      guard let own = pods[node] else { return (node, .missing) }
      return (node, own.contains(where: \.isReady) ? .ready : .notReady(own[0]))
    }
  }
}
