import GoldenFiles
import Testing

@testable import LabJourney

/// A process on a node that never crashes, and one on a node that does, over an hour.
struct SoakFiguresTests {
  private func usage(
    _ program: String, _ process: Int32, memory: Int = 10_000_000, descriptors: Int = 30,
    threads: Int = 8
  ) -> ProcessUsage {
    ProcessUsage(
      program: program, node: program == "/speaker" ? "node-3" : "node-1", process: process,
      memory: .init(resident: memory * 3, own: memory), descriptors: descriptors, threads: threads)
  }

  private func figures(_ sample: (Int) -> [ProcessUsage]) -> SoakFigures {
    var figures = SoakFigures()
    figures.steadyNodes = ["node-1"]
    figures.samples = (0...60).map(sample)
    return figures
  }

  @Test func `Memory that grows at first and then levels off is not a failure`() {
    let figures = figures { minute in
      [
        usage("/controller", 1, memory: 10_000_000 + min(minute, 8) * 1_000_000),
        usage("/speaker", Int32(10 + minute)),
      ]
    }
    #expect(figures.faults.isEmpty)
    #expect(figures.lives.map(\.program) == ["/controller"])
    #expect(figures.lives.map(\.memory) == [.init(early: 18_000_000, late: 18_000_000)])
    #expect(figures.lives.map(\.descriptors) == [.init(early: 30, late: 30)])
    #expect(figures.lives.map(\.threads) == [.init(early: 8, late: 8)])
  }

  @Test func `Steady growth in memory, file descriptors and threads is reported`() throws {
    let figures = figures { minute in
      [
        usage(
          "/controller", 1, memory: 10_000_000 + minute * 100_000, descriptors: 30 + minute,
          threads: 8 + minute / 10)
      ]
    }
    #expect(
      figures.faults == [
        .memoryGrowth(process: "/controller on node-1"),
        .descriptorGrowth(process: "/controller on node-1"),
        .threadGrowth(process: "/controller on node-1"),
      ])
    try expectGolden(figures.text + "\n", "soak-summary.txt")
  }

  @Test func `Processes that exited, failed requests and Services without an address are reported`()
  {
    var figures = figures { minute in [usage("/controller", minute < 30 ? 1 : 2)] }
    figures.quiet.losses.unanswered = 2
    figures.servicesWithoutAddress = 1
    #expect(
      figures.faults == [
        .exited(process: "/controller on node-1"), .failedRequests(count: 2),
        .unassignedServices(count: 1),
      ])
  }
}
