package import ClusterConfiguration
package import KubernetesAPI
package import Layer2
package import NetworkAddresses

/// The properties of a Node that decisions need.
package struct NodeFacts: Sendable, Hashable {
  package var labels: [String: String]
  /// The types of its conditions that are `True`, of those in ``NodeRefusal/signs``.
  package var conditions: Set<String>
  /// The kubelet stops the Pods because the host shuts down.
  package var isShuttingDown: Bool
  /// The present states of the node that `drainOn` of an advertisement may name.
  package var drainTriggers: Set<DrainTrigger>
  /// Its addresses inside the cluster's network (`InternalIP`).
  package var addresses: [IPAddress]

  package init(
    labels: [String: String] = [:], conditions: Set<String> = [],
    isShuttingDown: Bool = false, drainTriggers: Set<DrainTrigger> = [],
    addresses: [IPAddress] = []
  ) {
    self.labels = labels
    self.conditions = conditions
    self.isShuttingDown = isShuttingDown
    self.drainTriggers = drainTriggers
    self.addresses = addresses
  }

  package init(_ node: Node) {
    labels = node.metadata.labels
    conditions = Set(NodeRefusal.signs.map(\.1.name).filter { node.condition($0) == "True" })
    drainTriggers = DrainTrigger.present(on: node)
    addresses = (node.status?.addresses ?? []).filter { $0.type == "InternalIP" }
      .compactMap { IPAddress($0.address) }
    isShuttingDown =
      drainTriggers.contains(.gracefulNodeShutdownInProgress)
      || node.status?.conditions?.contains {
        $0.type == "Ready" && $0.message == Self.shutdownMessage
      } == true
  }

  /// The message of the condition `Ready` while a node shuts down.
  package static let shutdownMessage = "node is shutting down"

  /// Present with any value, it takes a node out of external load balancing.
  package static let exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers"

  /// The types of the conditions that speakers keep in memory.
  package static let readConditions = Set(
    NodeRefusal.signs.map(\.1.name) + DrainTrigger.conditions.map(\.rawValue) + ["Ready"])
}

/// The cluster at one moment. All speakers should see the same.
package struct ClusterView: Sendable, Hashable {
  /// By name.
  package var nodes: [String: NodeFacts]
  /// The nodes whose speaker is alive, by gossip or by the readiness of Pods, and those of ``away``.
  package var members: Set<String>
  /// The extensions of upstream's election that all members support. Others would lead to different owners.
  package var extensions: SpeakerMetadata.Capabilities
  /// The interfaces on which each member can announce, by name, with their families. For former members, the last known
  /// ones.
  package var interfaces: [String: [String: Set<AddressFamily>]]
  /// The nodes whose speaker is alive but cut off from gossip: see ``LostSpeakers``. They count where the link shows that
  /// they answer.
  package var cutOff: Set<String> = []
  /// The members whose speaker is away for a moment, while the node lives and keeps its addresses. Another node answers in
  /// their place, with these hardware addresses.
  package var away: [String: LinkAddresses] = [:]
  /// The addresses of the Nodes themselves. Only the Node itself announces a Service with such an address.
  package var nodeAddresses = NodeAddresses()
  /// The tenure of members that are not settled yet.
  package var tenures: [String: SpeakerMetadata.Tenure] = [:]

  /// The rule of `drainOn`, for every way to announce: nodes that are being drained do not announce, unless all candidates
  /// are.
  ///
  /// - Parameter candidates: the nodes that could announce.
  func staying(
    of candidates: Set<String>, drainedBy triggers: Set<DrainTrigger>
  ) -> Set<String> {
    let staying = candidates.filter { name in
      triggers.isDisjoint(with: nodes[name]?.drainTriggers ?? [])
    }
    return staying.isEmpty ? candidates : staying
  }

  /// The nodes to which one of these addresses belongs; mostly none.
  func owners(of addresses: [IPAddress]) -> Set<String> {
    guard !nodeAddresses.nodes.isEmpty else { return [] }
    return Set(addresses.compactMap { nodeAddresses[$0] })
  }

  /// The same cluster without the members whose speaker is away.
  var withoutAbsentees: ClusterView {
    var view = self
    view.members.subtract(away.keys)
    view.away = [:]
    return view
  }

  /// Whether all members have just started, so that more of them may follow.
  package var isStarting: Bool { members.allSatisfy { tenures[$0] == .starting } }

  package init(
    nodes: [String: NodeFacts] = [:], members: Set<String> = [],
    extensions: SpeakerMetadata.Capabilities = [],
    interfaces: [String: [String: Set<AddressFamily>]] = [:]
  ) {
    self.nodes = nodes
    self.members = members
    self.extensions = extensions
    self.interfaces = interfaces
  }

  /// - Parameters:
  ///   - metadata: the gossip metadata of each member; unreadable from other programs.
  ///   - memory: the last metadata of members, including lost ones.
  ///   - absentees: the members whose speaker is away for a moment.
  package init(
    nodes: [String: NodeFacts], metadata: [String: [UInt8]], memory: PeerMemory = PeerMemory(),
    absentees: Set<String> = []
  ) {
    let told = metadata.compactMapValues { SpeakerMetadata(decoding: $0) }
    let common = told.values.map(\.capabilities).reduce(SpeakerMetadata.Capabilities.known) {
      $0.intersection($1)
    }
    self.init(
      nodes: nodes, members: Set(metadata.keys),
      extensions: told.count == metadata.count ? common : [],
      interfaces: memory.interfaces.merging(told.mapValues(\.interfaces)) { _, told in told })
    tenures = told.mapValues(\.tenure).filter { $0.value != .settled }
    for name in absentees {
      // A node without hardware addresses cannot be assisted. A speaker that leaves for good reports none.
      guard extensions.contains(.gracefulRestart), let links = told[name]?.links,
        !links.interfaces.isEmpty, nodes[name]?.isShuttingDown == false
      else {
        members.remove(name)
        continue
      }
      away[name] = links
    }
  }
}
