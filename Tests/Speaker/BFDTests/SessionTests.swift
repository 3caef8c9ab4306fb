import NetworkAddresses
import SeededRandomness
import Testing

@testable import BFD

/// One session with a manual clock.
private struct Bench {
  let start = ContinuousClock.now
  var now: ContinuousClock.Instant
  var session: Session
  var generator = SeededGenerator(seed: 1)
  var actions: [Action] = []

  static let peer = IPAddress.v4(IPv4Address(rawValue: 0xc000_0202))

  init(_ change: (inout SessionSettings) -> Void = { _ in }) {
    var settings = SessionSettings(SessionKey(peer: Self.peer))
    change(&settings)
    now = start
    session = Session(settings, localDiscr: 1, now: now)
  }

  /// Advances the clock to the next deadline, by at most `limit`, and runs the timers that are due.
  @discardableResult
  mutating func advance(atMost limit: Duration = .seconds(3600)) -> [Action] {
    now = min(session.deadline ?? now + limit, now + limit)
    return perform { bench in
      bench.session.advance(now: bench.now, using: &bench.generator, into: &bench.actions)
    }
  }

  @discardableResult
  mutating func receive(
    _ state: BFDSessionState, diagnostic: Diagnostic = .none, yourDiscr: UInt32 = 1,
    transmit: UInt32 = 300_000, receive: UInt32 = 300_000, echo: UInt32 = 0, multiplier: UInt8 = 3,
    isPoll: Bool = false, isFinal: Bool = false, isDemand: Bool = false
  ) -> [Action] {
    let packet = ControlPacket(
      diagnostic: diagnostic, state: state, isPoll: isPoll, isFinal: isFinal, isDemand: isDemand,
      detectMult: multiplier, myDiscr: 2, yourDiscr: yourDiscr, desiredMinTxInterval: transmit,
      requiredMinRxInterval: receive, requiredMinEchoRxInterval: echo)
    return perform { bench in
      bench.session.receive(
        packet, now: bench.now, using: &bench.generator, into: &bench.actions)
    }
  }

  mutating func update(_ change: (inout SessionSettings) -> Void) -> [Action] {
    var settings = session.settings
    change(&settings)
    return perform { bench in
      bench.session.update(
        settings, now: bench.now, using: &bench.generator, into: &bench.actions)
    }
  }

  private mutating func perform(_ body: (inout Bench) -> Void) -> [Action] {
    actions = []
    body(&self)
    return actions
  }

  /// Returns a session that is up and has completed its first poll.
  static func up(_ change: (inout SessionSettings) -> Void = { _ in }) -> Bench {
    var bench = Bench(change)
    bench.advance()
    bench.receive(.initialize)
    bench.receive(.up, isFinal: true)
    return bench
  }
}

extension [Action] {
  fileprivate var packets: [ControlPacket] {
    compactMap { if case .send(let packet, _, _) = $0 { packet } else { nil } }
  }

  fileprivate var events: [SessionTransition.Event] {
    compactMap { if case .report(let report) = $0 { report.event } else { nil } }
  }
}

struct SessionTests {
  // MARK: States

  struct Transition: CustomTestStringConvertible {
    var from: BFDSessionState
    var received: BFDSessionState
    var to: BFDSessionState
    var event: SessionTransition.Event?
    var diagnostic: Diagnostic = .none

    var testDescription: String { "\(from) receives \(received)" }

    /// Every transition of RFC 5880 §6.8.6.
    static let all: [Transition] = [
      .init(from: .down, received: .adminDown, to: .down),
      .init(from: .down, received: .down, to: .initialize),
      .init(from: .down, received: .initialize, to: .up, event: .up),
      .init(from: .down, received: .up, to: .down),
      .init(
        from: .initialize, received: .adminDown, to: .down, diagnostic: .neighborSignaledDown),
      .init(from: .initialize, received: .down, to: .initialize),
      .init(from: .initialize, received: .initialize, to: .up, event: .up),
      .init(from: .initialize, received: .up, to: .up, event: .up),
      .init(
        from: .up, received: .adminDown, to: .down,
        event: .down(.neighborAdministrativelyDown), diagnostic: .neighborSignaledDown),
      .init(
        from: .up, received: .down, to: .down, event: .down(.neighborRestarted),
        diagnostic: .neighborSignaledDown),
      .init(from: .up, received: .initialize, to: .up),
      .init(from: .up, received: .up, to: .up),
      .init(
        from: .adminDown, received: .adminDown, to: .adminDown, diagnostic: .administrativelyDown),
      .init(from: .adminDown, received: .down, to: .adminDown, diagnostic: .administrativelyDown),
      .init(
        from: .adminDown, received: .initialize, to: .adminDown, diagnostic: .administrativelyDown),
      .init(from: .adminDown, received: .up, to: .adminDown, diagnostic: .administrativelyDown),
    ]
  }

  @Test func `The transition table is complete`() {
    #expect(Transition.all.count == BFDSessionState.allCases.count * BFDSessionState.allCases.count)
  }

  @Test(arguments: Transition.all)
  func `Each state handles each received state`(transition: Transition) {
    var bench = Bench()
    bench.advance()
    switch transition.from {
    case .down: break
    case .initialize: bench.receive(.down)
    case .up: bench.receive(.initialize)
    case .adminDown:
      bench.receive(.initialize)
      bench.session.leave(now: bench.now)
    }
    #expect(bench.session.sessionState == transition.from)
    let actions = bench.receive(transition.received)
    #expect(bench.session.sessionState == transition.to)
    #expect(actions.events == [transition.event].compactMap { $0 })
    #expect(bench.session.localDiag == transition.diagnostic)
    // A packet is sent immediately if and only if the state changed.
    #expect(
      actions.packets.map(\.state) == (transition.from == transition.to ? [] : [transition.to]))
  }

  @Test(arguments: [
    (Diagnostic.detectionTimeExpired, DownReason.neighborSignaledDown),
    (.pathDown, .neighborSignaledDown), (.none, .neighborRestarted),
    (.neighborSignaledDown, .neighborRestarted),
  ])
  func `The peer's diagnostic determines the down reason`(
    diagnostic: Diagnostic, reason: DownReason
  ) {
    var bench = Bench()
    bench.advance()
    bench.receive(.initialize)
    #expect(bench.receive(.down, diagnostic: diagnostic).events == [.down(reason)])
  }

  @Test(arguments: [BFDSessionState.initialize, .up])
  func `A session in Init or Up goes down when the detection time expires`(state: BFDSessionState) {
    var bench = Bench()
    bench.advance()
    bench.receive(state == .up ? .initialize : .down)
    let heard = bench.now
    var actions: [Action] = []
    while bench.session.sessionState == state { actions = bench.advance() }
    #expect(bench.now == heard + .milliseconds(900))
    #expect(actions.events == (state == .up ? [.down(.detectionTimeExpired)] : []))
    #expect(actions.packets.first?.diagnostic == .detectionTimeExpired)
    // §6.8.1: the remote discriminator is cleared when the detection time expires.
    #expect(actions.packets.first?.yourDiscr == 0)
  }

  // MARK: Transmit intervals

  @Test func `A session that is not up sends every second with up to 25 percent jitter`() {
    var bench = Bench()
    bench.advance()
    #expect(bench.now == bench.start)
    for _ in 0..<200 {
      let last = bench.now
      let packets = bench.advance().packets
      #expect(packets.map(\.desiredMinTxInterval) == [1_000_000])
      #expect((.milliseconds(750)...(.seconds(1))).contains(bench.now - last))
    }
  }

  @Test func `A detect multiplier of 1 shortens the interval by at least 10 percent`() {
    var bench = Bench { $0.detectMultiplier = 1 }
    bench.advance()
    for _ in 0..<200 {
      let last = bench.now
      bench.advance()
      #expect((.milliseconds(750)...(.milliseconds(900))).contains(bench.now - last))
    }
  }

  /// The peer expects the new interval as soon as it is advertised.
  @Test func `The first packet after coming up does not wait for the slow timer`() {
    var bench = Bench()
    bench.advance()
    bench.advance(atMost: .milliseconds(100))
    let actions = bench.receive(.initialize)
    #expect(actions.packets.map(\.desiredMinTxInterval) == [300_000])
    #expect(actions.packets.map(\.isPoll) == [true])
    let last = bench.now
    bench.advance()
    #expect(bench.now - last <= .milliseconds(300))
  }

  @Test func `A running timer is shortened when the peer accepts a shorter interval`() throws {
    var bench = Bench.up { $0.transmitInterval = .milliseconds(50) }
    bench.receive(.up, receive: 2_000_000)
    bench.advance(atMost: .milliseconds(100))
    bench.receive(.up, receive: 300_000)
    let next = try #require(bench.session.timing.nextTransmission)
    #expect((.milliseconds(225)...(.milliseconds(300))).contains(next - bench.start))
    // If the new interval has already elapsed, the packet is sent immediately.
    bench.receive(.up, receive: 2_000_000)
    bench.advance(atMost: .milliseconds(500))
    bench.receive(.up, receive: 300_000)
    #expect(bench.session.timing.nextTransmission == bench.now)
  }

  /// FRR shortens its detection time with the first packet that advertises a shorter interval, but some peers send the
  /// next packet at the old interval.
  @Test func `A peer that advertises a shorter interval gets extra time for its next packet`() {
    var bench = Bench()
    bench.advance()
    bench.receive(.initialize, transmit: 1_000_000)
    bench.receive(.up, transmit: 50_000, isFinal: true)
    let promised = bench.now
    while bench.now < promised + .milliseconds(990) {
      let limit = promised + .milliseconds(990) - bench.now
      #expect(bench.advance(atMost: limit).events == [])
    }
    bench.receive(.up, transmit: 50_000)
    let heard = bench.now
    while bench.session.sessionState == .up { bench.advance() }
    #expect(bench.now == heard + .milliseconds(900))
  }

  // MARK: Negotiation

  @Test func `A poll continues until Final arrives and a received poll gets Final immediately`() {
    var bench = Bench()
    bench.advance()
    #expect(bench.receive(.initialize).packets.map(\.isPoll) == [true])
    #expect(bench.advance().packets.map(\.isPoll) == [true])
    // When both ends poll at the same time, the response does not have the Poll bit.
    let answer = bench.receive(.up, isPoll: true).packets
    #expect(answer.map(\.isFinal) == [true])
    #expect(answer.map(\.isPoll) == [false])
    #expect(bench.advance().packets.map(\.isPoll) == [true])
    bench.receive(.up, isFinal: true)
    #expect(bench.advance().packets.map(\.isPoll) == [false])
  }

  @Test func `A longer transmit interval takes effect after the poll`() throws {
    var bench = Bench.up()
    let news = bench.update { $0.transmitInterval = .seconds(2) }.packets
    #expect(news.map(\.desiredMinTxInterval) == [2_000_000])
    #expect(news.map(\.isPoll) == [true])
    let last = bench.now
    bench.advance()
    #expect(bench.now - last <= .milliseconds(300))
    bench.receive(.up, isFinal: true)
    let next = try #require(bench.session.timing.nextTransmission)
    #expect(next - bench.now >= .milliseconds(1500))
  }

  @Test func `A shorter receive interval takes effect after the poll`() {
    var bench = Bench.up { $0.receiveInterval = .seconds(1) }
    #expect(bench.session.detectionTime == .seconds(3))
    _ = bench.update { $0.receiveInterval = .milliseconds(100) }
    #expect(bench.session.detectionTime == .seconds(3))
    bench.receive(.up, transmit: 100_000, isFinal: true)
    #expect(bench.session.detectionTime == .milliseconds(300))
    // A longer receive interval takes effect immediately.
    _ = bench.update { $0.receiveInterval = .seconds(2) }
    #expect(bench.session.detectionTime == .seconds(6))
  }

  @Test func `A change during a poll is followed by another poll`() {
    var bench = Bench.up()
    _ = bench.update { $0.transmitInterval = .seconds(1) }
    _ = bench.update { $0.transmitInterval = .seconds(2) }
    bench.receive(.up, isFinal: true)
    #expect(bench.advance().packets.map(\.isPoll) == [true])
    bench.receive(.up, isFinal: true)
    #expect(bench.session.timing.transmitInterval == 2_000_000)
    #expect(!bench.session.timing.isPolling)
  }

  @Test func `Applying unchanged settings sends nothing`() {
    var bench = Bench.up()
    #expect(bench.update { _ in } == [])
  }

  @Test func `The longer of both ends' intervals is used for sending and for detection`() {
    var bench = Bench.up {
      $0.transmitInterval = .milliseconds(100)
      $0.receiveInterval = .milliseconds(200)
    }
    bench.receive(.up, transmit: 50_000, receive: 400_000, multiplier: 5)
    #expect(bench.session.detectionTime == .milliseconds(1000))
    bench.advance()
    let last = bench.now
    bench.advance()
    #expect((.milliseconds(300)...(.milliseconds(400))).contains(bench.now - last))
  }

  // MARK: Roles

  @Test func `A passive end waits for the peer initially and after each timeout`() {
    var bench = Bench { $0.isPassive = true }
    #expect(bench.session.deadline == nil)
    #expect(bench.receive(.down, yourDiscr: 0).packets.map(\.state) == [.initialize])
    bench.receive(.up)
    while bench.session.sessionState == .up { bench.advance() }
    #expect(bench.session.deadline == nil)
  }

  @Test func `A peer that requests no periodic packets gets only poll responses`() {
    var bench = Bench.up()
    bench.receive(.up, receive: 0)
    #expect(bench.advance().events == [.down(.detectionTimeExpired)])
    bench = Bench.up()
    bench.receive(.up, isDemand: true)
    #expect(bench.receive(.up, isPoll: true, isDemand: true).packets.map(\.isFinal) == [true])
    #expect(bench.advance().events == [.down(.detectionTimeExpired)])
  }

  // MARK: Leaving

  @Test func `AdminDown is sent three times within 100 ms`() {
    var bench = Bench.up()
    bench.session.leave(now: bench.now)
    let begin = bench.now
    var times: [Duration] = []
    while !bench.session.isOver {
      let packets = bench.advance().packets
      #expect(packets.map(\.state) == [.adminDown])
      #expect(packets.map(\.diagnostic) == [.administrativelyDown])
      times.append(bench.now - begin)
    }
    #expect(times == [.zero, .milliseconds(40), .milliseconds(80)])
    #expect(bench.session.deadline == nil)
  }

  @Test func `AdminDown is not sent to an unknown peer`() {
    var bench = Bench()
    bench.advance()
    bench.session.leave(now: bench.now)
    #expect(bench.session.isOver)
  }

  // MARK: Echoes

  private func echoing() -> Bench {
    var bench = Bench.up { $0.isEchoing = true }
    bench.receive(.up, echo: 20_000)
    return bench
  }

  private func hasEcho(_ actions: [Action]) -> Bool { actions.contains(.sendEcho(session: 1)) }

  @Test func `Echo packets are sent only if both ends enable them`() {
    var bench = echoing()
    #expect(hasEcho(bench.advance()))
    var last = bench.now
    repeat {} while !hasEcho(bench.advance())
    // The local interval is 50 ms, and the peer's minimum is 20 ms.
    #expect((.milliseconds(37)...(.milliseconds(50))).contains(bench.now - last))
    bench.receive(.up, echo: 0)
    last = bench.now
    while bench.session.sessionState == .up { #expect(!hasEcho(bench.advance())) }
    bench = .up()
    bench.receive(.up, echo: 20_000)
    #expect(!hasEcho(bench.advance()))
  }

  @Test(arguments: [false, true], SessionKind.allCases)
  func `The echo receive interval is advertised if the host loops back echo packets`(
    isEchoing: Bool, kind: SessionKind
  ) {
    func advertised(_ change: (inout SessionSettings) -> Void) -> [UInt32] {
      var bench = Bench {
        ($0.isEchoing, $0.kind) = (isEchoing, kind)
        change(&$0)
      }
      return bench.advance().packets.map(\.requiredMinEchoRxInterval)
    }
    #expect(advertised { _ in } == [50_000])
    #expect(advertised { $0.echoInterval = .milliseconds(70) } == [70_000])
    #expect(advertised { $0.returnsEchoes = false } == [0])
  }

  @Test func `The session goes down when echo packets stop returning`() {
    var bench = echoing()
    bench.advance()
    bench.session.receivedEcho(now: bench.now)
    let returned = bench.now
    var events: [SessionTransition.Event] = []
    while events.isEmpty {
      bench.receive(.up, echo: 20_000)
      events = bench.advance().events
    }
    #expect(events == [.down(.echoFailed)])
    #expect(bench.now == returned + .milliseconds(150))
    #expect(bench.session.localDiag == .echoFailed)
  }

  @Test func `Echo packets that never returned or were not sent do not take the session down`() {
    var bench = echoing()
    for round in 0..<100 {
      bench.receive(.up, echo: 20_000)
      if round == 50 { bench.session.receivedEcho(now: bench.now) }
      #expect(bench.advance().events == [])
      if round >= 50 { bench.session.couldNotEcho() }
    }
  }
}
