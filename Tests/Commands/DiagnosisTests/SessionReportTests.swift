import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

@Suite struct SessionReportTests {
  private func clusterWithPeer(_ change: (inout BGPPeer.Spec) -> Void = { _ in }) -> ClusterSnapshot
  {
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
    }.snapshot
  }

  /// Returns a speaker's response about its session.
  private func response(
    _ state: BGPSessionState.BGPStatus, error: SpeakerResponse.SessionError? = nil,
    seconds: Int = 240
  ) -> SpeakerResponse {
    var session = SpeakerResponse.Session(
      peer: "router-a", state: state, since: ShopCluster.now.advanced(by: .seconds(-seconds)))
    session.sent = state == .established ? 8 : 0
    session.error = error
    if state == .established { session.details = ["detectionTime": "9s"] }
    var response = SpeakerResponse(id: "1")
    response.peers = [session]
    return response
  }

  @Test func `All sessions are shown in one table, and failed sessions include a fix`() throws {
    let rejection = SpeakerResponse.SessionError(code: 2, subcode: 2, message: "Bad Peer AS")
    let report = SessionReport(
      clusterWithPeer(),
      responses: [
        "worker-1": response(.established), "worker-2": response(.active, error: rejection),
      ])
    #expect(report.result == .broken)
    try expectGolden(report.text().description, "peers-down.txt")
  }

  @Test func `Established sessions are healthy`() throws {
    let report = SessionReport(
      clusterWithPeer(),
      responses: ["worker-1": response(.established), "worker-2": response(.established)])
    #expect(report.result == .works)
    try expectGolden(report.text().description, "peers.txt")
  }

  @Test func `JSON output has the session details, and the wide table has more columns`() throws {
    var response = response(
      .active, error: .init(code: 2, subcode: 3, message: "Bad BGP Identifier"))
    response.peers?[0].details = ["holdTime": 90]
    let report = SessionReport(clusterWithPeer(), responses: ["worker-1": response])
    let step = try #require(report.sessions.first?.nextStep)
    #expect(step.mentions("spec.routerID", "BGPPeer router-a"))
    #expect(
      report.json["sessions"]?[0] == [
        "node": "worker-1", "peer": "router-a", "address": "10.0.0.1", "port": 179, "vrf": "",
        "localASN": 64_500, "peerASN": 64_512, "state": "Active", "since": "2027-01-15T07:56:00Z",
        "sent": 0, "error": ["code": 2, "subcode": 3, "message": "Bad BGP Identifier"],
        "nextStep": .string(step),
      ])
    try expectGolden(report.text(isWide: true).description, "peers-wide.txt")
  }

  @Test func `A truncated route list shows how many routes exist`() throws {
    var response = response(.established)
    response.peers?[0].routes = [.init(prefix: "192.0.2.3/32", nextHop: "10.0.0.11")]
    let report = SessionReport(clusterWithPeer(), responses: ["worker-1": response])
    #expect(report.routesText().description.contains("1 of 8"))
    try expectGolden(report.routesText().description, "peers-routes.txt")
  }

  struct ErrorCase: Sendable, CustomTestStringConvertible {
    var error: SpeakerResponse.SessionError
    /// The value that the reported error must contain.
    var expectedSubstring: String
    var expectedResult = InspectionResult.broken
    var testDescription: String { expectedSubstring }
  }

  static let errorCases = [
    ErrorCase(
      error: .init(reason: .connectionRefused, message: "connection refused"),
      expectedSubstring: "connection refused"),
    ErrorCase(
      error: .init(reason: .noReply, message: "no reply"),
      expectedSubstring: "4m"),
    ErrorCase(
      error: .init(message: "there is no route to the peer"),
      expectedSubstring: "there is no route to the peer"),
    ErrorCase(
      error: .init(code: 2, subcode: 6, message: ""),
      expectedSubstring: "2/6"),
    ErrorCase(
      error: .init(code: 6, subcode: 1, prefixLimit: 10, message: ""),
      expectedSubstring: "10"),
    ErrorCase(
      error: .init(code: 6, subcode: 2, message: "maintenance"),
      expectedSubstring: "\"maintenance\"", expectedResult: .works),
  ]

  @Test(arguments: errorCases) func `Session errors are described in readable text`(
    errorCase: ErrorCase
  ) {
    let responses = [
      "worker-1": response(.established), "worker-2": response(.active, error: errorCase.error),
    ]
    let report = SessionReport(clusterWithPeer(), responses: responses)
    #expect(report.sessions.last?.lastError?.contains(errorCase.expectedSubstring) == true)
    #expect(report.result == errorCase.expectedResult)
  }

  @Test(arguments: errorCases, ["other text", "connection refused", "no reply"])
  func `The fix for an error does not depend on its message`(errorCase: ErrorCase, text: String) {
    var reworded = errorCase.error
    reworded.message = text
    let reports = [errorCase.error, reworded].map {
      SessionReport(clusterWithPeer(), responses: ["worker-1": response(.active, error: $0)])
    }
    #expect(reports[0].sessions[0].nextStep == reports[1].sessions[0].nextStep)
    #expect(reports[0].result == reports[1].result)
  }

  @Test func `The errors and their fixes match the golden file`() throws {
    let sections = Self.errorCases.map { errorCase in
      let session = SessionReport(
        clusterWithPeer(), responses: ["worker-1": response(.active, error: errorCase.error)]
      ).sessions.first
      return "\(session?.lastError ?? "")\n"
        + (session?.nextStep.map { "  next step: \($0)\n" } ?? "")
    }
    try expectGolden(sections.joined(), "peers-errors.txt")
  }

  private func nextStepAfterTimeout(_ change: (inout BGPPeer.Spec) -> Void) -> String? {
    var cluster = clusterWithPeer(change)
    cluster.nodes?[0].status?.addresses = [NodeAddress(type: "InternalIP", address: "10.0.0.11")]
    let error = SpeakerResponse.SessionError(reason: .noReply, message: "no reply")
    return SessionReport(cluster, responses: ["worker-1": response(.active, error: error)])
      .sessions.first?.nextStep
  }

  @Test func `The fix for a silent router mentions passwords, and multihop only if it can help`() {
    let near = nextStepAfterTimeout { _ in }
    #expect(near?.mentions("password", "TTL") == true)
    #expect(near?.contains("ebgpMultiHop") == false)
    #expect(nextStepAfterTimeout { $0.peerAddress = "192.0.2.1" }?.contains("ebgpMultiHop") == true)
    for change in [
      { $0.peerASN = 64_500 }, { $0.ebgpMultiHop = true },
    ] as [(inout BGPPeer.Spec) -> Void] {
      let fix = nextStepAfterTimeout {
        $0.peerAddress = "192.0.2.1"
        change(&$0)
      }
      #expect(fix?.contains("ebgpMultiHop") == false, "\(fix ?? "")")
    }
  }

  @Test func `A speaker is found by a node name that is too long for a label`() {
    let node = String(repeating: "n", count: 70)
    var state = ShopCluster.invalidConfigurationState(on: node, error: "invalid")
    state.metadata.labels[StatusLabel.nodeName] = StatusLabel.value(ofNode: node)
    state.status?.conditions = [ShopCluster.acceptsQueries]
    var cluster = clusterWithPeer()
    cluster.nodes?.append(ShopCluster.node(node))
    cluster.configurationStates = .found([state])
    #expect(Array(cluster.queryableSpeakers.keys) == [node])
    #expect(cluster.speakerErrors.mapValues { $0.map(\.message) } == [node: ["invalid"]])
  }

  @Test func `A pending password change is shown for an established session`() {
    var response = response(.established)
    response.peers?[0].pendingSettings = ["password"]
    let session = SessionReport(clusterWithPeer(), responses: ["worker-1": response]).sessions.first
    #expect(session?.lastError?.contains("password") == true)
    #expect(session?.isEstablished == true)
  }

  @Test func `The fix for a router that sends no BFD packets mentions virtual addresses`() {
    var response = response(.established)
    response.peers?[0].bfd = .down
    let session = SessionReport(clusterWithPeer(), responses: ["worker-1": response]).sessions.first
    #expect(session?.nextStep?.mentions("3784", "10.0.0.1", "VRRP") == true)
  }

  @Test func `A peer that selects no node produces a warning`() {
    var snapshot = clusterWithPeer()
    snapshot.sources.bgpPeers?.append(
      BGPPeer(
        metadata: ObjectMeta(name: "router-b", namespace: ShopCluster.namespace),
        spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.2")))
    snapshot.sources.bgpPeers?[1].spec.nodeSelectors = [
      LabelSelector(matchLabels: ["rack": "a"])
    ]
    let cluster = ClusterSnapshot(
      location: snapshot.location, components: snapshot.components, sources: snapshot.sources,
      nodes: snapshot.nodes, pods: snapshot.pods, now: snapshot.now)
    #expect(SessionReport(cluster).peersWithoutSessions == ["router-b"])
    #expect(SessionReport(cluster).text().description.contains("BGPPeer router-b"))
    let problems = StatusReport(cluster, inventory: nil).problems
    #expect(problems.map(\.reason) == [.likelyMistake])
    #expect(problems.first?.message.mentions("BGPPeer router-b", "spec.nodeSelectors") == true)
  }

  @Test func `The last state that a dead node reported is ignored`() {
    var state = BGPSessionState.Status()
    (state.node, state.peer, state.bgpStatus) = ("worker-1", "router-a", .established)
    let cluster = { (isReady: Bool) in
      var snapshot = self.clusterWithPeer()
      snapshot.bgpSessionStates = .found([
        BGPSessionState(metadata: ObjectMeta(name: "a"), status: state)
      ])
      snapshot.nodes?[0].status?.conditions = [
        NodeCondition(type: "Ready", status: isReady ? "True" : "Unknown")
      ]
      return snapshot
    }
    #expect(SessionReport(cluster(true)).sessions.first?.isEstablished == true)
    let session = SessionReport(cluster(false)).sessions.first
    #expect(session?.isEstablished == false)
    #expect(session?.lastError?.contains("node") == true)
  }

  @Test func `The recorded state of a speaker that is not ready or does not respond is ignored`() {
    var shop = ShopCluster {
      $0.configureBGP()
      $0.sessions = $0.nodes.map { ShopCluster.session(.established, on: $0.metadata.name) }
    }
    #expect(SessionReport(shop.snapshot).result == .works)
    let silent = SessionReport(
      shop.snapshot, queryFailures: ["worker-1": .timedOut, "worker-2": .busy])
    #expect(silent.sessions.map(\.isEstablished) == [false, false, true])
    #expect(silent.result == .unclear)
    shop.speakers[0] = ShopCluster.speaker(on: "worker-1", isReady: false)
    #expect(SessionReport(shop.snapshot).sessions.map(\.isEstablished) == [false, true, true])
  }

  @Test func `A peer that is invalid or that a speaker rejects is a failure`() {
    let invalid = SessionReport(clusterWithPeer { $0.peerAddress = "router" })
    #expect(invalid.result == .broken)
    #expect(Array(invalid.invalidPeerErrors.keys) == ["router-a"])
    let error = "BGPPeer metallb-system/router-a: the password is too long"
    var snapshot = clusterWithPeer()
    snapshot.configurationStates = .found([
      ShopCluster.invalidConfigurationState(on: "worker-2", error: error)
    ])
    let rejected = SessionReport(snapshot)
    #expect(rejected.result == .broken)
    #expect(rejected.sessions.map(\.lastError) == [nil, error])
  }

  @Test func `A session that has just started is not yet a failure`() {
    let responses = ["worker-1": response(.active, seconds: 2), "worker-2": response(.established)]
    #expect(SessionReport(clusterWithPeer(), responses: responses).result == .unclear)
  }

  @Test func `Unreadable peers or nodes are not reported as nonexistent`() {
    for kind in [BGPPeer.resource, Node.resource] {
      var snapshot = kind == Node.resource ? clusterWithPeer() : ShopCluster().snapshot
      if kind == Node.resource { snapshot.nodes = nil }
      snapshot.unreadableKinds = [kind]
      let report = SessionReport(snapshot)
      #expect(report.result == .unclear)
      #expect(report.emptyReason == .unreadable(kind))
      #expect(report.text().description.contains(kind.plural))
      #expect(report.routesText().description == report.text().description)
    }
  }

  @Test func `A filter that matches no node, peer or router is an error`() throws {
    var report = SessionReport(clusterWithPeer())
    let error = #expect(throws: InspectionError.self) { try report.filter(matching: "nope") }
    #expect(error?.description.mentions("nope", "router-a", "worker-1", "worker-2") == true)
    try report.filter(matching: "worker-2")
    #expect(report.sessions.map(\.node) == ["worker-2"])
  }

  @Test func `A node that no peer selects is not expected to have a session`() throws {
    var report = SessionReport(
      clusterWithPeer { $0.nodeSelectors = [LabelSelector(matchLabels: ["rack": "a"])] })
    #expect(report.result == .unclear)
    try report.filter(matching: "worker-1")
    #expect(report.result == .looksHealthy)
    #expect(report.emptyReason == .notSelected)
    #expect(report.unselectedNodes.flatMap(\.nodes) == ["worker-1"])
    #expect(report.text(isWide: true).description.mentions("worker-1", "BGPPeer router-a"))
  }

  @Test func `The result is healthy without peers, and unclear without session states`() {
    #expect(SessionReport(ShopCluster().snapshot).result == .works)
    #expect(SessionReport(ShopCluster().snapshot).emptyReason == .noPeer)
    #expect(SessionReport(clusterWithPeer()).result == .unclear)
  }
}
