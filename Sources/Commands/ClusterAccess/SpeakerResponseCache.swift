import Synchronization

/// Caches the responses of a random sample of speakers, which `metallb status` uses to detect blocked gossip and
/// unresponsive speakers.
///
/// Each speaker reports all the nodes that it cannot reach, so a few speakers are enough in a cluster of any size. The
/// responses are reused, so that `--wait` and `--watch` do not exhaust the speakers' rate limit for queries.
final class SpeakerResponseCache: Sendable {
  /// The maximum number of speakers to query.
  static let sampleSize = 5
  private static let lifetime = Duration.seconds(10)

  private let cachedEntry = Mutex<(results: SpeakerQueryResults, at: ContinuousClock.Instant)?>(nil)

  /// Returns the cached responses if they are still fresh. Otherwise, calls `query`.
  func results(
    now: ContinuousClock.Instant, query: () async throws -> SpeakerQueryResults
  ) async rethrows -> SpeakerQueryResults {
    if let last = cachedEntry.withLock({ $0 }), now - last.at < Self.lifetime {
      return last.results
    }
    let results = try await query()
    // Do not cache an empty result, because speakers that are still starting cannot be queried yet.
    if !results.responses.isEmpty { cachedEntry.withLock { $0 = (results, now) } }
    return results
  }
}
