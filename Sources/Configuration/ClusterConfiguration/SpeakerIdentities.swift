package import KubernetesAPI
package import MetalLBAPI

/// The implementation that each node's speaker runs.
///
/// This project's speakers identify themselves with the condition `AcceptsQueries` in their ConfigurationState. A ready
/// speaker without that condition is an upstream speaker. Image names are ignored, because vendors and mirrors change them.
package struct SpeakerIdentities: Sendable, Hashable {
  /// Whether any speaker belongs to this project.
  package private(set) var hasOwnSpeakers = false
  /// The sorted names of the nodes that run an upstream speaker.
  package private(set) var upstreamNodes: [String] = []

  /// Creates a value in which no speaker is identified.
  package init() {}

  /// - Parameters:
  ///   - pods: The Pods in MetalLB's namespace.
  ///   - states: The ConfigurationStates, or nil if they cannot be read.
  package init(pods: [Pod], states: [ConfigurationState]?) {
    guard let states else { return }
    let ownNodes = Set(states.filter(\.acceptsQueries).compactMap(\.speakerNode))
    let readySpeakers = pods.filter { $0.component == .speaker && $0.isReady }
    hasOwnSpeakers = !ownNodes.isEmpty
    upstreamNodes = Set(readySpeakers.compactMap(\.spec?.nodeName)).subtracting(ownNodes).sorted()
  }

  /// The reason why `localSharing` cannot be enabled, or nil if no upstream speaker is present.
  ///
  /// The rule applies only to changes. An upstream speaker that appears later must not take the address from a Service.
  package var localSharingDenial: String? {
    upstreamNodes.first.map { node in
      "spec.extensions.localSharing: node \(node) runs an upstream MetalLB speaker, which elects a node for each Service separately, so two nodes could announce a shared address: enable the setting after all speakers have been replaced"
    }
  }
}

extension ConfigurationSources {
  /// Returns the names of the IPAddressPools that enable `localSharing`, but did not in `before`.
  package func poolsEnablingLocalSharing(since before: ConfigurationSources) -> [String] {
    localSharingPools.subtracting(before.localSharingPools).sorted()
  }

  private var localSharingPools: Set<String> {
    Set(ipAddressPools.filter { $0.spec.extensions?.localSharing == .enabled }.map(\.metadata.name))
  }
}
