package import BGP
package import KubernetesAPI

/// Tracks the BGP announcements of one node for all Services across successive decisions of ``BGPRules``.
///
/// ```
///            ┌───────────────── withheld ◀──────────────┐
///            │ decided to                               │ drain time expires, or another reason applies
///            ▼         other nodes announce it          │
///        announced ───────────────────────────────▶ leaving
///            ▲                                          │
///            └──────────────────────────────────────────┘
/// ```
///
/// A node that is leaving first asks routers to prefer other nodes, so that no packets reach it after the withdrawal.
package struct BGPAnnouncements: Sendable {
  /// The result of the last decision about a Service.
  package enum Outcome: Hashable, Sendable {
    case announced(BGPAnnouncement)
    /// The node asks routers to prefer other nodes until the deadline, and then withdraws the routes.
    case leaving(BGPAnnouncement, BGPWithholdReason, until: ContinuousClock.Instant)
    case withheld(BGPWithholdReason)

    /// The announcement that is currently advertised to routers.
    package var announcement: BGPAnnouncement? {
      switch self {
      case .announced(let announcement): announcement
      case .leaving(let announcement, _, _): announcement.draining
      case .withheld: nil
      }
    }
  }

  /// A change for one Service.
  package struct Change: Sendable, Hashable {
    package var outcome: Outcome
    /// The previous outcome, or nil if this is the first decision for the Service.
    package var before: Outcome?

    package var routes: [RouteAnnouncement] { outcome.announcement?.routes ?? [] }
    package var isRouteChange: Bool { routes != before?.announcement?.routes ?? [] }
  }

  /// The time between asking routers to prefer other nodes and withdrawing a route. Direct peers converge in
  /// milliseconds, but the routers behind them may need seconds.
  package static let drainTime = Duration.seconds(5)

  package var rules: BGPRules
  private var outcomes: [NamespacedName: Outcome] = [:]

  package init(rules: BGPRules) {
    self.rules = rules
  }

  package subscript(service: NamespacedName) -> Outcome? { outcomes[service] }

  /// The Services that have routes, in no particular order.
  package var announced: [NamespacedName] {
    outcomes.filter { $0.value.announcement != nil }.map(\.key)
  }

  package mutating func reconcile(
    _ situation: ServiceSituation, cluster: ClusterView, now: ContinuousClock.Instant
  ) -> Change {
    let before = outcomes[situation.key]
    let outcome: Outcome
    switch rules.decide(situation, cluster: cluster) {
    case .announce(let announcement): outcome = .announced(announcement)
    case .withhold(let reason): outcome = .withheld(reason)
    case .leave(let announcement, let reason):
      switch before {
      case .announced: outcome = .leaving(announcement, reason, until: now + Self.drainTime)
      case .leaving(_, _, let end) where now < end:
        outcome = .leaving(announcement, reason, until: end)
      case .leaving, .withheld, nil: outcome = .withheld(reason)
      }
    }
    outcomes[situation.key] = situation.facts == nil ? nil : outcome
    return Change(outcome: outcome, before: before)
  }
}
