import Membership
import NIOCore
import LinuxNetwork

/// Checks whether the kernel of an unresponsive node is still up, by briefly connecting to its gossip port.
extension MembershipDriver {
  struct PendingKernelProbe {
    let id: KernelProbeID
    let probe: KernelProbe
    let startTime = ContinuousClock.now
  }

  /// The timeout for a probe's socket. The state machine times out the probe itself much earlier.
  private static let kernelProbeTimeout = Duration.milliseconds(500)
  private static let initialPollInterval = Duration.milliseconds(1)
  private static let maximumPollInterval = Duration.milliseconds(20)

  func startKernelProbe(_ id: KernelProbeID, at address: MemberAddress) {
    guard let target = address.socketAddress else { return }
    let probe = target.withSockAddr(KernelProbe.init)
    pendingKernelProbes.append(PendingKernelProbe(id: id, probe: probe))
    scheduleKernelProbePoll(after: Self.initialPollInterval)
  }

  /// Passes completed probe results to the state machine. Call this method before handling any timer that could
  /// time out a probe.
  func collectKernelProbeResults() {
    guard !pendingKernelProbes.isEmpty else { return }
    let now = ContinuousClock.now
    var results: [(KernelProbeID, KernelProbeResult)] = []
    pendingKernelProbes.removeAll { pending in
      switch pending.probe.outcome {
      case .pending: return now - pending.startTime >= Self.kernelProbeTimeout
      case .unreachable: break
      case .accepted: results.append((pending.id, .accepted))
      case .refused: results.append((pending.id, .refused))
      case .notSent: results.append((pending.id, .notSent))
      }
      return true
    }
    for (id, result) in results { handleKernelProbeResult(result, for: id) }
  }

  func pollKernelProbes() {
    collectKernelProbeResults()
    guard !pendingKernelProbes.isEmpty else { return }
    scheduleKernelProbePoll(after: min(kernelProbePollInterval * 2, Self.maximumPollInterval))
  }

  private func scheduleKernelProbePoll(after interval: Duration) {
    kernelProbePollInterval = interval
    setTimer(.kernelProbePoll, after: interval)
  }
}
