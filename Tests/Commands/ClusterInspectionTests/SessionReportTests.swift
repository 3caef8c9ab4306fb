import ClusterConfiguration
import ClusterInspection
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

  /// What a speaker says of its session.
  private func answer(
    _ state: String, error: SpeakerAnswer.SessionError? = nil, seconds: Int = 240
  ) -> SpeakerAnswer {
    var session = SpeakerAnswer.Session(
      peer: "router-a", state: state, since: ShopCluster.now.advanced(by: .seconds(-seconds)))
    session.sent = state == "Established" ? 8 : 0
    session.error = error
    var answer = SpeakerAnswer(id: "1")
    answer.peers = [session]
    return answer
  }

  @Test func `All sessions are in one table, what failed with its fix`() {
    let refusal = SpeakerAnswer.SessionError(code: 2, subcode: 2, message: "Bad Peer AS")
    let report = SessionReport(
      cluster(),
      answers: ["worker-1": answer("Established"), "worker-2": answer("Active", error: refusal)])
    #expect(report.result == .broken)
    #expect(
      report.text() == """
        1 of 2 sessions are established

        NODE      PEER      ADDRESS   AS     STATE        SINCE  SENT  BFD  LAST ERROR
        worker-1  router-a  10.0.0.1  64512  Established  4m     8     -
        worker-2  router-a  10.0.0.1  64512  Active       4m     0     -    refused by the router: it expects another AS than 64500 (2/2)
          fix: set myASN of BGPPeer router-a, or the neighbour's remote AS on the router

        """)
  }

  @Test func `Machines get the facts of a session, and a wide table has more columns`() {
    var answer = answer("Active", error: .init(code: 2, subcode: 3, message: "Bad BGP Identifier"))
    answer.peers?[0].details = ["holdTime": 90]
    let report = SessionReport(cluster(), answers: ["worker-1": answer])
    #expect(
      report.json["sessions"]?[0] == [
        "node": "worker-1", "peer": "router-a", "address": "10.0.0.1", "port": 179, "vrf": "",
        "localAS": 64_500, "peerAS": 64_512, "state": "Active", "since": "2027-01-15T07:56:00Z",
        "sent": 0, "error": ["code": 2, "subcode": 3, "message": "Bad BGP Identifier"],
        "fix": "set routerID of BGPPeer router-a to an address that no other router has",
      ])
    let table = report.text(isWide: true)
    #expect(
      table.contains("  BFD  VRF  LOCAL AS  HOLD  RECEIVED  FLAPS  LAST ERROR\n"), "\(table)")
    #expect(
      table.contains("  -    -    64500     90    -         -      refused by the router"),
      "\(table)")
  }

  @Test func `Routes that an answer had no room for are counted`() {
    var answer = answer("Established")
    answer.peers?[0].routes = [.init(prefix: "192.0.2.3/32", nextHop: "10.0.0.11")]
    let report = SessionReport(cluster(), answers: ["worker-1": answer])
    #expect(
      report.routesText() == """
        NODE      PEER      PREFIX        NEXT HOP   LOCALPREF  COMMUNITIES  SERVICES
        worker-1  router-a  192.0.2.3/32  10.0.0.11  -          -            -
        worker-1 told router-a 8 prefixes; 1 of them are listed

        """)
  }

  struct Fault: Sendable, CustomTestStringConvertible {
    var error: SpeakerAnswer.SessionError
    var text: String
    var result = InspectionResult.broken
    var testDescription: String { text }
  }

  static let faults = [
    Fault(error: .init(message: SpeakerAnswer.SessionError.refused), text: "connection refused"),
    Fault(
      error: .init(message: SpeakerAnswer.SessionError.noReply),
      text: "no reply to the connection since 4m"),
    Fault(
      error: .init(message: "there is no route to the peer"), text: "there is no route to the peer"),
    Fault(
      error: .init(code: 2, subcode: 6, message: ""),
      text: "refused by the router: it does not take our hold time (2/6)"),
    Fault(
      error: .init(code: 6, subcode: 1, message: "10"),
      text: "the router takes at most 10 prefixes"),
    Fault(
      error: .init(code: 6, subcode: 2, message: "maintenance"),
      text: "shut down by the router: \"maintenance\"", result: .works),
  ]

  @Test(arguments: faults) func `The reason is in words`(fault: Fault) {
    let answers = [
      "worker-1": answer("Established"), "worker-2": answer("Active", error: fault.error),
    ]
    let report = SessionReport(cluster(), answers: answers)
    #expect(report.sessions.last?.lastError == fault.text)
    #expect(report.result == fault.result)
  }

  private func silence(_ change: (inout BGPPeer.Spec) -> Void) -> String? {
    var cluster = cluster(change)
    cluster.nodes?[0].status?.addresses = [NodeAddress(type: "InternalIP", address: "10.0.0.11")]
    let error = SpeakerAnswer.SessionError(message: SpeakerAnswer.SessionError.noReply)
    return SessionReport(cluster, answers: ["worker-1": answer("Active", error: error)])
      .sessions.first?.fix
  }

  @Test func `Silence may be a password of the router's alone, and more hops help only some`() {
    let near = silence { _ in }
    #expect(near?.contains("does the router expect a password, or TTL security?") == true)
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

  @Test func `A password that waits for the next session is shown`() {
    var answer = answer("Established")
    answer.peers?[0].pendingSettings = ["password"]
    let session = SessionReport(cluster(), answers: ["worker-1": answer]).sessions.first
    #expect(session?.lastError == "a new password waits for the next session")
    #expect(session?.isEstablished == true)
  }

  @Test func `A peer that selects no node is named, and warned of`() {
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
    #expect(
      SessionReport(cluster).text()
        .hasSuffix("BGPPeer router-b selects no node with a speaker\n"))
    #expect(
      StatusReport(cluster, survey: nil).problems.map(\.message) == [
        "BGPPeer router-b: spec.nodeSelectors match no node, so no node connects to it: correct them, or label a node"
      ])
  }

  @Test func `What a dead node said last counts no more`() {
    var state = BGPSessionState.Status()
    (state.node, state.peer, state.bgpStatus) = ("worker-1", "router-a", "Established")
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
    #expect(session?.lastError == "the node is not ready")
  }

  @Test func `A session that has only begun is no failure yet`() {
    let answers = ["worker-1": answer("Active", seconds: 2), "worker-2": answer("Established")]
    #expect(SessionReport(cluster(), answers: answers).result == .unclear)
  }

  @Test func `Who may not read peers or nodes is not told that there are none`() {
    for kind in [BGPPeer.resource, Node.resource] {
      var knowledge = kind == Node.resource ? cluster() : ShopCluster().cluster
      if kind == Node.resource { knowledge.nodes = nil }
      knowledge.missing = [kind]
      let report = SessionReport(knowledge)
      #expect(report.result == .unclear)
      let text = "BGP sessions are unclear: \(kind.plural) are not readable\n"
      #expect(report.text() == text)
      #expect(report.routesText() == text)
    }
  }

  @Test func `A word that means no node, peer or router is an error`() throws {
    var report = SessionReport(cluster())
    #expect(
      throws: InspectionError(
        "there is no node, BGPPeer or router nope; there is router-a, worker-1 and worker-2")
    ) { try report.filter("nope") }
    try report.filter("worker-2")
    #expect(report.sessions.map(\.node) == ["worker-2"])
  }

  @Test func `A node that no peer selects wants no session`() throws {
    var report = SessionReport(
      cluster { $0.nodeSelectors = [LabelSelector(matchLabels: ["rack": "a"])] })
    #expect(report.result == .looksRight)
    try report.filter("worker-1")
    #expect(
      report.text(isWide: true) == """
        no session is wanted: no BGPPeer selects a node with a speaker
        worker-1: BGPPeer router-a does not select it

        """)
  }

  @Test func `Without a peer all is well, and without a word nobody knows`() {
    #expect(SessionReport(ShopCluster().cluster).result == .works)
    #expect(
      SessionReport(ShopCluster().cluster).text()
        == "no BGP peer is configured\n")
    #expect(SessionReport(cluster()).result == .unclear)
  }
}
