import Testing

@testable import metallb

@Suite struct HeapTrimmerTests {
  @Test(arguments: [(0, 2), (15, 2), (500, 30)])
  func `The number of trims in five minutes follows the load`(
    millisecondsPerInterval: Int, expected: Int
  ) {
    var policy = HeapTrimmer.Policy()
    let count = (1...30).count {
      policy.endInterval(cpuTime: .milliseconds($0 * millisecondsPerInterval))
    }
    #expect(count == expected)
  }
}
