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
    var stateMachine = BFDStateMachine()
    var isAlive = true
    /// When this endpoint last received a packet.
    var lastReceiveTime: Instant?
    var state = BFDSessionState.down
    /// The earliest time at which the next packet can arrive.
    fileprivate var nextArrival: Instant?
  }

  struct Event {
    var time: Instant
    var endpointIndex: Int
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
  private(set) var endpoints: [Endpoint]
  private(set) var events: [Event] = []
  /// The number of packets lost per thousand.
  var lossPerMille = 0
  var isLinkDown = false
  /// The one-way delay in microseconds.
  var oneWayDelayMicroseconds: ClosedRange<Int> = 10...1_000
  var generator: SeededGenerator
  private var inFlightPackets: [InFlightPacket] = []

  /// Creates both ends.
  ///
  /// - Parameter change: Called once per end to adjust its settings.
  init(seed: UInt64, _ change: (inout SessionSettings, inout SeededGenerator) -> Void) {
    generator = SeededGenerator(seed: seed)
    now = start
    let addresses = [1, 2].map { IPAddress.v4(IPv4Address(rawValue: 0xc000_0200 + $0)) }
    endpoints = []
    for index in 0...1 {
      var settings = SessionSettings(SessionKey(peer: addresses[1 - index]))
      change(&settings, &generator)
      endpoints.append(Endpoint(address: addresses[index], settings: settings))
    }
    for index in 0...1 { applySettings(of: index) }
  }

  /// Applies an endpoint's current settings to its state machine.
  private mutating func applySettings(of index: Int) {
    var actions: [Action] = []
    endpoints[index].stateMachine.setSessions(
      [endpoints[index].settings], now: now, using: &generator, into: &actions)
    perform(actions, of: index)
  }

  mutating func updateSettings(of index: Int, _ body: (inout SessionSettings) -> Void) {
    body(&endpoints[index].settings)
    applySettings(of: index)
  }

  /// Simulates a crash of an endpoint's process, which sends no AdminDown.
  mutating func kill(_ index: Int) {
    endpoints[index].isAlive = false
    endpoints[index].stateMachine = BFDStateMachine()
    endpoints[index].state = .down
  }

  mutating func restart(_ index: Int) {
    endpoints[index].isAlive = true
    applySettings(of: index)
  }

  mutating func run(for duration: Duration, until isReached: (Simulation) -> Bool = { _ in false })
  {
    let end = now + duration
    while !isReached(self) {
      let flight = inFlightPackets.indices.min {
        inFlightPackets[$0].arrival < inFlightPackets[$1].arrival
      }
      let arrival = flight.map { inFlightPackets[$0].arrival }
      let due = endpoints.indices.compactMap { index in
        endpoints[index].stateMachine.deadline.map { (time: $0, end: index) }
      }.min { $0.time < $1.time }
      guard let next = [arrival, due?.time].compactMap({ $0 }).min(), next <= end else { break }
      now = max(now, next)
      if let flight, arrival == next {
        deliver(inFlightPackets.remove(at: flight))
      } else if let due {
        var actions: [Action] = []
        endpoints[due.end].stateMachine.advance(now: now, using: &generator, into: &actions)
        perform(actions, of: due.end)
      }
    }
    if !isReached(self) { now = end }
  }

  private mutating func deliver(_ flight: InFlightPacket) {
    guard endpoints[flight.destination].isAlive else { return }
    var actions: [Action] = []
    endpoints[flight.destination].stateMachine.receive(
      flight.bytes.span.bytes,
      .init(
        source: endpoints[1 - flight.destination].address,
        destination: endpoints[flight.destination].address, kind: flight.kind, interfaceIndex: 1,
        timeToLive: 255), now: now, using: &generator, into: &actions)
    endpoints[flight.destination].lastReceiveTime = now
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
        let delay = Duration.microseconds(
          Int.random(in: oneWayDelayMicroseconds, using: &generator))
        // Packets in one direction are not reordered.
        let arrival = max(now + delay, endpoints[1 - index].nextArrival ?? now)
        endpoints[1 - index].nextArrival = arrival + .microseconds(1)
        inFlightPackets.append(
          InFlightPacket(arrival: arrival, destination: 1 - index, bytes: bytes, kind: kind))
      case .report(let report):
        endpoints[index].state = report.event == .up ? .up : .down
        events.append(
          Event(
            time: now, endpointIndex: index, event: report.event,
            timeSinceLastPacket: endpoints[index].lastReceiveTime.map { now - $0 } ?? .zero))
      case .sendEcho(let session):
        endpoints[index].stateMachine.recordEchoSendFailure(session: session)
      case .close:
        break
      }
    }
  }

  var isUp: Bool { endpoints.allSatisfy { $0.state == .up } }

  var downEvents: [Event] { events.filter { $0.event != .up } }

  /// Returns the negotiated detection time of the endpoint at `index`.
  func detectionTime(of index: Int) -> Duration {
    max(endpoints[index].settings.receiveInterval, endpoints[1 - index].settings.transmitInterval)
      * Int(endpoints[1 - index].settings.detectMultiplier)
  }
}
