import FoundationEssentials
import Glibc

// workload-benchmark MEASUREMENT [COUNT…]: controller and speaker as processes of their own, beside a real API server. It needs a
// network namespace of its own, with a link from eth0 to eth1. `hack/bench` makes one, and describes measurements and variables.
//
// It measures the `metallb` beside it. After an error it names the folder with the logs.

let arguments = Array(CommandLine.arguments.dropFirst())
let environment = ProcessInfo.processInfo.environment
let own = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path
let folder = FileManager.default.temporaryDirectory.appending(
  path: "workload-benchmark-\(getpid())"
).path
let program = Program(binary: "\(own)/metallb", folder: folder)
let implementations: [Implementation] =
  [.ours] + (environment["METALLB_UPSTREAM"].map { [.upstream(folder: $0)] } ?? [])

func measureBacklog(_ count: Int, _ cluster: BenchmarkCluster) async throws {
  let single = try await Comparison(
    "A Service is created beside an idle controller", of: implementations
  ) { try await LatencyFigures(200, $0, cluster) }
  single.row("until it has its address, p50", "ms") { $0.delays.milliseconds(percentile: 50) }
  single.row("p99", "ms") { $0.delays.milliseconds(percentile: 99) }

  try await cluster.createServices(count)
  let table = try await Comparison(
    "\(count) Services wait when the controller starts", of: implementations, rounds: 3
  ) { try await BacklogFigures(count, $0, cluster) }
  table.row("until the last one has its address", "s") { $0.time.seconds }
  table.row("beside a bare loop of status writes", "×") { $0.time / $0.bareTime }
  table.row("processor time", "s") { $0.process.processorTime.seconds }
  table.memory("at the end", \.process)
}

func measureSpeaker(_ count: Int, _ cluster: BenchmarkCluster) async throws {
  try await cluster.createAdvertisement()
  try await cluster.createAnnouncedServices(count)
  let start = try await Comparison(
    "A speaker starts with \(count) addresses on layer 2", of: implementations, rounds: 5
  ) { try await SpeakerFigures.start(count, $0, cluster) }
  start.row("until the link is told of the last one", "s") { $0.time.seconds }
  start.row("processor time", "s") { $0.process.processorTime.seconds }
  let status = try await Comparison(
    "It writes \(count) status objects", of: implementations, rounds: 3
  ) { try await SpeakerFigures.statusObjects(count, $0, cluster) }
  status.row("until the last one exists", "s") { $0.time.seconds }
  status.row("processor time", "s") { $0.process.processorTime.seconds }
  status.memory("at the end", \.process)
}

func measureStatus(_ count: Int, _ cluster: BenchmarkCluster) async throws {
  let table = try await Comparison("`metallb status`", of: [Implementation.ours]) { _ in
    try await StatusFigures(count, cluster)
  }
  table.row("\(count) Services on 100 nodes, median", "s") { $0.time.seconds }
  table.row("slowest", "s") { $0.slowest.seconds }
}

func measureRoutes(_ count: Int) async throws {
  let table = try await Comparison("\(count) routes", of: RouteFigures.Speaker.allCases, rounds: 3)
  {
    try await RouteFigures($0, count, program)
  }
  table.row("from `connect` until one router has all", "s") { $0.toOne.seconds }
  table.row("two routers", "s") { $0.toTwo.seconds }
  table.memory("at the end", \.process)
}

func measureRouting(
  _ backend: RoutingFigures.Backend, _ count: Int, _ cluster: BenchmarkCluster
) async throws {
  try await RoutingFigures.prepare(count, cluster)
  let table = try await Comparison(
    "A speaker starts with \(count) Services and four routers, backend `\(backend)`",
    of: backend == .native ? implementations : [.ours]
  ) { try await RoutingFigures(count, backend, $0, cluster) }
  table.row("until all have all routes (\(RouteSinks.timeout) at most)", "s") { $0.told?.seconds }
  table.row("right afterwards an endpoint changes every 20 ms: until all know, p50", "ms") {
    $0.series.map(\.told).milliseconds(percentile: 50)
  }
  table.row("p99", "ms") { $0.series.map(\.told).milliseconds(percentile: 99) }
  table.row("until the API server has answered those changes, p50", "ms") {
    $0.series.map(\.answered).milliseconds(percentile: 50)
  }
  table.row("p99", "ms") { $0.series.map(\.answered).milliseconds(percentile: 99) }
  table.row("then one every 300 ms: until all know, p50", "ms") {
    $0.singles.map(\.told).milliseconds(percentile: 50)
  }
  table.row("until the API server has answered, p50", "ms") {
    $0.singles.map(\.answered).milliseconds(percentile: 50)
  }
  table.memory("after the start", \.process)
}

/// The counts of the command line, or else the usual ones.
func counts(or usual: Int...) -> [Int] {
  let given = arguments.compactMap { Int($0) }
  return given.isEmpty ? usual : given
}

/// Measures each count on a cluster of its own.
func onClusters(_ counts: [Int], _ measure: (Int, BenchmarkCluster) async throws -> Void)
  async throws
{
  for count in counts {
    try await BenchmarkCluster.running(program) { try await measure(count, $0) }
  }
}

if arguments.first == "announce" {
  try await RouteFigures.announce(counts(or: 0)[0])
  exit(0)
}
try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
do {
  switch arguments.first {
  case "backlog": try await onClusters(counts(or: 5000, 20_000), measureBacklog)
  case "speaker": try await onClusters(counts(or: 1, 1000, 5000, 10_000), measureSpeaker)
  case "status": try await onClusters(counts(or: 10_000), measureStatus)
  case "bgp": for count in counts(or: 100_000) { try await measureRoutes(count) }
  case "bgp-services":
    try await onClusters(counts(or: 10_000)) { try await measureRouting(.native, $0, $1) }
  case "frr-services":
    try await onClusters(counts(or: 1000)) { try await measureRouting(.frr, $0, $1) }
  default: throw ProgramFailure(description: "no such measurement: see hack/bench help")
  }
  try FileManager.default.removeItem(atPath: folder)
} catch {
  print("error: \(error); logs in \(folder)")
  exit(1)
}
