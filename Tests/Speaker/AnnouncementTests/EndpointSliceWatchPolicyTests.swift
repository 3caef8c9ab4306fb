import Announcement
import Testing

@Suite struct EndpointSliceWatchPolicyTests {
  private let start = ContinuousClock.now

  private func names(_ count: Int) -> Set<String> { Set((0..<count).map { "s\($0)" }) }

  @Test(arguments: [
    (100, 10_000, true), (1, 150, false), (600, 1_000, false), (1_001, 100_000, false),
  ])
  func `A selector is used only if it is short and excludes most EndpointSlices`(
    count: Int, total: Int, isUsed: Bool
  ) {
    var policy = EndpointSliceWatchPolicy()
    _ = policy.reevaluate(names(count), sliceCount: total, now: start)
    #expect(policy.scope == (isUsed ? .names(names(count)) : .all))
  }

  @Test func `Occasional new Services are added immediately`() {
    var policy = EndpointSliceWatchPolicy()
    _ = policy.reevaluate(names(1), sliceCount: 10_000, now: start)
    for index in 1..<50 {
      let hasChanged = policy.add("s\(index)", now: start + .seconds(10 * index))
      #expect(hasChanged && policy.scope == .names(names(index + 1)))
    }
  }

  @Test
  func `A burst of 1000 Services causes ten scope changes, then the selector is restored`() {
    var policy = EndpointSliceWatchPolicy()
    _ = policy.reevaluate([], sliceCount: 10_000, now: start)
    let changes = (0..<1_000).count { policy.add("s\($0)", now: start + .milliseconds(60 * $0)) }
    #expect(changes == 10 && policy.scope == .all)
    _ = policy.reevaluate(names(1_000), sliceCount: 11_000, now: start + .seconds(120))
    #expect(policy.scope == .all)
    _ = policy.reevaluate(names(1_000), sliceCount: 11_000, now: start + .seconds(420))
    #expect(policy.scope == .names(names(1_000)))
  }

  @Test func `Deleted Services cause a change only when most names are stale`() {
    var policy = EndpointSliceWatchPolicy()
    let changes = [100, 60, 40].map { policy.reevaluate(names($0), sliceCount: 10_000, now: start) }
    #expect(changes == [true, false, true])
  }
}
