import ControllerRuntime
import ManualTime
import Synchronization
import Testing
import Timekeeping

@testable import MetalLBSpeaker

@Suite struct GracefulRestartPauseTests {
  @Test func `Graceful restart is enabled again ten minutes after missed replies`() async {
    let clock = ManualClock()
    let offers = Mutex<[Bool]>([])
    let pause = GracefulRestartPause(time: TimeSource(clock: clock)) { isOffered in
      offers.withLock { $0.append(isOffered) }
    }
    pause.begin()
    #expect(offers.withLock { $0 } == [false])
    async let _ = pause.queue.run()
    await clock.waitForSleepers()
    #expect(clock.deadlines == [clock.start + .seconds(600)])
    clock.advance(by: .seconds(600))
    #expect(await pause.queue.next() != nil)
    #expect(pause.end() == .done)
    #expect(offers.withLock { $0 } == [false, true])
  }
}
