import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses

/// The fields of a Service and its EndpointSlices that only the rules need.
package struct ServiceObjects: Sendable {
  let ports: [HostPort]
  let externalIPs: [String]
  let bypassablePorts: [NamedPort]
  let slices: [BackendSlice]

  package init(
    ports: [HostPort], externalIPs: [String], bypassablePorts: [NamedPort], slices: [BackendSlice]
  ) {
    self.ports = ports
    self.externalIPs = externalIPs
    self.bypassablePorts = bypassablePorts
    self.slices = slices
  }
}

/// Everything about a Service that the rules of a node depend on.
package struct NodeService: Sendable, Hashable {
  /// The addresses that this installation may announce from any node.
  let addresses: [IPAddress]
  let tcpPort: UInt16?
  let hasLocalTrafficPolicy: Bool
  /// Whether this node announces the Service over any protocol.
  let isAnnounced: Bool
  let isAnnouncedOnLayer2: Bool
  let bypassablePorts: [NamedPort]
  let sourceRanges: [String]
  let slices: [BackendSlice]
  /// Nil unless ``NodeFeature/ping`` is enabled.
  let ping: PingService?

  /// Returns nil if no rule can depend on the Service.
  init?(
    _ key: NamespacedName, _ objects: ServiceObjects?, in speaker: SpeakerStateMachine,
    settings: NodeRulesStateMachine.Settings
  ) {
    let snapshot = speaker.snapshot(of: key)
    guard let objects, let info = snapshot.info else { return nil }
    addresses = speaker.announceableAddresses(of: key, snapshot: snapshot)
    tcpPort = info.ports.tcp
    hasLocalTrafficPolicy = info.hasLocalTrafficPolicy
    isAnnounced = speaker.isAnnounced(key)
    isAnnouncedOnLayer2 = speaker.layer2[key]?.announcement != nil
    bypassablePorts = objects.bypassablePorts
    sourceRanges = info.ports.sourceRanges
    slices = objects.slices
    var ping: PingService?
    if settings.features.contains(.ping) {
      ping = PingService(objects, snapshot, isAnnounced: isAnnounced, node: settings.node)
      ping?.mayHaveInheritedRoutes = speaker.missingConfiguration(of: key).contains(.bgp)
    }
    self.ping = ping
    guard !addresses.isEmpty || ping != nil else { return nil }
  }
}
