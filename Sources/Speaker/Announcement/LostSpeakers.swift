/// Tracks the speakers that are running according to the API server but are missing from gossip.
///
/// Either gossip is partitioned, or their nodes have just failed and the API server has not detected it yet. Because
/// any host can forge frames, a frame on the link is attributed to a speaker only once that speaker is proven alive.
/// See ``proven(now:)``.
package struct LostSpeakers: Sendable {
  /// How long to wait for the API server to detect a node failure. It reports the Pods of a failed node as ready for at
  /// most 50 seconds.
  package static let noticeTime = Duration.seconds(60)

  private let noticeTime: Duration
  /// The time from which each missing speaker is considered proven alive.
  private var proofs: [String: ContinuousClock.Instant] = [:]

  package init(noticeTime: Duration = Self.noticeTime) { self.noticeTime = noticeTime }

  /// Updates the set of missing speakers.
  ///
  /// - Parameters:
  ///   - running: The nodes whose speaker is ready.
  ///   - members: The nodes that are gossip members.
  package mutating func note(
    running: Set<String>, members: some Sequence<String>, now: ContinuousClock.Instant
  ) {
    let missing = running.subtracting(members)
    proofs = proofs.filter { missing.contains($0.key) }
    for node in missing where proofs[node] == nil { proofs[node] = now + noticeTime }
  }

  /// Records that a speaker wrote to the API server, which proves that it is alive. Returns true if that had not been
  /// proven before.
  ///
  /// - Parameter isMeant: Returns whether the given node is the writer.
  package mutating func noteWrite(
    by isMeant: (String) -> Bool, now: ContinuousClock.Instant
  ) -> Bool {
    var isNews = false
    for (node, proof) in proofs where proof > now && isMeant(node) {
      proofs[node] = now
      isNews = true
    }
    return isNews
  }

  /// Returns the nodes that are proven alive but are partitioned from gossip.
  package func proven(now: ContinuousClock.Instant) -> Set<String> {
    Set(proofs.filter { $0.value <= now }.keys)
  }

  /// Returns the next time at which ``proven(now:)`` changes without further input.
  package func next(after now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
    proofs.values.filter { $0 > now }.min()
  }
}
