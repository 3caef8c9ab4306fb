package import MetalLBAPI

/// The state that the speakers report about their nodes, and the Service status conflicts that the controller reports.
package struct SpeakerReports: Sendable {
  var states: [ConfigurationState]

  package init(states: [ConfigurationState] = []) { self.states = states }

  /// The Services whose status another controller keeps overwriting.
  var contestedServices: [ConfigurationState.ContestedService] {
    states.filter { $0.speakerNode == nil }.flatMap(\.contestedServices)
  }

  /// The reasons why nodes could not install their nftables rules.
  var hostRulesFailures: [String] {
    ConfigurationState.hostRulesFailures(in: states)
  }

  /// Returns the invalid or unreadable objects that a node's speaker reports, as causes of a waiting rollout. A new
  /// speaker does not become ready while an address may depend on such an object.
  func configurationErrors(onNode node: String) -> [String] {
    let limit = 3
    let errors = states.filter { $0.speakerNode == node }.flatMap(\.problems)
      .filter { $0.isError && $0.reason != MetalLBReason.rejectedByFRR.rawValue }.map(\.message)
    guard !errors.isEmpty else { return [] }
    let rest = errors.count > limit ? "; and \(errors.count - limit) more" : ""
    return [
      "fix or delete the configuration that the speaker on node \(node) rejects: "
        + errors.prefix(limit).joined(separator: "; ") + rest
    ]
  }

  /// The problem to report if FRR rejects the configuration on any node. Such nodes advertise no new routes to their
  /// peers.
  var frrRejection: MetalLBConditions.Problem? {
    let rejections = ConfigurationState.frrRejections(in: states)
    guard !rejections.isEmpty else { return nil }
    return .init(reason: .rejectedByFRR, message: rejections.joined(separator: "; "))
  }
}
