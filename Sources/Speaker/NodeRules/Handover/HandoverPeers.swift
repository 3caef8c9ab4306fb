package import Announcement
import MetalLBAPI

/// The other nodes that take part in connection handover, including those that have just disappeared from gossip.
///
/// | State of the peer's speaker | Position in the handover chains |
/// |---|---|
/// | Gossip member, even if suspected | Sorted by name |
/// | Down or starting while its node is up | Sorted by name for 30 s, and ``HandoverChain/fallback`` |
/// | Departed while its Node is ready | Sorted by name for 2 s, and ``HandoverChain/fallback`` |
/// | Shutting down with its host, or lost after it announced its exit | Last until 2 s after it left, then removed |
/// | Any other | Last for `FailoverReport.patience`, then removed |
package struct HandoverPeers: Sendable, Hashable {
  package struct Peer: Sendable, Hashable {
    package var links: [LinkAddress]
    package var addresses: AddressBitmap
    package var unverifiedLinks: Set<LinkAddress> = []
    package var failedLinks: Set<LinkAddress> = []
    package var isSilent = false
    package var hasSpeaker = true
    /// Whether the node's rules are current enough to pass packets on.
    package var forwardsPackets = true
    /// The time at which the node's speaker went down, or nil unless the node can be a ``HandoverChain/fallback``.
    package var fallbackSince: ContinuousClock.Instant?
  }

  private struct Record: Hashable {
    var peer: Peer
    /// The time at which the node's speaker went down and stopped renewing its rules.
    var speakerDownSince: ContinuousClock.Instant?
    var lostSince: ContinuousClock.Instant?
    /// The time at which the speaker returned to a node that is still a ``HandoverChain/fallback``.
    var returnTime: ContinuousClock.Instant?
  }

  /// The time allowed for all speakers to learn that a speaker has left.
  package static let departureTimeout = Duration.seconds(2)
  /// The time allowed for gossip to converge after an outage.
  package static let recoveryTime = Duration.seconds(5)

  private var recordsByNode: [String: Record] = [:]
  private var awaitedNodes: Set<String>
  private var firstUpdateTime: ContinuousClock.Instant?
  /// The last time at which any node was suspected or silent, or nil once ``recoveryTime`` has passed since then.
  private var lastOutageTime: ContinuousClock.Instant?
  /// The number of times that a node has returned after it disappeared from gossip. Such a node has missed the local
  /// node's status updates.
  package private(set) var rejoinCount: UInt8 = 0

  /// Whether the peers' address sets may be stale because of a recent outage. If the outage cut off the local node, the
  /// peers have taken over its addresses.
  package var mayBeOutdated: Bool { lastOutageTime != nil }

  /// Whether the local speaker is still waiting for the first status from a node that may hold connections.
  package var isAwaitingPeers: Bool { !awaitedNodes.isEmpty }

  /// Whether the passing of time can change the peers.
  package var hasPendingTimeout: Bool {
    isAwaitingPeers || mayBeOutdated
      || recordsByNode.values.contains {
        $0.returnTime != nil || !$0.peer.hasSpeaker && $0.peer.forwardsPackets
      }
  }

  /// - Parameter awaitedNodes: The other nodes that are expected to publish a status. The speaker stops waiting
  ///   for them once `OwnershipTiming.restartTimeout` has elapsed since the first update.
  package init(awaiting awaitedNodes: Set<String> = []) { self.awaitedNodes = awaitedNodes }

  /// The peers, keyed by node name.
  package var all: [String: Peer] { recordsByNode.mapValues(\.peer) }

  /// Applies the current gossip state. Call this periodically, too, while ``hasPendingTimeout`` is true.
  ///
  /// - Parameter nodes: The state of all other nodes.
  package mutating func update(_ nodes: [String: NodeState], now: ContinuousClock.Instant) {
    for name in Set(nodes.keys).union(recordsByNode.keys) {
      recordsByNode[name] = updatedRecord(recordsByNode[name], of: nodes[name], now: now)
    }
    let start = firstUpdateTime ?? now
    firstUpdateTime = start
    awaitedNodes = awaitedNodes.filter { name in
      let isDisabled = nodes[name]?.metadata.map { $0.handover == nil } ?? false
      return recordsByNode[name] == nil && !isDisabled
        && now - start < OwnershipTiming.restartTimeout
    }
    let hasSuspects = nodes.values.contains { $0.gossip == .suspected }
    if hasSuspects || recordsByNode.values.contains(where: \.peer.isSilent) { lastOutageTime = now }
    if let time = lastOutageTime, now - time >= Self.recoveryTime { lastOutageTime = nil }
  }

  private mutating func updatedRecord(
    _ old: Record?, of node: NodeState?, now: ContinuousClock.Instant
  ) -> Record? {
    let (status, isConnected) = (node?.metadata?.handover, node?.gossip?.isConnected == true)
    if isConnected, let status, let addresses = status.addresses {
      if old?.lostSince != nil { rejoinCount &+= 1 }
      var record = Record(
        peer: Peer(
          links: status.allLinks, addresses: addresses, unverifiedLinks: status.unverifiedLinks,
          failedLinks: status.failedLinks))
      // Other nodes skip this node until they have learned of its return.
      if let old, let since = old.peer.fallbackSince {
        let time = old.returnTime ?? now
        if now - time < Self.recoveryTime {
          (record.returnTime, record.peer.fallbackSince) = (time, since)
        }
      }
      return record
    }
    guard var record = old else { return nil }
    let downSince = record.speakerDownSince ?? now
    (record.speakerDownSince, record.returnTime, record.peer.hasSpeaker) = (downSince, nil, false)
    let isLeaving = node?.metadata?.flags.contains(.leaving) == true
    // A leaving speaker withdraws its status if its host may be about to power off.
    let isShuttingDown = node?.isShuttingDown == true || isLeaving && status == nil
    let isRestarting = status != nil && (isConnected || node?.gossip == .speakerDown)
    let hasDeparted = node?.gossip == .departed && node?.isReady == true
    if record.lostSince == nil, !isShuttingDown, isRestarting || hasDeparted {
      // Nothing probes a departed node, so it must not block the nodes after it if it goes down.
      if now - downSince >= (isRestarting ? OwnershipTiming.restartTimeout : Self.departureTimeout)
      {
        record.peer.forwardsPackets = false
      }
      record.peer.fallbackSince = downSince
      return record
    }
    let lostSince = record.lostSince ?? now
    (record.lostSince, record.peer.isSilent, record.peer.fallbackSince) = (lostSince, true, nil)
    // Only a node that disappeared without notice is likely to return with its connections.
    let deadline =
      isLeaving || isShuttingDown
      ? downSince + Self.departureTimeout : lostSince + FailoverReport.patience
    return now < deadline ? record : nil
  }
}
