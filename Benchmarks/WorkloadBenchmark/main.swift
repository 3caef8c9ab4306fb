import FoundationEssentials
import Glibc

// workload-benchmark MEASUREMENT [--rounds=N] [--samples] [COUNT…]
//
// Measures the controller and the speaker as separate processes against a real API server. It needs a dedicated network
// namespace with a link from eth0 to eth1. `hack/bench` creates that namespace, and documents the measurements and
// variables.
//
// The binary under test is the `metallb` in the same directory. After an error, the log directory is printed.

let arguments = Array(CommandLine.arguments.dropFirst())
let environment = ProcessInfo.processInfo.environment
let own = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path
let directory = FileManager.default.temporaryDirectory.appending(
  path: "workload-benchmark-\(getpid())"
).path
let executable = Executable(binary: "\(own)/metallb", directory: directory)
let implementations = [
  Implementation.ours,
  environment["METALLB_BASELINE"].map(Implementation.baseline),
  environment["METALLB_UPSTREAM"].map(Implementation.upstream),
].compactMap { $0 }

func measureBacklog(_ count: Int, _ cluster: BenchmarkCluster) async throws {
  let single = try await Comparison(
    "Creating one Service on an idle controller", of: implementations, rounds: 3
  ) { try await LatencyMeasurement(200, $0, cluster) }
  single.printRow("Time to assign one address on an idle controller, p50", "ms") {
    $0.delays.milliseconds(percentile: 50)
  }
  single.printRow("Time to assign one address on an idle controller, p99", "ms") {
    $0.delays.milliseconds(percentile: 99)
  }

  try await cluster.createServices(count)
  let table = try await Comparison(
    "Controller startup with \(count) pending Services", of: implementations, rounds: 3
  ) { try await BacklogMeasurement(count, $0, cluster) }
  table.printRow("Time to assign all addresses", "s") { $0.time.seconds }
  table.printRow("Relative to a plain loop of status writes", "×") { $0.time / $0.baselineTime }
  table.printRow("CPU time", "s") { $0.resourceUsage.cpuTime.seconds }
  table.printMemoryRows("at the end", \.resourceUsage)
}

func measureSpeaker(_ count: Int, _ cluster: BenchmarkCluster) async throws {
  try await cluster.createAdvertisement()
  try await cluster.createAnnouncedServices(count)
  let table = try await Comparison(
    "Layer 2 speaker startup with \(count) addresses", of: implementations, rounds: 3
  ) { try await SpeakerMeasurement.measure(count, $0, cluster) }
  table.printRow("Time to announce all addresses", "s") { $0.announcements.time.seconds }
  table.printRow("CPU time for the announcements", "s") {
    $0.announcements.resourceUsage.cpuTime.seconds
  }
  table.printRow("Time for the status writes", "s") { $0.statusWrites.time.seconds }
  table.printRow("CPU time for the status writes", "s") {
    $0.statusWrites.resourceUsage.cpuTime.seconds
  }
  table.printRow("Total CPU time", "s") {
    ($0.announcements.resourceUsage.cpuTime + $0.statusWrites.resourceUsage.cpuTime).seconds
  }
  table.printMemoryRows("at the end", \.statusWrites.resourceUsage)
}

func measureRoutes(_ count: Int) async throws {
  let table = try await Comparison(
    "Sending \(count) routes", of: RouteAdvertisementMeasurement.Speaker.allCases, rounds: 3
  ) {
    try await RouteAdvertisementMeasurement($0, count, executable)
  }
  table.printRow("Time for one router, from `connect`", "s") { $0.timeToOneRouter.seconds }
  table.printRow("Time for two routers", "s") { $0.timeToTwoRouters.seconds }
  table.printMemoryRows("at the end", \.resourceUsage)
}

func measureRouting(_ count: Int, _ cluster: BenchmarkCluster) async throws {
  try await RoutingMeasurement.prepare(count, cluster)
  let table = try await Comparison(
    "BGP speaker startup with \(count) Services and four routers, backend `native`",
    of: implementations
  ) { try await RoutingMeasurement(count, $0, cluster) }
  table.printRow("Time to advertise all routes", "s") { $0.startupTime?.seconds }
  table.printRow("Route update, one change every 20 ms, p50", "ms") {
    $0.rapidChanges.map(\.propagationTime).milliseconds(percentile: 50)
  }
  table.printRow("Route update, one change every 20 ms, p99", "ms") {
    $0.rapidChanges.map(\.propagationTime).milliseconds(percentile: 99)
  }
  table.printRow("API server response, one change every 20 ms, p50", "ms") {
    $0.rapidChanges.map(\.responseTime).milliseconds(percentile: 50)
  }
  table.printRow("API server response, one change every 20 ms, p99", "ms") {
    $0.rapidChanges.map(\.responseTime).milliseconds(percentile: 99)
  }
  table.printRow("Route update, one change every 300 ms, p50", "ms") {
    $0.isolatedChanges.map(\.propagationTime).milliseconds(percentile: 50)
  }
  table.printRow("API server response, one change every 300 ms, p50", "ms") {
    $0.isolatedChanges.map(\.responseTime).milliseconds(percentile: 50)
  }
  table.printMemoryRows("after startup", \.resourceUsage)
}

/// Returns the counts from the command line, or otherwise the defaults.
func counts(or usual: Int...) -> [Int] {
  let given = arguments.compactMap { Int($0) }
  return given.isEmpty ? usual : given
}

/// Calls `measure` for each count, with a fresh cluster each time.
func measureOnFreshClusters(
  _ counts: [Int], _ measure: (Int, BenchmarkCluster) async throws -> Void
)
  async throws
{
  for count in counts {
    try await BenchmarkCluster.with(executable) { try await measure(count, $0) }
  }
}

if arguments.first == "announce" {
  try await RouteAdvertisementMeasurement.runAdvertisingDaemon(routeCount: counts(or: 0)[0])
  exit(0)
}
try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
do {
  switch arguments.first {
  case "backlog": try await measureOnFreshClusters(counts(or: 5000, 20_000), measureBacklog)
  case "speaker":
    try await measureOnFreshClusters(counts(or: 1, 1000, 5000, 10_000), measureSpeaker)
  case "bgp": for count in counts(or: 100_000) { try await measureRoutes(count) }
  case "bgp-services": try await measureOnFreshClusters(counts(or: 10_000), measureRouting)
  default: throw BenchmarkError(description: "unknown benchmark: see hack/bench help")
  }
  try FileManager.default.removeItem(atPath: directory)
} catch {
  print("error: \(error); logs in \(directory)")
  exit(1)
}
