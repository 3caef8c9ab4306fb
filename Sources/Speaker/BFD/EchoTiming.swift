/// The transmit and detection timers for echo packets (RFC 5880 §6.8.8, §6.8.9).
///
/// The detection timer starts only after the first echo has returned. A firewall that drops all echoes therefore does
/// not keep the session down, and Control packets still monitor the path.
struct EchoTiming: Hashable, Sendable {
  typealias Instant = ContinuousClock.Instant

  private(set) var nextTransmission: Instant?
  private(set) var detectionDeadline: Instant?
  /// The interval between echo packets in microseconds, or nil if none are sent.
  private var interval: UInt32?

  /// Starts sending echo packets or changes their interval. A nil interval stops them.
  mutating func reschedule(interval: UInt32?, now: Instant) {
    guard interval != self.interval else { return }
    self.interval = interval
    nextTransmission = interval == nil ? nil : now
    detectionDeadline = nil
  }

  mutating func recordTransmission(
    now: Instant, multiplier: UInt8, using generator: inout some RandomNumberGenerator
  ) {
    nextTransmission = interval.map {
      now + SessionTiming.jittered($0, multiplier: multiplier, using: &generator)
    }
  }

  mutating func recordReception(now: Instant, multiplier: UInt8) {
    detectionDeadline = interval.map { now + .microseconds(Int64($0) * Int64(multiplier)) }
  }

  /// Suspends the detection timer until the next echo returns.
  mutating func suspendDetection() {
    detectionDeadline = nil
  }
}
