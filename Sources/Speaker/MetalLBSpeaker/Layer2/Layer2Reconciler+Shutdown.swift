import Announcement
import KubernetesAPI
import Synchronization
import Timekeeping

extension Layer2Reconciler {
  /// How long this speaker keeps answering before a restart, so that other speakers can start answering on its
  /// behalf. The overlap is harmless because the replies are identical.
  private static let restartOverlap = Duration.milliseconds(300)
  private static let statusCleanupTimeout = Duration.seconds(2)

  /// Starts handing over the addresses. This node keeps answering for each address until the next owner announces
  /// it or the timeout expires.
  func beginShutdown(within timeout: Duration, cause: ShutdownCause) {
    let isRestarting = isGracefulRestart(cause)
    let count = state.withLock { state in
      let commands = state.ownership.beginShutdown(within: timeout, isRestarting: isRestarting)
      backend.perform(commands)
      return commands.count
    }
    if count == 0 { handoverComplete.open() } else { events.logHandover(addressCount: count) }
  }

  /// Waits for the handovers, withdraws all remaining addresses and updates their status objects.
  func finishShutdown(within timeout: Duration, cause: ShutdownCause) async {
    if isGracefulRestart(cause) { try? await time.sleep(for: Self.restartOverlap) }
    _ = try? await time.withTimeout(timeout + .seconds(1)) {
      try await self.handoverComplete.wait()
    }
    let announced = state.withLock { state in
      let (commands, announced) = state.ownership.stop()
      backend.perform(commands)
      return announced
    }
    events.recordShutdown(
      withdrawing: announced, isLastSpeaker: viewStore.current?.hasOtherMembers != true)
    _ = try? await time.withTimeout(Self.statusCleanupTimeout) {
      for name in announced.keys.sorted() {
        _ = try await self.statusWriter.reconcile(name, source: self)
      }
    }
  }

  /// Whether this node keeps its addresses while its speaker restarts.
  private func isGracefulRestart(_ cause: ShutdownCause) -> Bool {
    guard cause == .departure(.restart), let view = viewStore.current else { return false }
    return view.hasOtherMembers && view.cluster.extensions.contains(.gracefulRestart)
  }
}
