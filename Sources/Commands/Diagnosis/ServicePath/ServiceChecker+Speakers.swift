import Announcement
import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Attributes a missing announcement to a speaker that is down, is restarting or does not respond.
extension ServiceChecker {
  /// Adds a check of the speakers that the Service depends on, unless they work. That check replaces the advice of the
  /// checks that failed as a consequence.
  func addingSpeakerCheck(to checks: [Finding]) -> [Finding] {
    let affected = checks.indices.filter { checks[$0].possibleCauses.contains(.componentNotReady) }
    let failed = affected.filter { checks[$0].state == .failed }
    if !failed.isEmpty, cluster.lacksSpeakerPods { isConverging = true }
    let reasons = failed.compactMap { checks[$0].reason }
    let lacksReply = checks.contains { $0.reason == .noNeighborReply && $0.affectsResult }
    guard
      let cause = unreadySpeakerCheck(reasons)
        ?? unresponsiveSpeakerCheck(reasons, lacksReply: lacksReply)
    else {
      return checks
    }
    var checks = checks
    for index in affected where cause.headline != nil {
      if failed.contains(index) { checks[index].state = cause.state }
      checks[index].advice = []
    }
    return [cause] + checks
  }

  /// - Parameter symptoms: The reasons of the failed checks that a speaker could have caused.
  private func unreadySpeakerCheck(_ symptoms: [FindingReason]) -> Finding? {
    guard !symptoms.isEmpty else { return nil }
    let candidates = cluster.candidates(
      for: service.service, endpoints: service.usableEndpoints, in: cluster.viewWithAllSpeakers)
    let restarting = candidates.intersection(cluster.restartingSpeakerNodes)
    let live = candidates.intersection(cluster.liveSpeakerNodes)
    let lacksInterface = probeReport.responses.values.contains {
      $0.state?.outcome == .interfacesMissing
    }
    let awaitsOwner = symptoms == [.noOwner] && !restarting.isEmpty && !lacksInterface
    let awaitsSession =
      symptoms.contains(.sessionDown) && live.isSubset(of: restarting)
      && sessions.contains(where: \.isStarting)
    guard live.isEmpty || awaitsOwner || awaitsSession,
      let node = restarting.min() ?? candidates.min(), let pod = cluster.speaker(on: node)
    else { return nil }
    guard cluster.view.nodes[node]?.isReady == true else {
      let text = "node \(node) is not ready"
      return Finding(
        at: .speaker, .failed, .componentNotReady, text,
        advice: [commands.inspectAdvice(node: node)],
        headline: text)
    }
    let text = "the speaker on \(node) is \(restarting.isEmpty ? "not ready" : "restarting")"
    guard !pod.isReady, !pod.isStartingOrStopping(now: cluster.now) else {
      return Finding(at: .speaker, .warning, .componentUpdating, text, headline: text)
    }
    return Finding(
      at: .speaker, restarting.isEmpty ? .failed : .warning, .componentNotReady,
      text + pod.failureSuffix(now: cluster.now), advice: commands.repairAdvice(for: pod),
      headline: text)
  }

  private func unresponsiveSpeakerCheck(_ symptoms: [FindingReason], lacksReply: Bool)
    -> Finding?
  {
    let nodes = probeReport.unresponsiveNodes.sorted()
    guard let first = nodes.first else { return nil }
    let text = "the speaker on \(nodes.formattedList()) does not respond"
    // With BGP, one working node is enough.
    let hasOtherAnnouncer = sessions.contains { probeReport.responses[$0.node] != nil }
    let includesOwner = announcements.owners(of: service).nodes.contains { nodes.contains($0.name) }
    // A client can connect with a cached MAC address although no node replies to ARP.
    let mayBeCause = (includesOwner || !hasOtherAnnouncer) && (lacksReply || !isReachable())
    // The error of a session is more precise.
    let isCause = mayBeCause && !symptoms.contains(.sessionDown)
    var check = Finding(
      at: .speaker, .warning, .speakerUnresponsive,
      "\(text) to queries, so its reported state may be outdated",
      advice: commands.unresponsiveSpeakerAdvice(on: first, in: cluster))
    guard isCause else { return check }
    check.headline = text
    if !symptoms.isEmpty { check.state = .failed }
    return check
  }
}
