import Announcement
import Testing

@Suite struct LostSpeakersTests {
  private let start = ContinuousClock.now

  @Test func `A speaker that is missing from gossip is proven alive after the API server timeout`()
  {
    var lost = LostSpeakers()
    lost.note(running: ["a", "b"], members: ["a", "b"], now: start)
    #expect(lost.next(after: start) == nil)
    lost.note(running: ["a", "b"], members: ["a"], now: start)
    #expect(lost.proven(now: start + .seconds(59)).isEmpty)
    #expect(lost.next(after: start) == start + .seconds(60))
    // Repeating the update does not restart the timer.
    lost.note(running: ["a", "b"], members: ["a"], now: start + .seconds(59))
    #expect(lost.proven(now: start + .seconds(60)) == ["b"])
    lost.note(running: ["a"], members: ["a"], now: start + .seconds(61))
    #expect(lost.proven(now: start + .seconds(61)).isEmpty)
  }

  @Test func `A write to the API server proves that a speaker is alive`() {
    var lost = LostSpeakers()
    // A write made while the speaker was still a member proves nothing.
    let early = lost.noteWrite(by: { $0 == "b" }, now: start)
    #expect(!early)
    lost.note(running: ["a", "b"], members: ["a"], now: start)
    let isNews = lost.noteWrite(by: { $0 == "b" }, now: start + .seconds(5))
    #expect(isNews)
    #expect(lost.proven(now: start + .seconds(5)) == ["b"])
    let again = lost.noteWrite(by: { $0 == "b" }, now: start + .seconds(6))
    #expect(!again)
  }
}
