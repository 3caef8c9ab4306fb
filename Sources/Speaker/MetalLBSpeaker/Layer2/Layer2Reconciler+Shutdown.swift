import Announcement
import KubernetesAPI
import ControllerRuntime
import Timekeeping

extension Layer2Reconciler {
  /// How long this speaker keeps answering before a restart, so that other speakers can start answering on its
  /// behalf. The overlap is harmless because the replies are identical.
  private static let restartOverlap = Duration.milliseconds(300)
  private static let statusCleanupTimeout = Duration.seconds(2)

  /// Starts transferring the addresses. This node keeps answering for each address until the next owner announces
  /// it or the timeout expires.
  func beginShutdown(within timeout: Duration, cause: ShutdownCause) {
    core.handle(.leave(isRestarting: cause == .departure(.restart), within: timeout))
    let count = core.read { $0.layer2.isTransferComplete ? 0 : $0.layer2.announcedAddresses.count }
    if count == 0 { transferComplete.open() } else { events.logTransfer(addressCount: count) }
  }

  /// Waits for the transfers, withdraws all remaining addresses and updates their status objects.
  func finishShutdown(within timeout: Duration, cause: ShutdownCause) async {
    if isGracefulRestart(cause) { try? await time.sleep(for: Self.restartOverlap) }
    _ = try? await time.withTimeout(timeout + .seconds(1)) {
      try await self.transferComplete.wait()
    }
    let announced = core.read { $0.layer2.outcomes.compactMapValues(\.announcement) }
    core.handle(.stop)
    _ = try? await time.withTimeout(Self.statusCleanupTimeout) {
      for name in announced.keys.sorted() {
        _ = try await self.statusWriter.reconcile(name, source: self)
      }
    }
  }

  /// Whether this node keeps its addresses while its speaker restarts.
  private func isGracefulRestart(_ cause: ShutdownCause) -> Bool {
    guard cause == .departure(.restart), let view = core.view else { return false }
    return view.hasOtherMembers && view.cluster.extensions.contains(.gracefulRestart)
  }
}
