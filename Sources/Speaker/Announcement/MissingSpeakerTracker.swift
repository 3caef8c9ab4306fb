/// Tracks the speakers that are running according to the API server but are missing from gossip.
///
/// Either gossip is partitioned, or their nodes have just failed and the API server has not detected it yet. Because
/// any host can forge frames, a frame on the link is attributed to a speaker only once that speaker is proven alive.
/// See ``nodesConfirmedAlive(now:)``.
package struct MissingSpeakerTracker: Sendable {
  /// The time to wait for the API server to detect a node failure. The API server reports the Pods of a failed node as
  /// ready for at most 50 seconds.
  package static let nodeFailureDetectionTime = Duration.seconds(60)

  private let nodeFailureDetectionTime: Duration
  /// The time at which each missing speaker counts as confirmed alive.
  private var confirmationTimes: [String: ContinuousClock.Instant] = [:]

  package init(nodeFailureDetectionTime: Duration = Self.nodeFailureDetectionTime) {
    self.nodeFailureDetectionTime = nodeFailureDetectionTime
  }

  /// Updates the set of missing speakers.
  ///
  /// - Parameters:
  ///   - running: The nodes whose speaker is ready.
  ///   - members: The nodes that are gossip members.
  package mutating func update(
    running: Set<String>, members: some Sequence<String>, now: ContinuousClock.Instant
  ) {
    let missing = running.subtracting(members)
    confirmationTimes = confirmationTimes.filter { missing.contains($0.key) }
    for node in missing where confirmationTimes[node] == nil {
      confirmationTimes[node] = now + nodeFailureDetectionTime
    }
  }

  /// Records that a speaker wrote to the API server, which proves that the speaker is alive. Returns true if it was
  /// not already confirmed alive.
  ///
  /// - Parameter isWriter: Returns whether the given node is the writer.
  package mutating func recordWrite(
    by isWriter: (String) -> Bool, now: ContinuousClock.Instant
  ) -> Bool {
    var isNew = false
    for (node, confirmationTime) in confirmationTimes where confirmationTime > now && isWriter(node)
    {
      confirmationTimes[node] = now
      isNew = true
    }
    return isNew
  }

  /// Returns the nodes that are proven alive but are partitioned from gossip.
  package func nodesConfirmedAlive(now: ContinuousClock.Instant) -> Set<String> {
    Set(confirmationTimes.filter { $0.value <= now }.keys)
  }

  /// Returns the next time at which ``nodesConfirmedAlive(now:)`` changes without further input.
  package func nextDeadline(after now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
    confirmationTimes.values.filter { $0 > now }.min()
  }
}
