package import MetalLBAPI

/// Chooses the spec of a node's `FRRConfiguration`, and rolls back if frr-k8s rejects the desired spec.
///
/// While any object for its node is invalid, frr-k8s keeps its current routes but has none after a restart. A spec that
/// turns out to be invalid is therefore replaced with the last good spec.
///
/// ```
/// good ──desired spec changes──▶ on trial ──5 s without an error──▶ good
///                                    │ error
///                                    ▼
///                             last good spec ──error persists──▶ another object is invalid: restore the desired spec
/// ```
package struct FRRK8sChoice: Sendable {
  package typealias Spec = FRRConfiguration.Spec

  /// How long to wait for frr-k8s to report an error about a new spec.
  static let probation = Duration.seconds(5)
  /// How long to wait for frr-k8s to clear an error after a rollback.
  static let withdrawal = Duration.seconds(10)
  /// The delay before a rejected spec is retried, for example because a missing Secret may have been created.
  static let retrial = Duration.seconds(300)

  private struct Trial {
    var spec: Spec
    var start: ContinuousClock.Instant
    /// Whether an error can be attributed to this spec alone.
    var isDecisive: Bool
  }

  private struct Fault {
    var spec: Spec
    var complaint: String
    var time: ContinuousClock.Instant
  }

  private var good: Spec?
  private var trial: Trial?
  private var fault: Fault?

  package init() {}

  /// Returns the spec to write, and the error that frr-k8s reported for `wanted`, if any.
  ///
  /// - Parameters:
  ///   - held: The object's current spec.
  ///   - complaint: The error that frr-k8s reports for the node's objects, or nil if it accepts them.
  package mutating func choose(
    _ wanted: Spec, held: Spec?, complaint: String?, now: ContinuousClock.Instant
  ) -> (spec: Spec, complaint: String?) {
    if complaint == nil, let held {
      let isOnTrial =
        trial.map { $0.spec == held && now - $0.start < Self.probation } ?? false
      if !isOnTrial { (good, trial) = (held, nil) }
    }
    if let fault, let good, fault.spec == wanted {
      if let complaint, now - fault.time >= Self.withdrawal {
        // The error persisted after the rollback, so another object is causing it.
        self.fault = nil
        trial = Trial(spec: wanted, start: now, isDecisive: false)
        return (wanted, complaint)
      }
      if now - fault.time < Self.retrial { return (good, fault.complaint) }
    }
    fault = nil
    guard held == wanted else {
      trial = Trial(spec: wanted, start: now, isDecisive: complaint == nil && held != nil)
      return (wanted, complaint)
    }
    guard let complaint, let good, good != wanted, let trial, trial.isDecisive else {
      return (wanted, complaint)
    }
    fault = Fault(spec: wanted, complaint: complaint, time: now)
    self.trial = nil
    return (good, complaint)
  }
}
