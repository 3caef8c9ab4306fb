extension BGPSimulation {
  /// The behaviors in which real routers differ.
  package struct RouterBehavior: Sendable, Hashable {
    package var name: String
    /// Whether the router also initiates connections.
    package var initiatesConnections = true
    /// Whether the router retains a node's routes when the connection closes without a NOTIFICATION.
    package var retainsRoutes = true
    /// Whether a new connection replaces an established session if both sides support graceful restart.
    package var replacesSessions = true
    /// How long the router rejects a node's connections after an error.
    package var idleHoldTime = Duration.zero
    /// Whether the router rejects a node's connections while it retains that node's stale routes.
    package var rejectsWhileRetainingRoutes = false

    package static let all = [
      RouterBehavior(name: "FRR"),
      RouterBehavior(
        name: "FRR with a range", initiatesConnections: false, rejectsWhileRetainingRoutes: true),
      RouterBehavior(name: "BIRD", idleHoldTime: .seconds(45)),
      RouterBehavior(
        name: "GoBGP", retainsRoutes: false, replacesSessions: false, idleHoldTime: .seconds(5)),
    ]
  }
}
