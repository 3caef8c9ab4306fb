import Layer2
import Layer2Transport
import LinuxNetwork
import Logging
import MetricsTestKit
import NamespaceTesting
import NetworkAddresses
import Testing

/// A test fixture that connects a client namespace to a node namespace in which a `Layer2Daemon` runs.
struct Layer2Link {
  let node: TestNamespace
  let client: TestNamespace
  let daemon: Layer2Daemon
  let metrics: TestMetrics

  static let nodeMAC = "02:00:00:00:00:0d"
  static let clientMAC = "02:00:00:00:00:64"

  /// Runs `body` once the daemon reports the node's `eth0` as usable for both families.
  static func with(
    rounds: Int = 5, configure: (inout Layer2Daemon.Configuration) -> Void = { _ in },
    _ body: (Layer2Link) async throws -> Void
  ) async throws {
    try await TestNamespace.with(2) { namespaces in
      let (node, client) = (namespaces[0], namespaces[1])
      for namespace in namespaces {
        // Make link-local addresses usable immediately.
        try await namespace.run(
          "sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad")
      }
      try await TestNamespace.connect((node, "eth0", nodeMAC), (client, "c0", clientMAC))
      try await client.ip("addr", "add", "10.98.0.100/24", "dev", "c0")
      try await client.ip("addr", "add", "fd98::100/64", "dev", "c0", "nodad")
      var configuration = Layer2Daemon.Configuration()
      configuration.namespace = node.networkNamespace
      configuration.gratuitousTiming.period = .milliseconds(20)
      configuration.gratuitousTiming.rounds = rounds
      configure(&configuration)
      let metrics = TestMetrics()
      let daemon = try Layer2Daemon(
        configuration: configuration,
        logger: Logger(label: "layer2") { _ in SwiftLogNoOpLogHandler() },
        metricsFactory: metrics)
      let link = Layer2Link(
        node: node, client: client, daemon: daemon, metrics: metrics)
      try await withThrowingTaskGroup { group in
        group.addTask { try await daemon.run() }
        try await link.waitForInterface("eth0") { $0?.linkLocalAddress != nil }
        try await body(link)
        group.cancelAll()
        try await group.waitForAll()
      }
    }
  }

  /// Waits until an interface satisfies a condition. The condition receives nil if the interface is not usable.
  func waitForInterface(_ name: String, _ isReached: (ResponderInterface?) -> Bool) async throws {
    for await statuses in daemon.interfaceChanges {
      if isReached(statuses.first { $0.name == name }?.responderInterface) { return }
    }
    Issue.record("the daemon stopped")
  }

  /// Waits for the next address event.
  func nextEvent() async -> AddressEvent? {
    for await report in daemon.events { return report }
    return nil
  }

  func counterValue(_ name: String, forAddress ip: String) throws -> Int64 {
    try metrics.expectCounter("metallb_layer2_\(name)", [("ip", ip)]).totalValue
  }

  /// Captures frames of the given EtherType on the client's link while `body` runs.
  func capture(
    _ etherType: UInt16, on interface: String = "c0",
    _ body: (CapturedFrames) async throws -> Void
  ) async throws {
    let signal = try ThreadSignal()
    let (frames, continuation) = AsyncStream.makeStream(of: [UInt8].self)
    let (ready, isReady) = AsyncStream.makeStream(of: Void.self)
    try await withThrowingTaskGroup { group in
      group.addTask {
        defer { isReady.finish() }
        try await NetworkThread.run(
          name: "capture", in: client.networkNamespace, signal: signal
        ) {
          let index = try #require(
            try NetworkInterface.all().first { $0.name == interface }?.index)
          let socket = try PacketSocket(
            interface: index, filter: .allFrames(etherType: etherType))
          let poller = try Poller()
          try poller.add(socket.descriptor, token: 0)
          try poller.add(signal.descriptor, token: 1)
          isReady.finish()
          var tokens: [UInt64] = []
          var batch = ReceivedFrames()
          while !signal.isStopped {
            try poller.wait(timeout: nil, into: &tokens)
            do throws(LinuxError) {
              try socket.receive(into: &batch)
            } catch {
              // The socket reports this error once when the interface goes down.
              guard error.isInterfaceUnavailable else { throw error }
              continue
            }
            for frame in 0..<batch.count {
              let bytes = batch.frame(at: frame).withUnsafeBytes { Array($0) }
              continuation.yield(bytes)
            }
          }
          continuation.finish()
        }
      }
      for await _ in ready {}
      try await body(CapturedFrames(stream: frames))
      group.cancelAll()
      try await group.waitForAll()
    }
  }

  /// Returns the client's neighbor table entry for an address, such as `lladdr 02:00:00:00:00:0d STALE`.
  func neighborEntry(for address: String) async throws -> String {
    try await client.ip("neigh", "show", address, "dev", "c0")
  }

  /// Connects from the client to a closed port of an address on the node's loopback interface. "Connection refused"
  /// proves that the client's kernel resolved the address to the node.
  func canReach(_ address: String) async throws -> Bool {
    let output = try await client.run(
      "timeout", "30", "bash", "-c", "exec 3<>/dev/tcp/\(address)/9 || true")
    return output.contains("refused")
  }
}

/// A lossless stream of captured frames, in order of arrival.
struct CapturedFrames: Sendable {
  let stream: AsyncStream<[UInt8]>

  /// Waits for the next frame. Returns nil when the capture has ended.
  func next() async -> [UInt8]? {
    for await frame in stream { return frame }
    return nil
  }

  /// Waits for the next neighbor advertisement for an address.
  func nextAdvertisement(for target: String) async -> NeighborAdvertisement? {
    for await frame in stream where frame.count > EthernetHeader.length {
      let packet = frame.span.bytes.extracting(EthernetHeader.length..<frame.count)
      if let advertisement = try? NeighborAdvertisement(decoding: packet),
        advertisement.target.description == target
      {
        return advertisement
      }
    }
    return nil
  }
}

func address(_ text: String) throws -> IPAddress {
  try #require(IPAddress(text))
}

extension Layer2Daemon {
  func announce(_ address: IPAddress, interfaces: NameSelection, options: AddressOptions = .init())
  {
    perform(.announce(address, interfaces, options))
  }
}
