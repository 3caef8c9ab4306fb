package import ClusterModel
package import MetalLBAPI

extension NodeReadiness {
  /// Applies the rules of `status` to each node.
  ///
  /// - Parameters:
  ///   - responses: The speakers' responses to the topics `state` and `path`, keyed by node name.
  ///   - queryFailures: The failed queries, keyed by node name.
  ///   - failure: The reason why the other speakers were not queried.
  package init(
    _ cluster: ClusterSnapshot, responses: [String: SpeakerResponse],
    queryFailures: [String: ProbeReport.QueryFailure], failure: ProbeReport.QueryFailure
  ) {
    var states = responses.mapValues { _ in State.confirmed }
    for (node, failure) in queryFailures {
      states[node] = .unconfirmed("the query to its speaker failed: \(failure.text)")
    }
    var rules = ClusterRules(cluster: cluster, commands: CommandBuilder())
    rules.speakerResponses = responses
    rules.unresponsiveNodes = queryFailures.filter { $0.value == .timedOut }.keys.sorted()
    let findings = rules.proxyProblems() + rules.lostSpeakerProblems()
    // A failure replaces a warning.
    for finding in findings.failuresFirst.reversed() {
      for node in finding.nodes {
        states[node] =
          finding.state == .failed ? .faulty(finding.message) : .unconfirmed(finding.message)
      }
    }
    for (node, response) in responses {
      let fault = response.pathFindings.first { $0.step == .forwarding && $0.cause != nil }
      if let fault { states[node] = .faulty(fault.message) }
    }
    self.init(states, failure: failure)
  }
}
