package import KubernetesAPI
import Layer2

/// Keeps a new speaker from taking the addresses of speakers that are about to start.
///
/// When all speakers restart together, their nodes keep forwarding traffic. If the first speaker announced every
/// address, it would reset the connections through all other nodes. It therefore counts the starting speakers as
/// members for a few seconds, and announces only the addresses that it would own anyway.
///
/// When only some speakers restart, the remaining members still have the metadata of those that left. The new speaker
/// then replies on their behalf, as the other members do.
package struct StartupGracePeriod: Sendable {
  /// The maximum length of the grace period. Until it ends, no node replies for the addresses of a speaker that has not
  /// started yet.
  package static let timeout = Duration.seconds(5)

  /// The nodes whose speaker is starting.
  package let startingNodes: Set<String>
  /// The time at which the grace period ends.
  package let deadline: ContinuousClock.Instant

  /// - Parameter startingNodes: The nodes whose speaker is starting.
  package init(for startingNodes: Set<String>, now: ContinuousClock.Instant) {
    self.startingNodes = startingNodes
    deadline = startingNodes.isEmpty ? now : now + Self.timeout
  }

  /// Creates a grace period for the ready Nodes whose speaker Pod is not ready or is being replaced.
  package init(nodes: [Node], speakers: [Pod], now: ContinuousClock.Instant) {
    var starting = Set(nodes.filter(\.isReady).map(\.metadata.name))
    let placed = speakers.compactMap { $0.spec?.nodeName }
    // A Pod that has not been scheduled yet may belong to any node.
    if placed.count == speakers.count { starting.formIntersection(placed) }
    self.init(
      for: starting.subtracting(SpeakerMembership.members(nodes: nodes, speakers: speakers)),
      now: now)
  }

  /// Returns the metadata of the speakers that left gracefully and are now starting again. The caller treats their
  /// nodes as members whose speaker is temporarily down.
  ///
  /// - Parameters:
  ///   - departures: The last metadata of the speakers that left before this speaker joined, by node name.
  ///   - members: The gossip metadata of each member, by node name.
  package func restartingSpeakers(
    among departures: [String: [UInt8]], members: [String: [UInt8]], now: ContinuousClock.Instant
  ) -> [String: [UInt8]] {
    guard now < deadline else { return [:] }
    return departures.filter { name, bytes in
      startingNodes.contains(name) && members[name] == nil
        && SpeakerMetadata(decoding: bytes)?.interfaceMACAddresses.interfaces.isEmpty == false
    }
  }

  /// Returns the members' metadata, plus an entry for each starting speaker that has not joined yet. The added
  /// entries are copies of the local speaker's metadata.
  ///
  /// Nothing is added if any member has kept running, because such a member expects this speaker to reply for the
  /// addresses of missing speakers.
  ///
  /// - Parameter metadata: The gossip metadata of each member, by node name.
  package func addingAwaitedSpeakers(
    to metadata: [String: [UInt8]], localNode: String, now: ContinuousClock.Instant
  ) -> [String: [UInt8]] {
    guard now < deadline, let assumed = metadata[localNode] else { return metadata }
    let areAllStarting = metadata.allSatisfy { name, bytes in
      name == localNode || startingNodes.contains(name)
        || SpeakerMetadata(decoding: bytes)?.tenure == .starting
    }
    guard areAllStarting else { return metadata }
    return metadata.merging(startingNodes.map { ($0, assumed) }) { actual, _ in actual }
  }
}
