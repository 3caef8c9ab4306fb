import Announcement
import ClusterConfiguration
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterModel
@testable import Reports

/// Counts the work of a plan, which must follow the size of the change instead of the size of the cluster.
struct PlanGrowthTests {
  private func object(_ kind: String, _ name: String, _ spec: String) throws -> ConfigurationChange
  {
    .put(try JSONValue(yaml: "{kind: \(kind), metadata: {name: \(name)}, spec: {\(spec)}}"))
  }

  private func pools(_ numbers: Range<Int>, _ fields: String = "") throws -> [ConfigurationChange] {
    try numbers.map {
      try object("IPAddressPool", "p\($0)", "addresses: [10.9.\($0).0/24]\(fields)")
    }
  }

  private func state(with changes: [ConfigurationChange] = []) throws -> ClusterState {
    let shop = ShopCluster()
    var state = ClusterState(shop.snapshot, services: [shop.service])
    for change in changes { try state.apply(change) }
    return state
  }

  @Test func `Pools that exchange no addresses need no forecast and no order`() throws {
    let state = try state(with: pools(0..<10))
    let grown = try object("IPAddressPool", "gold", "addresses: [192.0.2.0/24]")
    let report = try PlanReport(pools(0..<20, ", autoAssign: false") + [grown], to: state)
    #expect(report.workCounts == (services: 0, routes: 0, orders: 0))
    #expect(!report.isDisruptive && report.isVerified)
  }

  @Test func `Only the pools that exchange addresses are checked in every order`() throws {
    let swapped = try [(0, 1), (1, 0)].map {
      try object("IPAddressPool", "p\($0)", "addresses: [10.9.\($1).0/24]")
    }
    let report = try PlanReport(swapped + pools(2..<20), to: state(with: pools(0..<2)))
    #expect(report.workCounts == (services: 0, routes: 0, orders: 4))
    #expect(report.problems.first?.contains("p0 is applied first") == true)
  }

  private func peer(_ number: Int, _ fields: String = "") throws -> ConfigurationChange {
    try object(
      "BGPPeer", "p\(number)", "myASN: 1, peerASN: 2, peerAddress: 10.0.1.\(number)\(fields)")
  }

  /// A cluster whose 12 Services are announced with both protocols.
  private func announcingState() -> ClusterState {
    let shop = ShopCluster {
      $0.configureBGP()
      $0.l2Advertisements = [ShopCluster.l2Advertisement("gold")]
    }
    let services = (1...12).map { ShopCluster.service("s\($0)", ["192.0.2.\($0)"]) }
    return ClusterState(shop.snapshot, services: services)
  }

  @Test func `The routes of similar Services are compared once`() throws {
    let state = announcingState()
    let report = try PlanReport([peer(1)], to: state)
    // One comparison finds the lost routes, and one the new ones.
    #expect(report.workCounts == (services: 12, routes: 2, orders: 0))
    #expect(report.plan.changes.count { $0.kind == .newlyAnnounced } == 12)
    let drain = DrainPlan("worker-1", services: state.services, endpoints: [:], in: state.cluster)
    #expect(drain.rows.count { $0.announcementProtocol == .bgp } == 12)
    #expect(drain.routeComparisonCount == 1)
  }

  @Test func `The routes of a Service that loses its address are not compared`() throws {
    let deletion = ConfigurationChange.delete(kind: "IPAddressPool", name: "gold")
    let report = try PlanReport([deletion], to: announcingState())
    #expect(report.plan.changes.count == 12 && report.workCounts.routes == 0)
  }

  @Test func `Peers are checked in every order only if they could conflict`() throws {
    let state = try state(with: [peer(1), peer(2)])
    let edited = try (1...9).map { try peer($0, ", holdTime: 30s, password: new") }
    #expect(try PlanReport(edited, to: state).workCounts.orders == 0)
    let swapped = try [(1, 2), (2, 1)].map {
      try object("BGPPeer", "p\($0)", "myASN: 1, peerASN: 2, peerAddress: 10.0.1.\($1)")
    }
    #expect(try PlanReport(swapped, to: state).problems.first?.contains("applied first") == true)
  }

  @Test(arguments: [
    "", "extensions: {maxNextHops: 1}", "serviceSelectors: [{matchLabels: {tier: gold}}]",
    "nodeSelectors: [{matchLabels: {rack: a}}]", "ipAddressPools: [gold]",
  ])
  func `A shared forecast equals a separate forecast for each Service`(spec: String) throws {
    var shop = ShopCluster { $0.configureBGP() }
    shop.pools = [
      ShopCluster.pool("gold", ["192.0.2.0/28", "2001:db8::/124"]),
      ShopCluster.pool("silver", ["198.51.100.0/28"]),
    ]
    shop.l2Advertisements = [ShopCluster.l2Advertisement("gold")]
    shop.assignNodeAddresses("192.0.2")
    shop.nodes[0].metadata.labels = ["rack": "a"]
    shop.sessions = [
      ShopCluster.session(.established, on: "worker-1"), ShopCluster.session(.idle, on: "worker-2"),
    ]
    let addresses =
      (1...9).map { ["192.0.2.\($0)"] } + [["198.51.100.1"], ["2001:db8::1"], ["2001:db8::2"]]
    var services = addresses.enumerated().map { ShopCluster.service("s\($0)", $1) }
    services[4].metadata.labels = ["tier": "gold"]
    var endpoints: [NamespacedName: UsableEndpoints] = [:]
    for number in 1...3 {
      let service = ShopCluster.service("local\(number)", ["192.0.2.1\(number)"]) {
        $0.spec?.externalTrafficPolicy = .local
      }
      services.append(service)
      endpoints[service.namespacedName] = UsableEndpoints(hasAny: true, nodes: ["worker-\(number)"])
    }
    let before = ClusterState(shop.snapshot, services: services, endpoints: endpoints)
    var after = before
    try after.apply(object("BGPAdvertisement", "gold", spec))
    try after.apply(object("L2Advertisement", "gold", spec.contains("Hops") ? "" : spec))
    let sides = [before, after].map { state in
      var assembler = ConfigurationAssembler()
      return state.side(with: assembler.assemble(state.sources))
    }
    for (old, new) in [(sides[0], sides[1]), (sides[1], sides[0])] {
      func makeForecast() -> AnnouncementForecast {
        AnnouncementForecast(from: old, to: new, endpoints: endpoints, readiness: NodeReadiness())
      }
      let shared = makeForecast()
      for service in services {
        #expect(shared.bgpOutcome(of: service) == makeForecast().bgpOutcome(of: service))
        #expect(shared.layer2Outcome(of: service) == makeForecast().layer2Outcome(of: service))
      }
      #expect(shared.routeChanges.count < services.count || spec.contains("Hops"))
    }
  }

  @Test func `The nodes that a peer does not select take one line`() {
    var shop = ShopCluster { $0.configureBGP() }
    shop.nodes[1].metadata.labels = ["rack": "a"]
    shop.peers[0].spec.nodeSelectors = [LabelSelector(matchLabels: ["rack": "a"])]
    let text = SessionReport(shop.snapshot).text(isWide: true).description
    #expect(text.hasSuffix("\nBGPPeer router-a does not select worker-1 and worker-3\n"))
  }

  @Test func `A peer is compared only with the nodes that have its labels`() throws {
    let selectors = [
      "{matchLabels: {os: linux, host: n1}}", "{matchLabels: {host: n2, os: windows}}",
      "{matchExpressions: [{key: host, operator: In, values: [n1, n3]}]}",
      "{matchExpressions: [{key: host, operator: NotIn, values: [n1]}]}",
    ]
    let changes = try selectors.enumerated().map {
      try object(
        "BGPPeer", "p\($0)",
        "myASN: 1, peerASN: 2, peerAddress: 10.0.0.\($0 + 1), nodeSelectors: [\($1)]")
    }
    var assembler = ConfigurationAssembler()
    let peers = assembler.assemble(try state(with: changes).sources).configuration.peers
    let nodes = Dictionary(
      uniqueKeysWithValues: (0..<100).map { ("n\($0)", ["os": "linux", "host": "n\($0)"]) })
    let selection = PeerSelection(peers, nodes: nodes)
    var lookup = NodeSelection(nodes: Array(nodes.values))
    #expect(peers.map { lookup.nodeIndices(matching: $0.nodeSelectors).count } == [1, 0, 2, 99])
    #expect(lookup.comparisonCount == 1 + 0 + 2 + 100)
    for (node, labels) in nodes {
      #expect(selection[node] == peers.filter { $0.selectsNode(labels: labels) })
    }
  }
}
