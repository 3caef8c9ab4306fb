package import KubernetesAPI
package import MetalLBAPI

/// Decides whether kube-proxy works on this node.
///
/// kube-proxy's own health endpoint is not sufficient: in nftables mode, it reports success after its rules have been
/// flushed. This node therefore makes two checks every few seconds, regardless of the number of Services:
///
/// - **Rules.** It connects to the cluster IP of the `kubernetes` Service. If that fails while every API server accepts
///   direct connections, the node does not translate Service addresses.
/// - **Liveness.** It sends a request to kube-proxy's health port. The rules of a dead kube-proxy keep working until a
///   Service changes, so the node gives up its addresses only after probes of a changed Service have failed on this
///   node.
///
/// A failed check is ignored unless the same check has succeeded before. Nodes without kube-proxy or with a firewall
/// are therefore unaffected.
///
/// This type performs no I/O. The caller runs the probes every ``nextProbeDelay`` and passes in the results.
package struct KubeProxyHealth: Sendable {
  package static let probeInterval = Duration.seconds(5)
  package static let retryInterval = Duration.seconds(1)
  /// How long kube-proxy may be down, for example during an update, before the liveness check fails.
  package static let restartGracePeriod = Duration.seconds(30)
  /// The time allowed for kube-proxy to catch up after an API server stops or starts. kube-proxy's watches
  /// reconnect with a backoff of up to a minute.
  package static let catchUpGracePeriod = Duration.seconds(90)
  /// The number of consecutive failed probes required to mark a check as failed.
  private static let failureThreshold = 5
  /// The number of consecutive successful probes required to mark a failed check as healthy again.
  private static let successThreshold = 3
  /// The number of times that a changed Service is probed. One probe is not enough, because some connections succeed if
  /// only some of the endpoints are outdated.
  private static let maximumServiceProbes = 20
  private static let serviceFailureThreshold = 3

  /// The recent results of one check.
  private struct Check {
    var hasSucceeded = false
    var hasFailed = false
    var consecutiveSuccesses = 0
    var consecutiveFailures = 0
    var firstFailureTime: ContinuousClock.Instant?

    mutating func recordSuccess() {
      (hasSucceeded, consecutiveFailures, firstFailureTime) = (true, 0, nil)
      consecutiveSuccesses += 1
      if consecutiveSuccesses >= KubeProxyHealth.successThreshold { hasFailed = false }
    }

    /// Records a failed probe and returns how long the check has been failing.
    mutating func recordFailure(now: ContinuousClock.Instant) -> Duration {
      let first = firstFailureTime ?? now
      (consecutiveSuccesses, firstFailureTime) = (0, first)
      consecutiveFailures += 1
      return now - first
    }

    /// Whether the latest results contradict `hasFailed`.
    var isChanging: Bool { hasFailed ? consecutiveSuccesses > 0 : consecutiveFailures > 0 }
  }

  private var rulesCheck = Check()
  private var livenessCheck = Check()
  /// The end of the catch-up grace period. Until then, failed connections to the cluster IP are attributed to the
  /// API server.
  private var catchUpDeadline: ContinuousClock.Instant?
  /// The Services that have changed since kube-proxy last responded, with the number of probes since the change.
  private var probeCountsByChangedService: [NamespacedName: Int] = [:]
  private var failedServiceProbeCount = 0

  package init() {}

  package var failure: KubeProxyFailure? {
    if rulesCheck.hasFailed { return .rulesMissing }
    guard livenessCheck.hasFailed else { return nil }
    return failedServiceProbeCount >= Self.serviceFailureThreshold ? .rulesOutdated : .notResponding
  }

  /// The delay until the next checks.
  package var nextProbeDelay: Duration {
    rulesCheck.isChanging || livenessCheck.isChanging || failure == .notResponding
      ? Self.retryInterval : Self.probeInterval
  }

  // MARK: Rules

  /// Records that the endpoints of the `kubernetes` Service have changed, or that an API server is unreachable.
  package mutating func recordAPIServerChange(now: ContinuousClock.Instant) {
    catchUpDeadline = now + Self.catchUpGracePeriod
    (rulesCheck.consecutiveFailures, rulesCheck.firstFailureTime) = (0, nil)
  }

  /// Whether the caller must probe the API servers directly after a connection to the cluster IP has failed.
  package var needsDirectProbes: Bool { rulesCheck.hasSucceeded }

  /// Records the result of a connection attempt to the cluster IP of the `kubernetes` Service.
  ///
  /// - Parameter directResults: The results of connections to the Service's endpoints. They are ignored if `result` is
  ///   a success.
  package mutating func recordClusterIPProbe(
    _ result: ProbeResult, directResults: [ProbeResult], now: ContinuousClock.Instant
  ) {
    guard result != .success else { return rulesCheck.recordSuccess() }
    guard rulesCheck.hasSucceeded else { return }
    guard result != .notSent, !directResults.isEmpty, directResults.allSatisfy({ $0 == .success })
    else {
      return recordAPIServerChange(now: now)
    }
    if let catchUpDeadline, now < catchUpDeadline { return }
    let duration = rulesCheck.recordFailure(now: now)
    // kube-proxy rejects connections to a Service without endpoints, so a refusal may come from a working rule.
    if rulesCheck.consecutiveFailures >= Self.failureThreshold,
      result != .refused || duration >= Self.catchUpGracePeriod
    {
      rulesCheck.hasFailed = true
    }
  }

  // MARK: Liveness

  /// Records the result of a request to kube-proxy's health port.
  package mutating func recordLivenessProbe(_ result: ProbeResult, now: ContinuousClock.Instant) {
    if result == .success {
      livenessCheck.recordSuccess()
      if !livenessCheck.hasFailed {
        (probeCountsByChangedService, failedServiceProbeCount) = ([:], 0)
      }
    } else if result != .notSent, livenessCheck.hasSucceeded {
      let duration = livenessCheck.recordFailure(now: now)
      if duration >= Self.restartGracePeriod,
        livenessCheck.consecutiveFailures >= Self.failureThreshold
      {
        livenessCheck.hasFailed = true
      }
    }
  }

  /// Records a Service change that requires new rules on this node.
  package mutating func recordChange(of service: NamespacedName) {
    if livenessCheck.hasSucceeded { probeCountsByChangedService[service] = 0 }
  }

  /// The Services whose rules may be outdated, in probe order. Empty as long as kube-proxy is responding.
  package var servicesToProbe: [NamespacedName] {
    guard failure == .notResponding, livenessCheck.consecutiveFailures > 0 else { return [] }
    return probeCountsByChangedService.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map(\.key)
  }

  /// Records a probe of a Service in ``servicesToProbe``.
  package mutating func recordProbe(_ result: ProbeResult, of service: NamespacedName) {
    guard let attempts = probeCountsByChangedService[service] else { return }
    probeCountsByChangedService[service] =
      attempts + 1 < Self.maximumServiceProbes ? attempts + 1 : nil
    if result != .success, result != .notSent { failedServiceProbeCount += 1 }
    if probeCountsByChangedService.isEmpty, failure != .rulesOutdated {
      failedServiceProbeCount = 0
    }
  }
}
