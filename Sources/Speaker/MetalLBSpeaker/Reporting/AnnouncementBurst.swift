/// Tracks when this node starts or stops announcing Services, so that backlogged status writes and events can be paused
/// while announcements change.
///
/// Such changes come in bursts, for example during a rollout or a drain, and each must pass through the API server
/// before it reaches the speaker. A backlog of writes would slow down the API server and delay these changes.
struct AnnouncementBurst: Sendable {
  /// The backlog threshold. More than this many pending writes count as a backlog.
  static let backlogThreshold = 32
  /// How long to pause backlogged writes after a change. During a rollout or a drain, Pods change about once per
  /// second or more often.
  private static let pauseDuration = Duration.seconds(1)
  /// The length of each time slice. During a long burst, backlogged writes are paused only in every other slice, so
  /// clearing a backlog takes at most twice as long as usual.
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
