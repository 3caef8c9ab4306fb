import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterConfiguration

struct BGPAdvertisementTests {
  struct Row: Sendable, CustomTestStringConvertible {
    var rule: String
    var expectedReason: FieldError.Reason
    var expectedField: String
    var expectedMessage: String
    var advertisement: BGPAdvertisement
    var testDescription: String { "\(rule) \(expectedField)" }

    init(
      _ rule: String, _ expectedReason: FieldError.Reason, _ expectedField: String,
      _ expectedMessage: String,
      _ change: (inout BGPAdvertisement.Spec) -> Void
    ) {
      self.rule = rule
      self.expectedReason = expectedReason
      self.expectedField = expectedField
      self.expectedMessage = expectedMessage
      advertisement = bgpAdvertisement("x", change)
    }
  }

  static let duplicateSelectors = [
    LabelSelector(matchLabels: ["a": "b"]), LabelSelector(matchLabels: ["a": "b"]),
  ]
  static let malformedSelectors = [
    LabelSelector(matchExpressions: [.init(key: "a", operator: "In")])
  ]

  static let rows: [Row] = [
    Row("duplicate pool", .duplicatePool, "spec.ipAddressPools[1]", "\"a\"") {
      $0.ipAddressPools = ["a", "a"]
    },
    Row(
      "duplicate community", .duplicateEntry, "spec.communities[1]",
      "duplicate definition of community"
    ) {
      $0.communities = ["1:2", "1:2"]
    },
    Row("duplicate peer", .duplicateEntry, "spec.peers[2]", "peer \"p\"") {
      $0.peers = ["p", "q", "p"]
    },
    Row("duplicate", .duplicateSelector, "spec.ipAddressPoolSelectors[1]", "duplicate") {
      $0.ipAddressPoolSelectors = duplicateSelectors
    },
    Row("duplicate", .duplicateSelector, "spec.nodeSelectors[1]", "duplicate") {
      $0.nodeSelectors = duplicateSelectors
    },
    Row("duplicate", .duplicateSelector, "spec.serviceSelectors[1]", "duplicate") {
      $0.serviceSelectors = duplicateSelectors
    },
    Row(
      "malformed", .invalidSelector, "spec.ipAddressPoolSelectors[0].matchExpressions[0].values",
      "In"
    ) { $0.ipAddressPoolSelectors = malformedSelectors },
    Row("malformed", .invalidSelector, "spec.nodeSelectors[0].matchExpressions[0].values", "In") {
      $0.nodeSelectors = malformedSelectors
    },
    Row(
      "malformed", .invalidSelector, "spec.serviceSelectors[0].matchExpressions[0].values", "In"
    ) {
      $0.serviceSelectors = malformedSelectors
    },
    Row(
      "IPv4 aggregate", .invalidAggregationLength, "spec.serviceSelectors",
      "serviceSelectors and aggregationLength are mutually exclusive"
    ) {
      $0.serviceSelectors = [LabelSelector()]
      $0.aggregationLength = 24
    },
    Row(
      "IPv6 aggregate", .invalidAggregationLength, "spec.serviceSelectors", "mutually exclusive"
    ) {
      $0.serviceSelectors = [LabelSelector()]
      $0.aggregationLengthV6 = 64
    },
    Row("too long", .invalidAggregationLength, "spec.aggregationLength", "33") {
      $0.aggregationLength = 33
    },
    Row("zero", .invalidAggregationLength, "spec.aggregationLength", "0") {
      $0.aggregationLength = 0
    },
    Row("too long", .invalidAggregationLength, "spec.aggregationLengthV6", "129") {
      $0.aggregationLengthV6 = 129
    },
    Row("unknown alias", .unknownCommunity, "spec.communities[0]", "\"vpn\"") {
      $0.communities = ["vpn"]
    },
    Row(
      "out of range", .invalidCommunity, "spec.communities[0]",
      "invalid community value: invalid section"
    ) { $0.communities = ["1:65536"] },
    Row("large value out of range", .invalidCommunity, "spec.communities[0]", "invalid section") {
      $0.communities = ["large:1:2:4294967296"]
    },
    Row(
      "wrong prefix", .invalidCommunity, "spec.communities[0]",
      "expected community to be of format large"
    ) { $0.communities = ["small:1:2:3"] },
    Row("three parts", .invalidCommunity, "spec.communities[0]", "invalid community format") {
      $0.communities = ["1:2:3"]
    },
    Row("prepend", .invalidASPathPrepend, "spec.asPathPrepend", "11") {
      $0.asPathPrepend = 11
    },
    Row("next hops", .invalidExtension, "spec.extensions.maxNextHops", "0") {
      $0.extensions = extensions { $0.maxNextHops = 0 }
    },
    Row(
      "next hops of an aggregate", .invalidAggregationLength, "spec.extensions.maxNextHops",
      "mutually exclusive"
    ) {
      $0.aggregationLength = 24
      $0.extensions = extensions { $0.maxNextHops = 2 }
    },
    Row(
      "weight of an aggregate", .invalidAggregationLength, "spec.extensions.linkBandwidth",
      "mutually exclusive"
    ) {
      $0.aggregationLengthV6 = 64
      $0.extensions = extensions { $0.linkBandwidth = "Endpoints" }
    },
    Row(
      "extended community", .invalidCommunity, "spec.extensions.extendedCommunities[1]",
      "\"64512:7\": invalid extended community"
    ) { $0.extensions = extensions { $0.extendedCommunities = ["rt:1:2", "64512:7"] } },
    Row(
      "extended community twice", .duplicateEntry, "spec.extensions.extendedCommunities[1]",
      "duplicate definition"
    ) { $0.extensions = extensions { $0.extendedCommunities = ["rt:1:2", "rt:1:2"] } },
  ]

  private static func extensions(
    _ change: (inout BGPAdvertisement.Extensions) -> Void
  ) -> BGPAdvertisement.Extensions {
    var extensions = BGPAdvertisement.Extensions()
    change(&extensions)
    return extensions
  }

  @Test func `Extension fields are parsed`() throws {
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", ["10.0.0.0/24"])],
        bgpAdvertisements: [
          bgpAdvertisement("x") {
            $0.asPathPrepend = 3
            $0.extensions = Self.extensions {
              $0.med = 0
              $0.linkBandwidth = "Endpoints"
              $0.maxNextHops = 2
              $0.extendedCommunities = ["soo:192.0.2.1:7", "rt:64512:7"]
            }
          }
        ]))
    #expect(assessment.isValid)
    let advertisement = try #require(assessment.configuration.pools.first?.bgpAdvertisements.first)
    #expect(advertisement.attributes.asPathPrepend == 3)
    #expect(advertisement.attributes.med == 0)
    #expect(advertisement.attributes.linkBandwidth == .endpoints)
    #expect(advertisement.maxNextHops == 2)
    #expect(
      advertisement.extendedCommunities.map(\.rawValue)
        == [0x0002_FC00_0000_0007, 0x0103_C000_0201_0007])
  }

  @Test func `Error messages match the golden file`() throws {
    let lines = Self.rows.flatMap { row in
      assess(
        ConfigurationSources(
          ipAddressPools: [pool("a", ["10.0.0.0/24"])], bgpAdvertisements: [row.advertisement])
      ).problems
    }.map(\.error)
    try expectGolden(lines.map { "\($0)\n" }.joined(), "advertisement-errors.txt")
  }

  @Test(arguments: rows)
  func `An invalid advertisement is rejected with the field and a fix`(row: Row) {
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", ["10.0.0.0/24"])],
        bgpAdvertisements: [row.advertisement, bgpAdvertisement("y")]))
    #expect(assessment.reasons == [row.expectedReason])
    #expect(assessment.problems.first?.error.field == row.expectedField)
    #expect(
      assessment.problems.first?.error.message.contains(row.expectedMessage) == true,
      "\(assessment.problems)")
    #expect(assessment.problems.first?.consequence == .excluded)
    #expect(assessment.configuration.pools.first?.bgpAdvertisements.count == 1)
  }

  @Test(arguments: [
    ("10.0.0.0/28", Int(26), false), ("10.0.0.0/28", 28, true), ("10.0.0.0/28", 32, true),
    ("10.0.0.0-10.0.1.8", 24, true), ("10.0.0.1-10.0.0.9", 24, false),
  ])
  func `An aggregate may not exceed the largest CIDR block of any pool range`(
    addresses: String, length: Int, isAccepted: Bool
  ) throws {
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", [addresses]), pool("b", ["10.1.0.0/16"])],
        bgpAdvertisements: [bgpAdvertisement("x") { $0.aggregationLength = length }]))
    let pools = assessment.configuration.pools
    #expect(pools.map(\.bgpAdvertisements.count) == [isAccepted ? 1 : 0, 1])
    #expect(assessment.isValid == isAccepted)
    guard !isAccepted else { return }
    let problem = try #require(assessment.problems.first)
    #expect(problem.consequence == .exceptPool("a"))
    #expect(problem.error.message.hasPrefix("invalid aggregation length \(length): prefix "))
    #expect(problem.description.hasSuffix("pool \"a\")"))
  }

  // MARK: Single-valued route attributes

  struct ConflictCase: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var addresses: [String] = ["10.0.0.0/16"]
    var nodes: [[String: String]]?
    var expectsConflict: Bool
    var change: @Sendable (inout BGPAdvertisement.Spec) -> Void
  }

  static let rack1Selectors = [LabelSelector(matchLabels: ["rack": "1"])]
  static let rack2Selectors = [LabelSelector(matchLabels: ["rack": "2"])]
  static let rackNodeLabels = [["rack": "1"], ["rack": "2"]]

  /// The advertisements to compare with an older advertisement that selects peer `p` and the nodes of rack 1.
  static let conflictCases: [ConflictCase] = [
    ConflictCase(testDescription: "the same value", expectsConflict: false) { $0.localPref = 100 },
    ConflictCase(testDescription: "another value", nodes: rackNodeLabels, expectsConflict: true) {
      $0.localPref = 200
    },
    ConflictCase(testDescription: "no value", nodes: rackNodeLabels, expectsConflict: true) {
      $0.localPref = nil
    },
    ConflictCase(testDescription: "another length", nodes: rackNodeLabels, expectsConflict: false) {
      $0.localPref = 200
      $0.aggregationLength = 24
    },
    ConflictCase(
      testDescription: "another length of the other family", nodes: rackNodeLabels,
      expectsConflict: true
    ) {
      $0.localPref = 200
      $0.aggregationLengthV6 = 64
    },
    ConflictCase(
      testDescription: "another length of one of two families",
      addresses: ["10.0.0.0/16", "fd00::/48"], nodes: rackNodeLabels, expectsConflict: true
    ) {
      $0.localPref = 200
      $0.aggregationLength = 24
    },
    ConflictCase(
      testDescription: "another length of both families", addresses: ["10.0.0.0/16", "fd00::/48"],
      nodes: rackNodeLabels, expectsConflict: false
    ) {
      $0.localPref = 200
      $0.aggregationLength = 24
      $0.aggregationLengthV6 = 64
    },
    ConflictCase(testDescription: "other peers", nodes: rackNodeLabels, expectsConflict: false) {
      $0.localPref = 200
      $0.peers = ["q"]
    },
    ConflictCase(testDescription: "all peers", nodes: rackNodeLabels, expectsConflict: true) {
      $0.localPref = 200
      $0.peers = nil
    },
    ConflictCase(testDescription: "other nodes", nodes: rackNodeLabels, expectsConflict: false) {
      $0.localPref = 200
      $0.nodeSelectors = rack2Selectors
    },
    ConflictCase(
      testDescription: "overlapping selectors", nodes: [["rack": "1", "row": "1"]],
      expectsConflict: true
    ) {
      $0.localPref = 200
      $0.nodeSelectors = [LabelSelector(matchLabels: ["row": "1"])]
    },
    ConflictCase(testDescription: "unknown nodes", nodes: nil, expectsConflict: false) {
      $0.localPref = 200
      $0.nodeSelectors = rack2Selectors
    },
    ConflictCase(
      testDescription: "for some services", nodes: rackNodeLabels, expectsConflict: false
    ) {
      $0.localPref = 200
      $0.serviceSelectors = [LabelSelector(matchLabels: ["a": "b"])]
    },
  ]

  @Test(arguments: conflictCases)
  func `The newer of two advertisements that differ only in LOCAL_PREF is excluded`(
    pair: ConflictCase
  ) {
    let first = bgpAdvertisement("z", created: 1) {
      $0.localPref = 100
      $0.peers = ["p"]
      $0.nodeSelectors = Self.rack1Selectors
    }
    let second = bgpAdvertisement("a", created: 2) {
      $0.peers = ["p"]
      $0.nodeSelectors = Self.rack1Selectors
      pair.change(&$0)
    }
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", pair.addresses)], bgpAdvertisements: [second, first],
        nodes: pair.nodes))
    #expect(assessment.reasons == (pair.expectsConflict ? [.conflictingLocalPref] : []))
    let sources = assessment.configuration.pools.first?.bgpAdvertisements.map(
      \.source.reference.name)
    #expect(sources == (pair.expectsConflict ? ["z"] : ["z", "a"]))
  }

  private static let singleValuedFields = [
    "extensions.med", "asPathPrepend", "extensions.linkBandwidth",
  ]

  private static func set(_ field: String, in spec: inout BGPAdvertisement.Spec) {
    switch field {
    case "asPathPrepend": spec.asPathPrepend = 5
    case "extensions.med": spec.extensions = extensions { $0.med = 5 }
    case "extensions.linkBandwidth": spec.extensions = extensions { $0.linkBandwidth = "Endpoints" }
    default: spec.extensions = extensions { $0.extendedCommunities = ["rt:64512:7"] }
    }
  }

  @Test(
    arguments: singleValuedFields + ["extensions.extendedCommunities"],
    [ConfigurationSources.Backend.native, .frr, .frrK8s])
  func `An attribute that the backend cannot send causes a warning`(
    field: String, backend: ConfigurationSources.Backend
  ) {
    let sources = ConfigurationSources(
      bgpAdvertisements: [bgpAdvertisement("x") { Self.set(field, in: &$0) }], backend: backend)
    let warnings = assess(sources).warnings.filter { $0.reason == .unsupportedByBackend }
    #expect(
      warnings.map { $0.message.prefix { $0 != " " } }
        == (backend == .frrK8s && field != "asPathPrepend" ? ["spec.\(field)"] : []))
  }

  @Test(arguments: singleValuedFields)
  func `Advertisements that differ in another single-valued attribute also conflict`(
    field: String
  ) throws {
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", ["10.0.0.0/16"])],
        bgpAdvertisements: [
          bgpAdvertisement("old", created: 1),
          bgpAdvertisement("young", created: 2) { Self.set(field, in: &$0) },
          bgpAdvertisement("some services", created: 3) {
            Self.set(field, in: &$0)
            $0.serviceSelectors = [LabelSelector(matchLabels: ["a": "b"])]
          },
        ]))
    #expect(assessment.reasons == [.conflictingAttribute])
    let error = try #require(assessment.problems.first?.error)
    #expect(error.field == "spec.\(field)")
    #expect(
      error.message.contains("BGPAdvertisement metallb-system/old")
        && error.message.contains("pool \"a\""))
  }

  // MARK: Community names

  @Test func `Names take precedence over literals, and communities are sorted`() {
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", ["10.0.0.0/24"])],
        bgpAdvertisements: [
          bgpAdvertisement("x") { $0.communities = ["large:1:2:3", "vpn", "9:9", "odd:1"] }
        ], communities: [community("c", ["vpn": "1:1", "odd:1": "1:2"])]))
    #expect(assessment.isValid)
    #expect(
      assessment.configuration.pools.first?.bgpAdvertisements.first?.communities
        == [.standard(1, 1), .standard(1, 2), .standard(9, 9), .large(1, 2, 3)])
  }

  @Test func `The oldest Community owns a duplicated community name`() {
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", ["10.0.0.0/24"])],
        bgpAdvertisements: [bgpAdvertisement("x") { $0.communities = ["vpn", "own"] }],
        communities: [
          community("young", created: 2, ["vpn": "2:2"]),
          community("old", created: 1, ["vpn": "1:1", "own": "7:7"]),
        ]))
    #expect(assessment.reasons == [.duplicateCommunity])
    #expect(assessment.problems.first?.object.reference.name == "young")
    #expect(
      assessment.problems.first?.error.message.contains("duplicate definition of community") == true
    )
    #expect(
      assessment.configuration.pools.first?.bgpAdvertisements.first?.communities
        == [.standard(1, 1), .standard(7, 7)])
  }

  typealias Aliases = KeyValuePairs<String, String>

  @Test(arguments: [
    (["a": "1"] as Aliases, FieldError.Reason.invalidCommunity, "format"),
    (["a": "1:x"] as Aliases, .invalidCommunity, "invalid section"),
    (["a": "1:+1"] as Aliases, .invalidCommunity, "invalid section"),
    (["a": "x:1:2:3"] as Aliases, .invalidCommunity, "expected community to be of format large"),
    (
      ["a": "1:1", "a": "1:2"] as Aliases, .duplicateCommunity,
      "duplicate definition of community \"a\""
    ),
  ])
  func `An invalid Community is excluded`(
    aliases: Aliases, reason: FieldError.Reason, expectedMessage: String
  ) {
    let assessment = assess(ConfigurationSources(communities: [community("c", aliases)]))
    #expect(assessment.reasons == [reason])
    #expect(assessment.problems.first?.error.message.contains(expectedMessage) == true)
  }

  // MARK: Echo

  @Test func `FRR does not support BFD echo with IPv6 addresses`() {
    var sources = ConfigurationSources(
      ipAddressPools: [pool("a", ["10.0.0.0/24"]), pool("b", ["fd00::/64"])],
      bgpAdvertisements: [bgpAdvertisement("x")],
      bgpPeers: [peer("p") { $0.bfdProfile = "echo" }],
      bfdProfiles: [profile("echo") { $0.echoMode = true }], backend: .frr)
    var assessment = assess(sources)
    #expect(assessment.reasons == [.echoWithIPv6])
    #expect(assessment.configuration.pools.map(\.bgpAdvertisements.count) == [1, 0])
    sources.backend = .native
    #expect(assess(sources).isValid)
    sources.backend = .frr
    sources.bgpAdvertisements = [bgpAdvertisement("x") { $0.peers = ["q"] }]
    assessment = assess(sources)
    #expect(assessment.isValid)
  }

  // MARK: Likely mistakes

  @Test func `Unknown pool and peer names cause warnings`() {
    let assessment = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", ["10.0.0.0/24"])],
        bgpAdvertisements: [
          bgpAdvertisement("x") {
            $0.ipAddressPools = ["a", "b"]
            $0.peers = ["p", "q"]
          }
        ], bgpPeers: [peer("p")]))
    #expect(assessment.isValid)
    #expect(assessment.warnings.map(\.reason) == [.unknownPool, .unknownPeer])
    #expect(assessment.warnings.last?.message.contains("\"q\"") == true)
  }

  @Test func `An advertisement without peers causes a warning, unless the peers are unknown`() {
    var sources = ConfigurationSources(
      ipAddressPools: [pool("a", ["10.0.0.0/24"])], bgpAdvertisements: [bgpAdvertisement("x")],
      bgpPeers: [])
    #expect(assess(sources).warnings.map(\.reason) == [.noPeer])
    sources.bgpPeers = nil
    #expect(assess(sources).warnings == [])
    sources.bgpAdvertisements = []
    #expect(assess(sources).warnings.map(\.reason) == [.poolNotAdvertised])
  }

  @Test func `An address family that no session carries causes a warning`() {
    var sources = ConfigurationSources(
      ipAddressPools: [pool("a", ["10.0.0.0/24", "2001:db8::/120"])],
      bgpAdvertisements: [bgpAdvertisement("x") { $0.peers = ["p"] }], bgpPeers: [peer("p")])
    let warnings = assess(sources).warnings
    #expect(warnings.map(\.reason) == [.familyNotCarried])
    #expect(warnings.first?.message.contains("IPv6") == true)
    // A dual-stack peer resolves the warning, but only if an advertisement selects it.
    sources.bgpPeers?.append(
      peer("q") {
        $0.peerAddress = "192.0.2.2"
        $0.dualStackAddressFamily = true
      })
    #expect(assess(sources).warnings.map(\.reason) == [.familyNotCarried])
    sources.bgpAdvertisements[0].spec?.peers = nil
    #expect(assess(sources).warnings == [])
  }

  @Test func `An interface that is missing on a selected node causes a warning`() throws {
    let configuration = assess(
      ConfigurationSources(
        ipAddressPools: [pool("a", ["10.0.0.0/24"]), pool("b", ["10.0.1.0/24"])],
        l2Advertisements: [
          advertisement("x") {
            $0.interfaces = ["eth0", "eht1"]
            $0.nodeSelectors = Self.rack1Selectors
          }
        ])
    ).configuration
    let warnings = configuration.interfaceWarnings(
      node: "n", labels: ["rack": "1"], interfaces: ["eth0", "eth1"])
    #expect(warnings.map(\.reason) == [.unknownInterface])
    #expect(warnings.first?.message.contains("\"eht1\"") == true)
    #expect(
      configuration.interfaceWarnings(
        node: "n", labels: ["rack": "1"], interfaces: ["ens3"]
      ).map(\.reason) == [.noInterface])
    #expect(
      configuration.interfaceWarnings(node: "m", labels: [:], interfaces: []).isEmpty)
    let ports = configuration.interfaceWarnings(
      node: "n", labels: ["rack": "1"], interfaces: ["eth0", "eth1"],
      unusable: ["eth0": "eth0 is a port of br0", "eth1": "eth1 is down"])
    #expect(ports.map(\.reason) == [.noInterface])
    try expectGolden(ports.map { "\($0)\n" }.joined(), "interface-warning.txt")
  }
}
