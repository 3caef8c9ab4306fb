import ClusterConfiguration
import ClusterInspection
import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import Testing

@Suite struct SessionReportTests {
  private func cluster(_ change: (inout BGPPeer.Spec) -> Void = { _ in }) -> ClusterKnowledge {
    ShopCluster { cluster in
      var spec = BGPPeer.Spec(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.1")
      change(&spec)
      cluster.peers = [
        BGPPeer(
          metadata: ObjectMeta(name: "router-a", namespace: ShopCluster.namespace), spec: spec)
      ]
      cluster.bgpAdvertisements = [
        BGPAdvertisement(metadata: ObjectMeta(name: "gold", namespace: ShopCluster.namespace))
      ]
      cluster.nodes = Array(cluster.nodes.prefix(2))
      cluster.speakers = Array(cluster.speakers.prefix(2))
    }.cluster
  }

  /// Returns a speaker's response about its session.
  private func answer(
    _ state: BGPSessionState.BGPStatus, error: SpeakerAnswer.SessionError? = nil, seconds: Int = 240
  ) -> SpeakerAnswer {
    var session = SpeakerAnswer.Session(
      peer: "router-a", state: state, since: ShopCluster.now.advanced(by: .seconds(-seconds)))
    session.sent = state == .established ? 8 : 0
    session.error = error
    var answer = SpeakerAnswer(id: "1")
    answer.peers = [session]
    return answer
  }

  @Test func `All sessions are shown in one table, and failed sessions include a fix`() throws {
    let refusal = SpeakerAnswer.SessionError(code: 2, subcode: 2, message: "Bad Peer AS")
    let report = SessionReport(
      cluster(),
      answers: ["worker-1": answer(.established), "worker-2": answer(.active, error: refusal)])
    #expect(report.result == .broken)
    try expectGolden(report.text(), "peers-down.txt")
  }

  @Test func `Established sessions are healthy`() throws {
    let report = SessionReport(
      cluster(), answers: ["worker-1": answer(.established), "worker-2": answer(.established)])
    #expect(report.result == .works)
    try expectGolden(report.text(), "peers.txt")
  }

  @Test func `JSON output has the session details, and the wide table has more columns`() throws {
    var answer = answer(.active, error: .init(code: 2, subcode: 3, message: "Bad BGP Identifier"))
    answer.peers?[0].details = ["holdTime": 90]
    let report = SessionReport(cluster(), answers: ["worker-1": answer])
    let step = try #require(report.sessions.first?.nextStep)
    #expect(step.mentions("spec.routerID", "BGPPeer router-a"))
    #expect(
      report.json["sessions"]?[0] == [
        "node": "worker-1", "peer": "router-a", "address": "10.0.0.1", "port": 179, "vrf": "",
        "localAS": 64_500, "peerAS": 64_512, "state": "Active", "since": "2027-01-15T07:56:00Z",
        "sent": 0, "error": ["code": 2, "subcode": 3, "message": "Bad BGP Identifier"],
        "nextStep": .string(step),
      ])
    try expectGolden(report.text(isWide: true), "peers-wide.txt")
  }

  @Test func `Routes that did not fit into a response are counted`() throws {
    var answer = answer(.established)
    answer.peers?[0].routes = [.init(prefix: "192.0.2.3/32", nextHop: "10.0.0.11")]
    let report = SessionReport(cluster(), answers: ["worker-1": answer])
    #expect(report.routesText().contains("1 of 8"))
    try expectGolden(report.routesText(), "peers-routes.txt")
  }

  struct Fault: Sendable, CustomTestStringConvertible {
    var error: SpeakerAnswer.SessionError
    /// The value that the reported error must contain.
    var text: String
    var result = InspectionResult.broken
    var testDescription: String { text }
  }

  static let faults = [
    Fault(error: .init(message: SpeakerAnswer.SessionError.refused), text: "connection refused"),
    Fault(
      error: .init(message: SpeakerAnswer.SessionError.noReply),
      text: "4m"),
    Fault(
      error: .init(message: "there is no route to the peer"), text: "there is no route to the peer"),
    Fault(
      error: .init(code: 2, subcode: 6, message: ""),
      text: "2/6"),
    Fault(
      error: .init(code: 6, subcode: 1, message: "10"),
      text: "10"),
    Fault(
      error: .init(code: 6, subcode: 2, message: "maintenance"),
      text: "\"maintenance\"", result: .works),
  ]

  @Test(arguments: faults) func `Session errors are described in readable text`(fault: Fault) {
    let answers = [
      "worker-1": answer(.established), "worker-2": answer(.active, error: fault.error),
    ]
    let report = SessionReport(cluster(), answers: answers)
    #expect(report.sessions.last?.lastError?.contains(fault.text) == true)
    #expect(report.result == fault.result)
  }

  @Test func `The errors and their fixes match the golden file`() throws {
    let sections = Self.faults.map { fault in
      let session = SessionReport(
        cluster(), answers: ["worker-1": answer(.active, error: fault.error)]
      ).sessions.first
      return "\(session?.lastError ?? "")\n"
        + (session?.nextStep.map { "  next step: \($0)\n" } ?? "")
    }
    try expectGolden(sections.joined(), "peers-errors.txt")
  }

  private func silence(_ change: (inout BGPPeer.Spec) -> Void) -> String? {
    var cluster = cluster(change)
    cluster.nodes?[0].status?.addresses = [NodeAddress(type: "InternalIP", address: "10.0.0.11")]
    let error = SpeakerAnswer.SessionError(message: SpeakerAnswer.SessionError.noReply)
    return SessionReport(cluster, answers: ["worker-1": answer(.active, error: error)])
      .sessions.first?.nextStep
  }

  @Test func `The fix for a silent router mentions passwords, and multihop only if it can help`() {
    let near = silence { _ in }
    #expect(near?.mentions("password", "TTL") == true)
    #expect(near?.contains("ebgpMultiHop") == false)
    #expect(silence { $0.peerAddress = "192.0.2.1" }?.contains("ebgpMultiHop") == true)
    for change in [
      { $0.peerASN = 64_500 }, { $0.ebgpMultiHop = true },
    ] as [(inout BGPPeer.Spec) -> Void] {
      let fix = silence {
        $0.peerAddress = "192.0.2.1"
        change(&$0)
      }
      #expect(fix?.contains("ebgpMultiHop") == false, "\(fix ?? "")")
    }
  }

  @Test func `A password that takes effect with the next session is shown`() {
    var answer = answer(.established)
    answer.peers?[0].pendingSettings = ["password"]
    let session = SessionReport(cluster(), answers: ["worker-1": answer]).sessions.first
    #expect(session?.lastError?.contains("password") == true)
    #expect(session?.isEstablished == true)
  }

  @Test func `A peer that selects no node produces a warning`() {
    var knowledge = cluster()
    knowledge.sources.bgpPeers?.append(
      BGPPeer(
        metadata: ObjectMeta(name: "router-b", namespace: ShopCluster.namespace),
        spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.2")))
    knowledge.sources.bgpPeers?[1].spec.nodeSelectors = [
      LabelSelector(matchLabels: ["rack": "a"])
    ]
    let cluster = ClusterKnowledge(
      location: knowledge.location, parts: knowledge.parts, sources: knowledge.sources,
      nodes: knowledge.nodes, pods: knowledge.pods, now: knowledge.now)
    #expect(SessionReport(cluster).idlePeers == ["router-b"])
    #expect(SessionReport(cluster).text().contains("BGPPeer router-b"))
    let problems = StatusReport(cluster, survey: nil).problems
    #expect(problems.map(\.reason) == [.likelyMistake])
    #expect(problems.first?.message.mentions("BGPPeer router-b", "spec.nodeSelectors") == true)
  }

  @Test func `The last state that a dead node reported is ignored`() {
    var state = BGPSessionState.Status()
    (state.node, state.peer, state.bgpStatus) = ("worker-1", "router-a", .established)
    let cluster = { (isReady: Bool) in
      var knowledge = self.cluster()
      knowledge.sessions = .found([BGPSessionState(metadata: ObjectMeta(name: "a"), status: state)])
      knowledge.nodes?[0].status?.conditions = [
        NodeCondition(type: "Ready", status: isReady ? "True" : "Unknown")
      ]
      return knowledge
    }
    #expect(SessionReport(cluster(true)).sessions.first?.isEstablished == true)
    let session = SessionReport(cluster(false)).sessions.first
    #expect(session?.isEstablished == false)
    #expect(session?.lastError?.contains("node") == true)
  }

  @Test func `The recorded state of a speaker that is not ready or does not respond is ignored`() {
    var shop = ShopCluster {
      $0.useRouter()
      $0.sessions = $0.nodes.map { ShopCluster.session(.established, on: $0.metadata.name) }
    }
    #expect(SessionReport(shop.cluster).result == .works)
    let silent = SessionReport(shop.cluster, silences: ["worker-1": .noAnswer, "worker-2": .busy])
    #expect(silent.sessions.map(\.isEstablished) == [false, false, true])
    #expect(silent.result == .unclear)
    shop.speakers[0] = ShopCluster.speaker(on: "worker-1", isReady: false)
    #expect(SessionReport(shop.cluster).sessions.map(\.isEstablished) == [false, true, true])
  }

  @Test func `A peer that is invalid or that a speaker rejects is a failure`() {
    let invalid = SessionReport(cluster { $0.peerAddress = "router" })
    #expect(invalid.result == .broken)
    #expect(Array(invalid.invalidPeers.keys) == ["router-a"])
    let error = "BGPPeer metallb-system/router-a: the password is too long"
    var knowledge = cluster()
    knowledge.states = .found([ShopCluster.invalidState(on: "worker-2", error)])
    let rejected = SessionReport(knowledge)
    #expect(rejected.result == .broken)
    #expect(rejected.sessions.map(\.lastError) == [nil, error])
  }

  @Test func `A session that has just started is not yet a failure`() {
    let answers = ["worker-1": answer(.active, seconds: 2), "worker-2": answer(.established)]
    #expect(SessionReport(cluster(), answers: answers).result == .unclear)
  }

  @Test func `Unreadable peers or nodes are not reported as nonexistent`() {
    for kind in [BGPPeer.resource, Node.resource] {
      var knowledge = kind == Node.resource ? cluster() : ShopCluster().cluster
      if kind == Node.resource { knowledge.nodes = nil }
      knowledge.missing = [kind]
      let report = SessionReport(knowledge)
      #expect(report.result == .unclear)
      #expect(report.absence == .unreadable(kind))
      #expect(report.text().contains(kind.plural))
      #expect(report.routesText() == report.text())
    }
  }

  @Test func `A filter that matches no node, peer or router is an error`() throws {
    var report = SessionReport(cluster())
    let error = #expect(throws: InspectionError.self) { try report.filter("nope") }
    #expect(error?.description.mentions("nope", "router-a", "worker-1", "worker-2") == true)
    try report.filter("worker-2")
    #expect(report.sessions.map(\.node) == ["worker-2"])
  }

  @Test func `A node that no peer selects is not expected to have a session`() throws {
    var report = SessionReport(
      cluster { $0.nodeSelectors = [LabelSelector(matchLabels: ["rack": "a"])] })
    #expect(report.result == .unclear)
    try report.filter("worker-1")
    #expect(report.result == .looksRight)
    #expect(report.absence == .notSelected)
    #expect(report.omissions.map(\.node) == ["worker-1"])
    #expect(report.text(isWide: true).mentions("worker-1", "BGPPeer router-a"))
  }

  @Test func `The result is healthy without peers, and unclear without session states`() {
    #expect(SessionReport(ShopCluster().cluster).result == .works)
    #expect(SessionReport(ShopCluster().cluster).absence == .noPeer)
    #expect(SessionReport(cluster()).result == .unclear)
  }
}
