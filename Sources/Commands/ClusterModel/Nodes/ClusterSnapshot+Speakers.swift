package import Announcement
package import KubernetesAPI
import MetalLBAPI

/// The state of a node's speaker Pod.
package enum SpeakerState: Sendable, Hashable {
  case ready
  case notReady(String)
  case missing
  /// The Pods could not be read.
  case unknown

}

extension ClusterSnapshot {
  /// The time that a newly ready speaker has to join the other speakers and write its status objects.
  private static let joinGracePeriod = Duration.seconds(10)

  /// The ready nodes whose speaker is restarting or has just started. Such a node normally still receives traffic,
  /// although its status objects are missing or do not count.
  package var restartingSpeakerNodes: Set<String> {
    let restarting = (speakers ?? []).filter { pod in
      let limit = pod.isReady ? Self.joinGracePeriod : OwnershipTiming.restartTimeout
      let hasJustChanged = pod.readinessTransitionTime.map { now.duration(since: $0) < limit }
      return hasJustChanged == true || pod.isStartingOrStopping(now: now)
    }
    let readyNodes = (nodes ?? []).filter(\.isReady).map(\.metadata.name)
    return Set(restarting.compactMap(\.daemonNode)).intersection(readyNodes).subtracting(lostNodes)
  }

  /// The reason why no speaker in the cluster can be queried.
  package var reasonForNoQueries: ProbeReport.QueryFailure {
    switch configurationStates {
    case .forbidden: .forbidden
    case .partial(_, let reason), .failed(let reason):
      .undelivered("failed to list \(ConfigurationState.resource.plural): \(reason)")
    case .notServed: .upstream
    // Without permission to read the Pods, it is unknown whether the speakers are upstream speakers.
    case .found: distribution == .upstream ? .upstream : .noSpeaker
    }
  }

  /// Whether connection handover is enabled. It is by default, unless only upstream's speakers run.
  package var hasConnectionHandover: Bool {
    guard let connectionPolicy else { return distribution != .upstream && !areSpeakersDisabled }
    return connectionPolicy != .reset
  }

  /// Whether the user has asked for connection handover. Only then is inactive handover a problem.
  package var requestsConnectionHandover: Bool { connectionPolicy == .handover }

  /// The user's setting, if any. For installations without the operator, it is read from the speaker Pods.
  private var connectionPolicy: MetalLB.ConnectionPolicy? {
    if let metalLB { return metalLB.spec?.extensions?.failover?.connections }
    let variables = (speakers ?? []).flatMap { $0.spec?.containers ?? [] }.flatMap { $0.env ?? [] }
    return variables.first { $0.name == ExtensionVariable.connectionHandover }.map {
      $0.value == FeatureState.disabled.rawValue ? .reset : .handover
    }
  }

  /// The nodes that match the speakers' node selector and affinity, sorted by name.
  package var nodesSelectedForSpeakers: [Node] {
    knownNodes.filter { components?.speakerPlacement.fits($0) ?? true }
  }

  /// Returns the nodes on which a new speaker Pod could start if the speakers had another node selector.
  package func nodesAdmittingSpeakers(with nodeSelector: [String: String]?) -> [Node] {
    var placement = components?.speakerPlacement ?? PodSpec()
    placement.nodeSelector = nodeSelector
    placement.hostNetwork = true
    placement.tolerations = components?.speakerTolerations ?? placement.tolerations
    return knownNodes.filter(placement.fits)
  }

  /// The selected nodes without a speaker Pod, sorted by name. Empty if the Pods cannot be read.
  package var nodesWithoutSpeakerPod: [Node] {
    guard let speakers else { return [] }
    let covered = Set(speakers.compactMap(\.spec?.nodeName))
    return nodesSelectedForSpeakers.filter { !covered.contains($0.metadata.name) }
  }

  /// Returns the state of the newest speaker Pod on a node.
  package func speakerState(on node: String) -> SpeakerState {
    guard canReadPods else { return .unknown }
    guard let pod = speaker(on: node) else { return .missing }
    guard !lostNodes.contains(node) else { return .notReady("not responding") }
    return pod.isReady ? .ready : .notReady(pod.notReadyReason)
  }

  /// Returns whether a session's speaker knows only which routes it has configured, and not which ones were sent.
  package func knowsOnlyConfiguredRoutes(of session: SessionReport.Session) -> Bool {
    if let state = session.reportedState, state.routeCount != nil { return state.sent == nil }
    return speaker(on: session.node)?.spec?.bgpType == "frr-k8s"
  }

  /// Whether the DaemonSet has too few Pods, as it briefly does between deleting a Pod and creating the next.
  package var lacksSpeakerPods: Bool {
    guard let speakers, let daemonSet = components?[.speaker] else { return false }
    return speakers.count < daemonSet.desiredCount
  }

  /// The view that the speakers would have if all of their Pods were ready.
  package var viewWithAllSpeakers: ClusterView {
    var view = view
    for node in (speakers ?? []).compactMap(\.daemonNode) {
      view.nodes[node]?.speaker = .running
    }
    return view
  }

  /// Returns the nodes that may announce a Service over any protocol.
  package func candidates(
    for service: Service, endpoints: UsableEndpoints?, in view: ClusterView,
    peers: PeerSelection? = nil
  ) -> Set<String> {
    let snapshot = self.snapshot(of: service, endpoints: endpoints)
    guard let eligible = try? snapshot.eligibility.get() else { return [] }
    let constraints = PlacementConstraints(eligible, snapshot.endpoints, view)
    let layer2 = Set(layer2Policy.candidates(constraints, cluster: view).map(\.node))
    guard !view.members.isSubset(of: layer2) else { return layer2 }
    return layer2.union(
      BGPEligibility(of: service, endpoints, in: self, view, peers: peers).peersByNode.keys)
  }
}
