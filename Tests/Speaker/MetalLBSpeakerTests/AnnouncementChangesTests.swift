import ManualTime
import Testing
import Timekeeping

@testable import MetalLBSpeaker

@Suite struct AnnouncementChangesTests {
  private let clock = ManualClock()

  @Test func `Backlogs wait for a second after a change`() {
    let changes = AnnouncementChanges(time: TimeSource(clock: clock))
    #expect(!changes.haveRightOfWay)
    changes.note()
    clock.advance(by: .milliseconds(999))
    #expect(changes.haveRightOfWay)
    clock.advance(by: .milliseconds(1))
    #expect(!changes.haveRightOfWay)
  }

  @Test(arguments: [20, 900, 1100])
  func `Continuous changes let backlogs run half of the time`(milliseconds: Int) {
    let changes = AnnouncementChanges(time: TimeSource(clock: clock))
    let free = stride(from: 0, to: 60_000, by: 10).count { time in
      if time.isMultiple(of: milliseconds) { changes.note() }
      defer { clock.advance(by: .milliseconds(10)) }
      return !changes.haveRightOfWay
    }
    #expect(3000...3300 ~= free)
  }
}
