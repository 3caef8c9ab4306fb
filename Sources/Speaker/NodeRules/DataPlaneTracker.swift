import MetalLBAPI

/// Remembers the data plane of a node, and decides when to look at it again.
///
/// The last report of a service proxy stays in effect while it is down, because its rules do too.
struct DataPlaneTracker: Sendable {
  private static let pollInterval = Duration.seconds(10)
  private static let restingPollInterval = Duration.seconds(300)
  /// The timeout for the first report. After a boot, the service proxy and the speaker start at the same time.
  private static let startupTimeout = Duration.seconds(30)

  /// The data plane, or nil while the service proxy may still be starting.
  private(set) var current: DataPlane?
  private(set) var masqueradeMark: UInt32?
  /// The result of the last poll.
  private(set) var evidence: DataPlaneEvidence?
  private(set) var nextPollTime: ContinuousClock.Instant?
  private let pollsOften: Bool
  private var lastReported: DataPlane?
  private var startTime: ContinuousClock.Instant?

  init(pollsOften: Bool) { self.pollsOften = pollsOften }

  /// The best guess, also while ``current`` is nil.
  var latest: DataPlane { evidence?.dataPlane(lastReported: lastReported) ?? .unknown }

  /// The timeout for requests to kube-proxy. A busy one gets more time if there is no earlier report to fall back on.
  var timeout: Duration { lastReported == nil ? .seconds(1) : .milliseconds(250) }

  /// Makes the next poll due, unless one is in progress.
  mutating func pollSoon(now: ContinuousClock.Instant) {
    nextPollTime = nextPollTime.map { _ in now }
  }

  /// Returns whether to poll now. If so, pass the result to ``record(_:now:)``.
  mutating func beginPoll(now: ContinuousClock.Instant) -> Bool {
    guard startTime == nil || nextPollTime.map({ $0 <= now }) == true else { return false }
    (startTime, nextPollTime) = (startTime ?? now, nil)
    return true
  }

  mutating func record(_ new: DataPlaneEvidence, now: ContinuousClock.Instant) {
    if let reported = new.reported, reported != lastReported || new.kubeProxyConfiguration != nil {
      (lastReported, masqueradeMark) = (reported, new.masqueradeMark)
    }
    evidence = new
    evidence?.kubeProxyConfiguration = nil
    let age = now - (startTime ?? now)
    guard lastReported != nil || age >= Self.startupTimeout else {
      nextPollTime = now + .seconds(1)
      return
    }
    current = latest
    // A busy kube-proxy can miss the timeout for its configuration, and the bypass is inactive until then.
    let awaitsMark =
      masqueradeMark == nil && new.kubeProxyMode != nil && new.kubeProxyConfiguration == nil
    let restingInterval = min(max(age, Self.startupTimeout), Self.restingPollInterval)
    nextPollTime = now + (pollsOften || awaitsMark ? Self.pollInterval : restingInterval)
  }
}
