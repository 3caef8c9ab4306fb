package import ClusterConfiguration
package import KubernetesAPI
package import Layer2
import MetalLBAPI
package import NetworkAddresses

/// The properties of a Node that affect announcement decisions.
package struct NodeInfo: Sendable, Hashable {
  package var labels: [String: String]
  /// The condition types listed in ``NodeRejection/nodeMarkers`` that are `True` on the Node.
  package var conditions: Set<String>
  /// Whether the kubelet is stopping Pods because the host is shutting down.
  package var isShuttingDown: Bool
  /// The `drainOn` triggers that currently apply to the node.
  package var drainTriggers: Set<DrainTrigger>
  /// The node's `InternalIP` addresses.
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
    conditions = Set(NodeRejection.nodeMarkers.map(\.1.name).filter { node.condition($0) == .true })
    drainTriggers = DrainTrigger.active(on: node)
    addresses = (node.status?.addresses ?? []).filter { $0.type == .internalIP }
      .compactMap { IPAddress($0.address) }
    isShuttingDown =
      drainTriggers.contains(.gracefulNodeShutdownInProgress)
      || node.status?.conditions?.contains {
        $0.type == "Ready" && $0.message == Self.shutdownMessage
      } == true
  }

  /// The message of the `Ready` condition while a node is shutting down.
  package static let shutdownMessage = "node is shutting down"

  /// The label that excludes a node from external load balancing, regardless of its value.
  package static let exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers"

  /// The Node condition types that speakers cache.
  package static let relevantConditions = Set(
    NodeRejection.nodeMarkers.map(\.1.name) + DrainTrigger.conditions.map(\.rawValue) + ["Ready"])
}

/// A snapshot of the cluster, which should be the same on all speakers.
package struct ClusterView: Sendable, Hashable {
  /// The Nodes, keyed by name.
  package var nodes: [String: NodeInfo]
  /// The nodes whose speaker is alive according to gossip or Pod readiness, plus the nodes in ``restartingMembers``.
  package var members: Set<String>
  /// The extensions to upstream's election that all members support. Using any other extension would make speakers
  /// elect different owners.
  package var extensions: SpeakerMetadata.Capabilities
  /// The address families that each member can announce on each interface, keyed by node name and then by
  /// interface name. Former members keep their last known interfaces.
  package var interfaces: [String: [String: Set<AddressFamily>]]
  /// The nodes whose speaker is alive but partitioned from gossip (see ``MissingSpeakerTracker``). Such a node is a
  /// candidate for an address only if it has been observed responding for that address on the link.
  package var aliveNonMembers: Set<String> = []
  /// The members that gossip cannot reach, but whose kernels respond on the links that they announce on (see
  /// ``AnnouncedLinks``). They keep their addresses.
  package var partitionedMembers: Set<String> = []
  /// The MAC addresses of each member whose speaker is temporarily down, keyed by node name. Such a node stays up and
  /// keeps its addresses, and another node answers on its behalf with these MAC addresses.
  package var restartingMembers: [String: NodeMACAddresses] = [:]
  /// The members on which kube-proxy does not forward traffic. They announce an address only if no other node can.
  package var kubeProxyFailedMembers: Set<String> = []
  /// The Nodes' own addresses. A Service with such an address is announced only by the Node that has it.
  package var nodeAddresses = NodeAddresses()
  /// The ``SpeakerMetadata/Tenure`` of each member that is starting or has recently joined, keyed by node name. Settled
  /// members are omitted.
  package var tenures: [String: SpeakerMetadata.Tenure] = [:]
  /// The addresses that receive forwarded packets, keyed by node name. Includes only members with active
  /// connection handover.
  package var handoverLinks: [String: [LinkAddress]] = [:]

  /// Returns the candidates that are not being drained, or all candidates if every one is being drained. This
  /// implements `drainOn` for all protocols.
  ///
  /// - Parameter candidates: The nodes that could announce.
  func excludingDrained(
    from candidates: Set<String>, triggers: Set<DrainTrigger>
  ) -> Set<String> {
    let staying = candidates.filter { name in
      triggers.isDisjoint(with: nodes[name]?.drainTriggers ?? [])
    }
    return staying.isEmpty ? candidates : staying
  }

  /// Returns the nodes that have a Service's addresses as Node addresses.
  ///
  /// The result has one set per such address and is usually empty. A node must be in every set to announce the
  /// Service.
  func nodeSetsHoldingAddresses(of service: EligibleService) -> [Set<String>] {
    service.addresses.compactMap { address in nodeAddresses[address].map { [$0] } }
  }

  /// A copy of this view without the members whose speaker is restarting.
  var withoutRestartingMembers: ClusterView {
    var view = self
    view.members.subtract(restartingMembers.keys)
    view.restartingMembers = [:]
    return view
  }

  /// Whether all members have just started, in which case more members may be about to join.
  package var isStarting: Bool { members.allSatisfy { tenures[$0] == .starting } }

  package init(
    nodes: [String: NodeInfo] = [:], members: Set<String> = [],
    extensions: SpeakerMetadata.Capabilities = [],
    interfaces: [String: [String: Set<AddressFamily>]] = [:]
  ) {
    self.nodes = nodes
    self.members = members
    self.extensions = extensions
    self.interfaces = interfaces
  }

  /// Creates a view from gossip metadata.
  ///
  /// - Parameters:
  ///   - metadata: The gossip metadata of each member. Metadata from other implementations cannot be decoded.
  ///   - cache: The last known metadata of current and lost members.
  ///   - absentMembers: The members whose speaker is temporarily down.
  ///   - suspects: The members that gossip suspects.
  package init(
    nodes: [String: NodeInfo], metadata: [String: [UInt8]],
    cache: PeerMetadataCache = PeerMetadataCache(),
    absentMembers: Set<String> = [], suspects: Set<String> = []
  ) {
    let decoded = metadata.compactMapValues { SpeakerMetadata(decoding: $0) }
    let common = decoded.values.map(\.capabilities).reduce(SpeakerMetadata.Capabilities.supported) {
      $0.intersection($1)
    }
    self.init(
      nodes: nodes, members: Set(metadata.keys),
      extensions: decoded.count == metadata.count ? common : [],
      interfaces: cache.interfaces.merging(decoded.mapValues(\.interfaces)) { _, decoded in decoded
      })
    tenures = decoded.mapValues(\.tenure).filter { $0.value != .settled }
    let handover = decoded.compactMapValues(\.handover)
    handoverLinks = handover.filter { $0.value.addresses != nil }.mapValues(\.links)
    if !metadata.isEmpty, handover.count == metadata.count {
      extensions.insert(.connectionHandover)
    }
    let serving = ServingSummary(
      Dictionary(uniqueKeysWithValues: metadata.keys.map { ($0, decoded[$0]) }),
      absentMembers: absentMembers,
      suspects: suspects)
    members.subtract(serving.failedOwners)
    if extensions.contains(.servingChecks) {
      kubeProxyFailedMembers = Set(serving.proxyFailures.filter(\.value.movesAddresses).keys)
    }
    for name in absentMembers.subtracting(serving.failedOwners) {
      // Other nodes cannot answer for a node whose MAC addresses are unknown. A speaker that shuts down
      // permanently does not publish its MAC addresses.
      guard extensions.contains(.gracefulRestart), let links = decoded[name]?.interfaceMACAddresses,
        !links.interfaces.isEmpty, nodes[name]?.isShuttingDown == false
      else {
        members.remove(name)
        continue
      }
      restartingMembers[name] = links
    }
  }
}

extension [Set<String>] {
  /// Returns whether a node may announce a Service, given the result of ``ClusterView/nodeSetsHoldingAddresses(of:)``.
  func allContain(_ node: String) -> Bool { allSatisfy { $0.contains(node) } }
}
