import Announcement
import ClusterConfiguration
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import SeededRandomness
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterModel
@testable import Diagnosis

/// Compares the verdicts of `plan` with what the speakers' state machines then do.
struct PlanPropertyTests {
  private static let rackA = "[{matchLabels: {rack: a}}]"
  private static let peer = "myASN: 64500, peerASN: 64512, peerAddress: 10.0.0.1"

  /// The changes that leave a healthy site working, as `KIND/NAME: SPEC`.
  private static let harmlessChanges = [
    "IPAddressPool/gold: addresses: [192.0.2.0/27, 203.0.113.0/27]",
    "IPAddressPool/new: addresses: [198.18.0.0/24]",
    "AddressPool/new: protocol: layer2, addresses: [198.18.0.0/24]",
    "L2Advertisement/gold: extensions: {duplicateAddressDetection: Disabled}",
    "L2Advertisement/gold: interfaces: [eth0, eno1]",
    "L2Advertisement/gold: nodeSelectors: \(rackA)",
    "L2Advertisement/gold: extensions: {placement: Balanced}",
    "L2Advertisement/more: interfaces: [eth0]",
    "BGPAdvertisement/gold: localPref: 200",
    "BGPAdvertisement/gold: nodeSelectors: \(rackA)",
    "BGPAdvertisement/gold: extensions: {maxNextHops: 1}",
    "BGPPeer/router-a: \(peer), holdTime: 9s",
    "BGPPeer/router-a: \(peer), nodeSelectors: \(rackA)",
    "BGPPeer/router-c: myASN: 64500, peerASN: 64512, peerAddress: 10.0.0.3",
    "BFDProfile/fast: receiveInterval: 100",
    "Community/names: communities: [{name: local, value: '64512:1'}]",
    "Namespace/shop:",
    "ConfigMap/config: address-pools: [{name: old, protocol: layer2, addresses: [198.18.1.0/24]}]",
    "MetalLB/metallb: logLevel: debug",
    "MetalLB/metallb: nodeSelector: {rack: a}",
    "MetalLB/metallb: extensions: {failover: {drainOn: [Cordoned]}}",
  ]

  /// The changes that break some sites. A name without a spec is deleted.
  private static let riskyChanges = [
    "IPAddressPool/gold", "L2Advertisement/gold", "BGPAdvertisement/gold", "BGPPeer/router-a",
    "BGPPeer/router-b", "MetalLB/metallb",
    "IPAddressPool/gold: addresses: [198.18.0.0/24]",
    "L2Advertisement/gold: interfaces: [eno1]",
    "L2Advertisement/gold: interfaces: [eth0]",
    "L2Advertisement/gold: interfaces: [eth1]",
    "L2Advertisement/gold: nodeSelectors: [{matchLabels: {rack: b}}]",
    "L2Advertisement/gold: nodeSelectors: [{matchLabels: {rack: c}}]",
    "L2Advertisement/gold: serviceSelectors: \(rackA)",
    "L2Advertisement/gold: ipAddressPools: [other]",
    "L2Advertisement/gold: preferredNodeSelectors: [{weight: 9, preference: {matchLabels: {rack: b}}}]",
    "L2Advertisement/more: interfaces: [eth1]",
    "BGPAdvertisement/gold: aggregationLength: 28",
    "BGPAdvertisement/gold: peers: [router-b]",
    "BGPAdvertisement/gold: nodeSelectors: [{matchLabels: {rack: b}}]",
    "BGPAdvertisement/gold: serviceSelectors: \(rackA)",
    "BGPPeer/router-a: \(peer), password: other",
    "BGPPeer/router-a: \(peer), peerPort: 1179",
    "BGPPeer/router-a: \(peer), nodeSelectors: [{matchLabels: {rack: b}}]",
    "BGPPeer/router-a: myASN: 64500, peerASN: 64513, peerAddress: 10.0.0.1",
    "BGPPeer/router-a: myASN: 64500, peerASN: 64512, peerAddress: 10.0.0.9",
    "BFDProfile/fast: passiveMode: true",
    "MetalLB/metallb: nodeSelector: {rack: b}",
    "MetalLB/metallb: loadBalancerClass: example.org/other",
    "MetalLB/metallb: extensions: {speakers: Disabled}",
    "MetalLB/metallb: extensions: {excludedInterfaces: [eth0]}",
  ]

  private static func change(_ text: String) throws -> ConfigurationChange {
    let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let names = parts[0].split(separator: "/").map(String.init)
    guard parts.count == 2 else { return .delete(kind: names[0], name: names[1]) }
    var object: JSONValue = ["kind": .string(names[0]), "metadata": ["name": .string(names[1])]]
    if names[0] == "ConfigMap" {
      object["data"] = ["config": .string("{\(parts[1])}")]
    } else {
      object["spec"] = try JSONValue(yaml: "{\(parts[1])}")
    }
    return .put(object)
  }

  /// Returns the objects after a change. Only the objects come from the code under test.
  private static func applying(_ texts: [String], to cluster: ClusterSnapshot) throws
    -> ClusterSnapshot
  {
    var state = ClusterState(cluster, services: [])
    for text in texts { try state.apply(change(text)) }
    var assembler = ConfigurationAssembler()
    _ = assembler.assemble(cluster.sources)
    state.cluster.assessment = assembler.assemble(state.sources)
    return state.cluster
  }

  /// Returns a site with three nodes, of which worker-3 is in rack b.
  private static func site(seed: UInt64, isHealthy: Bool = false) throws -> SimulatedSite {
    var generator = SeededGenerator(seed: seed)
    func chance(oneIn count: Int) -> Bool {
      !isHealthy && Int.random(in: 0..<count, using: &generator) == 0
    }
    var shop = ShopCluster()
    shop.metalLB = ShopCluster.metalLB()
    shop.l2Advertisements = []
    shop.pools = [ShopCluster.pool("gold", ["192.0.2.0/28", "203.0.113.0/28"])]
    if chance(oneIn: 3) { shop.service = ShopCluster.service("web", ["203.0.113.8"]) }
    shop.endpoints = [("10.0.0.1", "worker-1", true), ("10.0.0.3", "worker-3", true)]
    if chance(oneIn: 2) { shop.service.spec?.externalTrafficPolicy = .local }
    if chance(oneIn: 3) { shop.endpoints.removeFirst() }
    var hosts: [String: SimulatedSite.Host] = [:]
    for (index, name) in shop.nodes.map(\.metadata.name).enumerated() {
      shop.nodes[index].metadata.labels = ["rack": index == 2 ? "b" : "a"]
      var host = SimulatedSite.Host(
        networks: [chance(oneIn: 4) ? "eno1" : "eth0": SimulatedSite.clientNetwork],
        routers: Set(["10.0.0.1", "10.0.0.2"].filter { _ in !chance(oneIn: 5) }))
      if chance(oneIn: 3) { host.networks["eth1"] = "198.51.100" }
      if chance(oneIn: 12) { host.networks = ["eth1": "198.51.100"] }
      host.isAlive = !chance(oneIn: 8)
      host.forwards = !chance(oneIn: 8)
      hosts[name] = host
    }
    let usesBFD = chance(oneIn: 3)
    var objects = [
      "BFDProfile/fast:", "BGPPeer/router-a: \(peer)\(usesBFD ? ", bfdProfile: fast" : "")",
    ]
    if isHealthy || chance(oneIn: 2) {
      objects.append("BGPPeer/router-b: myASN: 64500, peerASN: 64512, peerAddress: 10.0.0.2")
    }
    let layer2Specs = ["", "extensions: {placement: Balanced}", "nodeSelectors: \(rackA)"]
    if seed % 3 != 1 { objects.append("L2Advertisement/gold: \(layer2Specs[Int(seed / 3 % 3)])") }
    if seed % 3 != 0 { objects.append("BGPAdvertisement/gold:") }
    return try SimulatedSite(shop, applying(objects, to: shop.snapshot), hosts: hosts)
  }

  /// Returns the input of a plan, with or without permission to query the speakers.
  private static func state(of site: SimulatedSite, canQuery: Bool) -> ClusterState {
    let service = site.shop.service
    var state = ClusterState(
      site.snapshot, services: [service], endpoints: [service.namespacedName: site.endpoints])
    guard canQuery else { return state }
    state.cluster.updateNodes(from: site.responses)
    state.readiness = NodeReadiness(
      state.cluster, responses: site.responses, queryFailures: site.queryFailures,
      failure: .noSpeaker)
    return state
  }

  /// Plans a change as the command does.
  private static func plan(_ text: String, on site: SimulatedSite, canQuery: Bool = true) throws
    -> PlanReport
  {
    let report = try PlanReport([change(text)], to: state(of: site, canQuery: false))
    guard report.dependsOnSpeakers, canQuery else { return report }
    return try PlanReport([change(text)], to: state(of: site, canQuery: true))
  }

  private static func drainPlan(for node: String, on site: SimulatedSite, canQuery: Bool = true)
    -> DrainPlan
  {
    let state = state(of: site, canQuery: canQuery)
    return DrainPlan(
      node, services: state.services, endpoints: state.endpoints, in: state.cluster,
      readiness: state.readiness)
  }

  private func expectNoNewFailure(
    from before: SimulatedSite, to after: SimulatedSite, _ comment: String, asksExplain: Bool = true
  ) {
    let explanation = after.explanation
    let hasNewFailure = explanation.result == .broken && before.explanation.result != .broken
    #expect(!hasNewFailure || !asksExplain, "\(comment): \(explanation.cause?.message ?? "")")
    #expect(after.servesLayer2Clients || !before.servesLayer2Clients, "\(comment): layer 2")
    #expect(after.servesRoutedClients || !before.servesRoutedClients, "\(comment): BGP")
  }

  @Test(arguments: 0..<sampleSize(of: UInt64(60)))
  func `A plan that exits with 0 causes no new failure`(seed: UInt64) throws {
    let site = try Self.site(seed: seed)
    let canQuery = seed % 4 != 3
    for text in Self.harmlessChanges + Self.riskyChanges {
      // The object to delete may not exist.
      guard let changed = try? Self.applying([text], to: site.snapshot) else { continue }
      let report = try Self.plan(text, on: site, canQuery: canQuery)
      guard !report.isDisruptive, report.isVerified else { continue }
      // Adding a protocol does not affect existing clients, so the plan approves it without querying the speakers.
      let isUncheckedAddition = !canQuery && report.plan.changes.map(\.kind) == [.newlyAnnounced]
      expectNoNewFailure(
        from: site, to: site.applying(changed), text, asksExplain: !isUncheckedAddition)
    }
    for node in site.shop.nodes.map(\.metadata.name) {
      let plan = Self.drainPlan(for: node, on: site, canQuery: canQuery)
      guard !plan.isDisruptive, plan.isVerified else { continue }
      var drained = site
      drained.shutDown(node)
      expectNoNewFailure(from: site, to: drained, "drain \(node)")
    }
  }

  @Test(arguments: 0..<UInt64(9))
  func `Harmless changes and drains of a healthy site exit with 0`(seed: UInt64) throws {
    let site = try Self.site(seed: seed, isHealthy: true)
    #expect(
      site.servesLayer2Clients == (seed % 3 != 1) && site.servesRoutedClients == (seed % 3 != 0))
    #expect(site.explanation.result != .broken)
    for text in Self.harmlessChanges {
      let report = try Self.plan(text, on: site)
      #expect(
        !report.isDisruptive && report.isVerified,
        "\(text): \(report.plan.changes) \(report.problems)")
    }
    for node in site.shop.nodes.map(\.metadata.name) {
      let plan = Self.drainPlan(for: node, on: site)
      #expect(!plan.isDisruptive && plan.isVerified, "\(node): \(plan.rows)")
    }
  }

  @Test func `A change that leaves all announcements alone needs no speaker`() throws {
    let site = try Self.site(seed: 2, isHealthy: true)
    for text in Self.harmlessChanges where !text.contains(/Advertisement|BGPPeer|nodeSelector/) {
      let report = try Self.plan(text, on: site, canQuery: false)
      #expect(!report.dependsOnSpeakers && report.isVerified, "\(text)")
    }
  }

  @Test(arguments: [
    ("L2Advertisement/gold: interfaces: [eno1]", true, AssignmentPlan.Change.Kind.notAnnounced),
    ("L2Advertisement/gold: interfaces: [eno1]", false, .notVerified),
    ("BGPPeer/router-a: \(peer), password: other", true, .notVerified),
    ("BGPAdvertisement/gold: communities: ['65535:666']", true, .notVerified),
    ("BGPAdvertisement/more: communities: ['65535:666']", true, .notVerified),
    ("BGPAdvertisement/more: communities: ['64512:9999']", true, .notVerified),
    ("BGPAdvertisement/more: communities: ['large:64512:666:0']", true, .notVerified),
    (
      "BGPAdvertisement/more: extensions: {extendedCommunities: ['rt:64512:7']}", true, .notVerified
    ),
    ("BGPAdvertisement/more: aggregationLength: 28", true, .notVerified),
    ("MetalLB/metallb: speakerConfig: {annotations: {inject: sidecar}}", true, .notVerified),
    ("MetalLB/metallb: extensions: {speakerLabels: {inject: sidecar}}", true, .notVerified),
    ("BGPAdvertisement/gold", true, .notAnnounced),
    ("MetalLB/metallb: bgpBackend: frr", true, .notVerified),
    ("MetalLB/metallb", false, .notAnnounced),
  ])
  func `A known failure is disruptive, and an unknown effect is not verified`(
    text: String, canQuery: Bool, kind: AssignmentPlan.Change.Kind
  ) throws {
    let site = try Self.site(seed: text.hasPrefix("BGP") ? 1 : 0, isHealthy: true)
    #expect(try Self.plan(text, on: site, canQuery: canQuery).plan.changes.map(\.kind) == [kind])
  }

  @Test(arguments: [
    "BGPAdvertisement/gold", "BGPAdvertisement/gold: nodeSelectors: \(rackA)",
    "BGPAdvertisement/gold: peers: [router-a]",
  ])
  func `A community is not verified on the route of another protocol, node or peer`(before: String)
    throws
  {
    let both = try Self.site(seed: 2, isHealthy: true)
    let site = try both.applying(Self.applying([before], to: both.snapshot))
    let scope =
      before.contains("node") ? "nodeSelectors: [{matchLabels: {rack: b}}]" : "peers: [router-b]"
    #expect(try Self.plan("BGPAdvertisement/more: \(scope)", on: site).isVerified)
    let tagged = try Self.plan(
      "BGPAdvertisement/more: \(scope), communities: ['65535:666']", on: site)
    #expect(!tagged.isVerified)
  }

  @Test func `A lost router is redundant only if another one in its AS keeps the route`() throws {
    let site = try Self.site(seed: 1, isHealthy: true)
    #expect(try Self.plan("BGPPeer/router-a", on: site).isVerified)
    let other = "BGPPeer/router-b: myASN: 64500, peerASN: 64512, peerAddress: 10.0.0.2, vrf: red"
    let separate = try site.applying(Self.applying([other], to: site.snapshot))
    #expect(try !Self.plan("BGPPeer/router-a", on: separate).isVerified)
  }

  @Test(arguments: [false, true])
  func `A newly selected node gets no speaker if it has a taint`(hasTaint: Bool) throws {
    let site = try Self.site(seed: 0, isHealthy: true)
    let inRackA = try Self.applying(["MetalLB/metallb: nodeSelector: {rack: a}"], to: site.snapshot)
    var cluster = site.applying(inRackA).snapshot
    let taint: JSONValue = ["taints": [["key": "dedicated", "effect": "NoSchedule"]]]
    if hasTaint { cluster.nodes?[2].spec = try taint.decode(Node.Spec.self) }
    var view = ClusterState(cluster, services: []).side(with: cluster.assessment).view
    let inRackB = try Self.applying(["MetalLB/metallb: nodeSelector: {rack: b}"], to: cluster)
    view.apply(changeOf: cluster, to: inRackB.metalLB)
    #expect(view.members == (hasTaint ? [] : ["worker-3"]))
  }

  @Test(arguments: [false, true])
  func `Local sharing is approved only if the speakers can be identified`(isReadable: Bool) throws {
    var state = try Self.state(of: Self.site(seed: 0, isHealthy: true), canQuery: true)
    if !isReadable { state.cluster.configurationStates = .forbidden }
    let pool = "IPAddressPool/gold: addresses: [192.0.2.0/28], extensions: {localSharing: Enabled}"
    #expect(try PlanReport([Self.change(pool)], to: state).problems.isEmpty == isReadable)
  }

  @Test func `A new password in a Secret is not verified`() throws {
    let site = try Self.site(seed: 1, isHealthy: true)
    let peer = "BGPPeer/router-a: \(Self.peer), passwordSecret: {name: bgp}"
    var state = try Self.state(
      of: site.applying(Self.applying([peer], to: site.snapshot)), canQuery: true)
    #expect(try PlanReport([], to: state).isVerified)
    state.changedSecrets = ["bgp"]
    #expect(try !PlanReport([], to: state).isVerified)
  }

  @Test func `The changes cover every kind that a plan accepts`() {
    let kinds = Set(Self.harmlessChanges.map { String($0.prefix { $0 != "/" }) })
    #expect(kinds == Set(ConfigurationSources.changeableKinds.map(\.resource.kind) + ["MetalLB"]))
  }
}
