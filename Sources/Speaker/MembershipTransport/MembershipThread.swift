import LinuxNetwork
import NIOCore
import Synchronization

/// Waits for the datagrams and timers of a ``MembershipDriver``, and shares the driver with the ``MembershipEventLoop``.
///
/// Heartbeats are most of the work of an idle speaker. They cost less on a plain thread than on a NIO event loop, which
/// also wakes up at the deadline of every timer that a heartbeat has postponed.
final class MembershipThread: Sendable {
  /// The driver, or nil before the member starts and after it has stopped.
  private let driver = Mutex<MembershipDriver?>(nil)
  private let signal: ThreadSignal

  init() throws(LinuxError) { signal = try ThreadSignal() }

  func start(_ makeDriver: @Sendable () throws -> sending MembershipDriver) rethrows {
    try driver.withLock { $0 = try makeDriver() }
  }

  /// Makes ``run(onEventLoopActions:)`` return. The UDP socket is closed by then.
  func stop() {
    driver.withLock { $0 = nil }
    signal.stop()
  }

  /// Passes an event from another thread to the driver. Returns nil if the member is not running.
  func update<Value: Sendable>(_ body: @Sendable (MembershipDriver) -> Value) -> Value? {
    // The event may set a timer.
    defer { signal.wake() }
    return driver.withLock { $0.map(body) }
  }

  func takeEventLoopAction() -> MembershipEventLoop.Action? {
    driver.withLock { $0?.eventLoopActions.popFirst() }
  }

  /// Runs the thread until ``stop()`` is called or the task is canceled.
  ///
  /// - Parameter onEventLoopActions: Called with the lock held when ``takeEventLoopAction()`` has actions to return.
  func run(onEventLoopActions: @escaping @Sendable () -> Void) async throws {
    try await NetworkThread.run(name: "gossip", signal: signal) { [self] in
      guard let socket = driver.withLock({ $0?.socket }) else { return }
      var buffer = [UInt8](repeating: 0, count: GossipSocket.maximumDatagramSize)
      var deadline = NIODeadline.now()
      while !signal.isStopped {
        let isReadable = try signal.wait(
          orFor: socket.descriptor, timeoutNanoseconds: (deadline - .now()).nanoseconds)
        let datagram = isReadable ? socket.receive(using: &buffer) : nil
        driver.withLock { driver in
          guard let driver else { return }
          // The datagram goes first, because it may be the response that an expired timer is waiting for.
          if let datagram { driver.receive(datagram.bytes, from: datagram.sender) }
          deadline = driver.fireExpiredTimers()
          if !driver.eventLoopActions.isEmpty { onEventLoopActions() }
        }
      }
    }
  }
}
