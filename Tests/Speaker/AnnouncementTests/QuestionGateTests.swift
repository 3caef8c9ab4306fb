import Announcement
import KubernetesAPI
import MetalLBAPI
import Testing

@Suite struct QuestionGateTests {
  private let start = ContinuousClock.now

  private func question(_ id: String) -> SpeakerQuestion {
    SpeakerQuestion(id: id, about: NamespacedName(namespace: "shop", name: "web"), want: [.answer])
  }

  @Test func `A query is answered once and removed after a minute`() {
    var gate = QuestionGate()
    #expect(gate.note(nil, now: start) == .nothing(lookAgainAfter: nil))
    #expect(gate.note(question("a"), now: start) == .answer(question("a")))
    #expect(
      gate.note(question("a"), now: start + .seconds(20))
        == .nothing(lookAgainAfter: .seconds(40)))
    #expect(gate.note(question("a"), now: start + .seconds(60)) == .tidy)
    #expect(gate.note(nil, now: start + .seconds(60)) == .nothing(lookAgainAfter: nil))
  }

  @Test func `Only the first thirty queries in a minute are answered`() {
    var gate = QuestionGate()
    for number in 0..<90 {
      let question = question("\(number)")
      let decision = gate.note(question, now: start + .milliseconds(number))
      switch number {
      case ..<30: #expect(decision == .answer(question))
      case ..<60: #expect(decision == .refuse(question))
      default: #expect(decision == .nothing(lookAgainAfter: QuestionGate.window))
      }
    }
    #expect(gate.note(question("late"), now: start + .seconds(61)) == .answer(question("late")))
  }

  @Test(arguments: ["", "{}", #"{"id":""}"#, #"{"id":"a","about":3}"#, "[", "\u{0}"])
  func `Invalid annotations are not parsed as queries`(text: String) {
    #expect(SpeakerQuestion(annotation: text) == nil)
  }

  @Test func `A query can name only a Service`() throws {
    let written = question("a")
    #expect(written.text == #"{"id":"a","about":"shop/web","want":["answer"]}"#)
    let read = try #require(SpeakerQuestion(annotation: written.text))
    #expect(read == written)
    #expect(read.service == NamespacedName(namespace: "shop", name: "web"))
    for about in ["", "web", "/web", "shop/", "a/b/c", "192.0.2.3"] {
      var question = read
      question.about = about
      #expect(question.service == nil, "\(about)")
    }
  }
}
