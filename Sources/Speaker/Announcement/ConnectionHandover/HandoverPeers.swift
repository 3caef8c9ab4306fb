/// The other nodes that take part in connection handover, including those that have just disappeared from gossip.
///
/// | State of the peer's speaker | Position in the handover chains |
/// |---|---|
/// | Gossip member, even if suspected | Sorted by name |
/// | Down or starting while its node is up | Sorted by name for 30 s, then treated as departed |
/// | Departed or dead | Last for 10 s, then removed |
package struct HandoverPeers: Sendable, Hashable {
  package struct Peer: Sendable, Hashable {
    package var links: [LinkAddress]
    package var addresses: AddressBitmap
    package var isSilent = false
  }

  private struct Record: Hashable {
    var peer: Peer
    /// The time at which the node's speaker went down and stopped renewing its rules.
    var speakerDownSince: ContinuousClock.Instant?
    var lostSince: ContinuousClock.Instant?
  }

  /// How long to keep a node at the end of each ``HandoverChain`` after it disappears from gossip.
  package static let silenceTimeout = Duration.seconds(10)
  /// How long to keep a node in the chains while its speaker is down. The node's nftables rules outlast this
  /// timeout.
  package static let restartTimeout = Duration.seconds(30)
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

  /// - Parameter awaitedNodes: The other nodes that are expected to publish a status. The speaker stops waiting
  ///   for them once ``restartTimeout`` has elapsed since the first update.
  package init(awaiting awaitedNodes: Set<String> = []) { self.awaitedNodes = awaitedNodes }

  /// The peers, keyed by node name.
  package var all: [String: Peer] { recordsByNode.mapValues(\.peer) }

  /// Applies the current gossip state. Call this periodically, too, so that lost nodes expire.
  ///
  /// - Parameters:
  ///   - members: The status of each other member that has connection handover enabled.
  ///   - nonparticipants: The members that have connection handover disabled.
  ///   - absentMembers: The members whose speaker is down while the node is up.
  ///   - hasSuspects: Whether any member has missed a gossip probe.
  package mutating func update(
    members: [String: HandoverStatus], nonparticipants: Set<String> = [],
    absentMembers: Set<String> = [], hasSuspects: Bool = false,
    now: ContinuousClock.Instant
  ) {
    var updated: [String: Record] = [:]
    for (node, status) in members where !absentMembers.contains(node) {
      guard let addresses = status.addresses else { continue }
      updated[node] = Record(peer: Peer(links: status.links, addresses: addresses))
      if recordsByNode[node]?.lostSince != nil { rejoinCount &+= 1 }
    }
    for (node, var record) in recordsByNode where updated[node] == nil {
      let speakerDownSince = record.speakerDownSince ?? now
      record.speakerDownSince = speakerDownSince
      if members[node] == nil || now - speakerDownSince >= Self.restartTimeout {
        record.lostSince = record.lostSince ?? now
      }
      if let lostSince = record.lostSince, now - lostSince >= Self.silenceTimeout { continue }
      record.peer.isSilent = record.lostSince != nil
      updated[node] = record
    }
    recordsByNode = updated
    let start = firstUpdateTime ?? now
    firstUpdateTime = start
    awaitedNodes = awaitedNodes.filter {
      recordsByNode[$0] == nil && !nonparticipants.contains($0) && now - start < Self.restartTimeout
    }
    if hasSuspects || recordsByNode.values.contains(where: \.peer.isSilent) { lastOutageTime = now }
    if let time = lastOutageTime, now - time >= Self.recoveryTime { lastOutageTime = nil }
  }
}
