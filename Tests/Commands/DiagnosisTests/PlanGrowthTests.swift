import ClusterConfiguration
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterModel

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
    #expect(report.workCounts == (services: 0, orders: 0))
    #expect(!report.isDisruptive && report.isVerified)
  }

  @Test func `Only the pools that exchange addresses are checked in every order`() throws {
    let swapped = try [(0, 1), (1, 0)].map {
      try object("IPAddressPool", "p\($0)", "addresses: [10.9.\($1).0/24]")
    }
    let report = try PlanReport(swapped + pools(2..<20), to: state(with: pools(0..<2)))
    #expect(report.workCounts == (services: 0, orders: 4))
    #expect(report.problems.first?.contains("p0 is applied first") == true)
  }

  @Test func `A new peer is forecast for every Service`() throws {
    let peer = try object("BGPPeer", "a", "myASN: 1, peerASN: 2, peerAddress: 10.0.0.1")
    #expect(try PlanReport([peer], to: state()).workCounts == (services: 1, orders: 0))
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
    #expect(selection.comparisonCount == 1 + 0 + 2 + 100)
    for (node, labels) in nodes {
      #expect(selection[node] == peers.filter { $0.selectsNode(labels: labels) })
    }
  }
}
