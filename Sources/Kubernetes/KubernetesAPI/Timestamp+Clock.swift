package import Timekeeping

extension TimeSource {
  /// The current wall-clock time as a Kubernetes timestamp.
  package var wallClock: Timestamp { Timestamp(microseconds: 0).advanced(by: timeSinceEpoch) }
}

extension Timestamp {
  /// The system's wall clock.
  package static var now: Timestamp { TimeSource.system.wallClock }
}
