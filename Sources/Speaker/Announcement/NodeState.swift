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

  /// What probes have shown about the traffic through a node. See ``NodeProber``.
  package enum Traffic: String, Sendable, Hashable {
    case unknown, serving, failing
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
  package var traffic = Traffic.unknown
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
      || node.status?.conditions?.contains {
        $0.type == "Ready" && $0.message == Self.shutdownMessage
      } == true
  }

  package var isMember: Bool { speaker != .absent }

  /// Whether the `NetworkUnavailable` condition makes the node ineligible. A node that still serves traffic stays
  /// eligible until its speaker confirms the condition.
  var hasLostNetwork: Bool {
    isNetworkUnavailable
      && (metadata?.flags.contains(.networkUnavailable) != false || traffic == .failing
        || speaker != .running)
  }

  /// The message of the `Ready` condition while a node is shutting down.
  package static let shutdownMessage = "node is shutting down"
  /// The label that excludes a node from external load balancing, regardless of its value.
  package static let exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers"
  package static let networkUnavailableCondition = "NetworkUnavailable"
  /// The Node condition types that speakers cache.
  package static let relevantConditions = Set(
    DrainTrigger.conditions.map(\.rawValue) + [networkUnavailableCondition, "Ready"])
}
