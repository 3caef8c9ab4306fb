import KubernetesAPI
import KubernetesClient
import LinuxNetwork
import MetalLBAPI

/// One phase of a speaker that starts alone in its cluster.
struct SpeakerFigures: Sendable {
  var time: Duration
  /// The memory usage at the end of the phase, and the CPU time during it.
  var process: ProcessFigures

  /// Measures the time from the start of the process to the first frame that announces the last address.
  static func start(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster
  ) async throws -> Self {
    try await afterStart(count, implementation, cluster) { figures, _ in figures }
  }

  /// Measures the time from the first frame that announces the last address to the last status object.
  static func statusObjects(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster
  ) async throws -> Self {
    var written = try await ChangedObjects(
      ServiceL2Status.resource, in: BenchmarkCluster.namespace, client: cluster.client)
    return try await afterStart(count, implementation, cluster) { before, process in
      let start = ContinuousClock.now
      var figures = Self(
        time: try await written.reach(count) - start, process: try ProcessFigures(process: process))
      figures.process.processorTime -= before.process.processorTime
      return figures
    }
  }

  private static func afterStart(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster,
    _ body: (Self, _ process: Int32) async throws -> Self
  ) async throws -> Self {
    var listener = try AddressListener(interface: "eth1")
    let start = ContinuousClock.now
    return try await cluster.runningSpeaker(implementation) { process in
      while try listener.heard() < count {
        guard .now - start < .seconds(120) else {
          throw ProgramFailure(description: "\(implementation): addresses are not announced")
        }
        try await Task.sleep(for: .milliseconds(5))
      }
      return try await body(
        Self(time: .now - start, process: ProcessFigures(process: process)), process)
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
    guard let index else { throw ProgramFailure(description: "interface \(name) not found") }
    socket = try PacketSocket(interface: index, filter: .everything(etherType: 0x0806))
  }

  /// Returns the number of addresses seen so far.
  mutating func heard() throws -> Int {
    repeat {
      try socket.receive(into: &frames)
      for index in 0..<frames.count where frames.frame(index).byteCount >= 42 {
        // The sender's IP address follows 14 bytes of Ethernet header and 14 bytes of ARP.
        addresses.insert(
          frames.frame(index).unsafeLoadUnaligned(fromByteOffset: 28, as: UInt32.self))
      }
    } while frames.isFull
    return addresses.count
  }
}
