import Layer2
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Synchronization
import Testing
import Timekeeping

/// A host on a link that continuously sends ARP requests for one address, and records the requests, the replies and any
/// gratuitous announcements.
final class ARPObserver: Sendable {
  struct Observations: Sendable {
    /// The sequence numbers of the unanswered requests.
    var unansweredRequests: Set<UInt32> = []
    var requestCount: UInt32 = 0
    /// The MAC addresses that claimed the IP address, in order, with consecutive duplicates removed.
    var owners: [MACAddress] = []
    var allOwners: Set<MACAddress> { Set(owners) }
  }

  struct TimeoutError: Error, CustomStringConvertible {
    var observations: Observations
    var description: String { "timed out in state \(observations)" }
  }

  private struct State {
    var observations = Observations()
    var isRequesting = true
    var waiters:
      [(holds: @Sendable (Observations) -> Bool, continuation: AsyncStream<Void>.Continuation)] = []
  }

  private static let requestInterval = Duration.milliseconds(5)
  /// The first source address, from the RFC 2544 range. Each request uses its own source address so that its reply can
  /// be identified.
  private static let firstSourceAddress: UInt32 = 0xc612_0000

  private let state = Mutex(State())
  private let stopSignal: ThreadSignal
  private let address: IPv4Address

  private init(_ address: IPv4Address) throws {
    self.address = address
    stopSignal = try ThreadSignal()
  }

  /// Sends ARP requests for `address` from an interface in a namespace while `body` runs.
  static func with(
    _ namespace: TestNamespace, _ interface: String, requesting address: IPv4Address,
    _ body: (ARPObserver) async throws -> Void
  ) async throws {
    let observer = try ARPObserver(address)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        try await NetworkThread.run(
          name: "witness", in: namespace.networkNamespace, signal: observer.stopSignal
        ) { try observer.run(interface) }
      }
      try await body(observer)
      group.cancelAll()
      try await group.waitForAll()
    }
  }

  var observations: Observations { state.withLock { $0.observations } }

  /// Clears the recorded owners and unanswered requests.
  func reset() {
    updateState { state in
      state.observations.owners = []
      state.observations.unansweredRequests = []
    }
  }

  /// Stops sending and returns the requests that remain unanswered.
  func finish() async -> Set<UInt32> {
    updateState { $0.isRequesting = false }
    try? await eventually(within: .seconds(5)) { $0.unansweredRequests.isEmpty }
    return observations.unansweredRequests
  }

  /// Waits until the recorded state satisfies the condition.
  func eventually(
    within limit: Duration = .seconds(30), _ condition: @escaping @Sendable (Observations) -> Bool
  ) async throws {
    let (stream, continuation) = AsyncStream<Void>.makeStream()
    updateState { $0.waiters.append((condition, continuation)) }
    let done = try await TimeSource.system.withTimeout(limit) {
      for await _ in stream {}
      try Task.checkCancellation()
      return true
    }
    if done == nil { throw TimeoutError(observations: observations) }
  }

  private func updateState(_ body: (inout State) -> Void) {
    let ready = state.withLock { state in
      body(&state)
      let observations = state.observations
      defer { state.waiters.removeAll { $0.holds(observations) } }
      return state.waiters.filter { $0.holds(observations) }.map(\.continuation)
    }
    for continuation in ready { continuation.finish() }
  }

  // MARK: Observer thread

  private func run(_ name: String) throws {
    let interface = try #require(try NetworkInterface.all().first { $0.name == name })
    let macAddress = try #require(interface.macAddress)
    let socket = try PacketSocket(
      interface: interface.index, filter: .allFrames(etherType: EthernetHeader.arp))
    let poller = try Poller()
    try poller.add(socket.descriptor, token: 0)
    try poller.add(stopSignal.descriptor, token: 1)
    var tokens: [UInt64] = []
    var received = ReceivedFrames()
    var outgoing = OutgoingFrames()
    var next = ContinuousClock.now
    while !stopSignal.isStopped {
      if ContinuousClock.now >= next {
        next = ContinuousClock.now + Self.requestInterval
        outgoing.removeAll()
        sendRequest(from: macAddress, &outgoing)
        _ = try socket.send(outgoing)
      }
      try poller.wait(timeout: max(.zero, next - ContinuousClock.now), into: &tokens)
      guard tokens.contains(0) else { continue }
      try socket.receive(into: &received)
      for index in 0..<received.count {
        let frame = received.frame(at: index)
        record(frame.extracting(EthernetHeader.length..<frame.byteCount))
      }
    }
  }

  private func sendRequest(from macAddress: MACAddress, _ outgoing: inout OutgoingFrames) {
    var number: UInt32?
    updateState { state in
      guard state.isRequesting else { return }
      state.observations.requestCount += 1
      state.observations.unansweredRequests.insert(state.observations.requestCount)
      number = state.observations.requestCount
    }
    guard let number else { return }
    ARPPacket(
      operation: .request, senderHardwareAddress: macAddress,
      senderProtocolAddress: IPv4Address(rawValue: Self.firstSourceAddress + number),
      targetHardwareAddress: .zero, targetProtocolAddress: address
    ).encodeFrame(to: .broadcast, into: &outgoing.bytes)
    outgoing.endFrame()
  }

  private func record(_ payload: RawSpan) {
    guard let packet = try? ARPPacket(decoding: payload), packet.senderProtocolAddress == address
    else { return }
    updateState { state in
      if state.observations.owners.last != packet.senderHardwareAddress {
        state.observations.owners.append(packet.senderHardwareAddress)
      }
      state.observations.unansweredRequests.remove(
        packet.targetProtocolAddress.rawValue &- Self.firstSourceAddress)
    }
  }
}
