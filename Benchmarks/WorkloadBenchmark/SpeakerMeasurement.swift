import KubernetesAPI
import KubernetesClient
import LinuxNetwork
import MetalLBAPI

/// The measurements for one startup phase of the only speaker in a cluster.
struct SpeakerMeasurement: Sendable {
  var time: Duration
  /// The memory usage at the end of the phase, and the CPU time during it.
  var resourceUsage: ResourceUsage

  /// Measures the time from the start of the process until every address has been announced once.
  static func measureStartup(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster
  ) async throws -> Self {
    try await withStartedSpeaker(count, implementation, cluster) { measurements, _ in measurements }
  }

  /// Measures the time from the announcement of the last address until the last status object is written.
  static func measureStatusWrites(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster
  ) async throws -> Self {
    var written = try await WriteWatcher(
      ServiceL2Status.resource, in: BenchmarkCluster.namespace, client: cluster.client)
    return try await withStartedSpeaker(count, implementation, cluster) { before, process in
      let start = ContinuousClock.now
      var measurements = Self(
        time: try await written.waitForWrites(count) - start,
        resourceUsage: try ResourceUsage(process: process))
      measurements.resourceUsage.cpuTime -= before.resourceUsage.cpuTime
      return measurements
    }
  }

  private static func withStartedSpeaker(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster,
    _ body: (Self, _ process: Int32) async throws -> Self
  ) async throws -> Self {
    var listener = try AddressListener(interface: "eth1")
    let start = ContinuousClock.now
    return try await cluster.withSpeaker(implementation) { process in
      while try listener.countAnnounced() < count {
        guard .now - start < .seconds(120) else {
          throw BenchmarkError(description: "\(implementation): addresses are not announced")
        }
        try await Task.sleep(for: .milliseconds(5))
      }
      return try await body(
        Self(time: .now - start, resourceUsage: ResourceUsage(process: process)), process)
    }
  }
}

/// Counts the addresses that are announced on a link by ARP.
private struct AddressListener: ~Copyable {
  private let socket: PacketSocket
  private var frames = ReceivedFrames()
  private var addresses: Set<UInt32> = []

  init(interface name: String) throws {
    let index = try NetworkInterface.all().first { $0.name == name }?.index
    guard let index else { throw BenchmarkError(description: "interface \(name) not found") }
    socket = try PacketSocket(interface: index, filter: .allFrames(etherType: 0x0806))
  }

  /// Returns the number of addresses seen so far.
  mutating func countAnnounced() throws -> Int {
    repeat {
      try socket.receive(into: &frames)
      for index in 0..<frames.count where frames.frame(at: index).byteCount >= 42 {
        // The sender's IP address follows 14 bytes of Ethernet header and 14 bytes of ARP.
        addresses.insert(
          frames.frame(at: index).unsafeLoadUnaligned(fromByteOffset: 28, as: UInt32.self))
      }
    } while frames.isFull
    return addresses.count
  }
}
