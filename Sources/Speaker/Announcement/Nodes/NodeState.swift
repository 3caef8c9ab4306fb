package import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// Everything that a speaker knows about one node.
///
/// The Node object and ``speaker`` determine whether the node is eligible. The other properties are observations,
/// which only choose among the eligible nodes.
package struct NodeState: Sendable, Hashable {
  /// The state of a node's speaker.
  ///
  /// ```
  ///  absent ─▶ starting ─▶ running ◀─▶ unreachable
  ///    ▲          ▲           │             │
  ///    ├───── restarting ◀────┤             │
  ///    └──────────────────────┴─────────────┘
  /// ```
  package enum Speaker: String, Sendable, Hashable {
    /// The node has no speaker, or the node is down.
    case absent
    /// The speaker has just joined, and gives the others time to probe its node.
    case starting
    case running
    /// The speaker is down, but its node is up.
    case restarting
    /// Gossip has no contact with the speaker, but the speaker is running or about to start.
    case unreachable

    /// Whether the node keeps its addresses but receives no new ones, because the speaker does not announce yet.
    var isInTransition: Bool { self == .starting || self == .restarting }
  }

  package var labels: [String: String]
  /// Whether the Node's `NetworkUnavailable` condition is `True`.
  package var isNetworkUnavailable = false
  package var isReady = true
  /// Whether the kubelet is stopping Pods because the host is shutting down.
  package var isShuttingDown = false
  /// The `drainOn` triggers that currently apply to the node.
  package var drainTriggers: Set<DrainTrigger>
  /// The node's `InternalIP` addresses.
  package var addresses: [IPAddress] = []
  /// All IP addresses in the Node's status, in their original order.
  package var allAddresses: [IPAddress] = []

  package var speaker = Speaker.absent
  /// The speaker's state in gossip, or nil if gossip has never seen it.
  package var gossip: GossipMember.Status?
  /// Whether the node has a ready speaker Pod.
  package var hasReadyPod = false
  /// The last metadata that the speaker published, which includes its networks and the state of its BGP sessions. Nil
  /// for an upstream speaker.
  package var metadata: SpeakerMetadata?
  /// The traffic that should use other nodes because of probe results. It is always empty for a healthy node.
  package var unservedTraffic: Set<TrafficClass> = []
  /// Whether the speaker is missing from gossip although it is known to be running. Frames on the link are attributed
  /// to a missing speaker only if this is true, because any host can forge them.
  var isPartitioned = false

  package init(labels: [String: String] = [:], drainTriggers: Set<DrainTrigger> = []) {
    self.labels = labels
    self.drainTriggers = drainTriggers
  }

  package init(_ node: Node) {
    self.init(labels: node.metadata.labels, drainTriggers: DrainTrigger.active(on: node))
    isNetworkUnavailable = node.condition(Self.networkUnavailableCondition) == .true
    isReady = node.isReady
    let entries = node.status?.addresses ?? []
    addresses = entries.filter { $0.type == .internalIP }.compactMap { IPAddress($0.address) }
    allAddresses = entries.compactMap { IPAddress($0.address) }
    isShuttingDown =
      drainTriggers.contains(.gracefulNodeShutdownInProgress)
      || node.status?.conditions?.contains(where: \.reportsShutdown) == true
  }

  package var isMember: Bool { speaker != .absent }

  /// Whether the `NetworkUnavailable` condition makes the node ineligible. A node that still serves traffic stays
  /// eligible until its speaker confirms the condition.
  var hasLostNetwork: Bool {
    isNetworkUnavailable
      && (metadata?.flags.contains(.networkUnavailable) != false || speaker != .running)
  }

  /// Whether the speaker has started, and has not taken all of its addresses yet.
  var isReturning: Bool {
    gossip?.isConnected == true && metadata?.flags.contains(.returning) == true
  }

  /// Whether upstream would have moved addresses to or from the node. Only then do other speakers' reports count.
  var mayPostponeMoves: Bool { isReturning || speaker == .restarting || isNetworkUnavailable }

  /// Returns whether the `NetworkUnavailable` condition makes the node ineligible for some traffic.
  func hasLostNetwork(for traffic: @autoclosure () -> Set<TrafficClass>) -> Bool {
    hasLostNetwork || isNetworkUnavailable && !serves(traffic())
  }

  /// Returns whether probe results allow all of these classes of traffic to use the node.
  func serves(_ traffic: @autoclosure () -> Set<TrafficClass>) -> Bool {
    unservedTraffic.isEmpty
      || !unservedTraffic.contains(.all) && unservedTraffic.isDisjoint(with: traffic())
  }

  /// The label that excludes a node from external load balancing, regardless of its value.
  package static let exclusionLabel = NodeLabel.exclusion
  package static let networkUnavailableCondition = "NetworkUnavailable"
  /// The Node condition types that speakers cache.
  package static let relevantConditions = Set(
    DrainTrigger.conditions.map(\.rawValue) + [networkUnavailableCondition, "Ready"])
}

extension NodeCondition {
  /// Whether the kubelet reports that the node is shutting down. This appears only in the message of the `Ready`
  /// condition, which also lists its other errors.
  package var reportsShutdown: Bool {
    type == "Ready" && message?.contains("node is shutting down") == true
  }
}
