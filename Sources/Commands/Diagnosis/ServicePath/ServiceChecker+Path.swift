import ClusterModel
import MetalLBAPI

/// Reports what the announcing nodes observed while the test connections passed through them.
extension ServiceChecker {
  /// Returns one check for each step from the node to the Pods and back, up to the first step that fails.
  ///
  /// - Parameter nodesFailed: Whether a connection from another node failed.
  func pathChecks(nodesFailed: Bool) -> [Finding] {
    let all = probeReport.pathFindings
    let attempts = probeReport.connectionAttempts
    let failed = attempts.filter { !$0.isOpen && probeReport.hasArrived($0.address) }
    let hasFailure = nodesFailed || !failed.isEmpty
    var checks = all.filter { $0.step == .flows }.map {
      Finding(at: .flows, .warning, $0.reason, $0.message, advice: $0.advice)
    }
    for step in [Finding.Step.forwarding, .pods, .reply] {
      let findings = all.filter { $0.step.rawValue == step.rawValue }
      let failures = findings.filter { finding in
        guard step == .reply else { return finding.cause != nil && (hasFailure || step == .pods) }
        let own = attempts.filter { "\($0.address)" == finding.address }
        return !own.isEmpty && own.allSatisfy { $0.outcome == .timedOut }
      }
      let confirmed = failures.first { !isReachable($0.address, port: $0.port) }
      guard let failure = confirmed ?? failures.first else {
        checks += findings.filter { $0.cause == nil }.prefix(1).map {
          Finding(at: step, .ok, $0.message)
        }
        continue
      }
      let isFailed = hasFailure && confirmed != nil && failure.cause != .outsideSourceRanges
      var check = Finding(
        at: step, isFailed ? .failed : .warning,
        failure.reason, failure.message, advice: failure.advice, headline: failure.message)
      if failure.cause == .connectionRefused, let port = failure.port {
        check = addingTargetPortFix(to: check, port: port)
      } else if [.firewallDrops, .firewallRejects, .endpointUnreachable, .noReply].contains(
        failure.cause)
      {
        check.advice = networkPolicyAdvice + check.advice
      }
      checks.append(check)
      if isFailed { break }
    }
    return checks
  }
}

extension SpeakerResponse.Finding {
  /// The cause. One that a newer speaker added is reported as `NoReply`.
  var reason: FindingReason { cause.flatMap { FindingReason(rawValue: $0.rawValue) } ?? .noReply }
  var advice: [Advice] { nextSteps.map { .nextStep($0) } }
}
