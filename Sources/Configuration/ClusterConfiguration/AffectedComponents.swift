import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// A process that applies the configuration.
package enum ConfigurationConsumer: Sendable, Hashable {
  case controller
  case speaker(nodeLabels: [String: String])
}

/// The components affected by an error in one object.
///
/// | Object | Controller | Speakers |
/// |---|---|---|
/// | a pool, or the whole ConfigMap | yes | all |
/// | a peer or a BGPAdvertisement | no | those on the selected nodes |
/// | an L2Advertisement | if it has a `floatingIPHook` | all, because every speaker computes the same election |
/// | a BFD profile or a community | no | all |
///
/// Two versions of the object are considered: the invalid version and the version still in effect. A component is
/// affected if either version applies to it.
struct AffectedComponents: Sendable, Hashable {
  var includesController: Bool
  /// The node selectors of each version of the object, or nil if all speakers are affected.
  var nodeSelectors: [[LabelSelector]]?

  init(
    by problem: ConfigurationProblem, in configuration: ValidatedConfiguration,
    _ sources: ConfigurationSources, _ legacy: LegacySource?
  ) {
    let object = problem.object
    includesController = problem.affectsPools
    if sources.unreadable.contains(where: { $0.object == object }) {
      // The current version may select any node, or have a floating IP hook.
      if object.reference.kind == L2Advertisement.resource.kind { includesController = true }
      return
    }
    let specified: [LabelSelector]
    let effective: [[LabelSelector]]
    if let peer = object.find(in: sources.knownPeers) ?? legacy?.peer(for: object) {
      specified = peer.spec.nodeSelectors ?? []
      effective = configuration.peers.filter { $0.source == object }.map(\.nodeSelectors)
    } else if let advertisement = object.find(in: sources.bgpAdvertisements) {
      specified = advertisement.spec?.nodeSelectors ?? []
      effective = configuration.pools.flatMap(\.bgpAdvertisements).filter { $0.source == object }
        .map(\.nodeSelectors)
    } else {
      guard let advertisement = object.find(in: sources.l2Advertisements) else { return }
      includesController =
        advertisement.spec?.extensions?.floatingIPHook != nil
        || configuration.pools.flatMap(\.l2Advertisements).contains {
          $0.source == object && $0.floatingIPHook != nil
        }
      return
    }
    // Malformed selectors may have been meant for any node, so all speakers are affected.
    guard (try? SelectorValidation.check(specified, field: "")) != nil else { return }
    nodeSelectors = [specified] + effective
  }
}

extension ConfigurationAssessment {
  /// Returns the assessment with only the problems that affect a component.
  package func filteringProblems(for consumer: ConfigurationConsumer) -> ConfigurationAssessment {
    var assessment = self
    assessment.problems = problems.filter { isAffected(consumer, by: $0) }
    return assessment
  }

  private func isAffected(_ consumer: ConfigurationConsumer, by problem: ConfigurationProblem)
    -> Bool
  {
    guard let affected = affectedComponents[problem] else { return true }
    guard case .speaker(let labels) = consumer else { return affected.includesController }
    if problem.consequence == .exceptSharedNodes,
      let peer = configuration.peers.first(where: { $0.source == problem.object })
    {
      return peer.nodeSelectors.matches(labels) && !peer.selectsNode(labels: labels)
    }
    return affected.nodeSelectors?.contains { $0.matches(labels) } ?? true
  }
}

extension LegacySource {
  /// Returns the ConfigMap's peer entry as a BGPPeer, or nil if `source` does not refer to a readable peer entry.
  fileprivate func peer(for source: ConfigurationObject) -> BGPPeer? {
    document.peers.first { configurationObject(forEntry: "peers[\($0.index)]") == source }?
      .bgpPeer(name: "", namespace: "")
  }
}
