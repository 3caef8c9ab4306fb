package import KubernetesAPI

extension ClusterSnapshot {
  /// The nodes that have a live speaker but no ready kube-proxy, sorted by name. `pod` is nil if only other nodes have one.
  package var nodesWithoutReadyProxy: [(node: String, pod: Pod?)] {
    let pods = Dictionary(
      grouping: kubeProxyPods.filter { !$0.isLeftover(now: now) }, by: \.spec?.nodeName)
    // The Pods may be unreadable, or not exist. K3s, for example, embeds kube-proxy.
    guard !pods.isEmpty else { return [] }
    return liveSpeakerNodes.sorted().compactMap { node in
      let own = pods[node, default: []]
      return own.contains(where: \.isReady) ? nil : (node, own.first)
    }
  }
}
