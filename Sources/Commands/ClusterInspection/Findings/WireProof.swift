package import MetalLBAPI
package import NetworkAddresses

/// The tests on the network, and their results.
package struct WireProof: Sendable, Hashable {
  /// Why there is no answer from a speaker.
  package enum Silence: Sendable, Hashable {
    /// `--no-probe`
    case notWanted
    /// This user may not write questions into the API.
    case forbidden
    /// The speakers are upstream's, which take no questions.
    case upstream
    /// There is no second speaker that could test the address.
    case nobody
    /// A speaker answers one question at a time, and a limited number each minute.
    case busy
    /// No answer arrived in time.
    case noAnswer
    /// The API server did not deliver the question; with its error.
    case undelivered(String)
    /// The speaker does not know the Service, or another MetalLB serves it.
    case notServed

    /// Nil if the answer contains what was asked.
    init?(_ answer: SpeakerAnswer?) {
      guard let answer else {
        self = .noAnswer
        return
      }
      switch answer.error.map({ SpeakerAnswer.Failure(rawValue: $0) }) {
      case nil: return nil
      case .busy: self = .busy
      case .notServed: self = .notServed
      // A failure that only later versions know.
      case .some(nil): self = .noAnswer
      }
    }

    /// The reason as a clause for messages.
    package var text: String {
      switch self {
      case .notWanted: "the speakers were not queried"
      case .forbidden: "you do not have permission to query the speakers"
      case .upstream: "upstream MetalLB speakers do not support queries"
      case .nobody: "there is no other speaker to query"
      case .busy: "the speaker is busy; try again in a minute"
      case .noAnswer: "no response within \(SpeakerInquiry.timeout.components.seconds) s"
      case .undelivered(let reason): "the API server did not deliver the query: \(reason)"
      case .notServed: "the speaker does not handle this Service"
      }
    }
  }

  /// A connection from the machine that runs the command.
  package struct Attempt: Sendable, Hashable {
    package enum Outcome: Sendable, Hashable {
      case open(after: Duration)
      case refused
      case silent
      /// The machine has no route to the address.
      case unreachable(String)
    }

    package var address: IPAddress
    package var port: Int
    package var outcome: Outcome

    package init(address: IPAddress, port: Int, outcome: Outcome) {
      self.address = address
      self.port = port
      self.outcome = outcome
    }
  }

  /// Nil when a speaker answered.
  package var silence: Silence?
  /// The answers of speakers, by node.
  package var answers: [String: SpeakerAnswer] = [:]
  package var attempts: [Attempt] = []

  package static let none = WireProof(silence: .notWanted)

  package init(
    silence: Silence?, answers: [String: SpeakerAnswer] = [:], attempts: [Attempt] = []
  ) {
    self.silence = silence
    self.answers = answers
    self.attempts = attempts
  }

  package var isWanted: Bool { silence != .notWanted }
}
