import MetalLBAPI
import Testing

@Suite struct SpeakerResponseTests {
  @Test(arguments: [
    SpeakerResponse.Coverage.covered(chain: ["a", "b"]), .notCovered(reason: .ipvs),
  ])
  func `Handover coverage is preserved in the annotation`(coverage: SpeakerResponse.Coverage) {
    var response = SpeakerResponse(id: "1")
    response.handover = .init(coverage: coverage)
    #expect(SpeakerResponse(annotation: response.annotationValue)?.handover?.coverage == coverage)
  }

  @Test func `An oversized response keeps the first routes of each session`() throws {
    var sessions = ["a", "b"].map { SpeakerResponse.Session(peer: $0, state: .established) }
    for index in sessions.indices {
      sessions[index].sent = 1_000
      sessions[index].routes = (0..<1_000).map {
        .init(prefix: "192.0.\($0 / 256).\($0 % 256)/32", nextHop: "10.0.0.11")
      }
    }
    var response = SpeakerResponse(id: "1")
    response.peers = sessions
    #expect(response.annotationValue.utf8.count <= SpeakerResponse.maximumSize)
    let read = try #require(SpeakerResponse(annotation: response.annotationValue)?.peers)
    for (session, original) in zip(read, sessions) {
      let routes = try #require(session.routes)
      #expect(routes.count >= 100)
      #expect(routes == Array((original.routes ?? []).prefix(routes.count)))
    }
  }

  @Test func `A response that cannot be shortened further is sent unchanged`() {
    var response = SpeakerResponse(id: String(repeating: "a", count: SpeakerResponse.maximumSize))
    response.peers = [SpeakerResponse.Session(peer: "a", state: .idle)]
    #expect(response.annotationValue.utf8.count > SpeakerResponse.maximumSize)
  }
}
