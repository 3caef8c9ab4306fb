import Testing
import Timekeeping

struct RateLimiterTests {
  let start = ContinuousClock.now

  @Test func `A burst is followed by one event per interval, and idle time refills the bucket`() {
    var limiter = RateLimiter(burst: 3, interval: .seconds(1))
    func allowed(at seconds: Double) -> Int {
      (0..<10).count { _ in limiter.tryAcquire(at: start + .seconds(seconds)) }
    }
    #expect([0, 0.5, 1, 3, 100].map(allowed) == [3, 0, 1, 2, 3])
    #expect(limiter.nextAllowedTime == start + .seconds(101))
  }

  @Test func `The first few repairs are immediate, and later ones back off`() {
    var limiter = BackoffLimiter.repairs
    var now = start
    for _ in 0..<5 {
      #expect(limiter.delay(at: now) == .zero)
      limiter.record(at: now)
    }
    var delays: [Duration] = []
    for _ in 0..<8 {
      let delay = limiter.delay(at: now)
      delays.append(delay)
      now = now.advanced(by: delay)
      #expect(limiter.delay(at: now) == .zero)
      limiter.record(at: now)
    }
    #expect(delays == [1, 2, 4, 8, 16, 32, 60, 60].map { .seconds($0) })
    now = now.advanced(by: .seconds(300))
    limiter.record(at: now)
    #expect(limiter.delay(at: now) == .zero)
  }
}
