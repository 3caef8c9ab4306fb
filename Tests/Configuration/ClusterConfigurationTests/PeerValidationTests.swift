import GoldenFiles
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import ClusterConfiguration
@testable import MetalLBAPI

struct PeerValidationTests {
  struct Row: Sendable, CustomTestStringConvertible {
    var rule: String
    var expectedReason: FieldError.Reason
    var expectedField: String
    var expectedMessage: String
    var peer: BGPPeer
    var testDescription: String { "\(rule) \(expectedReason)" }

    init(
      _ rule: String, _ expectedReason: FieldError.Reason, _ expectedField: String,
      _ expectedMessage: String,
      _ change: (inout BGPPeer.Spec) -> Void
    ) {
      self.rule = rule
      self.expectedReason = expectedReason
      self.expectedField = expectedField
      self.expectedMessage = expectedMessage
      self.peer = ClusterConfigurationTests.peer("a", change)
    }
  }

  static let secrets: [String: Secret] = [
    "good": secret("good", ["password": "aHVudGVyMg=="]),
    "opaque": secret("opaque", type: "Opaque", ["password": "aHVudGVyMg=="]),
    "empty": secret("empty", [:]),
    "binary": secret("binary", ["password": "c//+"]),
  ]

  static let rows: [Row] = [
    Row("zero local ASN", .invalidASN, "spec.myASN", "ASN") { $0.myASN = 0 },
    Row("no peer ASN", .invalidASN, "spec.peerASN", "dynamicASN") { $0.peerASN = nil },
    Row("zero peer ASN", .invalidASN, "spec.peerASN", "dynamicASN") { $0.peerASN = 0 },
    Row("static and dynamic ASN", .invalidASN, "spec.dynamicASN", "\"external\"") {
      $0.dynamicASN = "external"
    },
    Row("unknown dynamic ASN", .invalidASN, "spec.dynamicASN", "\"other\"") {
      $0.peerASN = nil
      $0.dynamicASN = "other"
    },
    Row("multihop", .invalidASN, "spec.ebgpMultiHop", "ebgpMultiHop") {
      $0.peerASN = 64_512
      $0.ebgpMultiHop = true
    },
    Row("no address", .invalidPeerAddress, "spec.peerAddress", "invalid BGPPeer address") {
      $0.peerAddress = nil
    },
    Row("address and interface", .invalidPeerAddress, "spec.interface", "peerAddress") {
      $0.interface = "eth0"
    },
    Row(
      "hostname", .invalidPeerAddress, "spec.peerAddress", "invalid BGPPeer address \"router.lan\""
    ) {
      $0.peerAddress = "router.lan"
    },
    Row("prefix", .invalidPeerAddress, "spec.peerAddress", "invalid BGPPeer address") {
      $0.peerAddress = "192.0.2.0/24"
    },
    Row("malformed", .invalidRouterID, "spec.routerID", "\"x\"") { $0.routerID = "x" },
    Row("IPv6", .invalidRouterID, "spec.routerID", "IPv4") { $0.routerID = "fd00::1" },
    Row("malformed source", .invalidPeerAddress, "spec.sourceAddress", "\"x\"") {
      $0.sourceAddress = "x"
    },
    Row("short hold time", .invalidTimer, "spec.holdTime", "2s") { $0.holdTime = "2.9s" },
    Row("no unit", .invalidTimer, "spec.holdTime", "\"90\"") { $0.holdTime = "90" },
    Row("negative", .invalidTimer, "spec.holdTime", "\"-9s\"") { $0.holdTime = "-9s" },
    Row("long hold time", .invalidTimer, "spec.holdTime", "65535s") { $0.holdTime = "24h" },
    Row("long keepalive", .invalidTimer, "spec.keepaliveTime", "9s") {
      $0.holdTime = "9s"
      $0.keepaliveTime = "10s"
    },
    Row("connect time", .invalidTimer, "spec.connectTime", "1500ms") {
      $0.connectTime = "1500ms"
    },
    Row("connect time", .invalidTimer, "spec.connectTime", "65535s") { $0.connectTime = "65536s" },
    Row("node selector", .duplicateSelector, "spec.nodeSelectors[1]", "duplicate definition") {
      $0.nodeSelectors = [
        LabelSelector(matchLabels: ["a": "b"]), LabelSelector(matchLabels: ["a": "b"]),
      ]
    },
    Row(
      "unknown operator", .invalidSelector, "spec.nodeSelectors[0].matchExpressions[0].operator",
      "In, NotIn"
    ) {
      $0.nodeSelectors = [LabelSelector(matchExpressions: [.init(key: "a", operator: "Near")])]
    },
    Row("password and Secret", .invalidPassword, "spec.passwordSecret", "passwordSecret") {
      $0.password = "x"
      $0.passwordSecret = SecretReference(name: "good")
    },
    Row("missing Secret", .secretNotFound, "spec.passwordSecret", "\"gone\"") {
      $0.passwordSecret = SecretReference(name: "gone")
    },
    Row("wrong type", .invalidSecret, "spec.passwordSecret", "kubernetes.io/basic-auth") {
      $0.passwordSecret = SecretReference(name: "opaque")
    },
    Row("no password", .invalidSecret, "spec.passwordSecret", "\"empty\"") {
      $0.passwordSecret = SecretReference(name: "empty")
    },
    Row("binary password", .invalidPassword, "spec.passwordSecret", "password") {
      $0.passwordSecret = SecretReference(name: "binary")
    },
    Row("two lines", .invalidPassword, "spec.password", "password") {
      $0.password = "a\nrouter bgp 1"
    },
    Row("a long password", .invalidPassword, "spec.password", "82") {
      $0.password = String(repeating: "é", count: 41)
    },
    Row("interface", .invalidPeerAddress, "spec.interface", "eth0") {
      $0.peerAddress = nil
      $0.interface = "eth0 remote-as 1\nrouter bgp 1"
    },
    Row("VRF", .invalidPeerAddress, "spec.vrf", "a-name-too-long-for-it") {
      $0.vrf = "a-name-too-long-for-it"
    },
    Row("source of another family", .invalidPeerAddress, "spec.sourceAddress", "2001:db8::9") {
      $0.sourceAddress = "2001:db8::9"
    },
    Row("missing profile", .unknownBFDProfile, "spec.bfdProfile", "\"gone\"") {
      $0.bfdProfile = "gone"
    },
    Row("hops", .invalidExtension, "spec.extensions.ttlSecurityHops", "254") {
      $0.extensions = .init(ttlSecurityHops: 255)
    },
    Row("one hop", .invalidExtension, "spec.extensions.ttlSecurityHops", "ebgpMultiHop") {
      $0.extensions = .init(ttlSecurityHops: 1)
      $0.ebgpMultiHop = true
    },
  ]

  @Test func `Error messages match the golden file`() throws {
    let lines = Self.rows.flatMap {
      assess(ConfigurationSources(bgpPeers: [$0.peer], secrets: Self.secrets)).problems
    }.map(\.error)
    try expectGolden(lines.map { "\($0)\n" }.joined(), "peer-errors.txt")
  }

  @Test(arguments: rows)
  func `An invalid peer is rejected with the field and a fix`(row: Row) {
    let assessment = assess(
      ConfigurationSources(bgpPeers: [row.peer, peer("b")], secrets: Self.secrets))
    #expect(assessment.reasons == [row.expectedReason])
    #expect(assessment.problems.first?.error.field == row.expectedField)
    #expect(
      assessment.problems.first?.error.message.contains(row.expectedMessage) == true,
      "\(assessment.problems)")
    #expect(assessment.configuration.peers.map(\.name) == ["b"])
    #expect(!assessment.mayBeMissingAddresses)
  }

  struct TimerCase: Sendable, CustomTestStringConvertible {
    var hold: String?
    var keepalive: String?
    var expected: ConfiguredPeer.Timers
    var testDescription: String { "\(hold ?? "-") \(keepalive ?? "-")" }
  }

  @Test(arguments: [
    TimerCase(expected: .init()),
    TimerCase(hold: "90s", expected: .init(hold: .seconds(90), keepalive: .seconds(30))),
    TimerCase(hold: "10s", expected: .init(hold: .seconds(10), keepalive: .seconds(3))),
    TimerCase(keepalive: "20s", expected: .init(hold: .seconds(60), keepalive: .seconds(20))),
    TimerCase(
      hold: "1m", keepalive: "1m", expected: .init(hold: .seconds(60), keepalive: .seconds(60))),
    TimerCase(hold: "0s", keepalive: "0s", expected: .init(hold: .zero, keepalive: .zero)),
    TimerCase(
      hold: "1m30s", keepalive: "0s", expected: .init(hold: .seconds(90), keepalive: .seconds(30))),
    TimerCase(hold: "900ms", expected: .init(hold: .zero, keepalive: .zero)),
    TimerCase(hold: "3.7s", expected: .init(hold: .seconds(3), keepalive: .seconds(1))),
  ])
  func `A missing hold or keepalive time is derived from the other`(timers: TimerCase) {
    let assessment = assess(
      ConfigurationSources(bgpPeers: [
        peer("a") {
          $0.holdTime = timers.hold
          $0.keepaliveTime = timers.keepalive
        }
      ]))
    #expect(assessment.configuration.peers.first?.timers == timers.expected)
  }

  @Test func `Every field is carried over to the configured peer`() throws {
    let assessment = assess(
      ConfigurationSources(
        bgpPeers: [
          peer("a") {
            $0.peerASN = nil
            $0.dynamicASN = "internal"
            $0.ebgpMultiHop = true
            $0.localASN = 7
            $0.peerAddress = nil
            $0.interface = "eth0"
            $0.sourceAddress = "fd00::1"
            $0.peerPort = 1179
            $0.connectTime = "5s"
            $0.routerID = "192.0.2.9"
            $0.nodeSelectors = [LabelSelector(matchLabels: ["rack": "1"])]
            $0.passwordSecret = SecretReference(name: "good", namespace: "ignored")
            $0.bfdProfile = "fast"
            $0.enableGracefulRestart = true
            $0.vrf = "red"
            $0.disableMP = true
            $0.dualStackAddressFamily = true
            $0.extensions = .init(ttlSecurityHops: 2, connectionMode: .activeAndPassive)
          }
        ],
        bfdProfiles: [
          profile("fast") {
            $0.receiveInterval = 50
            $0.echoMode = true
          }
        ], secrets: Self.secrets))
    #expect(assessment.problems == [])
    let peer = try #require(assessment.configuration.peers.first)
    #expect(peer.peerASN == .internal)
    #expect(peer.localASN == 7)
    #expect(peer.endpoint == .interface("eth0"))
    #expect(peer.sourceAddress == IPAddress("fd00::1"))
    #expect(peer.port == 1179)
    #expect(peer.timers == .init(connect: .seconds(5)))
    #expect(peer.routerID == IPv4Address("192.0.2.9"))
    #expect(peer.selectsNode(labels: ["rack": "1"]) && !peer.selectsNode(labels: [:]))
    #expect(peer.password == BGPPassword("hunter2"))
    #expect(peer.passwordSecret == "good")
    #expect(peer.bfdProfile?.receiveInterval == 50)
    #expect(peer.bfdProfile?.echoMode == true)
    #expect(peer.gracefulRestart == true && peer.ebgpMultiHop && peer.dualStackAddressFamily)
    #expect(peer.vrf == "red")
    #expect(peer.ttlSecurityHops == 2)
    #expect(peer.acceptsConnections)
    #expect(!"\(peer)".contains("hunter2"))
    #expect(!String(reflecting: peer).contains("hunter2"))
  }

  @Test(
    arguments: [(nil, .seconds(15)), (true, .seconds(120)), (false, nil)] as [(Bool?, Duration?)])
  func `Graceful restart has three states, and the native backend enables it by default`(
    isEnabled: Bool?, restartTime: Duration?
  ) throws {
    let sources = ConfigurationSources(bgpPeers: [
      peer("a") { $0.enableGracefulRestart = isEnabled }
    ])
    let peer = try #require(assess(sources).configuration.peers.first)
    #expect(peer.gracefulRestart == isEnabled)
    #expect(peer.restartTime == restartTime)
  }

  @Test(arguments: [0, 1, 4095, 4096] as [Int32])
  func `The restart time is a peer setting of 1 to 4095 seconds`(seconds: Int32) {
    let sources = ConfigurationSources(bgpPeers: [
      peer("a") {
        $0.extensions = .init()
        $0.extensions?.gracefulRestartTime = "\(seconds)s"
      }
    ])
    let restartTime = assess(sources).configuration.peers.first?.restartTime
    #expect(restartTime == (1...4095 ~= seconds ? .seconds(seconds) : nil))
  }

  /// The arguments are Base64 passwords with the whitespace that `kubectl create secret --from-file`, an editor or
  /// another system may add.
  @Test(
    arguments: ["aHVudGVyMg==", "aHVudGVyMgo=", "aHVudGVyMg0K", "IGh1bnRlcjIgCgo="],
    [ConfigurationSources.Backend.native, .frr])
  func `A trailing newline in a password is ignored with every backend`(
    value: String, backend: ConfigurationSources.Backend
  ) {
    let sources = ConfigurationSources(
      bgpPeers: [peer("a") { $0.passwordSecret = SecretReference(name: "s") }],
      secrets: ["s": secret("s", ["password": value])], backend: backend)
    #expect(assess(sources).configuration.peers.map(\.password) == [BGPPassword("hunter2")])
  }

  /// `Cg==` is a single line break in Base64.
  @Test(arguments: ["", "Cg=="])
  func `A peer whose Secret has an empty password is accepted with a warning`(value: String) throws
  {
    let assessment = assess(
      ConfigurationSources(
        bgpPeers: [peer("a") { $0.passwordSecret = SecretReference(name: "s") }],
        secrets: ["s": secret("s", ["password": value])]))
    #expect(assessment.problems == [])
    let peer = try #require(assessment.configuration.peers.first)
    #expect(peer.password == nil)
    #expect(peer.passwordSecret == nil)
    #expect(peer.emptyPasswordWarning?.reason == .emptyPassword)
  }

  private static let durations: [String?] = [
    nil, "", "0", "0s", "1ns", "999ms", "1s", "2.9s", "3s", "4s", "1m30s", "21845s", "65535s",
  ]

  @Test(arguments: durations, durations)
  func `Accepted timers send keepalives unless the hold timer is off`(
    hold: String?, keepalive: String?
  ) throws {
    let router = peer("a") {
      $0.holdTime = hold
      $0.keepaliveTime = keepalive
    }
    let accepted = assess(ConfigurationSources(bgpPeers: [router])).configuration.peers
    for timers in accepted.map(\.timers) where timers != .init() && timers.hold != .zero {
      #expect((.seconds(1)...(timers.hold ?? .seconds(1))).contains(try #require(timers.keepalive)))
    }
  }

  @Test(arguments: [ConfigurationSources.Backend.native, .frr, .frrK8s])
  func `A peer that the backend cannot run is rejected, and other peers are kept`(
    backend: ConfigurationSources.Backend
  ) {
    let longName = String(repeating: "a", count: 64)
    let frr: [ConfigurationSources.Backend] = [.frr, .frrK8s]
    let rows: [(String, [ConfigurationSources.Backend], (inout BGPPeer.Spec) -> Void)] = [
      ("spec.localASN", frr, { ($0.peerASN, $0.localASN) = ($0.myASN, 5) }),
      ("spec.localASN", frr, { $0.localASN = $0.peerASN }),
      ("spec.bfdProfile", frr, { $0.bfdProfile = longName }),
      ("spec.peerPort", [.frrK8s], { $0.peerPort = 16_385 }),
      ("spec.keepaliveTime", [], { ($0.holdTime, $0.keepaliveTime) = ("9s", "9s") }),
    ]
    for (field, rejectingBackends, change) in rows {
      let peers = [peer("a") { change(&$0) }, peer("b") { $0.peerAddress = "192.0.2.77" }]
      let assessment = assess(
        ConfigurationSources(
          bgpPeers: peers, bfdProfiles: [profile(longName) { _ in }], backend: backend))
      let isRejected = rejectingBackends.contains(backend)
      #expect(assessment.problems.map(\.error.field) == (isRejected ? [field] : []))
      #expect(assessment.configuration.peers.map(\.name) == (isRejected ? ["b"] : ["a", "b"]))
    }
  }

  @Test(arguments: [ConfigurationSources.Backend.native, .frr, .frrK8s])
  func `Only FRR rejects a space in a password`(backend: ConfigurationSources.Backend) {
    let peers = [
      peer("inline") { $0.password = "two words" },
      peer("secret") {
        $0.peerAddress = "192.0.2.2"
        $0.passwordSecret = SecretReference(name: "s")
      },
    ]
    let secrets = ["s": secret("s", ["password": "dHdvIHdvcmRz"])]
    let assessment = assess(
      ConfigurationSources(bgpPeers: peers, secrets: secrets, backend: backend))
    if backend == .native {
      #expect(assessment.configuration.peers.map(\.password?.text) == ["two words", "two words"])
    } else {
      #expect(assessment.problems.map(\.error.field) == ["spec.password", "spec.passwordSecret"])
    }
  }

  @Test func `A component that does not read Secrets does not report them as missing`() throws {
    let assessment = assess(
      ConfigurationSources(bgpPeers: [
        peer("a") { $0.passwordSecret = SecretReference(name: "gone") }
      ]))
    #expect(assessment.problems == [])
    #expect(assessment.configuration.peers.map(\.passwordSecret) == ["gone"])
    #expect(assessment.configuration.peers.map(\.password) == [nil])
    #expect(assessment.configuration.peers.first?.emptyPasswordWarning == nil)
  }

  @Test func `A peer keeps its last password when its Secret is deleted`() {
    var assembler = ConfigurationAssembler()
    var sources = ConfigurationSources(
      bgpPeers: [peer("a") { $0.passwordSecret = SecretReference(name: "good") }],
      secrets: Self.secrets)
    _ = assembler.assemble(sources)
    sources.secrets = [:]
    let assessment = assembler.assemble(sources)
    #expect(assessment.reasons == [.secretNotFound])
    #expect(assessment.problems.map(\.consequence) == [.lastValidVersion])
    #expect(assessment.configuration.peers.map(\.password) == [BGPPassword("hunter2")])
    sources.bgpPeers = []
    #expect(assembler.assemble(sources).configuration.peers == [])
  }

  @Test(arguments: [
    ("receiveInterval", UInt32(9)), ("transmitInterval", 60_001), ("detectMultiplier", 1),
    ("echoInterval", 5), ("minimumTtl", 255),
  ])
  func `An out-of-range BFD profile is excluded along with its peers`(field: String, value: UInt32)
  {
    let bad = profile("p") {
      switch field {
      case "receiveInterval": $0.receiveInterval = value
      case "transmitInterval": $0.transmitInterval = value
      case "detectMultiplier": $0.detectMultiplier = value
      case "echoInterval": $0.echoInterval = value
      default: $0.minimumTtl = value
      }
    }
    let assessment = assess(
      ConfigurationSources(
        bgpPeers: [peer("a") { $0.bfdProfile = "p" }, peer("b")], bfdProfiles: [bad]))
    #expect(assessment.reasons == [.invalidBFDProfile, .unknownBFDProfile])
    #expect(assessment.problems.first?.error.field == "spec.\(field)")
    #expect(assessment.configuration.peers.map(\.name) == ["b"])
  }
}
