import Layer2
import SeededRandomness
import Testing
import Timekeeping

@Suite struct GratuitousScheduleTests {
  private let start = ContinuousClock.now

  /// Advances the clock through each deadline and returns the rounds sent, with their times in milliseconds.
  private func run(
    _ schedule: inout GratuitousSchedule<Int>, from begin: Duration = .zero,
    until end: Duration = .seconds(3600)
  ) -> [(milliseconds: Double, target: Int)] {
    var sent: [(Double, Int)] = []
    var now = start + begin
    while true {
      while case let rounds = schedule.takeDueRounds(now: now), !rounds.isEmpty {
        sent += rounds.map { ((now - start) / .milliseconds(1), $0) }
      }
      guard let next = schedule.nextDeadline(now: now), next <= start + end else { return sent }
      #expect(next > now)
      now = next
    }
  }

  @Test func `A burst has rounds at 0, 1100, 2200, 3300 and 4400 ms`() {
    var schedule = GratuitousSchedule<Int>()
    #expect(schedule.nextDeadline(now: start) == nil)
    schedule.start(1, now: start)
    #expect(schedule.isBursting(1))
    #expect(schedule.nextDeadline(now: start) == start)
    let sent = run(&schedule)
    #expect(sent.map(\.milliseconds) == [0, 1100, 2200, 3300, 4400])
    #expect(!schedule.isBursting(1))
    #expect(schedule.nextDeadline(now: start) == nil)
  }

  @Test func `No round is sent before it is due`() {
    var schedule = GratuitousSchedule<Int>()
    schedule.start(1, now: start)
    #expect(schedule.takeDueRounds(now: start) == [1])
    #expect(schedule.takeDueRounds(now: start) == [])
    #expect(schedule.takeDueRounds(now: start + .nanoseconds(1_099_999_999)) == [])
    #expect(schedule.takeDueRounds(now: start + .milliseconds(1100)) == [1])
  }

  @Test func `Two bursts are timed independently`() {
    var schedule = GratuitousSchedule<Int>()
    schedule.start(1, now: start)
    var sent = run(&schedule, until: .milliseconds(500))
    schedule.start(2, now: start + .milliseconds(500))
    sent += run(&schedule, from: .milliseconds(500))
    #expect(sent.filter { $0.target == 1 }.map(\.milliseconds) == [0, 1100, 2200, 3300, 4400])
    #expect(sent.filter { $0.target == 2 }.map(\.milliseconds) == [500, 1600, 2700, 3800, 4900])
  }

  @Test func `A stopped burst sends nothing more`() {
    var schedule = GratuitousSchedule<Int>()
    schedule.start(1, now: start)
    _ = run(&schedule, until: .milliseconds(1200))
    schedule.stop(1)
    #expect(schedule.nextDeadline(now: start) == nil)
    #expect(run(&schedule, from: .milliseconds(2200)).isEmpty)
  }

  @Test func `A restarted burst sends exactly one full set of rounds`() {
    var schedule = GratuitousSchedule<Int>()
    schedule.start(1, now: start)
    _ = run(&schedule, until: .milliseconds(2000))
    schedule.start(1, now: start + .milliseconds(2000))
    let sent = run(&schedule, from: .milliseconds(2000))
    #expect(sent.map(\.milliseconds) == [2000, 3100, 4200, 5300, 6400])
  }

  @Test func `A schedule that stalled for a minute does not catch up`() {
    var schedule = GratuitousSchedule<Int>()
    schedule.start(1, now: start)
    _ = run(&schedule, until: .zero)
    let sent = run(&schedule, from: .seconds(60))
    #expect(sent.map(\.milliseconds) == [60_000, 61_100, 62_200, 63_300])
  }

  @Test func `Many bursts are rate-limited and first rounds go before repetitions`() {
    var timing = GratuitousSchedule<Int>.Timing()
    timing.rateLimitBurst = 10
    timing.rateLimitInterval = .milliseconds(10)
    var schedule = GratuitousSchedule<Int>(timing: timing)
    for target in 0..<200 { schedule.start(target, now: start) }
    let sent = run(&schedule)
    #expect(sent.count == 1000)
    // Ten rounds are sent back to back, followed by one every 10 ms.
    #expect(sent.prefix(12).map(\.milliseconds) == [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 10, 20])
    #expect(sent.prefix(200).map(\.target) == Array(0..<200))
    for window in 0..<sent.count - 11 {
      #expect(sent[window + 11].milliseconds - sent[window].milliseconds >= 10)
    }
    for target in 0..<200 {
      let times = sent.filter { $0.target == target }.map(\.milliseconds)
      #expect(times.count == 5)
      #expect(zip(times, times.dropFirst()).allSatisfy { $1 - $0 >= 1100 })
    }
  }

  @Test func `Ten thousand addresses all get their first round within two seconds`() {
    var schedule = GratuitousSchedule<Int>()
    for target in 0..<10_000 { schedule.start(target, now: start) }
    let sent = run(&schedule)
    #expect(sent.count == 50_000)
    #expect(Set(sent.prefix(10_000).map(\.target)).count == 10_000)
    #expect(sent[9_999].milliseconds < 2_000)
  }

  /// The gateway accepts 500 frames a second and a burst of 200. All nodes start at the same instant.
  @Test(arguments: [(1, 200), (1, 500), (2, 500), (5, 500), (20, 500), (10, 200)])
  func `Every address gets through to a gateway that polices ARP`(nodes: Int, addresses: Int) {
    let rounds = (0..<nodes).flatMap { node in
      var schedule = GratuitousSchedule<Int>()
      for target in stride(from: node, to: addresses, by: nodes) {
        schedule.start(target, now: start)
      }
      return run(&schedule, until: .seconds(11))
    }.sorted { $0.milliseconds < $1.milliseconds }
    var policer = RateLimiter(burst: 200, interval: .milliseconds(2))
    var stale = Set(0..<addresses)
    for round in rounds {
      // An IPv4 round has three frames, and an IPv6 round has fewer.
      for _ in 0..<3 where policer.tryAcquire(at: start + .milliseconds(round.milliseconds)) {
        stale.remove(round.target)
      }
    }
    #expect(stale.count == 0)
    #expect(rounds[addresses - 1].milliseconds < 100)
  }

  @Test func `Each target gets the right number of rounds after random starts and stops`() {
    var generator = SeededGenerator(seed: 5)
    for _ in 0..<50 {
      var schedule = GratuitousSchedule<Int>()
      var expected: [Int: Int] = [:]
      var sent: [Int: Int] = [:]
      var now = Duration.zero
      for _ in 0..<100 {
        let target = Int.random(in: 0..<8, using: &generator)
        if Bool.random(using: &generator) {
          schedule.start(target, now: start + now)
          sent[target] = 0
          expected[target] = 5
        } else {
          schedule.stop(target)
          sent[target] = 0
          expected[target] = 0
        }
        now += .milliseconds(Int.random(in: 0...900, using: &generator))
        for round in schedule.takeDueRounds(now: start + now) { sent[round, default: 0] += 1 }
      }
      for round in run(&schedule, from: now) { sent[round.target, default: 0] += 1 }
      #expect(sent == expected)
    }
  }

  @Test func `A target with a refresh interval gets rounds until it is stopped`() {
    var schedule = GratuitousSchedule<Int>()
    schedule.start(1, refreshInterval: .seconds(60), now: start)
    schedule.start(2, refreshInterval: .seconds(30), now: start)
    let sent = run(&schedule, until: .seconds(130))
    #expect(
      sent.filter { $0.target == 1 }.map(\.milliseconds)
        == [0, 1100, 2200, 3300, 4400, 64_400, 124_400])
    #expect(
      sent.filter { $0.target == 2 }.map(\.milliseconds)
        == [0, 1100, 2200, 3300, 4620, 34_620, 64_620, 94_620, 124_620])
    #expect(!schedule.isBursting(1))
    schedule.stop(1)
    schedule.stop(2)
    #expect(schedule.nextDeadline(now: start) == nil)
  }
}
