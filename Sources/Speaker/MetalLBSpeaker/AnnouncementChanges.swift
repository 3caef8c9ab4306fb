import Synchronization
import Timekeeping

/// Tracks when this node starts or stops announcing Services, so that backlogs of status writes and events can yield to
/// those changes.
///
/// Such changes come in bursts, for example during a rollout or a drain, and each must pass through the API server
/// before it reaches the speaker.
final class AnnouncementChanges: Sendable {
  /// The number of pending writes above which they count as a backlog.
  static let backlog = 32
  /// How long backlogs pause after a change. During a rollout or a drain, Pods change at intervals of about a second or
  /// less.
  private static let quiet = Duration.seconds(1)
  /// The interval at which waiting backlogs check again.
  private static let pollInterval = Duration.milliseconds(100)
  /// While changes continue, backlogs alternate between pausing and running for this long, so they take at most twice
  /// as long.
  private static let turn = Duration.seconds(10)

  private let time: TimeSource
  /// The first and last change of the current burst. A gap of one `turn` ends a burst.
  private let series = Mutex<(first: ContinuousClock.Instant, last: ContinuousClock.Instant)?>(nil)

  init(time: TimeSource) { self.time = time }

  func note() {
    let now = time.now
    series.withLock { series in
      series = (series.flatMap { now - $0.last < Self.turn ? $0.first : nil } ?? now, now)
    }
  }

  /// Whether backlogs have to wait now.
  var haveRightOfWay: Bool {
    guard let (first, last) = series.withLock({ $0 }) else { return false }
    let now = time.now
    return now - last < Self.quiet && Int((now - first) / Self.turn).isMultiple(of: 2)
  }

  /// Returns once backlogs may proceed; throws `CancellationError`.
  func giveWay() async throws {
    while haveRightOfWay { try await time.sleep(for: Self.pollInterval) }
  }
}
