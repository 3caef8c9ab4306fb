/// A situation in which the default settings lose more traffic than upstream, in exchange for losing less in a more
/// common one.
enum TradeOff: CaseIterable {
  /// BGP: a speaker dies without warning together with the Pods or the network of its node. Routers keep its routes for
  /// the graceful restart time, so that a speaker's crash alone breaks no connection.
  case staleRoutes

  /// The longest additional time for which a Service is unreachable.
  var bound: Duration {
    switch self {
    case .staleRoutes: SimulatedRouter.restartTime
    }
  }

  func applies(to fault: ComparisonScenario.Fault, in cluster: SpeakerSimulation) -> Bool {
    switch self {
    case .staleRoutes: cluster.usesBGP && fault == .containersKilled
    }
  }
}
