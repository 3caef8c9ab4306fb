import Testing

@testable import NodeRules

@Suite struct ConnectionScanScheduleTests {
  /// Returns the seconds at which scans run in the first minute after the initial one.
  private func scanTimes(withdrawals: [Int], drainingUntil end: Int) -> [Int] {
    let start = ContinuousClock.now
    var schedule = ConnectionScanSchedule()
    schedule.request(now: start)
    return (0...60).filter { second in
      let now = start + .seconds(second)
      if withdrawals.contains(second) { schedule.recordWithdrawal(now: now) }
      guard schedule.begin(now: now) else { return false }
      _ = schedule.end(now: now)
      schedule.scheduleNext(isDraining: second < end, mayBeFiltered: false, now: now)
      return second > 0
    }
  }

  @Test func `An address without connections is released by a single scan`() {
    #expect(scanTimes(withdrawals: [5], drainingUntil: 15) == [15])
  }

  @Test func `Scans become rare while connections remain`() {
    #expect(scanTimes(withdrawals: [5], drainingUntil: 100) == [15, 20, 28, 40, 58])
  }

  @Test func `Continuous withdrawals neither prevent scans nor cause one each`() {
    #expect(scanTimes(withdrawals: Array(1...60), drainingUntil: 100) == [11, 21, 31, 41, 51])
  }
}
