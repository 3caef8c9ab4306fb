import KubernetesAPI
import KubernetesClient
import LinuxNetwork
import MetalLBAPI

/// Measures the startup of the only speaker in a cluster.
struct SpeakerMeasurement: Sendable {
  struct Phase: Sendable {
    var time: Duration
    /// The memory usage at the end of the phase, and the CPU time during it.
    var resourceUsage: ResourceUsage
  }

  /// The phase from the start of the process until every address has been announced once.
  var announcements: Phase
  /// The phase from the announcement of the last address until the last status object has its status.
  var statusWrites: Phase

  static func measure(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster
  ) async throws -> Self {
    var written = try await WriteWatcher(
      ServiceL2Status.resource, in: BenchmarkCluster.namespace, client: cluster.client)
    var listener = try AddressListener(interface: "eth1")
    let start = ContinuousClock.now
    return try await cluster.withSpeaker(implementation) { process in
      while try listener.countAnnounced() < count {
        guard .now - start < .seconds(120) else {
          throw BenchmarkError(description: "\(implementation): addresses are not announced")
        }
        try await Task.sleep(for: .milliseconds(5))
      }
      let announced = ContinuousClock.now
      let initialUsage = try ResourceUsage(process: process)
      let end = try await written.waitForWrites(count)
      var usage = try ResourceUsage(process: process)
      usage.cpuTime -= initialUsage.cpuTime
      try await requireStatuses(count, implementation, cluster)
      return Self(
        announcements: Phase(time: announced - start, resourceUsage: initialUsage),
        statusWrites: Phase(time: end - announced, resourceUsage: usage))
    }
  }

  /// Throws unless `count` Services have a status, so that all implementations are measured for the same work.
  private static func requireStatuses(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster
  ) async throws {
    let objects = try await cluster.client.list(
      ServiceL2Status.self, namespace: BenchmarkCluster.namespace)
    let found = Set(objects.items.compactMap { $0.status?.serviceName }).count
    guard found == count else {
      throw BenchmarkError(
        description: "\(implementation): expected a status for \(count) Services, found \(found)")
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
