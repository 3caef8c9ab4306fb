import BGP

/// Tracks the routes that FRR announces. FRR may reject a configuration some time after it was written, in which case
/// it keeps the previous one.
struct AppliedRoutes: Sendable {
  typealias Routes = [RouteSource: [RouteAnnouncement]]

  private(set) var routes: Routes = [:]
  /// The most recent routes that count as accepted, because FRR reported no error within the rejection window.
  private var confirmedRoutes: Routes = [:]
  /// The time at which ``routes`` count as accepted.
  private var confirmationTime: ContinuousClock.Instant?

  mutating func apply(_ new: Routes, now: ContinuousClock.Instant, rejectionWindow: Duration) {
    guard new != routes else { return }
    confirmIfDue(now)
    routes = new
    confirmationTime = now + rejectionWindow
  }

  /// Reverts to the last accepted routes after a rejection.
  mutating func rollBack(now: ContinuousClock.Instant) {
    confirmIfDue(now)
    routes = confirmedRoutes
    confirmationTime = nil
  }

  private mutating func confirmIfDue(_ now: ContinuousClock.Instant) {
    if let confirmationTime, confirmationTime <= now { confirmedRoutes = routes }
  }
}
