package import Announcement
import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Derives the inputs of the ``NodeRulesStateMachine`` from the inputs and effects of the `SpeakerStateMachine`.
///
/// The inputs are values, so the rules can be planned on another thread, where they delay no failover.
package struct NodeRulesFeed: Sendable {
  package typealias Input = NodeRulesStateMachine.Input

  private let settings: NodeRulesStateMachine.Settings
  private let tracksServices: Bool
  private var isLoaded = false

  package init(_ settings: NodeRulesStateMachine.Settings, isPermitted: Bool) {
    self.settings = settings
    tracksServices = isPermitted && !settings.features.isEmpty
  }

  /// Returns the first inputs. Call this once the speaker knows all objects and members.
  ///
  /// - Parameter unreadySpeakers: The nodes whose speaker Pod is not ready.
  package mutating func load(
    from speaker: SpeakerStateMachine, unreadySpeakers: Set<String>,
    objects: (NamespacedName) -> ServiceObjects?
  ) -> [Input] {
    isLoaded = true
    return inputs(for: Set(speaker.serviceNames), in: speaker, objects: objects) + [
      .unreadySpeakers(unreadySpeakers), .overview(ClusterOverview(speaker, node: settings.node)),
    ]
  }

  /// Returns what has changed for the rules after the speaker has handled an input.
  package func inputs(
    after input: SpeakerStateMachine.Input, effects: [SpeakerStateMachine.Effect],
    in speaker: SpeakerStateMachine, objects: (NamespacedName) -> ServiceObjects?
  ) -> [Input] {
    guard isLoaded, !settings.features.isEmpty else { return [] }
    var (services, hasNewOverview, shutdown) = (Set<NamespacedName>(), false, [Input]())
    switch input {
    case .service(let key, _, _): services = [key]
    case .configuration, .start, .probeResult: hasNewOverview = true
    default: break
    }
    for effect in effects {
      switch effect {
      case .layer2Changed(let key, _), .bgpChanged(let key, _),
        .missingConfigurationChanged(let key):
        services.insert(key)
      case .nodesChanged(affectsCandidates: true):
        hasNewOverview = true
        if case .configuration = input { services.formUnion(speaker.serviceNames) }
      case .nodesChanged, .configurationCompleted: hasNewOverview = true
      case .shutdownBegan(let reason, _): shutdown = [.shutdown(reason)]
      default: break
      }
    }
    let overview =
      hasNewOverview ? [Input.overview(ClusterOverview(speaker, node: settings.node))] : []
    return inputs(for: services, in: speaker, objects: objects) + overview + shutdown
  }

  private func inputs(
    for keys: Set<NamespacedName>, in speaker: SpeakerStateMachine,
    objects: (NamespacedName) -> ServiceObjects?
  ) -> [Input] {
    guard tracksServices else { return [] }
    var inputs: [Input] = []
    for key in keys {
      let service = NodeService(key, objects(key), in: speaker, settings: settings)
      inputs.append(.service(key, service))
    }
    return inputs
  }
}

/// The part of a speaker's state that concerns all Services.
package struct ClusterOverview: Sendable, Hashable {
  let configuration: ValidatedConfiguration
  let isConfigurationComplete: Bool
  let cluster: ClusterView
  /// The nodes that no longer respond, although Kubernetes considers them ready.
  let missingNodes: Set<String>
  /// Whether the speaker has begun to announce.
  let hasStarted: Bool
  /// The reason why the speakers cannot cooperate, or nil if they can.
  let gossipObstacle: InactiveReason?

  init(_ speaker: SpeakerStateMachine, node: String) {
    configuration = speaker.configuration
    isConfigurationComplete = speaker.isConfigurationComplete
    cluster = speaker.cluster
    missingNodes = Set(speaker.missingReadyNodes)
    hasStarted = speaker.hasStarted
    let hasUpstreamSpeakers = cluster.nodes.contains { name, state in
      name != node && state.metadata == nil
        && (state.gossip?.isConnected == true || state.gossip == .speakerDown)
    }
    gossipObstacle = !speaker.usesGossip ? .noGossip : hasUpstreamSpeakers ? .upstreamSpeakers : nil
  }

  var usesGossip: Bool { gossipObstacle != .noGossip }
}
