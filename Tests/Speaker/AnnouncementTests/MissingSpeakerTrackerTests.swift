import Announcement
import Testing

@Suite struct MissingSpeakerTrackerTests {
  private let start = ContinuousClock.now

  @Test func `A running speaker missing from gossip counts as alive after the API server timeout`()
  {
    var tracker = MissingSpeakerTracker()
    tracker.update(running: ["a", "b"], members: ["a", "b"], now: start)
    #expect(tracker.nextDeadline(after: start) == nil)
    tracker.update(running: ["a", "b"], members: ["a"], now: start)
    #expect(tracker.nodesConfirmedAlive(now: start + .seconds(59)).isEmpty)
    #expect(tracker.nextDeadline(after: start) == start + .seconds(60))
    // Repeating the update does not restart the timer.
    tracker.update(running: ["a", "b"], members: ["a"], now: start + .seconds(59))
    #expect(tracker.nodesConfirmedAlive(now: start + .seconds(60)) == ["b"])
    tracker.update(running: ["a"], members: ["a"], now: start + .seconds(61))
    #expect(tracker.nodesConfirmedAlive(now: start + .seconds(61)).isEmpty)
  }

  @Test func `A write to the API server proves that a speaker is alive`() {
    var tracker = MissingSpeakerTracker()
    // A write made while the speaker was still a gossip member does not prove that it is alive now.
    let early = tracker.recordWrite(by: { $0 == "b" }, now: start)
    #expect(!early)
    tracker.update(running: ["a", "b"], members: ["a"], now: start)
    let isNew = tracker.recordWrite(by: { $0 == "b" }, now: start + .seconds(5))
    #expect(isNew)
    #expect(tracker.nodesConfirmedAlive(now: start + .seconds(5)) == ["b"])
    let again = tracker.recordWrite(by: { $0 == "b" }, now: start + .seconds(6))
    #expect(!again)
  }
}
