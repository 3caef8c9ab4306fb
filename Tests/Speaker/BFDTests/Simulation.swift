import NetworkAddresses
import SeededRandomness

@testable import BFD

/// Simulates two BFD endpoints and the path between them on a virtual clock. A run is deterministic for a given seed.
struct Simulation {
  typealias Instant = ContinuousClock.Instant

  /// One end of the path: a state machine with a single session, and the state of its process.
  struct Endpoint {
    var address: IPAddress
    var settings: SessionSettings
    var table = BFDStateMachine()
    var isAlive = true
    /// When the last packet arrived.
    var lastReceived: Instant?
    var state = BFDSessionState.down
    /// The earliest time at which the next packet can arrive.
    fileprivate var nextArrival: Instant?
  }

  struct Event {
    var time: Instant
    var end: Int
    var event: SessionTransition.Event
    /// The time since the last packet from the other end.
    var timeSinceLastPacket: Duration
  }

  private struct InFlightPacket {
    var arrival: Instant
    var destination: Int
    var bytes: [UInt8]
    var kind: SessionKind
  }

  let start = ContinuousClock.now
  private(set) var now: Instant
  private(set) var ends: [Endpoint]
  private(set) var events: [Event] = []
  /// The number of packets lost per thousand.
  var lossPerMille = 0
  var isLinkDown = false
  /// The one-way delay in microseconds.
  var delay: ClosedRange<Int> = 10...1_000
  var generator: SeededGenerator
  private var inFlightPackets: [InFlightPacket] = []

  /// Creates both ends.
  ///
  /// - Parameter change: Called once per end to adjust its settings.
  init(seed: UInt64, _ change: (inout SessionSettings, inout SeededGenerator) -> Void) {
    generator = SeededGenerator(seed: seed)
    now = start
    let addresses = [1, 2].map { IPAddress.v4(IPv4Address(rawValue: 0xc000_0200 + $0)) }
    ends = []
    for index in 0...1 {
      var settings = SessionSettings(SessionKey(peer: addresses[1 - index]))
      change(&settings, &generator)
      ends.append(Endpoint(address: addresses[index], settings: settings))
    }
    for index in 0...1 { apply(index) }
  }

  /// Applies an endpoint's current settings to its state machine.
  private mutating func apply(_ index: Int) {
    var actions: [Action] = []
    ends[index].table.setSessions(
      [ends[index].settings], now: now, using: &generator, into: &actions)
    perform(actions, of: index)
  }

  mutating func change(_ index: Int, _ body: (inout SessionSettings) -> Void) {
    body(&ends[index].settings)
    apply(index)
  }

  /// Kills the process without sending AdminDown.
  mutating func kill(_ index: Int) {
    ends[index].isAlive = false
    ends[index].table = BFDStateMachine()
    ends[index].state = .down
  }

  mutating func restart(_ index: Int) {
    ends[index].isAlive = true
    apply(index)
  }

  mutating func run(for duration: Duration, until isReached: (Simulation) -> Bool = { _ in false })
  {
    let end = now + duration
    while !isReached(self) {
      let flight = inFlightPackets.indices.min {
        inFlightPackets[$0].arrival < inFlightPackets[$1].arrival
      }
      let arrival = flight.map { inFlightPackets[$0].arrival }
      let due = ends.indices.compactMap { index in
        ends[index].table.deadline.map { (time: $0, end: index) }
      }.min { $0.time < $1.time }
      guard let next = [arrival, due?.time].compactMap({ $0 }).min(), next <= end else { break }
      now = max(now, next)
      if let flight, arrival == next {
        deliver(inFlightPackets.remove(at: flight))
      } else if let due {
        var actions: [Action] = []
        ends[due.end].table.advance(now: now, using: &generator, into: &actions)
        perform(actions, of: due.end)
      }
    }
    if !isReached(self) { now = end }
  }

  private mutating func deliver(_ flight: InFlightPacket) {
    guard ends[flight.destination].isAlive else { return }
    var actions: [Action] = []
    ends[flight.destination].table.receive(
      flight.bytes.span.bytes,
      .init(
        source: ends[1 - flight.destination].address,
        destination: ends[flight.destination].address, kind: flight.kind, interface: 1,
        timeToLive: 255), now: now, using: &generator, into: &actions)
    ends[flight.destination].lastReceived = now
    perform(actions, of: flight.destination)
  }

  private mutating func perform(_ actions: [Action], of index: Int) {
    for action in actions {
      switch action {
      case .send(let packet, _, let kind):
        guard !isLinkDown, Int.random(in: 0..<1000, using: &generator) >= lossPerMille else {
          continue
        }
        var bytes: [UInt8] = []
        packet.encode(into: &bytes)
        let delay = Duration.microseconds(Int.random(in: delay, using: &generator))
        // Packets in one direction are not reordered.
        let arrival = max(now + delay, ends[1 - index].nextArrival ?? now)
        ends[1 - index].nextArrival = arrival + .microseconds(1)
        inFlightPackets.append(
          InFlightPacket(arrival: arrival, destination: 1 - index, bytes: bytes, kind: kind))
      case .report(let report):
        ends[index].state = report.event == .up ? .up : .down
        events.append(
          Event(
            time: now, end: index, event: report.event,
            timeSinceLastPacket: ends[index].lastReceived.map { now - $0 } ?? .zero))
      case .sendEcho(let session):
        ends[index].table.echoSendFailed(session: session)
      case .close:
        break
      }
    }
  }

  var isUp: Bool { ends.allSatisfy { $0.state == .up } }

  var downEvents: [Event] { events.filter { $0.event != .up } }

  /// Returns the detection time of an end, as negotiated with the other end.
  func detectionTime(_ index: Int) -> Duration {
    max(ends[index].settings.receiveInterval, ends[1 - index].settings.transmitInterval)
      * Int(ends[1 - index].settings.detectMultiplier)
  }
}
