/// The local health score from Lifeguard, where 0 is healthy.
///
/// A higher score lengthens probe timeouts, because missed responses may be caused by this node rather than its peers.
struct Awareness: Hashable, Sendable {
  private let maximumScore: Int
  private(set) var score = 0

  /// Creates a score that starts at 0 and always stays below `maxMultiplier`.
  init(maxMultiplier: Int) {
    maximumScore = max(0, maxMultiplier - 1)
  }

  mutating func adjustScore(by delta: Int) {
    score = min(max(0, score + delta), maximumScore)
  }

  func scale(_ timeout: Duration) -> Duration {
    timeout * (score + 1)
  }
}
