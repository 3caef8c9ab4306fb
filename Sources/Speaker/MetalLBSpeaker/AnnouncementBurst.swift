/// Tracks when this node starts or stops announcing Services, so that backlogged status writes and events can be paused
/// while announcements change.
///
/// Such changes come in bursts, for example during a rollout or a drain, and each must pass through the API server
/// before it reaches the speaker. A backlog of writes would slow down the API server and delay these changes.
struct AnnouncementBurst: Sendable {
  /// The number of pending writes above which they are treated as a backlog.
  static let backlogThreshold = 32
  /// The time for which backlogs pause after a change. During a rollout or a drain, Pods change at intervals of about a
  /// second or less.
  private static let pauseDuration = Duration.seconds(1)
  /// While changes continue, backlogs alternate between pausing and running for this long, so they take at most twice
  /// as long.
  private static let timeSlice = Duration.seconds(10)

  /// The times of the first and last change in the current burst. A burst ends after ``timeSlice`` without a change.
  private var changeTimes: (first: ContinuousClock.Instant, last: ContinuousClock.Instant)?

  mutating func recordChange(now: ContinuousClock.Instant) {
    changeTimes = (
      changeTimes.flatMap { now - $0.last < Self.timeSlice ? $0.first : nil } ?? now, now
    )
  }

  func shouldPauseBacklogs(now: ContinuousClock.Instant) -> Bool {
    guard let (first, last) = changeTimes else { return false }
    return now - last < Self.pauseDuration && Int((now - first) / Self.timeSlice).isMultiple(of: 2)
  }
}
