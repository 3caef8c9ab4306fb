import Announcement
import Testing

@Suite struct MissingSpeakerTrackerTests {
  private let start = ContinuousClock.now

  @Test func `A running speaker missing from gossip counts as alive after the API server timeout`()
  {
    var lost = MissingSpeakerTracker()
    lost.update(running: ["a", "b"], members: ["a", "b"], now: start)
    #expect(lost.nextDeadline(after: start) == nil)
    lost.update(running: ["a", "b"], members: ["a"], now: start)
    #expect(lost.confirmedAlive(now: start + .seconds(59)).isEmpty)
    #expect(lost.nextDeadline(after: start) == start + .seconds(60))
    // Repeating the update does not restart the timer.
    lost.update(running: ["a", "b"], members: ["a"], now: start + .seconds(59))
    #expect(lost.confirmedAlive(now: start + .seconds(60)) == ["b"])
    lost.update(running: ["a"], members: ["a"], now: start + .seconds(61))
    #expect(lost.confirmedAlive(now: start + .seconds(61)).isEmpty)
  }

  @Test func `A write to the API server proves that a speaker is alive`() {
    var lost = MissingSpeakerTracker()
    // A write made while the speaker was still a member proves nothing.
    let early = lost.recordWrite(by: { $0 == "b" }, now: start)
    #expect(!early)
    lost.update(running: ["a", "b"], members: ["a"], now: start)
    let isNew = lost.recordWrite(by: { $0 == "b" }, now: start + .seconds(5))
    #expect(isNew)
    #expect(lost.confirmedAlive(now: start + .seconds(5)) == ["b"])
    let again = lost.recordWrite(by: { $0 == "b" }, now: start + .seconds(6))
    #expect(!again)
  }
}
