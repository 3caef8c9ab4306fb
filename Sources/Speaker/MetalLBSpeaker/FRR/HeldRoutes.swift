import BGP

/// Tracks the routes that FRR announces. FRR may reject a configuration some time after it was written, in which case
/// it keeps the previous one.
struct HeldRoutes: Sendable {
  typealias Routes = [RouteSource: [RouteAnnouncement]]

  private(set) var routes: Routes = [:]
  /// The last routes that FRR did not reject before their deadline.
  private var proven: Routes = [:]
  /// The time at which ``routes`` count as accepted.
  private var judgement: ContinuousClock.Instant?

  mutating func take(_ new: Routes, now: ContinuousClock.Instant, judgementTime: Duration) {
    guard new != routes else { return }
    settle(now)
    routes = new
    judgement = now + judgementTime
  }

  /// Reverts to the last accepted routes after a rejection.
  mutating func refuse(now: ContinuousClock.Instant) {
    settle(now)
    routes = proven
    judgement = nil
  }

  private mutating func settle(_ now: ContinuousClock.Instant) {
    if let judgement, judgement <= now { proven = routes }
  }
}
