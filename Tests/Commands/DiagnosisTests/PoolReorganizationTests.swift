import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import KubernetesYAML
import LegacyConfiguration
import MetalLBAPI
import ServiceAssignment
import Testing

@testable import ChangePlanning

/// Tests the guide's recipes for splitting, merging and renaming pools, and the order check of `metallb plan`.
struct PoolReorganizationTests {
  struct Pool: Sendable {
    var name: String
    /// The pool's range, or nil to delete the pool.
    var range: String?
    var replaces: [String] = []
    var localSharing = FeatureState.disabled

    func change(kind: String) throws -> ConfigurationChange {
      guard let range else { return .delete(kind: kind, name: name) }
      return .put(
        try JSONValue(
          yaml: """
            kind: \(kind)
            metadata: {name: \(name)}
            spec:
              protocol: layer2
              addresses: [\(range)]
              extensions: {replaces: \(replaces), localSharing: \(localSharing.rawValue)}
            """))
    }
  }

  struct Recipe: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var before: [Pool]
    var commit: [Pool]
  }

  private static let namespace = "metallb-system"
  private static let whole = "192.0.2.0/28"
  private static let lower = "192.0.2.0/29"
  private static let upper = "192.0.2.8/29"
  private static let unsplit = [Pool(name: "main", range: whole)]
  private static let split = [
    Pool(name: "main", range: lower), Pool(name: "high", range: upper, replaces: ["main"]),
  ]
  private static let halves = [Pool(name: "main", range: lower), Pool(name: "high", range: upper)]
  private static let merge = [
    Pool(name: "main", range: whole, replaces: ["high"]), Pool(name: "high"),
  ]

  static let recipes = [
    Recipe(testDescription: "split", before: unsplit, commit: split),
    Recipe(
      testDescription: "split into new pools", before: unsplit,
      commit: [Pool(name: "main"), Pool(name: "low", range: lower, replaces: ["main"]), split[1]]),
    Recipe(testDescription: "merge", before: halves, commit: merge),
    Recipe(testDescription: "merge after a split", before: split, commit: merge),
    Recipe(
      testDescription: "merge into a new pool", before: halves,
      commit: [
        Pool(name: "main"), Pool(name: "high"),
        Pool(name: "all", range: whole, replaces: ["main", "high"]),
      ]),
    Recipe(
      testDescription: "rename", before: unsplit,
      commit: [Pool(name: "main"), Pool(name: "new", range: whole, replaces: ["main"])]),
  ]
  /// The kind of the pool `main`, and the kind of the other pools.
  static let kinds = [
    ["IPAddressPool", "IPAddressPool"], ["AddressPool", "AddressPool"],
    ["AddressPool", "IPAddressPool"], ["IPAddressPool", "AddressPool"],
  ]

  private func changes(_ pools: [Pool], _ kinds: [String] = kinds[0]) throws
    -> [ConfigurationChange]
  {
    try pools.map { try $0.change(kind: kinds[$0.name == "main" ? 0 : 1]) }
  }

  private func service(_ name: String, host: Int, requesting pool: String? = nil) -> Service {
    var spec = Service.Spec(type: .loadBalancer)
    spec.clusterIPs = ["10.96.0.\(host)"]
    spec.ports = [Service.Port(port: 80)]
    var service = Service(metadata: ObjectMeta(name: name, namespace: "shop"), spec: spec)
    service.metadata.annotations[ServiceAnnotation.addressPool.key] = pool
    service.status = Service.Status(loadBalancer: .init(ingress: [.init(ip: "192.0.2.\(host)")]))
    return service
  }

  /// Returns a cluster with Services in both halves of the range, and a spare pool to which they could be moved.
  private func cluster(_ pools: [Pool], _ kinds: [String] = kinds[0]) throws -> ClusterState {
    let sources = ConfigurationSources(l2Advertisements: [ShopCluster.l2Advertisement("all")])
    var state = ClusterState(
      ClusterSnapshot(
        location: MetalLBLocation(namespace: Self.namespace), sources: sources, now: ShopCluster.now
      ),
      services: [
        service("a", host: 3), service("b", host: 4, requesting: pools.first?.name),
        service("c", host: 11), service("d", host: 12, requesting: pools.last?.name),
      ])
    for change in try changes(pools + [Pool(name: "spare", range: "198.51.100.0/24")], kinds) {
      try state.apply(change)
    }
    return state
  }

  /// With at most three objects, the plan covers the states of all orders.
  @Test(arguments: recipes, kinds)
  func `No order of a recipe is denied or changes an address`(recipe: Recipe, kinds: [String])
    throws
  {
    let report = try PlanReport(
      changes(recipe.commit, kinds), to: cluster(recipe.before, kinds))
    #expect(report.problems == [] && report.plan.changes == [])
  }

  @Test(arguments: recipes, kinds)
  func `The receiving pools can be applied in an earlier commit, through the ConfigMap`(
    recipe: Recipe, kinds: [String]
  ) throws {
    var state = try cluster(recipe.before, kinds)
    var rendered: [LegacyPool] = []
    var assembler = ConfigurationAssembler()
    func assessAsController() throws -> ConfigurationAssessment {
      var sources = state.sources
      let admission = AddressPoolAdmission(
        pools: sources.addressPools, ipAddressPools: sources.ipAddressPools, rendered: rendered)
      #expect(admission.decisions.compactMap(\.error) == [])
      rendered = admission.document.pools
      sources.addressPools = []
      sources.legacy = ConfigMap(
        metadata: ObjectMeta(name: "config"), data: ["config": try admission.document.yamlText()])
      return assembler.assemble(sources)
    }
    let before = try assessAsController()
    for change in try changes(recipe.commit.sorted { $0.replaces.count > $1.replaces.count }, kinds)
    {
      try state.apply(change)
      let after = try assessAsController()
      #expect(after.problems == [])
      #expect(AssignmentPlan(services: state.services, before: before, after: after).changes == [])
    }
  }

  @Test(arguments: recipes, kinds)
  func `Without replaces, the plan names the order that would be denied`(
    recipe: Recipe, kinds: [String]
  ) throws {
    let before = recipe.before.map { Pool(name: $0.name, range: $0.range) }
    let commit = recipe.commit.map { Pool(name: $0.name, range: $0.range) }
    let report = try PlanReport(
      changes(commit, kinds), to: cluster(before, kinds))
    let problem = try #require(report.problems.first)
    #expect(problem.contains("is applied first, the change would be denied"))
    #expect(problem.contains("to spec.extensions.replaces"))
  }

  @Test func `The plan names an order that would change an address without a grace period`() throws
  {
    // Between the two changes, the address belongs to `main`, which does not let the two Services share it.
    let high = Pool(name: "high", range: Self.upper, replaces: ["main"], localSharing: .enabled)
    let new = Pool(
      name: "new", range: Self.upper, replaces: ["main", "high"], localSharing: .enabled)
    var state = try cluster(Self.unsplit + [high])
    state.services = [
      (name: "a", port: Service.Port(port: 80)), (name: "b", port: .init(port: 81)),
    ].map {
      var service = service($0.name, host: 11)
      service.metadata.annotations["metallb.io/allow-shared-ip"] = "key"
      service.spec?.externalTrafficPolicy = .local
      service.spec?.selector = ["app": $0.name]
      service.spec?.ports = [$0.port]
      return service
    }
    let report = try PlanReport(
      changes([new, Pool(name: "high")]), to: state)
    #expect(report.plan.changes == [])
    let problem = try #require(report.problems.first)
    #expect(
      problem.hasPrefix("if IPAddressPool high is deleted first, Service shop/b would change"))
  }

  private func object(_ kind: String, _ name: String, _ spec: String) throws -> ConfigurationChange
  {
    .put(try JSONValue(yaml: "{kind: \(kind), metadata: {name: \(name)}, spec: {\(spec)}}"))
  }

  @Test(
    arguments: [
      ("L2Advertisement", "", "in layer 2 mode on all interfaces"),
      ("L2Advertisement", "interfaces: [eth0, eth1]", "in layer 2 mode on eth1"),
      ("L2Advertisement", "interfaces: [eth0]", nil),
      ("BGPAdvertisement", "", "over BGP to b"),
      ("BGPAdvertisement", "peers: [a]", nil),
      ("BGPAdvertisement", "ipAddressPools: [spare]", nil),
    ] as [(String, String, String?)])
  func `The plan lists Services that would be announced in a new way`(
    kind: String, spec: String, outlet: String?
  ) throws {
    var state = try cluster(Self.unsplit)
    for change in try [
      object("L2Advertisement", "all", "interfaces: [eth0]"),
      object("BGPAdvertisement", "a", "peers: [a]"),
      object("BGPPeer", "a", "myASN: 1, peerASN: 2, peerAddress: 10.0.0.1"),
      object("BGPPeer", "b", "myASN: 1, peerASN: 2, peerAddress: 10.0.0.2"),
    ] {
      try state.apply(change)
    }
    let report = try PlanReport([object(kind, "new", spec)], to: state)
    let expected = state.services.compactMap { _ in outlet.map { "it would be announced \($0)" } }
    #expect(report.plan.changes.map(\.reason) == expected)
    #expect(!report.isDisruptive)
  }

  @Test func `The plan names an order in which a reused pool name would expose Services`() throws {
    let state = try cluster([Pool(name: "internal", range: Self.whole, replaces: ["default"])])
    let commit = try [
      object("IPAddressPool", "default", "addresses: [203.0.113.0/28]"),
      object("BGPAdvertisement", "public", "ipAddressPools: [default]"),
    ]
    let report = try PlanReport(commit, to: state)
    #expect(report.plan.changes == [])
    let problem = try #require(report.problems.first)
    #expect(problem.hasPrefix("if BGPAdvertisement public is applied first, Service shop/a"))
  }
}
