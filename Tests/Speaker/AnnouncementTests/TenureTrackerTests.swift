import Announcement
import Testing

@Suite struct TenureTrackerTests {
  private let start = ContinuousClock.now

  @Test func `A speaker's tenure goes from starting to new to settled`() {
    let clock = TenureTracker(now: start)
    #expect(clock.tenure(now: start) == .starting)
    #expect(clock.timeUntilChange(now: start) == TenureTracker.startupPeriod)
    #expect(clock.tenure(now: start + TenureTracker.startupPeriod) == .new)
    #expect(clock.tenure(now: start + TenureTracker.probationPeriod) == .settled)
    #expect(clock.timeUntilChange(now: start + TenureTracker.probationPeriod) == nil)
  }

  @Test func `A speaker that rejoins after a partition is new`() {
    var clock = TenureTracker(now: start)
    // A node that has been alone since startup does not count as rejoining.
    clock.update(hasPeers: false, now: start)
    clock.update(hasPeers: true, now: start + .seconds(100))
    #expect(clock.tenure(now: start + .seconds(100)) == .settled)
    clock.update(hasPeers: false, now: start + .seconds(200))
    clock.update(hasPeers: false, now: start + .seconds(201))
    #expect(clock.tenure(now: start + .seconds(202)) == .settled)
    clock.update(hasPeers: true, now: start + .seconds(210))
    #expect(clock.tenure(now: start + .seconds(211)) == .new)
    #expect(clock.timeUntilChange(now: start + .seconds(211)) == .seconds(59))
    #expect(clock.tenure(now: start + .seconds(270)) == .settled)
  }
}
