import SeededRandomness
import Testing

@testable import Membership

/// Drives a single state machine and returns its actions in readable form. Nothing is encrypted or compressed.
struct MembershipHarness {
  enum Effect: Hashable {
    case send([Message], to: String)
    case open(Int, to: String, StreamMessage)
    case finish(Int, StreamMessage)
    case close(Int)
    case kernelProbe(String)
    case timer(MembershipStateMachine.Timer, Duration)
    case cancel(MembershipStateMachine.Timer)
    case event(MembershipStateMachine.Event)
  }

  static let localHost = "10.0.0.1"

  var stateMachine: MembershipStateMachine
  var now = ContinuousClock.now
  let seed: UInt64
  var generator: SeededGenerator

  /// Creates a running member `me` with an empty broadcast queue and the members `others` at 10.0.0.2 and up.
  init(
    others: [String] = [], parameters: MemberlistParameters = .lan, metadata: [UInt8] = [],
    versions: ProtocolVersions = ProtocolVersions(), seed: UInt64 = 1
  ) throws {
    self.seed = seed
    generator = SeededGenerator(seed: seed)
    var configuration = MembershipStateMachine.Configuration(
      name: "me", address: try address(Self.localHost))
    configuration.parameters = parameters
    configuration.parameters.isCompressionEnabled = false
    configuration.metadata = metadata
    stateMachine = try MembershipStateMachine(configuration)
    _ = stateMachine.start(now: now, using: &generator)
    // Discard the random initial deadlines, so that each periodic timer counts from when the test first fires it.
    stateMachine.periodicTimers = MembershipStateMachine.PeriodicTimers()
    for (index, other) in others.enumerated() {
      receiveDatagram(.alive(try Self.alive(other, "10.0.0.\(index + 2)", versions: versions)))
    }
    drainBroadcasts()
  }

  static func alive(
    _ node: String, _ host: String, incarnation: UInt32 = 1, metadata: [UInt8]? = nil,
    versions: ProtocolVersions? = ProtocolVersions()
  ) throws -> Alive {
    Alive(
      incarnation: incarnation, node: node, address: try address(host), metadata: metadata,
      versions: versions)
  }

  /// Empties the broadcast queue.
  mutating func drainBroadcasts() {
    while !stateMachine.broadcastQueue.isEmpty {
      _ = stateMachine.broadcastQueue.take(limit: 1400, overhead: 2, transmitLimit: 1)
    }
  }

  /// The queued broadcasts, in transmission order.
  var broadcasts: [Message] {
    var queue = stateMachine.broadcastQueue
    return queue.take(limit: .max, overhead: 0, transmitLimit: 1).compactMap { try? message($0) }
  }

  func member(_ name: String) -> Member? {
    stateMachine.members.first { $0.name == name }
  }

  func state(_ name: String) -> MemberState? {
    member(name)?.state
  }

  // MARK: Events

  @discardableResult
  mutating func receiveDatagram(_ messages: Message..., from host: String = "10.0.0.2") -> [Effect]
  {
    let parts = messages.map(\.encoded)
    let datagram = parts.count == 1 ? parts[0] : CompoundMessage.encode(parts)
    guard let sender = try? address(host) else { return [] }
    return Self.effects(
      of: stateMachine.receive(datagram: datagram, from: sender, now: now, using: &generator))
  }

  @discardableResult
  mutating func fire(_ timer: MembershipStateMachine.Timer, after delay: Duration = .zero)
    -> [Effect]
  {
    // Advance in small steps, because the state machine treats a long gap between events as a stall.
    while delay > .zero, now + .milliseconds(100) < now + delay, elapsedDelay < delay {
      elapsedDelay += .milliseconds(100)
      now += .milliseconds(100)
      deliverEmptyEvent()
    }
    now += delay - elapsedDelay
    elapsedDelay = .zero
    return Self.effects(of: stateMachine.timerFired(timer, now: now, using: &generator))
  }

  private var elapsedDelay = Duration.zero

  /// Advances the clock without firing any timers.
  mutating func advanceTime(by duration: Duration) {
    var left = duration
    while left > .zero {
      let step = min(left, .milliseconds(100))
      now += step
      left -= step
      deliverEmptyEvent()
    }
  }

  private mutating func deliverEmptyEvent() {
    _ = stateMachine.perform(now: now, using: &generator) { _, _ in }
  }

  mutating func callStateMachine(
    _ event: (inout MembershipStateMachine, ContinuousClock.Instant, inout SeededGenerator) ->
      [MembershipStateMachine
      .Action]
  ) -> [Effect] {
    Self.effects(of: event(&stateMachine, now, &generator))
  }

  // MARK: Streams

  mutating func acceptStream() throws -> Int {
    let stream = acceptStreamIfPossible()
    return try #require(stream)
  }

  /// Returns nil if the state machine rejects the stream.
  mutating func acceptStreamIfPossible() -> Int? {
    stateMachine.acceptStream(now: now, using: &generator).id.map { Int($0.number) }
  }

  mutating func receive(_ message: StreamMessage, on stream: Int) -> [Effect] {
    receive(message.encoded, on: stream)
  }

  mutating func receive(_ bytes: [UInt8], on stream: Int) -> [Effect] {
    let id = StreamID(number: UInt64(stream))
    return Self.effects(of: stateMachine.receive(bytes, on: id, now: now, using: &generator))
  }

  mutating func simulateClose(of stream: Int) -> [Effect] {
    let id = StreamID(number: UInt64(stream))
    return Self.effects(of: stateMachine.streamClosed(id, now: now, using: &generator))
  }

  // MARK: Actions

  private static func effects(of actions: [MembershipStateMachine.Action]) -> [Effect] {
    actions.map { action in
      switch action {
      case .send(let bytes, let address):
        .send((try? WireFormat().decodeDatagram(bytes).messages) ?? [], to: Self.host(address))
      case .openStream(let id, let address, let bytes):
        .open(Int(id.number), to: Self.host(address), Self.decode(bytes))
      case .finishStream(let id, let bytes): .finish(Int(id.number), Self.decode(bytes))
      case .closeStream(let id): .close(Int(id.number))
      case .probeKernel(_, let address): .kernelProbe(Self.host(address))
      case .setTimer(let timer, let delay): .timer(timer, delay)
      case .cancelTimer(let timer): .cancel(timer)
      case .report(let event): .event(event)
      }
    }
  }

  private static func host(_ address: MemberAddress) -> String {
    let text = "\(address)"
    return text.hasSuffix(":7946") ? String(text.dropLast(5)) : text
  }

  private static func decode(_ bytes: [UInt8]) -> StreamMessage {
    var decoder = StreamDecoder(format: WireFormat(), isInitiator: true)
    return (try? decoder.receive(bytes)) ?? .error("unreadable")
  }
}
