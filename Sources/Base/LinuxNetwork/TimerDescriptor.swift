import CLinuxNetwork

/// A one-shot timer on the monotonic clock, whose descriptor becomes readable when it expires (timerfd_create(2)).
package enum TimerDescriptor {
  /// Returns the descriptor of a stopped timer. The caller must close it.
  package static func open() throws(LinuxError) -> Int32 {
    try LinuxError.check(cln_timer_create(), "create timer")
  }

  /// Replaces the deadline, and discards an expiration that has not been read.
  package static func start(_ descriptor: Int32, nanoseconds: Int64) {
    // Zero would stop the timer.
    cln_timer_set(descriptor, max(nanoseconds, 1))
  }
}
