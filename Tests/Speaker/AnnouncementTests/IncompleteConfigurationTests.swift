import ClusterConfiguration
import KubernetesAPI
import KubernetesYAML
import Layer2
import Membership
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

/// Tests a speaker that starts with invalid or unreadable sources. One Service has an address from the pool `gold`.
@Suite struct IncompleteConfigurationTests {
  struct Row: CustomTestStringConvertible, Sendable {
    var testDescription: String
    var missing: SpeakerStateMachine.MissingConfiguration
    var change: @Sendable (inout ConfigurationSources) throws -> Void

    init(
      _ description: String, _ missing: SpeakerStateMachine.MissingConfiguration,
      _ change: @escaping @Sendable (inout ConfigurationSources) throws -> Void
    ) {
      (testDescription, self.missing, self.change) = (description, missing, change)
    }
  }

  private static func object<R: KubernetesResource>(_ name: String, _ spec: String) throws -> R {
    let text = "{metadata: {name: \(name), namespace: metallb-system}, spec: {\(spec)}}"
    return try JSONValue(yaml: text).decode(R.self)
  }

  private static func configMap(_ text: String) -> ConfigMap {
    ConfigMap(
      metadata: ObjectMeta(name: "config", namespace: "metallb-system"), data: ["config": text])
  }

  private static let session = "myASN: 64500, peerASN: 64501"
  private static let entry = "name: gold, addresses: [10.0.0.0/24]"
  private static let otherServices = "serviceSelectors: [{matchLabels: {other: service}}]"
  private static let invalidField = "preferredNodeSelectors: [{weight: 0, preference: {}}]"

  private static func validSources() throws -> ConfigurationSources {
    let peer = "\(session), peerAddress: 192.0.2.1, bfdProfile: fast, passwordSecret: {name: md5}"
    let secret = Secret(
      metadata: ObjectMeta(name: "md5"), type: "kubernetes.io/basic-auth",
      data: ["password": "c2VjcmV0"])
    return try ConfigurationSources(
      ipAddressPools: [
        object("gold", "addresses: [10.0.0.0/24]"), object("silver", "addresses: [10.0.1.0/24]"),
      ], l2Advertisements: [object("local", "")],
      bgpAdvertisements: [object("routed", "communities: [edge], peers: [router, peer1]")],
      bgpPeers: [object("router", peer)], bfdProfiles: [object("fast", "")],
      communities: [object("names", "communities: [{name: edge, value: '64500:1'}]")],
      secrets: ["md5": secret])
  }

  static let rows: [Row] = [
    Row("nothing", []) { _ in },
    Row("pool", [.layer2, .bgp]) { $0.ipAddressPools[0].spec.addresses = ["10.0.0.0/33"] },
    Row("unused pool", []) { $0.ipAddressPools[1].spec.addresses = ["10.0.1.0/33"] },
    Row("ConfigMap", [.layer2, .bgp]) {
      $0.ipAddressPools = []
      $0.legacy = configMap("adress-pools: [{\(entry), protocol: layer2}]")
    },
    Row("pool entry", [.layer2, .bgp]) {
      $0.ipAddressPools = []
      $0.legacy = configMap("address-pools: [{\(entry), protocl: layer2}]")
    },
    Row("entry that announces an IPAddressPool", [.layer2, .bgp]) {
      ($0.l2Advertisements, $0.bgpAdvertisements) = ([], [])
      $0.legacy = configMap("address-pools: [{\(entry), protocl: layer2}]")
    },
    Row("community of an entry", .bgp) {
      $0.ipAddressPools = []
      $0.legacy = configMap(
        "address-pools: [{\(entry), protocol: bgp, bgp-advertisements: [{communities: [gone]}]}]")
    },
    Row("peer entry", .bgp) { $0.legacy = configMap("peers: [{peer-adress: 192.0.2.2}]") },
    Row("ConfigMap with peers", .bgp) {
      $0.legacy = configMap("peer: [{peer-address: 192.0.2.2}]")
    },
    Row("unrelated ConfigMap", []) { $0.legacy = configMap("theme: dark") },
    Row("L2Advertisement", .layer2) { $0.l2Advertisements = [try object("local", invalidField)] },
    Row("L2Advertisement of another pool", []) {
      $0.l2Advertisements.append(try object("b", "\(invalidField), ipAddressPools: [silver]"))
    },
    Row("L2Advertisement of other Services", []) {
      $0.l2Advertisements.append(try object("b", "\(invalidField), \(otherServices)"))
    },
    Row("BGPAdvertisement", .bgp) { $0.bgpAdvertisements[0].spec?.aggregationLength = 40 },
    Row("BGPAdvertisement of other nodes", []) {
      $0.bgpAdvertisements.append(
        try object("b", "communities: [gone], nodeSelectors: [{matchLabels: {other: node}}]"))
    },
    Row("deleted Community", .bgp) { $0.communities = [] },
    Row("invalid Community", .bgp) { $0.communities[0].spec?.communities?[0].value = "wrong" },
    Row("unused Community", []) {
      $0.communities.append(try object("b", "communities: [{name: core, value: wrong}]"))
    },
    Row("peer", .bgp) { $0.knownPeers[0].spec.peerAddress = "router" },
    Row("peer that no advertisement selects", []) {
      $0.knownPeers.append(try object("b", "\(session), peerAddress: router"))
    },
    Row("deleted BFDProfile", .bgp) { $0.bfdProfiles = [] },
    Row("invalid BFDProfile", .bgp) { $0.bfdProfiles = [try object("fast", "receiveInterval: 1")] },
    Row("deleted Secret", .bgp) { $0.secrets = [:] },
    Row("Secret of the wrong type", .bgp) { $0.secrets?["md5"]?.type = "Opaque" },
  ]

  private var speaker = SpeakerStateMachine(.init(policy: Layer2Policy(node: "a")))
  private var effects: [SpeakerStateMachine.Effect] = []
  private var now = ContinuousClock.now
  private let key = NamespacedName(namespace: "shop", name: "web")
  private let address = IPAddress("10.0.0.1") ?? .v4(.unspecified)

  private mutating func send(_ inputs: SpeakerStateMachine.Input...) {
    for input in inputs { effects += speaker.handle(input, now: now) }
  }

  private mutating func configure(_ change: (inout ConfigurationSources) throws -> Void) throws {
    var sources = try Self.validSources()
    try change(&sources)
    var assembler = ConfigurationAssembler()
    let assessment = assembler.assemble(sources).filteringProblems(for: .speaker(nodeLabels: [:]))
    let finder = ConfigurationGapFinder(assessment, of: sources, nodeLabels: [:])
    send(.configuration(assessment.configuration, gaps: finder.gaps()))
  }

  /// Returns a Service to which the controller has assigned an address.
  private func assigned(_ address: IPAddress, to key: NamespacedName) -> ServiceInfo {
    let metadata = ObjectMeta(
      name: key.name, namespace: key.namespace,
      annotations: [ServiceAnnotation.allocatedFromPool.key: "gold"])
    var info = ServiceInfo(Service(metadata: metadata, spec: Service.Spec(type: "LoadBalancer")))
    info.addresses = [address]
    return info
  }

  private mutating func start(usesGossip: Bool = true, otherServices: [ServiceInfo] = []) {
    let endpoints = UsableEndpoints(hasAny: true, nodes: ["a"])
    send(
      .interfaces(LocalInterfaces(["eth0": .usable([.ipv4])])), .nodes([.ready("a")]),
      .members(usesGossip ? [:] : nil))
    for info in [assigned(address, to: key)] + otherServices {
      send(.service(info.key, info, endpoints))
    }
    send(.start)
    now += .seconds(30)
    send(.timer)
  }

  private var hasCompletedRoutes: Bool {
    effects.contains { if case .completeInitialRoutes = $0 { true } else { false } }
  }

  private var status: Layer2Ownership.DesiredStatus {
    speaker.desiredLayer2Status(of: key, exists: true, hasRecord: false, now: now)
  }

  @Test mutating func `A Service without endpoints has no unknown routes`() throws {
    try configure { $0.communities = [] }
    start()
    #expect(speaker.addressesWithUnknownRoutes == [address])
    send(.service(key, assigned(address, to: key), UsableEndpoints(hasAny: false, nodes: [])))
    #expect(speaker.addressesWithUnknownRoutes.isEmpty)
  }

  @Test(arguments: rows)
  mutating func `An invalid source blocks the speaker only if an address depends on it`(row: Row)
    throws
  {
    try configure(row.change)
    #expect(
      speaker.completeness.gaps?.isEmpty
        == ["nothing", "unused Community", "BGPAdvertisement of other nodes"].contains(
          row.testDescription))
    start()
    #expect(speaker.missingConfiguration(of: key) == row.missing)
    #expect(speaker.isConfigurationComplete == row.missing.isEmpty)
    #expect(hasCompletedRoutes == row.missing.isEmpty)
    #expect(speaker.announceableAddresses(of: key) == [address])
    let lacksOnlyPeers = row.testDescription.contains(/^peer|BFDProfile|Secret/)
    #expect(
      speaker.addressesWithUnknownRoutes
        == (row.missing.contains(.bgp) && !lacksOnlyPeers ? [address] : []))
    let published = try #require(SpeakerMetadata(decoding: speaker.encodedMetadata))
    #expect(published.flags.contains(.incompleteRoutes) == row.missing.contains(.bgp))
    #expect(
      published.unconfiguredRanges.contains { $0.contains(address) }
        == row.missing.contains(.layer2))

    try configure { _ in }
    #expect(speaker.isConfigurationComplete && hasCompletedRoutes)
    #expect(speaker.localNode.metadata.unconfiguredRanges == [])
    #expect(!speaker.localNode.metadata.flags.contains(.incompleteRoutes))
  }

  @Test mutating func `A tenant's foreign address does not depend on an invalid pool`() throws {
    try configure { $0.ipAddressPools[1].spec.addresses = ["10.0.1.0/33"] }
    let foreign = try #require(IPAddress("203.0.113.1"))
    start(otherServices: [
      ServiceInfo(
        key: NamespacedName(namespace: "tenant", name: "a"), loadBalancerClass: "example.org/cloud",
        addresses: [foreign]),
      ServiceInfo(
        key: NamespacedName(namespace: "tenant", name: "b"), addresses: [foreign, address]),
      ServiceInfo(key: NamespacedName(namespace: "tenant", name: "c"), addresses: [foreign]),
    ])
    #expect(speaker.isConfigurationComplete)
  }

  @Test mutating func `A source that is created invalid after the start changes nothing`() throws {
    try configure { $0.ipAddressPools[1].spec.addresses = ["10.0.1.0/33"] }
    start()
    try configure { $0.l2Advertisements.append(try Self.object("b", Self.invalidField)) }
    #expect(speaker.missingConfiguration(of: key) == [])
  }

  @Test mutating func `A ready speaker declines a new address of the pool that it lacks`() throws {
    try configure { $0.ipAddressPools[1].spec.addresses = ["10.0.1.0/33"] }
    start()
    let other = NamespacedName(namespace: "shop", name: "new")
    let info = assigned(try #require(IPAddress("10.0.1.1")), to: other)
    send(.service(other, info, .none))
    #expect(speaker.cluster.unconfiguredNodes(for: info.addresses) == ["a"])
    #expect(speaker.cluster.unconfiguredNodes(for: [address]) == [])
    send(.service(other, nil, .none))
    #expect(speaker.cluster.unconfiguredNodes(for: info.addresses) == [])
  }

  @Test mutating func `Without gossip, the only speaker becomes ready to announce the rest`() throws
  {
    try configure { $0.communities = [] }
    start(usesGossip: false)
    #expect(speaker.isConfigurationComplete)
  }

  @Test(arguments: [true, false])
  mutating func `A status object stays while its pool or its advertisement is unreadable`(
    lacksPool: Bool
  ) throws {
    let unrelated: L2Advertisement = try Self.object("b", Self.otherServices)
    try configure {
      $0.l2Advertisements = [unrelated]
      if lacksPool { $0.ipAddressPools = [] }
      let kind = lacksPool ? IPAddressPool.resource : L2Advertisement.resource
      $0.unreadable = [
        UnreadableSource(kind: kind, metadata: ObjectMeta(name: "gold"), message: "")
      ]
    }
    start()
    #expect(status == .unchanged)
    #expect(speaker.announceableAddresses(of: key) == [address])
    try configure { $0.l2Advertisements = [unrelated] }
    #expect(status == .absent)
  }
}
