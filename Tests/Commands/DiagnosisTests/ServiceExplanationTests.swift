import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

@Suite struct ServiceExplanationTests {
  @Test func `The explanation of a working Service fits on one screen`() throws {
    let address = try #require(IPAddress("192.0.2.8"))
    let probeReport = ProbeReport(
      queryFailure: nil,
      responses: [
        "worker-3": response {
          $0.neighbors = [
            .init(
              address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2",
              microseconds: 210)
          ]
          $0.connection = [
            .init(address: "192.0.2.8", port: 80, outcome: .open, microseconds: 390)
          ]
        },
        "worker-2": response {
          $0.state = .init(
            outcome: "announced", reason: nil,
            links: [.init(name: "eth0", macAddress: "02:00:5e:00:00:02")], members: 3)
          $0.state?.gratuitousSent = 12
          $0.state?.repliesSent = 431
          $0.path = .init(findings: [
            .init(.forwarding, nil, "worker-2 forwarded the test connections from eth0"),
            .init(.pods, nil, "worker-2 connected directly to 2 endpoints"),
            .init(.reply, .returnPath, "the reply was lost", address: "192.0.2.8"),
          ])
        },
      ],
      connectionAttempts: [
        .init(address: address, port: 80, outcome: .open(after: .microseconds(1200)))
      ])
    let explanation = ShopCluster().explain(probeReport)
    #expect(explanation.result == .works)
    #expect(explanation.checks.allSatisfy { $0.state == .ok })
    try expectGolden(explanation.text().description, "explain-layer2.txt")
  }

  @Test func `A Service that is advertised over BGP has a check for each peer`() throws {
    let explanation = ShopCluster {
      $0.configureBGP()
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session(.established, on: $0)
      }
    }.explain()
    #expect(explanation.checks.filter { $0.peer != nil }.map(\.state) == [.ok])
    try expectGolden(explanation.text().description, "explain-bgp.txt")
  }

  @Test(
    arguments: [
      (.forwarding, .firewallDrops, .timedOut, .broken),
      (.forwarding, .firewallDrops, .open, .works),
      (.pods, .endpointUnreachable, .timedOut, .broken),
      (.pods, .endpointUnreachable, .open, .unclear),
    ]
      as [(
        SpeakerResponse.Finding.Step, SpeakerResponse.Finding.Cause,
        SpeakerResponse.Connection.Outcome, InspectionResult
      )])
  func `A node's finding is a failure only if a connection failed`(
    step: SpeakerResponse.Finding.Step, cause: SpeakerResponse.Finding.Cause,
    outcome: SpeakerResponse.Connection.Outcome, result: InspectionResult
  ) {
    var probes = ExplainCase.makeProbeReport(connection: outcome)
    probes.responses["worker-2"] = response {
      $0.path = .init(findings: [.init(step, cause, "lost", nextSteps: ["repair"])])
    }
    let explanation = ShopCluster().explain(probes)
    #expect(explanation.result == result)
    guard result != .works else { return }
    #expect(explanation.cause?.reason?.rawValue == cause.rawValue)
    #expect(explanation.cause?.advice == [.nextStep("repair")])
  }

  @Test func `A reply on another network does not verify address resolution`() {
    var probes = ExplainCase.makeProbeReport(connection: .open)
    probes.responses["worker-3"]?.neighbors?[0].isOnSubnet = false
    func state() -> CheckState? {
      ShopCluster().explain(probes).checks.first { $0.step == .neighborResolution }?.state
    }
    #expect(state() == .unknown)
    probes.responses["worker-1"] = response {
      $0.neighbors = [.init(address: "192.0.2.8", interface: "eth1")]
      $0.neighbors?[0].isOnSubnet = true
    }
    #expect(state() == .failed)
  }

  @Test func `A UDP flow that predates the kube-proxy rules is reported`() {
    let owner = response { $0.path = .init(findings: [.init(.flows, .untranslatedFlow, "lost")]) }
    let explanation = ShopCluster().explain(
      ProbeReport(queryFailure: nil, responses: ["worker-2": owner], connectionAttempts: []))
    let check = explanation.checks.first { $0.reason == .untranslatedFlow }
    #expect(check?.state == .warning)
  }

  @Test func `Features that are off have no lines`() {
    let checks = ShopCluster { $0.metalLB = ShopCluster.metalLB() }.explain().checks
    #expect(checks.allSatisfy { $0.state == .ok })
  }

  @Test(arguments: [false, true], [false, true])
  func `The speaker on the node of the only Local Pod is the cause`(isBGP: Bool, isUpdate: Bool) {
    var cluster = ShopCluster { if isBGP { $0.configureBGP() } }
    cluster.service.spec?.externalTrafficPolicy = "Local"
    cluster.endpoints.removeFirst()
    cluster.speakers[1] = ShopCluster.crashedSpeaker(on: "worker-2")
    if isUpdate {
      cluster.speakers[1] = ShopCluster.speaker(on: "worker-2", isReady: false)
      cluster.speakers[1].metadata.creationTimestamp = ShopCluster.now
    }
    let explanation = cluster.explain()
    #expect(explanation.result == (isUpdate ? .unclear : .broken))
    #expect(explanation.cause?.step == .speaker)
    #expect(explanation.text().description.contains("OOMKilled") == !isUpdate)
    #expect(explanation.checks.flatMap(\.advice).fixes.isEmpty)
  }

  @Test(arguments: [false, true])
  func `An announcing speaker that does not respond is the cause`(isBGP: Bool) {
    var cluster = ShopCluster { if isBGP { $0.configureBGP() } }
    cluster.sessions = [ShopCluster.session(.established, on: "worker-2")]
    var probes = ProbeReport(queryFailure: nil, unresponsiveNodes: ["worker-2"])
    if !isBGP {
      probes.responses["worker-3"] = response {
        $0.neighbors = [.init(address: "192.0.2.8", interface: "eth0")]
      }
    }
    let explanation = cluster.explain(probes)
    #expect(explanation.result == (isBGP ? .unclear : .broken))
    #expect(explanation.cause?.reason == .speakerUnresponsive)
    #expect(explanation.checks.flatMap(\.advice) == explanation.cause?.advice)
    #expect(!explanation.checks.contains { $0.step == .peer && $0.state == .ok })
  }

  @Test func `The ping line shows the configuration and is never reported as a test result`() throws
  {
    func check(_ icmpReplies: FeatureState?, _ change: (inout ShopCluster) -> Void = { _ in })
      -> Finding?
    {
      var cluster = ShopCluster {
        $0.metalLB = MetalLB(metadata: ObjectMeta(name: "metallb"), spec: MetalLB.Spec())
        $0.metalLB?.spec?.extensions = MetalLB.Extensions(icmpReplies: icmpReplies)
      }
      change(&cluster)
      return cluster.explain().checks.first { $0.label == "ping" }
    }
    #expect(check("Enabled")?.state == .skipped)
    let restricted = check("Enabled") {
      $0.service.spec?.loadBalancerSourceRanges = ["192.0.2.0/24"]
    }
    #expect(restricted?.message.contains("192.0.2.0/24") == true)
    let withheld = check("Enabled") {
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-worker-2"))
      state.status = .init(conditions: [
        Condition(
          type: ConfigurationState.missingHostRulesCondition, status: "True",
          lastTransitionTime: ShopCluster.now, reason: "NoHostRules", message: "IPVS")
      ])
      $0.configurationStates = [state]
    }
    #expect(withheld?.state == .warning)
    #expect(withheld?.message.mentions(" worker-2", "IPVS") == true)
  }

  private func response(_ change: (inout SpeakerResponse) -> Void) -> SpeakerResponse {
    var response = SpeakerResponse(id: "1")
    change(&response)
    return response
  }

  @Test(
    arguments: [("192.0.2.128/25", .skipped), ("192.0.2.0/25", .failed)]
      as [(String, CheckState)])
  func `A probe from outside the source ranges is skipped`(range: String, state: CheckState) {
    let cluster = ShopCluster {
      $0.service.spec?.loadBalancerSourceRanges = [range]
      $0.nodes[2].status?.addresses = [NodeAddress(type: "InternalIP", address: "192.0.2.3")]
    }
    let noReply = response {
      $0.neighbors = [
        .init(
          address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2",
          microseconds: 210)
      ]
      $0.connection = [.init(address: "192.0.2.8", port: 80, outcome: .timedOut, microseconds: nil)]
    }
    let explanation = cluster.explain(
      ProbeReport(queryFailure: nil, responses: ["worker-3": noReply], connectionAttempts: []))
    let check = explanation.checks.first { $0.label == "connection" }
    #expect(check?.state == state, "\(explanation.text().description)")
  }

  @Test(arguments: ExplainCase.all)
  func `Reports the failed check and its fix`(testCase: ExplainCase) throws {
    let explanation = testCase.cluster.explain(testCase.probeReport)
    #expect(explanation.result == .broken)
    let check = try #require(explanation.checks.first { $0.state == .failed })
    #expect(check.label == testCase.expectedCheck)
    #expect(check.reason == testCase.expectedReason)
    let sentences =
      [check.message] + check.details.flatMap { [$0.subject, $0.text] }
      + check.advice.compactMap { if case .nextStep(let text, _) = $0 { text } else { nil } }
    for value in testCase.expectedMentions {
      #expect(sentences.contains { $0.contains(value) }, "\(check)")
    }
    for command in testCase.expectedCommands {
      #expect(check.advice.map(\.command).contains(command), "\(check)")
    }
    #expect(check.advice.fixes == testCase.expectedFixes)
  }

  @Test func `The output for each failure matches the golden file`() throws {
    let sections = ExplainCase.all.map {
      "# \($0.testDescription)\n\($0.cluster.explain($0.probeReport).text().description)"
    }
    try expectGolden(sections.joined(separator: "\n"), "explain-failures.txt")
  }

  @Test(arguments: [nil, "02:00:5e:10:00:01"] as [String?])
  func `A current probe takes precedence over a conflict that the speakers recorded earlier`(
    conflictingMAC: String?
  ) {
    let cluster = ShopCluster {
      $0.conflicts = [
        .init(
          address: "192.0.2.8", macAddress: "02:00:5e:10:00:01", interface: "eth0",
          announced: true)
      ]
    }
    let probeResponse = response {
      $0.neighbors = [
        .init(
          address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2",
          microseconds: 210)
      ]
      if let conflictingMAC {
        $0.neighbors?.append(.init(address: "192.0.2.8", interface: "eth0", from: conflictingMAC))
      }
      $0.connection = [.init(address: "192.0.2.8", port: 80, outcome: .open, microseconds: 390)]
    }
    let explanation = cluster.explain(
      ProbeReport(queryFailure: nil, responses: ["worker-3": probeResponse]))
    let check = explanation.checks.first { $0.label == "ARP/NDP" }
    #expect(
      explanation.result == (conflictingMAC == nil ? .works : .broken),
      "\(explanation.text().description)")
    #expect(check?.reason == (conflictingMAC == nil ? nil : .otherHost))
    #expect(check?.message.contains("02:00:5e:10:00:01") == true)
  }

  @Test func `A conflicting host is reported even if the owner's speaker sends no response`() {
    let probeResponse = response {
      $0.neighbors = [
        .init(
          address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2"),
        .init(address: "192.0.2.8", interface: "eth0", from: "02:00:5e:10:00:01"),
      ]
    }
    let check = ShopCluster { _ in }.explain(
      ProbeReport(queryFailure: nil, responses: ["worker-3": probeResponse])
    ).checks.first { $0.step == .neighborResolution }
    #expect(check?.reason == .otherHost, "\(check?.message ?? "")")
  }

  @Test
  func `Without status objects the owner comes from the last event, or else from the election`() {
    var event = Event(metadata: ObjectMeta(name: "e"), involvedObject: ObjectReference())
    event.reason = "nodeAssigned"
    event.message = #"announcing from node "worker-3" with protocol "layer2""#
    event.firstTimestamp = ShopCluster.now.advanced(by: .seconds(-120))
    func owners(_ events: [Event]) -> Layer2Owners {
      let shop = ShopCluster { ($0.layer2Owners, $0.events) = (nil, events) }
      let owners = AnnouncementModel(shop.snapshot).owners(of: shop.serviceObjects)
      let check = shop.explain().checks.first { $0.step == .owner }
      #expect(check?.message.hasPrefix(owners.nodes.first?.name ?? "-") == true)
      return owners
    }
    #expect(owners([event]).evidence == .event)
    #expect(owners([event]).nodes.map(\.name) == ["worker-3"])
    #expect(owners([event]).nodes.first?.since == event.firstTimestamp)
    #expect(owners([]).evidence == .election)
    #expect(owners([]).nodes.map(\.name) == ["worker-2"])
  }

  @Test func `Two owners with different gossip keys are not blamed on the port`() {
    let shop = ShopCluster { $0.layer2Owners = [("worker-1", 1), ("worker-2", 1)] }
    let reported = response {
      $0.state = .init(outcome: "announced", reason: nil, links: [], members: 2)
      $0.state?.nodesWithOtherKey = ["worker-1"]
    }
    let explanation = shop.explain(
      ProbeReport(queryFailure: nil, responses: ["worker-2": reported]))
    let advice = explanation.checks.flatMap(\.advice)
    #expect(advice.contains(CommandBuilder().gossipKeyAdvice(in: shop.snapshot)))
    #expect(!advice.contains(shop.snapshot.gossipPortAdvice))
  }

  @Test func `Two owners are not a failure during a takeover`() {
    let explanation = ShopCluster { $0.layer2Owners = [("worker-1", 1), ("worker-3", 0)] }.explain()
    let owner = explanation.checks.first { $0.label == "owner" }
    #expect(owner?.state == .ok)
    #expect(
      owner?.message.hasPrefix("worker-3") == true && owner?.message.hasSuffix("worker-1") == true)
    #expect(explanation.isConverging)
  }

  @Test(arguments: [["worker-2"], ["worker-1", "worker-2"], [nil]] as [[String?]])
  func `Unless exactly one node replies, the address may be moving and is checked again`(
    nodes: [String?]
  ) {
    let probeResponse = response {
      $0.neighbors = nodes.map { node in
        let macAddress = node.map { "02:00:5e:00:00:0\($0.suffix(1))" }
        return .init(address: "192.0.2.8", interface: "eth0", from: macAddress, node: node)
      }
    }
    let explanation = ShopCluster { _ in }.explain(
      ProbeReport(queryFailure: nil, responses: ["worker-3": probeResponse]))
    #expect(explanation.isConverging == (nodes != ["worker-2"]))
  }

  @Test func `Reports the previous owner and the maximum downtime`() {
    let moved = ShopCluster {
      $0.previousOwner = .init(
        node: "worker-1", at: ShopCluster.now.advanced(by: .seconds(-3 * 86_400)), cause: .death,
        gapMilliseconds: 740)
    }.explain().checks.first { $0.step == .moved }
    #expect(moved?.state == .ok)
    #expect(moved?.message.mentions("3d", "worker-1", "0.74 s") == true)
  }

  @Test func `The result is looksHealthy without probes and unclear if they cannot run`() throws {
    #expect(ShopCluster().explain().result == .looksHealthy)
    #expect(ShopCluster().explain(ProbeReport(queryFailure: .upstream)).result == .unclear)
    let udp = ShopCluster { $0.service.spec?.ports = [.init(protocol: "UDP", port: 53)] }
    #expect(udp.explain(ProbeReport(queryFailure: .upstream)).result == .looksHealthy)
    let address = try #require(IPAddress("192.0.2.8"))
    let open = ProbeReport.ConnectionAttempt(
      address: address, port: 80, outcome: .open(after: .zero))
    #expect(
      ShopCluster().explain(ProbeReport(queryFailure: .upstream, connectionAttempts: [open])).result
        == .works
    )
  }

  @Test func `The result is unclear if objects are unreadable, with or without probes`() {
    let shop = ShopCluster()
    for missing in [Node.resource, Pod.resource, IPAddressPool.resource] {
      var cluster = shop.snapshot
      cluster.unreadableKinds = [missing]
      if missing == Node.resource { cluster.nodes = nil }
      if missing == Pod.resource { cluster.pods = nil }
      let explanation = ServiceExplanation(shop.serviceObjects, in: cluster)
      #expect(explanation.result == .unclear, "\(explanation.text().description)")
      #expect(explanation.text().description.contains(ReadFailureReason.forbidden.text))
      cluster.failedKinds = [missing: "overloaded"]
      let text = ServiceExplanation(shop.serviceObjects, in: cluster).text().description
      #expect(text.contains("overloaded"), "\(text)")
      #expect(!text.contains(ReadFailureReason.forbidden.text), "\(text)")
    }
  }

  /// An established session shows only that the route was advertised, not that clients can reach the address.
  @Test func `A BGP session does not prove connectivity`() throws {
    let address = try #require(IPAddress("192.0.2.8"))
    let cluster = ShopCluster {
      $0.configureBGP()
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session(.established, on: $0)
      }
    }
    func explain(_ outcome: ProbeReport.ConnectionAttempt.Outcome) -> ServiceExplanation {
      cluster.explain(
        ProbeReport(
          queryFailure: .noSpeaker,
          connectionAttempts: [.init(address: address, port: 80, outcome: outcome)])
      )
    }
    let silent = explain(.timedOut)
    #expect(silent.result == .unclear, "\(silent.text().description)")
    let local = silent.checks.first { $0.step == .localConnection }
    #expect(local?.isInconclusive == true, "\(silent.text().description)")
    #expect(explain(.unreachable("no route")).result == .unclear)
    #expect(explain(.open(after: .zero)).result == .works)
    #expect(cluster.explain(ProbeReport(queryFailure: .noSpeaker)).result == .unclear)
    #expect(cluster.explain().result == .looksHealthy)
  }

  @Test func `Pods that external clients cannot reach are reported`() {
    func explain(_ hints: [EndpointSlice.Hints?]) -> ServiceExplanation {
      ShopCluster {
        $0.service.spec?.trafficDistribution = "PreferClose"
        $0.endpointHints = hints
        for (index, zone) in ["a", "b", "b"].enumerated() {
          $0.nodes[index].metadata.labels["topology.kubernetes.io/zone"] = zone
        }
      }.explain()
    }
    let zones = ["a", "b"].map { EndpointSlice.Hints(forZones: [.init(name: $0)]) }
    let traffic = explain(zones).checks.first { $0.label == "traffic" }
    #expect(traffic?.state == .warning)
    #expect(
      traffic?.message.mentions("1 of 2", "worker-2", "trafficDistribution: PreferClose") == true)
    #expect(
      traffic?.advice.fixes == [
        #"kubectl -n shop patch service web -p '{"spec":{"trafficDistribution":null}}'"#
      ])
    let nodes = ["worker-1", "worker-2"].map { EndpointSlice.Hints(forNodes: [.init(name: $0)]) }
    #expect(explain(nodes).checks.contains { $0.label == "traffic" })
    // kube-proxy requires hints on all endpoints, and at least one hint for its own zone.
    let elsewhere = EndpointSlice.Hints(forZones: [.init(name: "c")])
    for hints in [[nil, nil], [zones[1], nil], [elsewhere, elsewhere]] {
      #expect(!explain(hints).checks.contains { $0.label == "traffic" })
    }
  }

  @Test func `Every suggested command is safe to paste, and all other lines fit a terminal`() {
    let terminal = TerminalStyle(isTerminal: true, hasColor: false, width: 80)
    for testCase in ExplainCase.all {
      let explanation = testCase.cluster.explain(testCase.probeReport)
      let commands = explanation.checks.flatMap(\.advice).compactMap(\.command)
      for line in commands {
        // A shell interprets these characters outside quotes.
        let unquoted = line.split(separator: "'", omittingEmptySubsequences: false).enumerated()
          .filter { $0.offset.isMultiple(of: 2) }.map(\.element).joined()
        #expect(!unquoted.contains { "()<>;&\"#*?".contains($0) }, "\(line)")
        #expect(line.count { $0 == "'" }.isMultiple(of: 2), "\(line)")
      }
      for line in explanation.text(terminal).description.split(separator: "\n") {
        #expect(commands.contains { line.hasSuffix($0) } || line.count <= 80, "\(line)")
      }
    }
  }

  @Test(arguments: [false, true])
  func `A session without a reported state is unknown, and a connection proves the route`(
    isUpstream: Bool
  ) throws {
    let cluster = ShopCluster {
      $0.configureBGP()
      if isUpstream { $0.runUpstreamSpeakers() }
    }
    let explanation = cluster.explain()
    #expect(explanation.checks.first { $0.peer != nil }?.reason == .sessionUnknown)
    #expect(explanation.result == .looksHealthy, "\(explanation.text().description)")
    #expect(cluster.explain(ProbeReport(queryFailure: .upstream)).result == .unclear)
    let address = try #require(IPAddress("192.0.2.8"))
    let open = ProbeReport.ConnectionAttempt(
      address: address, port: 80, outcome: .open(after: .zero))
    #expect(
      cluster.explain(ProbeReport(queryFailure: .upstream, connectionAttempts: [open])).result
        == .works)
  }

  @Test(arguments: [(2, true), (20, false)])
  func `A session that has just started is checked again`(seconds: Int, isConverging: Bool) {
    let explanation = ShopCluster {
      $0.configureBGP()
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session(.active, on: $0, seconds: seconds)
      }
    }.explain()
    #expect(explanation.isConverging == isConverging)
    #expect(explanation.result == .broken)
  }

  @Test func `JSON output lists the sessions over which a Service is advertised`() {
    let json = ShopCluster {
      $0.configureBGP()
      $0.sessions = [ShopCluster.session(.established, on: "worker-2")]
    }.explain().json
    let peers = json["peers"]?.arrayValue ?? []
    #expect(peers.map { $0["node"] } == ["worker-1", "worker-2", "worker-3"])
    #expect(peers.map { $0["state"] } == [nil, "Established", nil])
    #expect(ShopCluster().explain().json["peers"] == [])
  }

  @Test func `The error from a speaker query takes precedence over the status object`() {
    var session = SpeakerResponse.Session(peer: "router-a", state: .active)
    session.error = .init(code: 2, subcode: 2, message: "Bad Peer AS")
    let sessionResponse = response { $0.peers = [session] }
    let explanation = ShopCluster {
      $0.configureBGP()
      $0.bgpStatuses = []
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session(.active, on: $0, error: "the peer closes connections")
      }
    }.explain(ProbeReport(queryFailure: .noSpeaker, responses: ["worker-2": sessionResponse]))
    let check = explanation.checks.first { $0.peer != nil }
    #expect(check?.reason == .sessionDown)
    #expect(check?.message.mentions("64500", "2/2") == true)
    let advice = String(describing: check?.advice)
    #expect(advice.mentions("spec.myASN", "BGPPeer router-a"))
  }

  @Test func `A lost session is only a warning if another router may have the route`() {
    let explanation = ShopCluster {
      $0.configureBGP()
      $0.peers.append(
        BGPPeer(
          metadata: ObjectMeta(name: "router-b", namespace: ShopCluster.namespace),
          spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.2")))
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session(.active, on: $0)
      }
    }.explain()
    #expect(explanation.checks.filter { $0.peer != nil }.map(\.state) == [.warning, .unknown])
    #expect(explanation.result != .broken)
  }

  @Test func `Every failed check in JSON output has a known FindingReason`() throws {
    for testCase in ExplainCase.all {
      let json = testCase.cluster.explain(testCase.probeReport).json
      let checks = try #require(json["checks"]?.arrayValue)
      let reasons = checks.filter { $0["state"] == "failed" || $0["reason"]?.stringValue != nil }
        .map { FindingReason(rawValue: $0["reason"]?.stringValue ?? "") }
      #expect(reasons.contains(testCase.expectedReason), "\(testCase.testDescription)")
      #expect(!reasons.contains(nil), "\(testCase.testDescription)")
      #expect(json["result"] == "broken")
    }
  }
}
