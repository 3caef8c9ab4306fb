import MetalLBAPI
import Testing

@Suite struct SpeakerAnswerTests {
  @Test func `A response with too many routes keeps the first ones`() throws {
    var sessions = ["a", "b"].map { SpeakerAnswer.Session(peer: $0, state: .established) }
    for index in sessions.indices {
      sessions[index].sent = 1_000
      sessions[index].routes = (0..<1_000).map {
        .init(prefix: "192.0.\($0 / 256).\($0 % 256)/32", nextHop: "10.0.0.11")
      }
    }
    var answer = SpeakerAnswer(id: "1")
    answer.peers = sessions
    #expect(answer.text.utf8.count <= SpeakerAnswer.limit)
    let read = try #require(SpeakerAnswer(annotation: answer.text)?.peers)
    for (session, whole) in zip(read, sessions) {
      let routes = try #require(session.routes)
      #expect(routes.count >= 100)
      #expect(routes == Array((whole.routes ?? []).prefix(routes.count)))
    }
  }

  @Test func `A response that cannot be shortened further is sent unchanged`() {
    var answer = SpeakerAnswer(id: String(repeating: "a", count: SpeakerAnswer.limit))
    answer.peers = [SpeakerAnswer.Session(peer: "a", state: .idle)]
    #expect(answer.text.utf8.count > SpeakerAnswer.limit)
  }
}
