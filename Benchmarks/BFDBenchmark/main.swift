import BFD
import BFDTransport
import CoreMetrics
import Foundation
import LinuxNetwork
import Logging
import NamespaceTesting
import NetworkAddresses
import Synchronization

// bfd-benchmark [SECONDS]
//
// Runs 64 sessions at 3 × 50 ms between two speakers on a veth, with a busy loop on every core. Prints the maximum
// delay of one speaker's packets as seen by tcpdump, the number of sessions that went down spuriously, and the time
// that the speaker took to detect the loss of its peer. Runs with and without real-time priority. Requires root to
// create network namespaces.

let sessionCount = 64
let interval = Duration.milliseconds(50)

struct Measurements {
  var packetCount = 0
  var maximumDelay = Duration.zero
  var downEventCount = 0
  var maximumDetectionTime = Duration.zero
}

/// The addresses of the node and its peers.
let node = IPAddress.v4(IPv4Address(rawValue: 0x0a62_0001))
let peers = (1...UInt32(sessionCount)).map { IPAddress.v4(IPv4Address(rawValue: 0x0a62_0100 + $0)) }

func settings(peer: IPAddress, local: IPAddress) -> SessionSettings {
  var settings = SessionSettings(SessionKey(peer: peer, local: local))
  settings.transmitInterval = interval
  settings.receiveInterval = interval
  return settings
}

func makeSpeaker(in namespace: TestNamespace, isRealTime: Bool) throws -> BFDDaemon {
  var configuration = BFDDaemon.Configuration()
  configuration.namespace = namespace.networkNamespace
  configuration.usesRealTimeScheduling = isRealTime
  return try BFDDaemon(
    configuration: configuration,
    logger: Logger(label: "bfd-benchmark") { _ in SwiftLogNoOpLogHandler() },
    metricsFactory: NOOPMetricsHandler.instance)
}

/// Keeps every core busy while `body` runs.
func withBusyLoops<Result>(
  _ count: Int, _ body: () async throws -> Result
) async throws -> Result {
  let signal = try ThreadSignal()
  return try await withThrowingTaskGroup(of: Void.self) { group in
    for _ in 0..<count {
      group.addTask { try await NetworkThread.run(name: "busy") { while !signal.isStopped {} } }
    }
    defer { signal.stop() }
    return try await body()
  }
}

/// Reads a classic pcap capture and computes the longest gap between two packets of one session, minus the interval.
func analyzeCapture(at capture: String, into measurements: inout Measurements) throws {
  let bytes = try Data(contentsOf: URL(filePath: capture), options: .alwaysMapped)
  var last: [UInt32: Duration] = [:]
  func number(_ offset: Int) -> UInt32 {
    bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: UInt32.self) }
  }
  var offset = 24
  while offset + 16 <= bytes.count {
    let time = Duration.seconds(Int64(number(offset))) + .microseconds(Int64(number(offset + 4)))
    let length = Int(number(offset + 8))
    guard offset + 16 + length <= bytes.count else { break }
    // My Discriminator follows 14 bytes of Ethernet, 20 of IPv4, 8 of UDP and 4 of BFD.
    let session = number(offset + 16 + 46)
    if let previous = last.updateValue(time, forKey: session) {
      measurements.maximumDelay = max(measurements.maximumDelay, time - previous - interval)
    }
    measurements.packetCount += 1
    offset += 16 + length
  }
}

func measure(for time: Duration, busyLoops: Int, isRealTime: Bool) async throws -> Measurements {
  try await TestNamespace.with(2) { namespaces in
    let (near, far) = (namespaces[0], namespaces[1])
    try await TestNamespace.connect(
      (near, "a0", "02:00:00:00:00:01"), (far, "b0", "02:00:00:00:00:02"))
    try await near.ip("addr", "add", "\(node)/16", "dev", "a0")
    for peer in peers { try await far.ip("addr", "add", "\(peer)/16", "dev", "b0") }
    let speaker = try makeSpeaker(in: near, isRealTime: isRealTime)
    let routers = try makeSpeaker(in: far, isRealTime: isRealTime)
    speaker.setSessions(peers.map { settings(peer: $0, local: node) })
    routers.setSessions(peers.map { settings(peer: node, local: $0) })
    let capture = "/tmp/\(near.name).pcap"
    defer { try? FileManager.default.removeItem(atPath: capture) }
    var measurements = Measurements()
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await speaker.run() }
      group.addTask { try await routers.run() }
      try await TestProcess.waitUntil("all sessions are up") {
        speaker.statuses.count { $0.state == .up } == sessionCount
      }
      // Wait until the sessions have switched from the slow initial rate to the configured interval.
      try await Task.sleep(for: .seconds(2))
      try await withBusyLoops(busyLoops) {
        _ = try await far.run(
          "timeout", "--preserve-status", "\(time / .seconds(1))",
          "tcpdump", "-Z", "root", "-i", "b0", "-n", "-B", "8192", "-s", "64", "-w", capture,
          "udp dst port 3784 and src host \(node)")
        measurements.downEventCount = speaker.statuses.reduce(0) { $0 + $1.counters.downEvents }
        await routers.shutDown(.silent)
        let end = ContinuousClock.now
        try await TestProcess.waitUntil("all sessions are down") {
          speaker.statuses.allSatisfy { $0.state != .up }
        }
        measurements.maximumDetectionTime =
          speaker.statuses.map { $0.stateChangedAt - end }.max() ?? .zero
      }
      await speaker.shutDown(.silent)
      try await group.waitForAll()
    }
    try analyzeCapture(at: capture, into: &measurements)
    return measurements
  }
}

func milliseconds(_ duration: Duration) -> String {
  let tenths = Int(duration / .microseconds(100))
  return "\(tenths / 10).\(abs(tenths % 10)) ms"
}

if let missing = TestNamespace.missingPrivilege {
  print("not run: \(missing)")
  exit(1)
}
let seconds = CommandLine.arguments.dropFirst().first.flatMap { Int($0) } ?? 600
let cores = ProcessInfo.processInfo.activeProcessorCount
print("\(sessionCount) sessions, 3 × 50 ms, \(seconds) s each")
for (busy, isRealTime) in [(0, false), (cores, false), (cores, true)] {
  let measurements = try await measure(
    for: .seconds(seconds), busyLoops: busy, isRealTime: isRealTime)
  print(
    "\(busy) busy loops\(isRealTime ? ", real-time priority" : ""): \(measurements.packetCount) packets, "
      + "maximum delay \(milliseconds(measurements.maximumDelay)), \(measurements.downEventCount) false positives, "
      + "maximum detection time \(milliseconds(measurements.maximumDetectionTime))")
  fflush(nil)
}
