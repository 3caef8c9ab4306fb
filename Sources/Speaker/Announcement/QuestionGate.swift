package import MetalLBAPI

/// Rate-limits user queries to a speaker.
///
/// At most ``limit`` queries are answered per minute, because each may send frames. A query that its client has
/// abandoned is removed after a minute.
package struct QuestionGate: Sendable {
  package enum Decision: Sendable, Hashable {
    /// There is no query, or it needs no response. Check again after the given delay, if any.
    case nothing(lookAgainAfter: Duration?)
    case answer(SpeakerQuestion)
    /// Respond that the rate limit was exceeded.
    case refuse(SpeakerQuestion)
    /// Remove the query and its response.
    case tidy
  }

  package static let limit = 30
  package static let window = Duration.seconds(60)

  /// The times of the queries within the window that were answered. `refused` holds those that were rejected.
  private var answered: [ContinuousClock.Instant] = []
  private var refused: [ContinuousClock.Instant] = []
  /// The current query and the time at which it was first seen.
  private var current: (id: String, since: ContinuousClock.Instant)?

  package init() {}

  /// Decides how to handle the current query.
  ///
  /// - Parameter question: The current query, or nil if there is none.
  package mutating func note(_ question: SpeakerQuestion?, now: ContinuousClock.Instant) -> Decision
  {
    guard let question else {
      current = nil
      return .nothing(lookAgainAfter: nil)
    }
    if let current, current.id == question.id {
      let age = now - current.since
      return age < Self.window ? .nothing(lookAgainAfter: Self.window - age) : .tidy
    }
    current = (question.id, now)
    answered.removeAll { now - $0 >= Self.window }
    refused.removeAll { now - $0 >= Self.window }
    if answered.count < Self.limit {
      answered.append(now)
      return .answer(question)
    }
    // Rejections are also limited, because each one is a write to the API server.
    guard refused.count < Self.limit else { return .nothing(lookAgainAfter: Self.window) }
    refused.append(now)
    return .refuse(question)
  }
}
