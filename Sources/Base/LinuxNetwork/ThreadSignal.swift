import CLinuxNetwork
import Synchronization

/// Lets any thread or task wake a thread that is blocked in a ``Poller``.
package final class ThreadSignal: Sendable {
  private let eventFD: OwnedDescriptor
  private let isStopRequested = Atomic<Bool>(false)
  /// Whether a wake-up is pending.
  private let isWakeUpPending = Atomic<Bool>(false)

  package init() throws(LinuxError) {
    eventFD = try OwnedDescriptor(cln_event_create(), "create event")
  }

  /// The file descriptor, which is readable after ``wake()`` until ``clear()`` is called.
  package var descriptor: Int32 { eventFD.rawValue }

  /// Whether ``stop()`` was called.
  package var isStopped: Bool { isStopRequested.load(ordering: .acquiring) }

  /// Wakes the thread. Multiple calls before ``clear()`` are coalesced.
  package func wake() {
    // Skip the expensive system call if a wake-up is already pending. Thousands of calls may arrive while the thread is
    // busy.
    guard !isWakeUpPending.exchange(true, ordering: .sequentiallyConsistent) else { return }
    _ = cln_event_signal(eventFD.rawValue)
  }

  /// Asks the thread to exit.
  package func stop() {
    isStopRequested.store(true, ordering: .releasing)
    wake()
  }

  /// Waits for ``wake()``, for another descriptor or for the timeout, and clears the signal. Unlike a ``Poller``, this
  /// method does not round the timeout.
  ///
  /// - Returns: Whether `other` is readable.
  package func wait(orFor other: Int32, timeoutNanoseconds: Int64) throws(LinuxError) -> Bool {
    let readable = try LinuxError.check(
      cln_wait_for_either(descriptor, other, max(0, timeoutNanoseconds)), "wait for descriptors")
    if readable & 1 != 0 { clear() }
    return readable & 2 != 0
  }

  /// Resets the signal. The thread must call this before it checks for new work.
  package func clear() {
    _ = cln_event_clear(eventFD.rawValue)
    // Reset the flag last. Otherwise, this method could consume the eventfd signal of a concurrent `wake()` while
    // leaving the flag set. Later calls to `wake()` would then do nothing.
    isWakeUpPending.store(false, ordering: .sequentiallyConsistent)
  }
}
