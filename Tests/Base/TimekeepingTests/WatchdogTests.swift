import ManualTime
import Testing
import Timekeeping

@Suite(.timeLimit(.minutes(3))) struct WatchdogTests {
  private let clock = ManualClock()
  private let watchdog: Watchdog

  init() { watchdog = Watchdog(time: TimeSource(clock: clock)) }

  /// Lets time pass. The process can run only once in each `period`.
  private func pass(_ duration: Duration, period: Duration = .zero) async {
    let end = clock.now + duration
    await clock.waitForSleepers()
    while clock.now < end {
      clock.advance(to: max(clock.deadlines[0], clock.now + period))
      await clock.waitForSleepers()
    }
  }

  @Test func `An idle loop is not stuck`() async {
    async let _ = watchdog.run { Issue.record("reported as stuck") }
    await watchdog.watch {}
    await pass(.seconds(600))
    #expect(!watchdog.isStuck)
  }

  @Test func `A step is stuck from the timeout until it ends, and is reported once`() async {
    await confirmation { onStuck in
      async let _ = watchdog.run { onStuck() }
      await watchdog.watch {
        await pass(.seconds(119))
        #expect(!watchdog.isStuck)
        // The progress of another step makes no difference.
        await watchdog.watch { Watchdog.recordProgress() }
        await pass(.seconds(12))
        #expect(watchdog.isStuck)
        await pass(.seconds(600))
      }
      #expect(!watchdog.isStuck)
    }
  }

  @Test func `A long step that makes progress is not stuck`() async {
    async let _ = watchdog.run { Issue.record("reported as stuck") }
    await watchdog.watch {
      for _ in 1...6 {
        Watchdog.recordProgress()
        await pass(.seconds(30))
      }
    }
  }

  @Test(arguments: [Duration.milliseconds(100), .seconds(300)])
  func `Time in which the process is throttled or suspended does not count`(period: Duration) async
  {
    async let _ = watchdog.run { Issue.record("reported as stuck") }
    await watchdog.watch { await pass(.seconds(900), period: period) }
  }
}
