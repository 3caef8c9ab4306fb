import Synchronization
import Timekeeping

/// Notes when this node starts or stops announcing Services, so that backlogs of status objects and events can give way.
///
/// Such changes come in series, as in a rollout or a drain. Each one has to pass the API server before it gets here.
final class AnnouncementChanges: Sendable {
  /// The number of waiting writes above which they are a backlog.
  static let backlog = 32
  /// The time for which backlogs wait after a change. The Pods of a rollout or a drain follow each other within about a second.
  private static let quiet = Duration.seconds(1)
  /// The interval at which waiting backlogs check again.
  private static let pollInterval = Duration.milliseconds(100)
  /// While changes go on, backlogs wait and proceed in turns of this length. So they take twice as long at most.
  private static let turn = Duration.seconds(10)

  private let time: TimeSource
  /// The changes without a pause of one turn between them.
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
