/// One BFD session in asynchronous mode (RFC 5880 §6.8). The state variables are named as in §6.8.1.
///
///     Down ── Down received ──► Init ── Init or Up received ──► Up
///     Down ── Init received ──────────────────────────────────► Up
///     Up ── Down or AdminDown received, or silence ───────────► Down
///     Init ── AdminDown received, or silence ─────────────────► Down
///
/// The caller passes in packets and the current time, performs the resulting ``Action``s, and calls again at
/// ``deadline``.
struct Session: Sendable {
  typealias Instant = ContinuousClock.Instant

  let localDiscr: UInt32
  private(set) var settings: SessionSettings
  /// Whether the session is currently single-hop or multihop, either as configured or as adopted from the peer.
  private(set) var kind: SessionKind
  private(set) var sessionState = BFDSessionState.down
  private(set) var localDiag = Diagnostic.none
  /// The time when `sessionState` last changed.
  private(set) var stateChangedAt: Instant
  private(set) var remote = Remote()
  var timing: SessionTiming
  private(set) var echoTiming = EchoTiming()
  var counters = SessionCounters()

  private var detectionDeadline: Instant?
  /// The number of consecutive received packets whose kind did not match `kind`.
  private var kindMismatchCount = 0
  /// The number of AdminDown packets that remain to be sent before the session is removed.
  private var remainingAdminDownPackets = 0

  /// The remote state variables, copied from the last packet that the peer sent.
  struct Remote: Hashable, Sendable {
    var discr: UInt32 = 0
    var state = BFDSessionState.down
    var diag = Diagnostic.none
    var detectMult: UInt8 = 0
    var desiredMinTxInterval: UInt32 = 0
    var minRxInterval: UInt32 = 1
    var minEchoRxInterval: UInt32 = 0
    var demandMode = false

    init() {}

    init(_ packet: ControlPacket) {
      discr = packet.myDiscr
      state = packet.state
      diag = packet.diagnostic
      detectMult = packet.detectMult
      desiredMinTxInterval = packet.desiredMinTxInterval
      minRxInterval = packet.requiredMinRxInterval
      minEchoRxInterval = packet.requiredMinEchoRxInterval
      demandMode = packet.isDemand
    }
  }

  /// The interval between repeated AdminDown packets, chosen so that all three are sent within 100 ms.
  private static let adminDownInterval = Duration.milliseconds(40)
  private static let adminDownPacketCount = 3

  init(_ settings: SessionSettings, localDiscr: UInt32, now: Instant) {
    self.settings = settings
    self.localDiscr = localDiscr
    kind = settings.kind
    stateChangedAt = now
    timing = SessionTiming(settings)
    if !settings.isPassive { timing.nextTransmission = now }
  }

  /// The deadline for the next call to ``advance(now:using:into:)``.
  var deadline: Instant? {
    var earliest = timing.nextTransmission
    for other in [detectionDeadline, echoTiming.nextTransmission, echoTiming.detectionDeadline] {
      guard let other else { continue }
      earliest = min(earliest ?? other, other)
    }
    return earliest
  }

  /// Whether shutdown is complete: the last AdminDown packet has been sent, or there was no peer to notify.
  var isShutDown: Bool { sessionState == .adminDown && remainingAdminDownPackets == 0 }
  var isShuttingDown: Bool { sessionState == .adminDown }

  /// The detection time (§6.8.4), or nil while the peer is unknown.
  var detectionTime: Duration? {
    guard remote.discr != 0 else { return nil }
    let interval = max(timing.receiveInterval, remote.desiredMinTxInterval)
    return .microseconds(Int64(remote.detectMult) * Int64(interval))
  }

  /// The detection time that the peer applies to this end (§6.8.4), or nil unless the session is up.
  var remoteDetectionTime: Duration? {
    guard sessionState == .up else { return nil }
    let interval = max(timing.desiredMinTxInterval, remote.minRxInterval)
    return .microseconds(Int64(settings.detectMultiplier) * Int64(interval))
  }

  // MARK: Packets

  /// Returns whether the session accepts a packet of the given kind, and switches the session's kind if needed.
  ///
  /// For iBGP on a shared link, FRR uses single-hop BFD and BIRD uses multihop BFD. A session that is down therefore
  /// switches to match its peer. The multihop end waits longer before it switches, so that the two ends do not keep
  /// swapping kinds.
  mutating func accepts(_ arriving: SessionKind) -> Bool {
    guard arriving != kind else {
      kindMismatchCount = 0
      return true
    }
    guard sessionState == .down else { return false }
    kindMismatchCount += 1
    guard kindMismatchCount >= (kind == .singleHop ? 1 : 3) else { return false }
    kindMismatchCount = 0
    kind = arriving
    return true
  }

  /// Handles a Control packet received for this session (§6.8.6).
  mutating func receive(
    _ packet: ControlPacket, now: Instant, using generator: inout some RandomNumberGenerator,
    into actions: inout [Action]
  ) {
    guard !isShuttingDown else { return }
    counters.controlPacketsReceived += 1
    let previousDetectionTime = detectionTime ?? .zero
    remote = Remote(packet)
    if packet.isFinal { timing.handleFinalBit() }
    let oldState = sessionState
    let event = transition(onRemoteState: packet.state, now: now)
    // After the peer announces a shorter interval, its next packet may still arrive at the old one, because some
    // routers let the running timer expire first.
    detectionDeadline = detectionTime.map { now + max($0, previousDetectionTime) }
    reschedule(now: now, using: &generator)
    if packet.isPoll {
      send(isFinal: true, into: &actions)
    } else if sessionState != oldState {
      // §6.8.7: a state change is sent immediately instead of waiting for the transmit timer.
      transmit(now: now, using: &generator, into: &actions)
    }
    if let event { report(event, into: &actions) }
  }

  /// Applies the state transitions of §6.8.6 and returns the event to report, if any.
  private mutating func transition(
    onRemoteState received: BFDSessionState, now: Instant
  ) -> SessionTransition.Event? {
    switch (sessionState, received) {
    case (.down, .down):
      enter(.initialize, now: now)
      return nil
    case (.down, .initialize), (.initialize, .initialize), (.initialize, .up):
      enter(.up, diagnostic: Diagnostic.none, now: now)
      return .up
    case (.initialize, .adminDown):
      enter(.down, diagnostic: .neighborSignaledDown, now: now)
      return nil
    case (.up, .adminDown):
      enter(.down, diagnostic: .neighborSignaledDown, now: now)
      return .down(.neighborAdministrativelyDown)
    case (.up, .down):
      enter(.down, diagnostic: .neighborSignaledDown, now: now)
      return .down(remote.diag.isPathFailure ? .neighborSignaledDown : .neighborRestarted)
    case (.down, .adminDown), (.down, .up), (.initialize, .down), (.up, .initialize), (.up, .up),
      (.adminDown, _):
      return nil
    }
  }

  private mutating func enter(
    _ state: BFDSessionState, diagnostic: Diagnostic? = nil, now: Instant
  ) {
    sessionState = state
    stateChangedAt = now
    if let diagnostic { localDiag = diagnostic }
    timing.negotiate(settings, isUp: state == .up, hasPeer: remote.discr != 0)
  }

  // MARK: Time

  /// Runs the timers that are due.
  mutating func advance(
    now: Instant, using generator: inout some RandomNumberGenerator, into actions: inout [Action]
  ) {
    if let detectionDeadline, detectionDeadline <= now {
      handleTimeout(
        .detectionTimeExpired, .detectionTimeExpired, now: now, using: &generator, into: &actions)
    }
    if let deadline = echoTiming.detectionDeadline, deadline <= now {
      handleTimeout(.echoFailed, .echoFailed, now: now, using: &generator, into: &actions)
    }
    if let next = timing.nextTransmission, next <= now {
      transmit(now: now, using: &generator, into: &actions)
    }
    if let next = echoTiming.nextTransmission, next <= now {
      echoTiming.recordTransmission(
        now: now, multiplier: settings.detectMultiplier, using: &generator)
      counters.echoPacketsSent += 1
      actions.append(.sendEcho(session: localDiscr))
    }
  }

  /// Handles the expiry of the detection time for Control packets (§6.8.4) or echo packets.
  private mutating func handleTimeout(
    _ reason: DownReason, _ diagnostic: Diagnostic, now: Instant,
    using generator: inout some RandomNumberGenerator, into actions: inout [Action]
  ) {
    let oldState = sessionState
    if reason == .detectionTimeExpired {
      remote = Remote()
      timing.endPoll()
      detectionDeadline = nil
    }
    if oldState != .down { enter(.down, diagnostic: diagnostic, now: now) }
    reschedule(now: now, using: &generator)
    guard oldState != .down else { return }
    // Notify the peer that the session is down, because packets may still get through in that direction.
    if timing.nextTransmission != nil { transmit(now: now, using: &generator, into: &actions) }
    if oldState == .up { report(.down(reason), into: &actions) }
  }

  // MARK: Sending

  private mutating func transmit(
    now: Instant, using generator: inout some RandomNumberGenerator, into actions: inout [Action]
  ) {
    send(isFinal: false, into: &actions)
    guard sessionState != .adminDown else {
      remainingAdminDownPackets -= 1
      timing.nextTransmission = remainingAdminDownPackets > 0 ? now + Self.adminDownInterval : nil
      return
    }
    timing.recordTransmission(now: now, multiplier: settings.detectMultiplier, using: &generator)
  }

  private mutating func send(isFinal: Bool, into actions: inout [Action]) {
    counters.controlPacketsSent += 1
    let packet = ControlPacket(
      diagnostic: localDiag, state: sessionState,
      // §6.5: Poll and Final are never both set.
      isPoll: timing.isPolling && !isFinal, isFinal: isFinal,
      detectMult: max(1, settings.detectMultiplier), myDiscr: localDiscr, yourDiscr: remote.discr,
      desiredMinTxInterval: timing.desiredMinTxInterval,
      requiredMinRxInterval: timing.requiredMinRxInterval,
      requiredMinEchoRxInterval: requiredMinEchoRxInterval)
    actions.append(.send(packet, session: localDiscr, kind: kind))
  }

  /// The interval does not depend on whether this end sends echo packets, because the directions are independent (§6.4).
  private var requiredMinEchoRxInterval: UInt32 {
    guard settings.loopsBackEchoes else { return 0 }
    switch kind {
    case .singleHop: return settings.echoInterval.wholeMicroseconds
    // A multihop peer must not send echo packets (RFC 5883 §3). FRR ignores the profile and advertises its default.
    case .multihop: return SessionSettings.defaultEchoInterval.wholeMicroseconds
    }
  }

  /// Adapts the Control and echo timers to the peer's current intervals.
  private mutating func reschedule(
    now: Instant, using generator: inout some RandomNumberGenerator
  ) {
    // §6.8.7: periodic packets stop if this end is passive and has no peer, if the peer's Required Min RX Interval is
    // 0, or if the peer is in demand mode and both ends are up.
    let isSilent =
      settings.isPassive && remote.discr == 0 || remote.minRxInterval == 0
      || remote.demandMode && sessionState == .up && remote.state == .up && !timing.isPolling
    timing.reschedule(
      remoteInterval: isSilent ? nil : remote.minRxInterval, now: now,
      multiplier: settings.detectMultiplier, using: &generator)
    let isEchoEnabled =
      settings.isEchoEnabled && kind == .singleHop && sessionState == .up
      && remote.minEchoRxInterval != 0
    echoTiming.reschedule(
      interval: isEchoEnabled
        ? max(settings.echoInterval.wholeMicroseconds, remote.minEchoRxInterval) : nil, now: now)
  }

  private mutating func report(_ event: SessionTransition.Event, into actions: inout [Action]) {
    switch event {
    case .up: counters.upEvents += 1
    case .down: counters.downEvents += 1
    }
    actions.append(.report(SessionTransition(key: settings.key, event: event)))
  }

  // MARK: Echoes

  /// Handles an echo packet that the peer looped back.
  mutating func recordReturnedEcho(now: Instant) {
    counters.echoPacketsReceived += 1
    echoTiming.recordReception(now: now, multiplier: settings.detectMultiplier)
  }

  /// Records a failure to send an echo packet. This prevents the missing echo from taking the session down.
  mutating func recordEchoSendFailure() {
    counters.echoPacketsSent -= 1
    echoTiming.suspendDetection()
  }

  // MARK: Administration

  /// Applies new settings with the same key and notifies the peer immediately.
  mutating func update(
    _ new: SessionSettings, now: Instant, using generator: inout some RandomNumberGenerator,
    into actions: inout [Action]
  ) {
    guard new != settings else { return }
    settings = new
    timing.negotiate(new, isUp: sessionState == .up, hasPeer: remote.discr != 0)
    reschedule(now: now, using: &generator)
    if timing.nextTransmission != nil { transmit(now: now, using: &generator, into: &actions) }
  }

  /// Shuts the session down. A known peer is sent AdminDown several times in case of packet loss.
  mutating func shutDown(now: Instant) {
    guard !isShuttingDown else { return }
    remainingAdminDownPackets = remote.discr == 0 ? 0 : Self.adminDownPacketCount
    sessionState = .adminDown
    localDiag = .administrativelyDown
    stateChangedAt = now
    timing.endPoll()
    timing.nextTransmission = remainingAdminDownPackets > 0 ? now : nil
    detectionDeadline = nil
    echoTiming.reschedule(interval: nil, now: now)
  }
}
