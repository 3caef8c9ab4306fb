import Testing

@testable import ClusterModel

@Suite struct DurationTextTests {
  @Test func `Any duration that a speaker reports can be shown`() {
    #expect(Duration.microseconds(150).latencyText == "0.2 ms")
    #expect(Duration.microseconds(Int64.max).latencyText == "9223372036854775.8 ms")
    #expect(Duration.milliseconds(Int64.max).gapText == "9223372036854775.81 s")
  }
}
