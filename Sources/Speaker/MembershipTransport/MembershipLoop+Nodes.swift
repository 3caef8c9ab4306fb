import Membership
import NIOCore
import LinuxNetwork

/// Checks whether the kernel of an unresponsive node is still up, by briefly connecting to its gossip port.
extension MembershipLoop {
  struct OpenQuestion {
    let question: KernelQuestion
    let probe: KernelProbe
    let start = ContinuousClock.now
  }

  /// The timeout after which the socket is closed. The state machine reaches its verdict much earlier.
  private static let questionTimeout = Duration.milliseconds(500)
  private static let firstPollInterval = Duration.milliseconds(1)
  private static let longestPollInterval = Duration.milliseconds(20)

  func ask(_ question: KernelQuestion, of address: MemberAddress) {
    guard let target = address.socketAddress else { return }
    let probe = target.withSockAddr(KernelProbe.init)
    questions.append(OpenQuestion(question: question, probe: probe))
    pollQuestions(after: Self.firstPollInterval)
  }

  /// Passes completed probe results to the state machine. Call it before any timer that could time out a probe.
  func readAnswers() {
    let now = ContinuousClock.now
    var answers: [(KernelQuestion, KernelAnswer)] = []
    questions.removeAll { open in
      switch open.probe.outcome {
      case .pending: return now - open.start >= Self.questionTimeout
      case .unreachable: break
      case .accepted: answers.append((open.question, .accepted))
      case .refused: answers.append((open.question, .refused))
      case .notSent: answers.append((open.question, .impossible))
      }
      return true
    }
    for (question, answer) in answers { noteAnswer(answer, to: question) }
  }

  private func pollQuestions(after delay: Duration) {
    questionPoll?.cancel()
    questionPoll = eventLoop.scheduleTask(in: TimeAmount(delay)) {
      self.assumeIsolated { loop in
        loop.readAnswers()
        guard !loop.questions.isEmpty else { return }
        loop.pollQuestions(after: min(delay * 2, Self.longestPollInterval))
      }
    }
  }
}
