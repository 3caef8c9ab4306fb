/// The gossip features that depend on the state of the cluster.
package struct FailureDetection: Sendable, Hashable {
  /// Whether the kernels of silent nodes are probed. All members must support this.
  package var usesKernelProbes = false
  /// Whether a node that was declared dead rejoins within about a second after its outage. It must rejoin before it is
  /// removed from the handover chains, or its connections are reset.
  package var rejoinsFast = false
  /// Whether this node has lost every interface on the network of its Node addresses. It then cannot distinguish a
  /// failed node from a switch that restarts.
  package var hasLostLink = false
}

extension SpeakerStateMachine {
  var failureDetection: FailureDetection {
    let isHandoverActive =
      localNode.metadata.handover?.links.isEmpty == false && cluster.extensions.contains(.ranking)
    let interfaces = localNode.nodeNetworkInterfaces(in: cluster.nodes)
    return FailureDetection(
      usesKernelProbes: cluster.extensions.contains(.gracefulRestart),
      rejoinsFast: isHandoverActive,
      hasLostLink: !interfaces.isEmpty && !interfaces.contains(where: \.isWorking))
  }
}
