import Testing

@testable import MetalLBSpeaker

struct ServiceBGPStatusLimitTests {
  @Test func `Created objects count toward the limit until the objects are counted again`() {
    let start = ContinuousClock.now
    var limit = ServiceBGPStatusLimit()
    #expect(limit.needsCount(now: start))
    limit.setCount(ServiceBGPStatusLimit.maximum - 1, now: start)
    #expect([limit.reserve(), limit.reserve()] == [true, false])
    #expect(limit.isReached)
    #expect(!limit.needsCount(now: start + .seconds(9)))
    #expect(limit.needsCount(now: start + .seconds(10)))
    limit.setCount(0, now: start + .seconds(10))
    let isAllowed = limit.reserve()
    #expect(isAllowed && !limit.isReached)
  }
}
