import ClusterInspection
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@Suite struct ServiceExplanationTests {
  @Test func `What works is one screen`() throws {
    let address = try #require(IPAddress("192.0.2.8"))
    let wire = WireProof(
      silence: nil,
      answers: [
        "worker-3": answer {
          $0.answer = [
            .init(
              address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2",
              microseconds: 210)
          ]
          $0.connection = [
            .init(address: "192.0.2.8", port: 80, outcome: .open, microseconds: 390)
          ]
        },
        "worker-2": answer {
          $0.state = .init(
            outcome: "announced", reason: nil,
            links: [.init(name: "eth0", hardwareAddress: "02:00:5e:00:00:02")], members: 3)
          $0.state?.gratuitousSent = 12
          $0.state?.requestsAnswered = 431
        },
      ], attempts: [.init(address: address, port: 80, outcome: .open(after: .microseconds(1200)))])
    let explanation = ShopCluster().explain(wire)
    #expect(explanation.result == .works)
    #expect(
      explanation.text() == """
        shop/web works at 192.0.2.8

        class       ok  none, and this MetalLB serves services without a class
        address     ok  192.0.2.8 from pool gold, the first that fits
        endpoints   ok  2 ready, on worker-1 and worker-2
        advertised  ok  by L2Advertisement gold, from all nodes
        nodes       ok  worker-1, worker-2, worker-3 may announce it
        owner       ok  worker-2 since 3d; next would be worker-3, worker-1
        interface   ok  eth0 (02:00:5e:00:00:02); 12 frames sent unasked, 431 questions answered
        answer      ok  worker-3 asked who has 192.0.2.8: worker-2 answered after 0.2 ms, and no other host
        connection  ok  worker-3 reached port 80 by worker-2 after 0.4 ms
        from here   ok  port 80 after 1.2 ms

        """)
  }

  @Test func `Where no port answers, filters of other programs on the owner are named`() {
    let owner = answer {
      $0.filters = [
        .init(chain: "ip filter FORWARD"), .init(chain: "inet guard entry", address: "192.0.2.8"),
      ]
    }
    let witness = answer {
      $0.answer = [
        .init(address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2")
      ]
      $0.connection = [.init(address: "192.0.2.8", port: 80, outcome: .silent)]
    }
    let explanation = ShopCluster().explain(
      WireProof(
        silence: nil, answers: ["worker-2": owner, "worker-3": witness], attempts: []))
    let check = explanation.checks.first { $0.reason == .noReply }
    #expect(
      check?.fix == [
        "on worker-2, the chain ip filter FORWARD drops what none of its rules accepts, as Docker wants it: nft list chain ip filter FORWARD",
        "on worker-2, the chain inet guard entry has a rule that drops packets to 192.0.2.8: nft list chain inet guard entry",
      ], "\(explanation.checks)")
  }

  @Test func `A UDP sender that came before the rules of kube-proxy is named`() {
    let owner = answer {
      $0.untranslated = [
        .init(from: "192.0.2.77", fromPort: 5000, to: "192.0.2.8", port: 514),
        .init(from: "192.0.2.78", fromPort: 5000, to: "192.0.2.8", port: 514),
      ]
    }
    let explanation = ShopCluster().explain(
      WireProof(silence: nil, answers: ["worker-2": owner], attempts: []))
    let check = explanation.checks.first { $0.reason == .untranslatedFlow }
    #expect(
      check?.message
        == "worker-2 keeps packets from 192.0.2.77 port 5000 to port 514 from the Pods, and 1 more: the first one came before kube-proxy had rules"
    )
    #expect(check?.state == .warning)
  }

  @Test func `Says what ping and closed ports answer`() throws {
    func check(_ hostRules: String?, _ change: (inout ShopCluster) -> Void = { _ in }) -> Check? {
      var cluster = ShopCluster {
        $0.metalLB = MetalLB(metadata: ObjectMeta(name: "metallb"), spec: MetalLB.Spec())
        $0.metalLB?.spec?.extensions = MetalLB.Extensions(hostRules: hostRules)
      }
      change(&cluster)
      return cluster.explain().checks.first { $0.name == "ping" }
    }
    #expect(check(nil)?.message.contains("spec.extensions.hostRules") == true)
    #expect(check("Enabled")?.message == "answered, and closed ports refuse connections")
    let restricted = check("Enabled") {
      $0.service.spec?.loadBalancerSourceRanges = ["192.0.2.0/24"]
    }
    #expect(restricted?.message.contains("for clients in 192.0.2.0/24") == true)
    let withheld = check("Enabled") {
      var state = ConfigurationState(metadata: ObjectMeta(name: "speaker-worker-2"))
      state.status = .init(conditions: [
        Condition(
          type: ConfigurationState.withoutHostRules, status: "True",
          lastTransitionTime: ShopCluster.now, reason: "NoHostRules", message: "IPVS")
      ])
      $0.states = [state]
    }
    #expect(withheld?.state == .warning)
    #expect(withheld?.message == "not answered by speaker-worker-2: IPVS")
  }

  private func answer(_ change: (inout SpeakerAnswer) -> Void) -> SpeakerAnswer {
    var answer = SpeakerAnswer(id: "1")
    change(&answer)
    return answer
  }

  @Test(
    arguments: [("192.0.2.128/25", .notLookedAt), ("192.0.2.0/25", .failed)]
      as [(String, CheckState)])
  func `A node that the Service does not let in proves nothing`(range: String, state: CheckState) {
    let cluster = ShopCluster {
      $0.service.spec?.loadBalancerSourceRanges = [range]
      $0.nodes[2].status?.addresses = [NodeAddress(type: "InternalIP", address: "192.0.2.3")]
    }
    let silence = answer {
      $0.answer = [
        .init(
          address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2",
          microseconds: 210)
      ]
      $0.connection = [.init(address: "192.0.2.8", port: 80, outcome: .silent, microseconds: nil)]
    }
    let explanation = cluster.explain(
      WireProof(silence: nil, answers: ["worker-3": silence], attempts: []))
    let check = explanation.checks.first { $0.name == "connection" }
    #expect(check?.state == state, "\(explanation.text())")
  }

  @Test(arguments: ExplainedFault.all)
  func `Names the broken link and what mends it`(fault: ExplainedFault) {
    let explanation = fault.cluster.explain(fault.wire)
    let text = explanation.text()
    let lines = text.split(separator: "\n").map(String.init)
    #expect(explanation.result == .broken)
    for line in fault.lines { #expect(lines.contains(line), "\(line)\n\(text)") }
  }

  @Test(arguments: [nil, "02:00:5e:10:00:01"] as [String?])
  func `What the link says now counts more than what speakers remember of another host`(
    foreign: String?
  ) {
    let cluster = ShopCluster {
      $0.conflicts = [
        .init(
          address: "192.0.2.8", hardwareAddress: "02:00:5e:10:00:01", interface: "eth0",
          announced: true)
      ]
    }
    let witness = answer {
      $0.answer = [
        .init(
          address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2",
          microseconds: 210)
      ]
      if let foreign {
        $0.answer?.append(.init(address: "192.0.2.8", interface: "eth0", from: foreign))
      }
      $0.connection = [.init(address: "192.0.2.8", port: 80, outcome: .open, microseconds: 390)]
    }
    let explanation = cluster.explain(WireProof(silence: nil, answers: ["worker-3": witness]))
    let check = explanation.checks.first { $0.name == "answer" }
    #expect(explanation.result == (foreign == nil ? .works : .broken), "\(explanation.text())")
    #expect(check?.reason == (foreign == nil ? nil : .otherHost))
    #expect(check?.message.contains("02:00:5e:10:00:01") == true)
  }

  @Test func `A host that answers beside a known node is named, though the owner says nothing`() {
    let witness = answer {
      $0.answer = [
        .init(
          address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2"),
        .init(address: "192.0.2.8", interface: "eth0", from: "02:00:5e:10:00:01"),
      ]
    }
    let check = ShopCluster { _ in }.explain(
      WireProof(silence: nil, answers: ["worker-3": witness])
    ).checks.first { $0.link == .answer }
    #expect(check?.reason == .otherHost, "\(check?.message ?? "")")
  }

  @Test
  func `Without status objects the owner follows from the last event, else from the election`() {
    var event = Event(metadata: ObjectMeta(name: "e"), involvedObject: ObjectReference())
    event.reason = "nodeAssigned"
    event.message = #"announcing from node "worker-3" with protocol "layer2""#
    event.firstTimestamp = ShopCluster.now.advanced(by: .seconds(-120))
    func owner(_ change: (inout ShopCluster) -> Void) -> String {
      ShopCluster {
        $0.owners = nil
        change(&$0)
      }.explain().checks.first { $0.name == "owner" }?.message ?? ""
    }
    #expect(owner { $0.events = [event] }.hasPrefix("worker-3 since 2m, by its last event"))
    #expect(owner { _ in }.hasPrefix("expected worker-"))
  }

  @Test func `Two owners are no fault while one takes over from the other`() {
    let explanation = ShopCluster { $0.owners = [("worker-1", 1), ("worker-3", 0)] }.explain()
    let owner = explanation.checks.first { $0.name == "owner" }
    #expect(owner?.state == .ok)
    #expect(owner?.message == "worker-3 since 0s, taking over from worker-1")
    #expect(explanation.isConverging)
  }

  @Test func `Says where the addresses were before, and how long nobody may have had them`() {
    let text = ShopCluster {
      $0.previous = .init(
        node: "worker-1", at: ShopCluster.now.advanced(by: .seconds(-3 * 86_400)), cause: .death,
        gapMilliseconds: 740)
    }.explain().text()
    #expect(
      text.contains(
        "\nmoved       ok  3d ago from worker-1, which died: at most 0.74 s without owner\n"),
      "\(text)")
  }

  @Test func `What nobody tried looks right, and what could not be tried is unclear`() throws {
    #expect(ShopCluster().explain().result == .looksRight)
    #expect(ShopCluster().explain(WireProof(silence: .upstream)).result == .unclear)
    let udp = ShopCluster { $0.service.spec?.ports = [.init(protocol: "UDP", port: 53)] }
    #expect(udp.explain(WireProof(silence: .upstream)).result == .looksRight)
    let address = try #require(IPAddress("192.0.2.8"))
    let open = WireProof.Attempt(address: address, port: 80, outcome: .open(after: .zero))
    #expect(
      ShopCluster().explain(WireProof(silence: .upstream, attempts: [open])).result == .works)
  }

  @Test func `What could not be read is unclear, whether anything was tried or not`() {
    let shop = ShopCluster()
    for missing in [Node.resource, Pod.resource, IPAddressPool.resource] {
      var cluster = shop.cluster
      cluster.missing = [missing]
      if missing == Node.resource { cluster.nodes = nil }
      if missing == Pod.resource { cluster.pods = nil }
      let explanation = ServiceExplanation(shop.knowledge, in: cluster)
      #expect(explanation.result == .unclear, "\(explanation.text())")
      #expect(explanation.text().contains("not readable for you: "))
      cluster.unanswered = [missing]
      let text = ServiceExplanation(shop.knowledge, in: cluster).text()
      #expect(text.contains("no answer of the API server about "), "\(text)")
      #expect(!text.contains("for you"), "\(text)")
    }
  }

  /// A session says that a router was told. Nothing else has reached the address.
  @Test func `A session with a router proves no connection`() throws {
    let address = try #require(IPAddress("192.0.2.8"))
    let cluster = ShopCluster {
      $0.useRouter()
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session("Established", on: $0)
      }
    }
    func explain(_ outcome: WireProof.Attempt.Outcome) -> ServiceExplanation {
      cluster.explain(
        WireProof(
          silence: .nobody, attempts: [.init(address: address, port: 80, outcome: outcome)]))
    }
    let silent = explain(.silent)
    #expect(silent.result == .unclear, "\(silent.text())")
    #expect(silent.text().contains("from here   unknown  port 80: no reply\n"), "\(silent.text())")
    // This machine may have nothing to do with the network of the address.
    #expect(explain(.unreachable("no route")).result == .works)
    #expect(cluster.explain(WireProof(silence: .nobody)).result == .works)
  }

  @Test func `Pods that clients from outside do not reach are told`() {
    func explain(_ hints: [EndpointSlice.Hints?]) -> ServiceExplanation {
      ShopCluster {
        $0.service.spec?.trafficDistribution = "PreferClose"
        $0.hints = hints
        for (index, zone) in ["a", "b", "b"].enumerated() {
          $0.nodes[index].metadata.labels["topology.kubernetes.io/zone"] = zone
        }
      }.explain()
    }
    let zones = ["a", "b"].map { EndpointSlice.Hints(forZones: [.init(name: $0)]) }
    let traffic = explain(zones).checks.first { $0.name == "traffic" }
    #expect(traffic?.state == .warning)
    #expect(
      traffic?.message
        == "all clients from outside reach 1 of 2 Pods only, those near worker-2: trafficDistribution: PreferClose"
    )
    #expect(
      traffic?.fix == [
        #"kubectl -n shop patch service web -p '{"spec":{"trafficDistribution":null}}'"#
      ])
    let nodes = ["worker-1", "worker-2"].map { EndpointSlice.Hints(forNodes: [.init(name: $0)]) }
    #expect(explain(nodes).checks.contains { $0.name == "traffic" })
    // kube-proxy needs hints of all endpoints, and one for its own zone.
    let elsewhere = EndpointSlice.Hints(forZones: [.init(name: "c")])
    for hints in [[nil, nil], [zones[1], nil], [elsewhere, elsewhere]] {
      #expect(!explain(hints).checks.contains { $0.name == "traffic" })
    }
  }

  /// Each line is typed as it stands, or read.
  @Test func `What mends a fault is a command or a sentence, and fits a terminal`() {
    let terminal = TerminalStyle(isTerminal: true, hasColor: false, width: 80)
    for fault in ExplainedFault.all {
      let explanation = fault.cluster.explain(fault.wire)
      for line in explanation.checks.flatMap(\.fix) {
        #expect(line.isCommand || !line.contains("kubectl"), "\(line)")
        guard line.isCommand else { continue }
        // Outside of quotes a shell takes these for its own.
        let bare = line.split(separator: "'", omittingEmptySubsequences: false).enumerated()
          .filter { $0.offset.isMultiple(of: 2) }.map(\.element).joined()
        #expect(!bare.contains { "()<>;&\"#*?".contains($0) }, "\(line)")
        #expect(line.count { $0 == "'" }.isMultiple(of: 2), "\(line)")
      }
      for line in explanation.text(terminal).split(separator: "\n") {
        let text = line.drop { $0 == " " }
        let isCommand = text.hasPrefix("fix: ") || String(text).isCommand
        #expect(isCommand || line.count <= 80, "\(line)")
      }
    }
  }

  @Test(arguments: ["localhost/metallb:v1.4.0", "quay.io/metallb/speaker:v0.14.9"])
  func `A session that nobody tells of is unknown, and a connection proves the route`(
    image: String
  ) throws {
    let cluster = ShopCluster {
      $0.useRouter()
      $0.make = image
    }
    let explanation = cluster.explain()
    #expect(explanation.checks.first { $0.isSession }?.reason == .sessionUnknown)
    #expect(explanation.result == .looksRight, "\(explanation.text())")
    #expect(cluster.explain(WireProof(silence: .upstream)).result == .unclear)
    let address = try #require(IPAddress("192.0.2.8"))
    let open = WireProof.Attempt(address: address, port: 80, outcome: .open(after: .zero))
    #expect(cluster.explain(WireProof(silence: .upstream, attempts: [open])).result == .works)
  }

  @Test(arguments: [(2, true), (20, false)])
  func `A session that has only begun is worth another look`(seconds: Int, isConverging: Bool) {
    let explanation = ShopCluster {
      $0.useRouter()
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session("Active", on: $0, seconds: seconds)
      }
    }.explain()
    #expect(explanation.isConverging == isConverging)
    #expect(explanation.result == .broken)
  }

  @Test func `Machines get the sessions over which routers hear of a Service`() {
    let json = ShopCluster {
      $0.useRouter()
      $0.sessions = [ShopCluster.session("Established", on: "worker-2")]
    }.explain().json
    let peers = json["peers"]?.arrayValue ?? []
    #expect(peers.map { $0["node"] } == ["worker-1", "worker-2", "worker-3"])
    #expect(peers.map { $0["state"] } == [nil, "Established", nil])
    #expect(ShopCluster().explain().json["peers"] == [])
  }

  @Test func `The speaker itself says best why it has no session`() {
    var session = SpeakerAnswer.Session(peer: "router-a", state: "Active")
    session.error = .init(code: 2, subcode: 2, message: "Bad Peer AS")
    let told = answer { $0.peers = [session] }
    let explanation = ShopCluster {
      $0.useRouter()
      $0.bgpStatuses = []
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session("Active", on: $0, error: "the peer closes connections")
      }
    }.explain(WireProof(silence: .nobody, answers: ["worker-2": told]))
    let check = explanation.checks.first { $0.isSession }
    #expect(
      check?.message
        == "no session: refused by the router: it expects another AS than 64500 (2/2)")
    #expect(
      check?.fix == ["set myASN of BGPPeer router-a, or the neighbour's remote AS on the router"])
  }

  @Test func `A router that may have the route makes the loss of another one a warning`() {
    let explanation = ShopCluster {
      $0.useRouter()
      $0.peers.append(
        BGPPeer(
          metadata: ObjectMeta(name: "router-b", namespace: ShopCluster.namespace),
          spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.2")))
      $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
        ShopCluster.session("Active", on: $0)
      }
    }.explain()
    #expect(explanation.checks.filter(\.isSession).map(\.state) == [.warning, .unknown])
    #expect(explanation.result != .broken)
  }

  @Test func `Every reason in JSON is of the closed list`() throws {
    for fault in ExplainedFault.all {
      let json = fault.cluster.explain(fault.wire).json
      for check in json["checks"]?.arrayValue ?? [] {
        guard let reason = check["reason"]?.stringValue else { continue }
        #expect(FindingReason(rawValue: reason) != nil)
      }
      #expect(json["result"] == "broken")
    }
  }
}
