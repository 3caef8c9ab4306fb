/// The transmit timer and interval negotiation for Control packets (RFC 5880 §6.5, §6.8.2, §6.8.3).
///
/// Intervals are in microseconds, as on the wire.
struct SessionTiming: Hashable, Sendable {
  typealias Instant = ContinuousClock.Instant

  /// The intervals advertised in sent packets.
  private(set) var desiredMinTxInterval: UInt32
  private(set) var requiredMinRxInterval: UInt32
  /// The intervals in effect, which may lag behind the advertised ones until the peer confirms a change.
  private(set) var transmitInterval: UInt32
  private(set) var receiveInterval: UInt32
  var nextTransmission: Instant?

  private var lastTransmission: Instant?
  /// The interval from which `nextTransmission` was computed, or nil if transmission is stopped.
  private var scheduledInterval: UInt32?
  private var pollState = PollState.idle

  private enum PollState {
    case idle
    /// Packets have the Poll bit set until a packet with the Final bit arrives.
    case active
    /// The intervals changed during the poll sequence, so another poll must follow.
    case outdated
  }

  /// The minimum transmit interval while a session is not up (§6.8.3).
  private static let slowInterval: UInt32 = 1_000_000

  init(_ settings: SessionSettings) {
    desiredMinTxInterval = max(settings.transmitInterval.wholeMicroseconds, Self.slowInterval)
    requiredMinRxInterval = settings.receiveInterval.wholeMicroseconds
    transmitInterval = desiredMinTxInterval
    receiveInterval = requiredMinRxInterval
    scheduledInterval = settings.isPassive ? nil : transmitInterval
  }

  var isPolling: Bool { pollState != .idle }

  /// Advertises the intervals that the settings and the session state require.
  mutating func negotiate(_ settings: SessionSettings, isUp: Bool, hasPeer: Bool) {
    let wanted = settings.transmitInterval.wholeMicroseconds
    let desired = isUp ? wanted : max(wanted, Self.slowInterval)
    let required = settings.receiveInterval.wholeMicroseconds
    guard (desired, required) != (desiredMinTxInterval, requiredMinRxInterval) else { return }
    (desiredMinTxInterval, requiredMinRxInterval) = (desired, required)
    // §6.8.3: while the session is up, a longer send interval and a shorter detection time take effect only after the
    // poll.
    if !isUp || desired < transmitInterval { transmitInterval = desired }
    if !isUp || required > receiveInterval { receiveInterval = required }
    if hasPeer { pollState = pollState == .idle ? .active : .outdated }
  }

  /// Handles a packet with the Final bit. If no poll is in progress, the packet is a late response and is ignored.
  mutating func handleFinalBit() {
    switch pollState {
    case .idle: break
    case .active: endPoll()
    case .outdated: pollState = .active
    }
  }

  /// Ends the poll sequence and puts the advertised intervals into effect.
  mutating func endPoll() {
    pollState = .idle
    transmitInterval = desiredMinTxInterval
    receiveInterval = requiredMinRxInterval
  }

  /// Reschedules the next transmission for the current interval, measured from the last sent packet.
  ///
  /// A shorter interval takes effect immediately (§6.8.3). Otherwise, the peer's shorter detection time could expire
  /// before the old timer does.
  ///
  /// - Parameter remoteInterval: The shortest interval that the peer accepts. Nil stops transmission.
  mutating func reschedule(
    remoteInterval: UInt32?, now: Instant, multiplier: UInt8,
    using generator: inout some RandomNumberGenerator
  ) {
    let interval = remoteInterval.map { max($0, transmitInterval) }
    guard interval != scheduledInterval else { return }
    scheduledInterval = interval
    guard let interval, let lastTransmission else {
      nextTransmission = interval == nil ? nil : now
      return
    }
    let delay = Self.jittered(interval, multiplier: multiplier, using: &generator)
    nextTransmission = max(now, lastTransmission + delay)
  }

  mutating func recordTransmission(
    now: Instant, multiplier: UInt8, using generator: inout some RandomNumberGenerator
  ) {
    lastTransmission = now
    nextTransmission = scheduledInterval.map {
      now + Self.jittered($0, multiplier: multiplier, using: &generator)
    }
  }

  /// Reduces an interval by up to 25%, and by at least 10% if the detect multiplier is 1 (§6.8.7).
  static func jittered(
    _ interval: UInt32, multiplier: UInt8, using generator: inout some RandomNumberGenerator
  ) -> Duration {
    let longest = multiplier == 1 ? Int64(interval) * 9 / 10 : Int64(interval)
    return .microseconds(Int64.random(in: Int64(interval) * 3 / 4...longest, using: &generator))
  }
}

extension Duration {
  /// The duration in microseconds, as encoded in a Control packet. It is at least 1 ms, so that the sender always
  /// pauses between packets.
  var wholeMicroseconds: UInt32 {
    let (seconds, attoseconds) = components
    guard seconds < 4_000 else { return 4_000_000_000 }
    return UInt32(max(1_000, seconds * 1_000_000 + attoseconds / 1_000_000_000_000))
  }
}
