import Testing

@testable import MetalLBSpeaker

@Suite struct AnnouncementBurstTests {
  @Test func `Backlog processing pauses for a second after a change`() {
    var now = ContinuousClock.now
    var burst = AnnouncementBurst()
    #expect(!burst.shouldPauseBacklogs(now: now))
    burst.recordChange(now: now)
    now += .milliseconds(999)
    #expect(burst.shouldPauseBacklogs(now: now))
    now += .milliseconds(1)
    #expect(!burst.shouldPauseBacklogs(now: now))
  }

  @Test(arguments: [20, 900, 1100])
  func `During continuous changes, backlogs are processed half of the time`(milliseconds: Int) {
    var now = ContinuousClock.now
    var burst = AnnouncementBurst()
    let free = stride(from: 0, to: 60_000, by: 10).count { time in
      if time.isMultiple(of: milliseconds) { burst.recordChange(now: now) }
      defer { now += .milliseconds(10) }
      return !burst.shouldPauseBacklogs(now: now)
    }
    #expect(3000...3300 ~= free)
  }
}
