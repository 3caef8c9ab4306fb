import KubernetesAPI

/// Conditions that speakers report about their nodes. Each is present only while it applies.
extension ConfigurationState {
  /// The speaker's node name, or nil if this object does not describe a speaker.
  package var speakerNode: String? {
    let prefix = "speaker-"
    return metadata.name.hasPrefix(prefix) ? String(metadata.name.dropFirst(prefix.count)) : nil
  }

  /// The speaker's report about failovers, or nil if it has written none.
  package var failover: FailoverReport? { status?.extensions?.failover }

  /// The condition type that a speaker sets while FRR rejects its configuration.
  package static let rejectedByFRRCondition = "RejectedByFRR"
  /// The condition type that a speaker sets while `icmpReplies` is enabled but the rules are not installed on its node.
  package static let missingHostRulesCondition = "WithoutHostRules"
  /// The condition type that a speaker sets to advertise support for ``SpeakerQuery``.
  package static let acceptsQueriesCondition = "AcceptsQueries"
  /// The condition type that is present while the component's metrics endpoint is closed.
  package static let metricsUnavailableCondition = "MetricsUnavailable"

  /// Whether the component responds to queries. The controller and upstream's speakers do not.
  package var acceptsQueries: Bool {
    conditionMessage(ofType: Self.acceptsQueriesCondition) != nil
  }

  /// FRR's error message if it rejected the configuration on the speaker's node, or nil otherwise.
  package var frrRejection: String? { conditionMessage(ofType: Self.rejectedByFRRCondition) }

  /// The reason why the speaker's node has no host rules. Nil if the rules are installed or not enabled.
  package var hostRulesFailure: String? { conditionMessage(ofType: Self.missingHostRulesCondition) }

  private func conditionMessage(ofType type: String) -> String? {
    status?.conditions?.first { $0.type == type && $0.status == .true }?.message
  }

  /// Returns one message for each distinct rejection, prefixed with the affected nodes: `worker-1, worker-2: …`.
  package static func frrRejections(in states: [ConfigurationState]) -> [String] {
    groupedMessages(states, \.frrRejection)
  }

  package static func hostRulesFailures(in states: [ConfigurationState]) -> [String] {
    groupedMessages(states, \.hostRulesFailure)
  }

  private static func groupedMessages(
    _ states: [ConfigurationState], _ message: (ConfigurationState) -> String?
  ) -> [String] {
    var nodes: [String: [String]] = [:]
    for state in states {
      guard let text = message(state) else { continue }
      nodes[text, default: []].append(state.speakerNode ?? state.metadata.name)
    }
    return nodes.map { text, nodes in
      let names = nodes.sorted().prefix(3).joined(separator: ", ")
      return "\(names)\(nodes.count > 3 ? " and \(nodes.count - 3) more" : ""): \(text)"
    }.sorted()
  }
}
