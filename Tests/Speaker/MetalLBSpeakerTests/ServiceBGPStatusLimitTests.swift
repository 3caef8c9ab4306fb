import Testing

@testable import MetalLBSpeaker

struct ServiceBGPStatusLimitTests {
  @Test func `Created objects count toward the limit until the objects are counted again`() {
    let start = ContinuousClock.now
    var limit = ServiceBGPStatusLimit()
    #expect(limit.isCountStale(now: start))
    limit.setCount(ServiceBGPStatusLimit.maximumObjectCount - 1, now: start)
    #expect([limit.reserveSlot(), limit.reserveSlot()] == [true, false])
    #expect(limit.isReached)
    #expect(!limit.isCountStale(now: start + .seconds(9)))
    #expect(limit.isCountStale(now: start + .seconds(10)))
    limit.setCount(0, now: start + .seconds(10))
    let isAllowed = limit.reserveSlot()
    #expect(isAllowed && !limit.isReached)
  }
}
