import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import LegacyConfiguration

struct LegacyDocumentParsingTests {
  @Test func `Reads the oldest format, with cidr and advertisements but no protocol`() throws {
    let document = try LegacyDocument(
      parsing: """
        peers:
        - peer-address: 10.0.0.1
          peer-asn: 100
          my-asn: 42
        address-pools:
        - name: default
          cidr:
          - 192.168.10.0/24
          advertisements:
          - aggregation-length: 32
        """)
    #expect(
      document
        == LegacyDocument(
          peers: [LegacyPeer(myASN: 42, peerASN: 100, peerAddress: "10.0.0.1")],
          pools: [
            LegacyPool(
              name: "default", protocol: .bgp, addresses: ["192.168.10.0/24"],
              advertisements: .listed([LegacyAdvertisement(aggregationLength: 32)]))
          ]))
  }

  /// One cloud provider's integration writes every key of a peer, including unset keys.
  @Test func `An empty string is treated as an unset key`() throws {
    let document = try LegacyDocument(
      parsing: """
        peers:
        - {my-asn: 65000, peer-asn: 65530, peer-address: 192.0.2.1, hold-time: "", keepalive-time: "",
           peer-port: "", source-address: '', router-id: "", password: "", bfd-profile: "",
           ebgp-multihop: "", node-selectors: [{match-labels: {rack: ""}}]}
        address-pools:
        - {name: gold, protocol: bgp, addresses: [192.0.2.0/28], auto-assign: "", bgp-advertisements: ""}
        bfd-profiles: ""
        """)
    var peer = LegacyPeer(myASN: 65000, peerASN: 65530, peerAddress: "192.0.2.1")
    peer.nodeSelectors = [LabelSelector(matchLabels: ["rack": ""])]
    #expect(document.peers == [peer])
    #expect(
      document.pools == [LegacyPool(name: "gold", protocol: .bgp, addresses: ["192.0.2.0/28"])])
    let missing = LegacyDocument.read(
      "peers: [{my-asn: 65000, peer-asn: 65530, peer-address: \"\"}]")
    #expect(missing.problems.map(\.reason) == [.missingKey])
  }

  @Test(arguments: [
    ("address-pools: []", true), ("{peers: [], x: 1}", true), ("communities: {}", true),
    ("bfd-profiles:", true), ("", false), ("text", false), ("address-pools", false),
    ("apiVersion: v1", false), ("address-pools: [", false), ("- peers", false),
  ])
  func `A document is recognized by its keys`(text: String, isDocument: Bool) {
    #expect(LegacyDocument.isDocument(text) == isDocument)
  }

  @Test func `Reads comments, community names, and a pool that follows a bare dash`() throws {
    let document = try LegacyDocument(
      parsing: """
        # Rest of config omitted for brevity
        communities:
          # routed to the developer offices
          vpn-only: 1234:1
        address-pools:
        - # four public addresses
          name: production
          cidr:
          - 42.176.25.64/30
          advertisements:
          - aggregation-length: 32

        - name: sandbox
          cidr:
          - 192.168.144.0/20
          advertisements:
          - communities:
            - vpn-only
        """)
    #expect(document.communities == [LegacyCommunity(name: "vpn-only", value: "1234:1")])
    #expect(document.pools.map(\.name) == ["production", "sandbox"])
    #expect(
      document.pools.last?.advertisements
        == .listed([LegacyAdvertisement(communities: ["vpn-only"])]))
  }

  struct Row: Sendable, CustomTestStringConvertible {
    var name: String
    var yaml: String
    var expectedPool: LegacyPool
    var testDescription: String { name }
  }

  static let formatVersions: [Row] = [
    Row(
      name: "0.1: no advertisements announce nothing", yaml: "{name: a, cidr: [10.0.0.0/24]}",
      expectedPool: LegacyPool(
        name: "a", protocol: .bgp, addresses: ["10.0.0.0/24"], advertisements: .none)
    ),
    Row(
      name: "0.3: bgp with one default advertisement",
      yaml: "{name: a, protocol: bgp, cidr: [10.0.0.0/24], auto-assign: no}",
      expectedPool: LegacyPool(
        name: "a", protocol: .bgp, addresses: ["10.0.0.0/24"], autoAssign: false)),
    Row(
      name: "0.3: arp keeps the ends of the /24 around the first block",
      yaml: "{name: a, protocol: arp, cidr: [10.0.0.240/28, 10.0.0.0/30]}",
      expectedPool: LegacyPool(
        name: "a", protocol: .layer2, addresses: ["10.0.0.240/28", "10.0.0.0/30"],
        reservedAddresses: ["10.0.0.0", "10.0.0.255"].compactMap { IPAddress($0) })),
    Row(
      name: "0.4: arp with its network",
      yaml: "{name: a, protocol: arp, cidr: [10.0.0.0/24, 10.0.1.0/24], arp-network: 10.0.0.0/23}",
      expectedPool: LegacyPool(
        name: "a", protocol: .layer2, addresses: ["10.0.0.0/24", "10.0.1.0/24"],
        reservedAddresses: ["10.0.0.0", "10.0.1.255"].compactMap { IPAddress($0) })),
    Row(
      name: "0.4: ndp", yaml: "{name: a, protocol: ndp, cidr: ['fd00::/120']}",
      expectedPool: LegacyPool(name: "a", protocol: .layer2, addresses: ["fd00::/120"])),
    Row(
      name: "0.5: arp-network is ignored with addresses",
      yaml: "{name: a, protocol: arp, addresses: [10.0.0.0/24], arp-network: 10.0.0.0/24}",
      expectedPool: LegacyPool(name: "a", protocol: .layer2, addresses: ["10.0.0.0/24"])),
    Row(
      name: "0.9: layer2 with a range and both switches",
      yaml:
        "{name: a, protocol: layer2, addresses: [10.0.0.1 - 10.0.0.9], auto-assign: true, avoid-buggy-ips: true}",
      expectedPool: LegacyPool(
        name: "a", protocol: .layer2, addresses: ["10.0.0.1 - 10.0.0.9"], avoidBuggyIPs: true)),
    Row(
      name: "0.12: every advertisement key, nulls and an empty list",
      yaml: """
        {name: a, protocol: bgp, addresses: [10.0.0.0/24], bgp-advertisements: [
          {aggregation-length: 24, aggregation-length-v6: null, localpref: 7, communities: []}]}
        """,
      expectedPool: LegacyPool(
        name: "a", protocol: .bgp, addresses: ["10.0.0.0/24"],
        advertisements: .listed([LegacyAdvertisement(aggregationLength: 24, localPref: 7)]))),
  ]

  @Test(arguments: formatVersions)
  func `Pools in every version of the format are read into the same model`(row: Row) throws {
    #expect(try LegacyDocument(parsing: "address-pools: [\(row.yaml)]").pools == [row.expectedPool])
  }

  @Test func `Reads every key of a peer and of a BFD profile`() throws {
    let document = try LegacyDocument(
      parsing: """
        peers:
        - my-asn: 64512
          peer-asn: 4200000000
          peer-address: 10.9.0.1
          source-address: 10.9.0.2
          peer-port: 1179
          hold-time: 1m30s
          keepalive-time: 30s
          router-id: 10.9.0.2
          node-selectors:
          - match-labels: {rack: a}
            match-expressions:
            - {key: kubernetes.io/hostname, operator: In, values: [n1]}
          - {}
          password: "123"
          bfd-profile: fast
          ebgp-multihop: true
        bfd-profiles:
        - {name: fast, receive-interval: 150, transmit-interval: 151, detect-multiplier: 4, echo-interval: 50,
           echo-mode: true, passive-mode: false, minimum-ttl: 254}
        """)
    let peer = try #require(document.peers.first)
    #expect(peer.peerASN == 4_200_000_000)
    #expect(peer.holdTime == .seconds(90))
    #expect(peer.password == "123")
    #expect(peer.nodeSelectors.count == 2)
    #expect(peer.nodeSelectors.last?.isEmpty == true)
    #expect(document.bfdProfiles.first?.spec.echoMode == true)
    #expect(try LegacyDocument(parsing: document.yamlText()) == document)
  }

  struct ErrorCase: Sendable, CustomTestStringConvertible {
    var yaml: String
    var expected: LegacyProblem
    var testDescription: String { yaml }

    init(
      _ yaml: String, _ reason: LegacyProblem.Reason, _ entry: LegacyProblem.Entry = .document,
      _ path: String = "", line: Int?
    ) {
      self.yaml = yaml
      expected = LegacyProblem(reason, entry: entry, path: path, line: line, message: "")
    }
  }

  static let errorCases: [ErrorCase] = [
    ErrorCase(
      "address-pools:\n- name: a\n  protocol: layer2\n  addresses: [10.0.0.0/24]\n  autoAssign: false",
      .unknownKey, .pool("a"), "address-pools[0].autoAssign", line: 5),
    ErrorCase(
      "pools: []", .unknownKey, .document, "pools", line: 1),
    ErrorCase(
      "peers:\n- {my-asn: 1, peer-asn: 2, peer-address: 10.0.0.1, bfdProfile: x}", .unknownKey,
      .peer(0), "peers[0].bfdProfile", line: 2),
    ErrorCase(
      "address-pools:\n- {name: a, addresses: [10.0.0.0/24]}", .missingKey, .pool("a"),
      "address-pools[0].protocol", line: 2),
    ErrorCase(
      "bgp-communities: {}\naddress-pools:\n- {name: a, cidr: [10.0.0.0/24]}", .missingKey,
      .pool("a"), "address-pools[0].protocol", line: 3),
    ErrorCase(
      "address-pools:\n- {name: a, protocol: l2, addresses: [10.0.0.0/24]}", .invalidValue,
      .pool("a"), "address-pools[0].protocol", line: 2),
    ErrorCase(
      "address-pools:\n- {protocol: layer2, addresses: [10.0.0.0/24]}", .missingKey, .document,
      "address-pools[0].name", line: 2),
    ErrorCase(
      "address-pools:\n- {name: a, protocol: layer2}", .missingKey, .pool("a"),
      "address-pools[0].addresses", line: 2),
    ErrorCase(
      "address-pools:\n- {name: a, protocol: layer2, addresses: 10.0.0.0/24}", .wrongType,
      .pool("a"), "address-pools[0].addresses", line: 2),
    ErrorCase(
      "address-pools:\n- {name: a, protocol: layer2, addresses: [10.0.0.0/24], cidr: [10.1.0.0/24]}",
      .conflictingKeys, .pool("a"), "address-pools[0].cidr", line: 2),
    ErrorCase(
      "address-pools:\n- {name: a, protocol: layer2, addresses: [10.0.0.0/24], bgp-advertisements: [{}]}",
      .conflictingKeys, .pool("a"), "address-pools[0].bgp-advertisements", line: 2),
    ErrorCase(
      "address-pools:\n- {name: a, protocol: arp, cidr: [10.0.0.0/24, 10.0.1.0/24]}",
      .invalidValue, .pool("a"), "address-pools[0].cidr", line: 2),
    ErrorCase(
      "address-pools:\n- {name: a, protocol: layer2, addresses: [10.0.0.0/24], auto-assign: maybe}",
      .wrongType, .pool("a"), "address-pools[0].auto-assign", line: 2),
    ErrorCase(
      "peers:\n- {my-asn: 1, peer-address: 10.0.0.1}", .missingKey, .peer(0), "peers[0].peer-asn",
      line: 2),
    ErrorCase(
      "peers:\n- {my-asn: -1, peer-asn: 2, peer-address: 10.0.0.1}", .wrongType, .peer(0),
      "peers[0].my-asn", line: 2),
    ErrorCase(
      "peers:\n- {my-asn: 1, peer-asn: 2, peer-address: 10.0.0.1, hold-time: 90}", .wrongType,
      .peer(0), "peers[0].hold-time", line: 2),
    ErrorCase("- a", .wrongType, line: 1),
    ErrorCase("a: {", .invalidYAML, line: 2),
    ErrorCase(
      "peers: []\npeers: []", .invalidYAML, line: 1),
    ErrorCase(
      "communities: {a: '1:1'}\nbgp-communities: {b: '1:2'}", .conflictingKeys, .document,
      "communities", line: 1),
  ]

  @Test func `Error messages match the golden file`() throws {
    let lines = Self.errorCases.flatMap { LegacyDocument.read($0.yaml).problems }
    try expectGolden(lines.map { "\($0)\n" }.joined(), "document-errors.txt")
  }

  @Test(arguments: errorCases)
  func `An error is reported with its location and a fix`(errorCase: ErrorCase) throws {
    var problem = try #require(throws: LegacyProblem.self) {
      try LegacyDocument(parsing: errorCase.yaml)
    }
    #expect(LegacyDocument.read(errorCase.yaml).problems == [problem])
    problem.message = ""
    #expect(problem == errorCase.expected)
  }

  @Test(.timeLimit(.minutes(3))) func `A YAML alias bomb is rejected`() {
    var text = "a0: &a0 x\n"
    for level in 1...12 {
      let aliases = Array(repeating: "*a\(level - 1)", count: 10).joined(separator: ", ")
      text += "a\(level): &a\(level) [\(aliases)]\n"
    }
    #expect(LegacyDocument.read(text).problems.map(\.reason) == [.invalidYAML])
  }

  @Test(arguments: [
    "peers: [{my-asn: 64512, peer-asn: 1, peer-address: 10.0.0.1}]\n---\n",
    "\u{feff}peers:\r\n- {my-asn: 64512, peer-asn: 1, peer-address: 10.0.0.1}\r\nbfd-profiles:",
    "peers: [{<<: {my-asn: 64512, peer-asn: 2}, peer-asn: 1, peer-address: 10.0.0.1}]",
    "peers: [{my-asn: 64_512, peer-asn: 0x1, peer-address: 10.0.0.1}]",
    "peers: [{my-asn: 064512, peer-asn: 1.0, peer-address: 10.0.0.1}]",
  ])
  func `The spelling of a document does not change its entries`(text: String) {
    let plain = "peers: [{my-asn: 64512, peer-asn: 1, peer-address: 10.0.0.1}]"
    #expect(LegacyDocument.read(text) == LegacyDocument.read(plain))
    #expect(LegacyDocument.read(text).document.peers.map(\.myASN) == [64512])
  }

  @Test func `A second document is reported, and the first stays in effect`() {
    let reading = LegacyDocument.read(
      "address-pools: [{name: a, protocol: layer2, addresses: [10.0.0.0/24]}]\n---\npeers: []")
    #expect(reading.document.pools.map(\.name) == ["a"])
    #expect(reading.problems.map(\.line) == [3])
  }

  @Test func `An invalid entry does not affect other entries`() {
    let reading = LegacyDocument.read(
      """
      address-pools:
      - {name: a, protocol: layer2, addresses: [10.0.0.0/24]}
      - {name: b, protocol: layer2, adresses: [10.0.1.0/24]}
      - {name: c, protocol: layer2, addresses: [10.0.2.0/24]}
      """)
    #expect(reading.document.pools.map(\.name) == ["a", "c"])
    #expect(reading.problems.map(\.entry) == [.pool("b")])
    #expect(reading.problems.map(\.line) == [3])
  }

  @Test(arguments: ["", "{}", "# nothing\n", "---\n", "null", "address-pools:\npeers: ~"])
  func `An empty document is valid and configures nothing`(text: String) {
    #expect(LegacyDocument.read(text) == LegacyParseResult(document: LegacyDocument()))
  }

  @Test func `Error messages and descriptions never contain a password`() {
    let text = """
      peers:
      - {my-asn: 1, peer-asn: 2, peer-address: 10.0.0.1, password: [hunter2]}
      - {my-asn: x, peer-asn: 2, peer-address: 10.0.0.1, password: hunter2}
      - {my-asn: 1, peer-asn: 2, peer-address: 10.0.0.1, password: hunter2}
      """
    let reading = LegacyDocument.read(text)
    #expect(reading.problems.count == 2)
    #expect(reading.document.peers.first?.password == "hunter2")
    #expect(!"\(reading)".contains("hunter2"))
  }
}

struct LegacyPoolConversionTests {
  @Test func `A layer2 pool converts to an IPAddressPool and an L2Advertisement`() throws {
    let pool = LegacyPool(
      name: "a", protocol: .layer2, addresses: ["10.0.0.0/24"], autoAssign: false,
      avoidBuggyIPs: true)
    let kind = pool.ipAddressPool(namespace: "metallb-system")
    #expect(kind.namespacedName == NamespacedName(namespace: "metallb-system", name: "a"))
    #expect(
      kind.spec
        == IPAddressPool.Spec(addresses: ["10.0.0.0/24"], autoAssign: false, avoidBuggyIPs: true))
    let conversion = try LegacyConversion(LegacyDocument(pools: [pool]))
    #expect(conversion.l2Advertisements.map(\.spec?.ipAddressPools) == [["a"]])
  }

  @Test func `A BGP pool has no layer 2 advertisement`() throws {
    let pool = LegacyPool(name: "a", protocol: .bgp, addresses: ["10.0.0.0/24"])
    #expect(try LegacyConversion(LegacyDocument(pools: [pool])).l2Advertisements.isEmpty)
  }

  @Test func `Reserved addresses are removed from the ranges that contain them`() throws {
    let pool = LegacyPool(
      name: "a", protocol: .layer2,
      addresses: ["10.0.0.0/24", "10.0.1.255/32", "10.0.1.0/25", "fd00::/120", "nonsense"],
      reservedAddresses: [
        try #require(IPAddress("10.0.0.0")), try #require(IPAddress("10.0.1.255")),
      ])
    #expect(
      pool.usableAddresses == ["10.0.0.1-10.0.0.255", "10.0.1.0/25", "fd00::/120", "nonsense"])
  }
}
