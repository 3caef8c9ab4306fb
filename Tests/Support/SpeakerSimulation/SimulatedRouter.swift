import KubernetesAPI

/// A BGP router that spreads each Service's traffic over its best routes.
struct SimulatedRouter {
  enum Route {
    case preferred, draining
  }

  /// How long the router keeps the routes of a speaker that uses graceful restart after its session has closed.
  static let restartTime = Duration.seconds(15)
  /// How long the router takes to notice that a node has fallen silent.
  static let holdTime = Duration.seconds(90)

  /// The nodes from which the router accepts no session.
  var rejectedNodes: Set<Int> = []
  private var routes: [Int: [NamespacedName: Route]] = [:]
  /// The routes of closed sessions, and the time at which they expire.
  private var staleRoutes:
    [Int: (routes: [NamespacedName: Route], expiry: ContinuousClock.Instant)] =
      [:]

  mutating func setRoute(_ route: Route?, to service: NamespacedName, through node: Int) {
    if !rejectedNodes.contains(node) { routes[node, default: [:]][service] = route }
  }

  /// Lowers the preference of all routes of a node.
  mutating func drain(_ node: Int) { routes[node] = routes[node]?.mapValues { _ in .draining } }

  /// Ends a node's session, and keeps its routes until `expiry`.
  mutating func closeSession(to node: Int, expiry: ContinuousClock.Instant) {
    guard let current = routes.removeValue(forKey: node), !current.isEmpty else { return }
    staleRoutes[node] = (current, expiry)
  }

  /// Handles the end of a node's initial routes.
  mutating func removeStaleRoutes(of node: Int) { staleRoutes[node] = nil }

  /// Returns the nodes that receive a Service's traffic, in ascending order.
  func nextHops(of service: NamespacedName, now: ContinuousClock.Instant) -> [Int] {
    var all = staleRoutes.compactMapValues { now < $0.expiry ? $0.routes[service] : nil }
    all.merge(routes.compactMapValues { $0[service] }) { $1 }
    let preferred = all.filter { $0.value == .preferred }
    return (preferred.isEmpty ? all : preferred).keys.sorted()
  }
}
