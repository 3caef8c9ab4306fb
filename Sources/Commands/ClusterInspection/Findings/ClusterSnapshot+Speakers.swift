import Announcement
import KubernetesAPI
import OperatorRendering

/// Determines where the status objects do not show what a node announces.
extension ClusterSnapshot {
  /// The time that a newly ready speaker has to join the other speakers and write its status objects.
  private static let joinGracePeriod = Duration.seconds(10)

  /// The ready nodes whose speaker is restarting or has just started. Such a node normally still receives traffic,
  /// although its status objects may have been deleted with the previous Pod.
  var restartingSpeakerNodes: Set<String> {
    let restarting = (speakers ?? []).filter { pod in
      let limit = pod.isReady ? Self.joinGracePeriod : Pod.restartTimeout
      let hasJustChanged = pod.readinessTransitionTime.map { now.duration(since: $0) < limit }
      return hasJustChanged == true || pod.isStartingOrStopping(now: now)
    }
    let readyNodes = (nodes ?? []).filter(\.isReady).map(\.metadata.name)
    return Set(restarting.compactMap(\.daemonNode)).intersection(readyNodes)
  }

  /// The nodes whose speaker has exited, so that its ServiceL2Status objects are outdated.
  var nodesWithStoppedLayer2: Set<String> { stoppedNodes(of: speakers ?? []) }

  /// The nodes whose ServiceBGPStatus objects are outdated. FRR keeps its sessions and routes without the speaker.
  var nodesWithStoppedBGP: Set<String> {
    let native = (speakers ?? []).filter { pod in
      let variables = (pod.spec?.containers ?? []).flatMap { $0.env ?? [] }
      return !variables.contains {
        $0.name == "METALLB_BGP_TYPE" && $0.value?.hasPrefix("frr") == true
      }
    }
    return stoppedNodes(of: native)
  }

  /// Returns the nodes on which the speaker's container is not running. A Pod that is merely unready may still work.
  private func stoppedNodes(of pods: [Pod]) -> Set<String> {
    let stopped = pods.filter { pod in
      let container = pod.status?.containerStatuses?.first { $0.name.hasSuffix("speaker") }
      return container?.state.map { $0["running"] == nil } ?? false
    }
    return Set(stopped.compactMap(\.daemonNode)).subtracting(liveSpeakerNodes)
  }

  /// Whether the DaemonSet has too few Pods, as it briefly does between deleting a Pod and creating the next.
  var lacksSpeakerPods: Bool {
    guard let speakers, let daemonSet = components?["speaker"] else { return false }
    return speakers.count < daemonSet.desiredCount
  }

  /// The view that the speakers would have if all of their Pods were ready.
  var viewWithAllSpeakers: ClusterView {
    var view = view
    for node in (speakers ?? []).compactMap(\.daemonNode) {
      view.nodes[node]?.speaker = .running
    }
    return view
  }

  /// Returns the nodes that may announce a Service over any protocol.
  func candidates(
    for service: Service, endpoints: UsableEndpoints?, in view: ClusterView
  ) -> Set<String> {
    let layer2 = (try? eligibility(of: service, endpoints: endpoints, in: view))?.order ?? []
    return Set(layer2).union(BGPAnnouncers(of: service, endpoints, in: self, view).peersByNode.keys)
  }
}
