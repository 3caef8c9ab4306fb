import GoldenFiles
import Testing

@testable import LabScenarios

/// Evaluates an hour of synthetic samples from a controller on a stable node and a speaker on a node that crashes.
struct SoakResultsTests {
  private func usage(
    _ binary: String, _ process: Int32, memory: Int = 10_000_000, descriptors: Int = 30,
    threads: Int = 8
  ) -> ProcessUsage {
    ProcessUsage(
      binary: binary, node: binary == "/speaker" ? "node-3" : "node-1", processID: process,
      memory: .init(residentBytes: memory * 3, privateBytes: memory), descriptorCount: descriptors,
      threadCount: threads)
  }

  private func results(_ sample: (Int) -> [ProcessUsage]) -> SoakResults {
    var results = SoakResults()
    results.stableNodes = ["node-1"]
    results.samples = (0...60).map(sample)
    return results
  }

  @Test func `Memory that grows at first and then levels off is not a failure`() {
    let results = results { minute in
      [
        usage("/controller", 1, memory: 10_000_000 + min(minute, 8) * 1_000_000),
        usage("/speaker", Int32(10 + minute)),
      ]
    }
    #expect(results.failures.isEmpty)
    #expect(results.processTrends.map(\.binary) == ["/controller"])
    #expect(results.processTrends.map(\.memory) == [.init(early: 18_000_000, late: 18_000_000)])
    #expect(results.processTrends.map(\.descriptors) == [.init(early: 30, late: 30)])
    #expect(results.processTrends.map(\.threads) == [.init(early: 8, late: 8)])
  }

  @Test func `Steady growth in memory, file descriptors and threads is reported`() throws {
    let results = results { minute in
      [
        usage(
          "/controller", 1, memory: 10_000_000 + minute * 100_000, descriptors: 30 + minute,
          threads: 8 + minute / 10)
      ]
    }
    #expect(
      results.failures == [
        .memoryGrowth(process: "/controller on node-1"),
        .descriptorGrowth(process: "/controller on node-1"),
        .threadGrowth(process: "/controller on node-1"),
      ])
    try expectGolden(results.text + "\n", "soak-summary.txt")
  }

  @Test func `Processes that exited, failed requests and Services without an address are reported`()
  {
    var results = results { minute in [usage("/controller", minute < 30 ? 1 : 2)] }
    results.requestsBetweenDisruptions.failedToConnect = 2
    results.unassignedServiceCount = 1
    #expect(
      results.failures == [
        .exited(process: "/controller on node-1"), .failedRequests(count: 2),
        .unassignedServices(count: 1),
      ])
  }
}
