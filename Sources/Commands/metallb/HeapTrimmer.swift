import CProcess
import Glibc
import ServiceLifecycle

/// Returns freed memory to the kernel. On its own, malloc does that only for the end of each arena.
struct HeapTrimmer: Service {
  /// Trims after every busy interval, and rarely in an idle process.
  struct Policy {
    static let interval = Duration.seconds(10)
    private static let busyCPUTime = Duration.milliseconds(200)
    /// Timers free memory without using much CPU time, for example when they close idle connections.
    private static let maximumIntervalCount = 12

    private var cpuTimeAtLastTrim = Duration.zero
    private var intervalCount = 0

    /// Returns whether to trim at the end of an interval, given the total CPU time of the process.
    mutating func endInterval(cpuTime: Duration) -> Bool {
      intervalCount += 1
      let wasBusy = cpuTime - cpuTimeAtLastTrim >= Self.busyCPUTime
      guard wasBusy || intervalCount >= Self.maximumIntervalCount else { return false }
      cpuTimeAtLastTrim = cpuTime
      intervalCount = 0
      return true
    }
  }

  func run() async {
    process_map_large_allocations()
    // The loop throws only when it is canceled.
    try? await cancelWhenGracefulShutdown {
      var policy = Policy()
      while true {
        try await Task.sleep(for: Policy.interval)
        if policy.endInterval(cpuTime: .microseconds(clock())) { process_trim_heap() }
      }
    }
  }
}
