/// A situation in which the default settings lose more traffic than upstream, in exchange for losing less in a more
/// common one. The guide lists the same rows.
enum TradeOff: CaseIterable {
  /// BGP: a speaker dies without warning together with the Pods or the network of its node. Routers keep its routes for
  /// the graceful restart time, so that a speaker's crash alone breaks no connection.
  case staleRoutes
  /// Layer 2 with the `Local` policy: the Pods of a node stop or hang together with its speaker, and the other nodes
  /// cannot probe it, or there is no third node for the control. That looks like a speaker's restart, during which the node keeps its addresses.
  case unprobedNode

  /// The longest additional time for which a Service is unreachable.
  var bound: Duration {
    switch self {
    case .staleRoutes: SimulatedRouter.restartTime
    case .unprobedNode: .seconds(30)
    }
  }

  func applies(to fault: ComparisonScenario.Fault, in cluster: SpeakerSimulation) -> Bool {
    switch self {
    case .staleRoutes: cluster.usesBGP && fault == .containersKilled
    case .unprobedNode:
      !cluster.usesBGP && cluster.hasLocalTrafficPolicy
        && (!cluster.hasLinkAddresses && [.containersKilled, .hang].contains(fault)
          || cluster.nodeCount == 2 && fault == .containersKilled)
    }
  }
}
