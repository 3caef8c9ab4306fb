package import MetalLBAPI

/// Chooses the spec of a node's `FRRConfiguration`, and rolls back if frr-k8s rejects the desired spec.
///
/// While any `FRRConfiguration` for its node is invalid, frr-k8s keeps advertising its current routes, but it loses
/// them if it restarts. A spec that turns out to be invalid is therefore replaced with the last good spec.
///
/// ```
/// good ──desired spec changes──▶ on trial ──5 s without an error──▶ good
///                                    │ error
///                                    ▼
///                             last good spec ──error persists──▶ another object is invalid: restore the desired spec
/// ```
package struct FRRK8sRollbackPolicy: Sendable {
  package typealias Spec = FRRConfiguration.Spec

  /// The time to wait for frr-k8s to report an error about a new spec.
  static let trialPeriod = Duration.seconds(5)
  /// The time to wait for frr-k8s to clear an error after a rollback.
  static let rollbackTimeout = Duration.seconds(10)
  /// The delay before retrying a rejected spec. A retry can succeed if, for example, a missing Secret now exists.
  static let retryDelay = Duration.seconds(300)

  private struct Trial {
    var spec: Spec
    var startTime: ContinuousClock.Instant
    /// Whether frr-k8s reported no error before this spec was written. If true, this spec is the likely cause of
    /// any new error.
    var startedWithoutError: Bool
  }

  private struct Rollback {
    var spec: Spec
    var errorMessage: String
    var time: ContinuousClock.Instant
  }

  private var lastGoodSpec: Spec?
  private var trial: Trial?
  private var rollback: Rollback?

  package init() {}

  /// Returns the spec to write, and the error that frr-k8s reported for `desired`, if any.
  ///
  /// - Parameters:
  ///   - current: The object's current spec.
  ///   - errorMessage: The error that frr-k8s reports for the node's objects, or nil if it accepts them.
  package mutating func chooseSpec(
    _ desired: Spec, current: Spec?, errorMessage: String?, now: ContinuousClock.Instant
  ) -> (spec: Spec, errorMessage: String?) {
    if errorMessage == nil, let current {
      let isOnTrial =
        trial.map { $0.spec == current && now - $0.startTime < Self.trialPeriod } ?? false
      if !isOnTrial { (lastGoodSpec, trial) = (current, nil) }
    }
    if let rollback, let lastGoodSpec, rollback.spec == desired {
      if let errorMessage, now - rollback.time >= Self.rollbackTimeout {
        // The error persisted after the rollback, so another object is causing it.
        self.rollback = nil
        trial = Trial(spec: desired, startTime: now, startedWithoutError: false)
        return (desired, errorMessage)
      }
      if now - rollback.time < Self.retryDelay { return (lastGoodSpec, rollback.errorMessage) }
    }
    rollback = nil
    guard current == desired else {
      trial = Trial(
        spec: desired, startTime: now, startedWithoutError: errorMessage == nil && current != nil)
      return (desired, errorMessage)
    }
    guard let errorMessage, let lastGoodSpec, lastGoodSpec != desired, let trial,
      trial.startedWithoutError
    else {
      return (desired, errorMessage)
    }
    rollback = Rollback(spec: desired, errorMessage: errorMessage, time: now)
    self.trial = nil
    return (lastGoodSpec, errorMessage)
  }
}
