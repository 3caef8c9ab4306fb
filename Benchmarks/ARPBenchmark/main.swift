import CoreMetrics
import Glibc
import Layer2
import Layer2Transport
import LinuxNetwork
import Logging
import NamespaceTesting
import NetworkAddresses
import PrometheusMetrics

// arp-benchmark [SECONDS]
//
// Measures an announcer's ARP performance on a veth link, with requests from eight hosts: replies per second with 64
// requests outstanding, and reply latency with one request outstanding. For comparison, it also measures the kernel
// replying for its own address, and the announcer while a BGP peer with 1,000 routes is flapping. Each result is the
// best of three runs. Requires root to create network namespaces.

if let missing = TestNamespace.missingPrivilege {
  print("not run: \(missing)")
  exit(1)
}

/// Sends ARP requests for each address in turn. It uses one interface in the current thread's network namespace.
final class ARPRequester {
  private let socket: PacketSocket
  private let poller: Poller
  private let addresses: [IPv4Address]
  private var requestCount = 0
  private var receivedFrames = ReceivedFrames()
  private var outgoingFrames = OutgoingFrames()
  private var readyTokens: [UInt64] = []

  init(interface index: Int32, addresses: [IPv4Address]) throws {
    socket = try PacketSocket(interface: index, filter: .allFrames(etherType: EthernetHeader.arp))
    poller = try Poller()
    try poller.add(socket.descriptor, token: 0)
    self.addresses = addresses
  }

  /// Sends requests from eight hosts in turn. Fewer hosts would hit the per-requester rate limit.
  func sendRequests(_ count: Int) throws {
    outgoingFrames.removeAll()
    for _ in 0..<count {
      ARPPacket(
        operation: .request,
        senderHardwareAddress: MACAddress(number: 0x0200_0001_0000 + UInt64(requestCount % 8))
          ?? .zero,
        senderProtocolAddress: IPv4Address(rawValue: 0x0a62_0064), targetHardwareAddress: .zero,
        targetProtocolAddress: addresses[requestCount % addresses.count]
      ).encodeFrame(to: .broadcast, into: &outgoingFrames.bytes)
      outgoingFrames.endFrame()
      requestCount += 1
    }
    _ = try socket.send(outgoingFrames)
  }

  /// Waits for replies and returns how many arrived, or 0 if none arrives within a second.
  func receiveReplies() throws -> Int {
    try poller.wait(timeout: .seconds(1), into: &readyTokens)
    guard !readyTokens.isEmpty else { return 0 }
    try socket.receive(into: &receivedFrames)
    var count = 0
    for index in 0..<receivedFrames.count where receivedFrames.frame(at: index).byteCount >= 42 {
      // The operation field follows 14 bytes of Ethernet header and 6 bytes of ARP.
      if receivedFrames.frame(at: index).unsafeLoad(fromByteOffset: 21, as: UInt8.self) == 2 {
        count += 1
      }
    }
    return count
  }
}

struct Measurements: Sendable {
  var repliesPerSecond = 0
  /// The CPU time per reply for the whole process, including the requester.
  var cpuTimePerReply = Duration.zero
  var medianLatency = Duration.zero
  var p99Latency = Duration.zero

  /// Returns the better value of each measurement.
  func keepingBest(comparedTo other: Measurements) -> Measurements {
    Measurements(
      repliesPerSecond: max(repliesPerSecond, other.repliesPerSecond),
      cpuTimePerReply: min(cpuTimePerReply, other.cpuTimePerReply),
      medianLatency: min(medianLatency, other.medianLatency),
      p99Latency: min(p99Latency, other.p99Latency))
  }
}

func cpuTime() -> Duration {
  var time = timespec()
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
  return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
}

func measure(_ addresses: [IPv4Address], for time: Duration) throws -> Measurements {
  guard let index = try NetworkInterface.all().first(where: { $0.name == "c0" })?.index else {
    return Measurements()
  }
  let requester = try ARPRequester(interface: index, addresses: addresses)
  var replyCount = 0
  var outstanding = 0
  let begin = ContinuousClock.now
  let cpuTimeAtStart = cpuTime()
  while ContinuousClock.now - begin < time {
    try requester.sendRequests(64 - outstanding)
    let count = try requester.receiveReplies()
    replyCount += count
    // Replies that did not arrive within a second count as lost.
    outstanding = count == 0 ? 0 : max(0, 64 - count)
  }
  var measurements = Measurements()
  measurements.repliesPerSecond = Int(
    Double(replyCount) / ((ContinuousClock.now - begin) / .seconds(1)))
  measurements.cpuTimePerReply = (cpuTime() - cpuTimeAtStart) / max(1, replyCount)
  while try requester.receiveReplies() > 0 {}
  var delays: [Duration] = []
  while delays.count < 20_000 {
    let sent = ContinuousClock.now
    try requester.sendRequests(1)
    if try requester.receiveReplies() > 0 { delays.append(ContinuousClock.now - sent) }
  }
  delays.sort()
  measurements.medianLatency = delays[delays.count / 2]
  measurements.p99Latency = delays[delays.count * 99 / 100]
  return measurements
}

func microseconds(_ duration: Duration) -> String {
  let tenths = Int(duration / .nanoseconds(100))
  return "\(tenths / 10).\(tenths % 10) µs"
}

extension String {
  func padded(to length: Int) -> String {
    self + String(repeating: " ", count: max(1, length - count))
  }
}

enum ResponderKind: CaseIterable {
  case kernel, announcer, announcerWithMetrics, announcerWithBGPPeer

  var name: String {
    switch self {
    case .kernel: "kernel"
    case .announcer: "announcer"
    case .announcerWithMetrics: "announcer, metrics"
    case .announcerWithBGPPeer: "announcer, BGP peer"
    }
  }
}

/// Measures one responder with `count` addresses, and prints the result as a table row.
func measure(_ responder: ResponderKind, addresses count: Int, for time: Duration) async throws {
  let addresses = (0..<UInt32(count)).map { IPv4Address(rawValue: 0x0a63_0000 + $0) }
  try await TestNamespace.with(2) { namespaces in
    try await TestNamespace.connect(
      (namespaces[0], "eth0", "02:00:00:00:00:0d"), (namespaces[1], "c0", "02:00:00:00:00:64"))
    // Also receive the replies to simulated hosts.
    try await namespaces[1].ip("link", "set", "c0", "promisc", "on")
    var measurements: Measurements?
    let client = namespaces[1].networkNamespace
    func runRounds() async throws {
      for _ in 0..<3 {
        let turn = try await NetworkThread.run(name: "asker", in: client) {
          try measure(addresses, for: time)
        }
        measurements = measurements?.keepingBest(comparedTo: turn) ?? turn
      }
    }
    if responder == .kernel {
      // The kernel replies only to hosts that it has a route to.
      for address in addresses + [IPv4Address(rawValue: 0x0a62_0001)] {
        try await namespaces[0].ip("address", "add", "\(address)/16", "dev", "eth0")
      }
      try await runRounds()
    } else {
      var configuration = Layer2Daemon.Configuration()
      configuration.namespace = namespaces[0].networkNamespace
      configuration.gratuitousTiming.rounds = 0
      let announcer = try Layer2Daemon(
        configuration: configuration,
        logger: Logger(label: "arp-benchmark") { _ in SwiftLogNoOpLogHandler() },
        metricsFactory: responder == .announcer
          ? NOOPMetricsHandler.instance : PrometheusRegistry())
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await announcer.run() }
        for await _ in announcer.interfaceChanges { break }
        for address in addresses { announcer.announce(.v4(address), interfaces: .all) }
        if responder == .announcerWithBGPPeer {
          let sessions = try await FlappingSession.with(
            1_000, from: (namespaces[0], "eth0"), to: (namespaces[1], "c0"), runRounds)
          print("\(sessions) BGP sessions were opened and closed:")
        } else {
          try await runRounds()
        }
        announcer.stop()
        try await group.waitForAll()
      }
    }
    guard let measurements else { return }
    print(
      responder.name.padded(to: 20) + "\(count)".padded(to: 11)
        + "\(measurements.repliesPerSecond)".padded(to: 11)
        + microseconds(measurements.cpuTimePerReply).padded(to: 12)
        + microseconds(measurements.medianLatency).padded(to: 10)
        + microseconds(measurements.p99Latency)
    )
    fflush(nil)
  }
}

let seconds = CommandLine.arguments.dropFirst().first.flatMap { Int($0) } ?? 3
print("responder           addresses  replies/s  CPU/reply   p50       p99")
for responder in ResponderKind.allCases {
  for count in responder == .kernel ? [1] : [1, 1_000, 10_000] {
    try await measure(responder, addresses: count, for: .seconds(seconds))
  }
}
