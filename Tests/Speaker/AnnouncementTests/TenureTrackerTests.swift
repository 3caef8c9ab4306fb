import Announcement
import Testing

@Suite struct TenureTrackerTests {
  private let start = ContinuousClock.now

  @Test func `A speaker's tenure goes from starting to new to settled`() {
    let tracker = TenureTracker(now: start)
    #expect(tracker.tenure(now: start) == .starting)
    #expect(tracker.timeUntilChange(now: start) == TenureTracker.startupPeriod)
    #expect(tracker.tenure(now: start + TenureTracker.startupPeriod) == .new)
    #expect(tracker.tenure(now: start + TenureTracker.probationPeriod) == .settled)
    #expect(tracker.timeUntilChange(now: start + TenureTracker.probationPeriod) == nil)
  }

  @Test func `A speaker that rejoins after a partition is new`() {
    var tracker = TenureTracker(now: start)
    // A node that has been alone since startup does not count as rejoining.
    tracker.update(hasPeers: false, now: start)
    tracker.update(hasPeers: true, now: start + .seconds(100))
    #expect(tracker.tenure(now: start + .seconds(100)) == .settled)
    tracker.update(hasPeers: false, now: start + .seconds(200))
    tracker.update(hasPeers: false, now: start + .seconds(201))
    #expect(tracker.tenure(now: start + .seconds(202)) == .settled)
    tracker.update(hasPeers: true, now: start + .seconds(210))
    #expect(tracker.tenure(now: start + .seconds(211)) == .new)
    #expect(tracker.timeUntilChange(now: start + .seconds(211)) == .seconds(59))
    #expect(tracker.tenure(now: start + .seconds(270)) == .settled)
  }
}
