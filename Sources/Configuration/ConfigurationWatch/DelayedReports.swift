package import ClusterConfiguration

/// Delays warnings, because related objects are rarely created at the same time.
package typealias DelayedWarnings = DelayedReports<ConfigurationWarning>

/// Delays problems that are normally transient (see `FieldError.isTransient`).
package typealias DelayedProblems = DelayedReports<ConfigurationProblem>

/// Delays reports of conditions that may be temporary. Each condition is reported once, if it persists for ``delay``.
package struct DelayedReports<Report: Hashable & Sendable>: Sendable {
  package static var delay: Duration { .seconds(10) }

  /// When each active condition was first seen. The value becomes nil once the condition has been reported.
  private var firstSeenTimes: [Report: ContinuousClock.Instant?] = [:]

  package init() {}

  /// - Parameter reports: All current conditions.
  /// - Returns: The conditions to report now.
  package mutating func takeDueReports(from reports: [Report], now: ContinuousClock.Instant)
    -> [Report]
  {
    var current: [Report: ContinuousClock.Instant?] = [:]
    var due: [Report] = []
    for item in reports where current[item] == nil {
      let since = firstSeenTimes[item] ?? now
      if let since, since.duration(to: now) >= Self.delay {
        due.append(item)
        current.updateValue(nil, forKey: item)
      } else {
        current.updateValue(since, forKey: item)
      }
    }
    firstSeenTimes = current
    return due
  }

  /// Whether any condition has not been reported yet. If so, call ``takeDueReports(from:now:)`` again after ``delay``.
  package var hasPendingReports: Bool { firstSeenTimes.values.contains { $0 != nil } }
}
