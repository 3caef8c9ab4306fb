import Announcement
import Testing

@Suite struct TenureClockTests {
  private let start = ContinuousClock.now

  @Test func `A speaker's tenure goes from starting to new to settled`() {
    let clock = TenureClock(now: start)
    #expect(clock.tenure(now: start) == .starting)
    #expect(clock.timeToNext(now: start) == TenureClock.start)
    #expect(clock.tenure(now: start + TenureClock.start) == .new)
    #expect(clock.tenure(now: start + TenureClock.probation) == .settled)
    #expect(clock.timeToNext(now: start + TenureClock.probation) == nil)
  }

  @Test func `A speaker that rejoins after a partition is new`() {
    var clock = TenureClock(now: start)
    // A node that has been alone since startup does not count as rejoining.
    clock.note(hasCompany: false, now: start)
    clock.note(hasCompany: true, now: start + .seconds(100))
    #expect(clock.tenure(now: start + .seconds(100)) == .settled)
    clock.note(hasCompany: false, now: start + .seconds(200))
    clock.note(hasCompany: false, now: start + .seconds(201))
    #expect(clock.tenure(now: start + .seconds(202)) == .settled)
    clock.note(hasCompany: true, now: start + .seconds(210))
    #expect(clock.tenure(now: start + .seconds(211)) == .new)
    #expect(clock.timeToNext(now: start + .seconds(211)) == .seconds(59))
    #expect(clock.tenure(now: start + .seconds(270)) == .settled)
  }
}
