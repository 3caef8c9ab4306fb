package import Announcement
import ClusterConfiguration
import IPAllocation
package import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses

/// A report of an installation's state, including any problems and suggested fixes.
package struct StatusReport: Sendable {
  package struct Pool: Sendable, Hashable {
    package var name: String
    /// The address ranges as written in the pool's object.
    package var addresses: [String]
    package var assignedCount: Int64
    package var availableCount: Int64
    /// Whether the pool has at most one address per IP family.
    var isSingleAddress: Bool
    /// The protocols that advertise the pool: `layer2`, `bgp` or both.
    package var advertisedProtocols: [String]

    /// The total number of addresses, capped at `Int64.max` for large IPv6 pools.
    package var totalCount: Int64 { saturatingSum(assignedCount, availableCount) }
    var utilization: Double { Double(assignedCount) / Double(max(1, totalCount)) }
  }

  /// The state of a node's speaker Pod.
  package enum SpeakerState: Sendable, Hashable {
    case ready
    case notReady(String)
    case missing
    /// The Pods could not be read.
    case unknown

    var text: String {
      switch self {
      case .ready: "ready"
      case .notReady(let problem): problem
      case .missing: "none"
      case .unknown: "unknown"
      }
    }
  }

  package struct Node: Sendable, Hashable {
    package var name: String
    package var speaker: SpeakerState
    /// The number of addresses that the node announces on layer 2.
    package var addressCount: Int
    /// The number of addresses that the node would announce after rebalancing. Nil if no Service uses Balanced
    /// ownership.
    package var balancedAddressCount: Int?
    /// The number of established sessions. Nil if no state is known.
    package var establishedSessionCount: Int?
    package var sessionCount: Int
    /// The reasons this node is ineligible to announce any Service.
    var rejections: [NodeRejection] = []
    package var version: String?
    package var macAddresses: [String] = []
    package var interfaces: [String] = []
    /// The number of gossip members visible to this node's speaker, or nil if the speaker was not queried.
    package var memberCount: Int?

    /// The label or condition that prevents the node from announcing, or nil if it is eligible.
    package var excludedBy: String? { rejections.first?.nodeMarker }
  }

  package let cluster: ClusterSnapshot
  package let inventory: ServiceInventory?
  package private(set) var pools: [Pool] = []
  package private(set) var nodes: [Node] = []
  package var problems: [Problem] = []
  package var readIssues: ClusterReader.ReadIssues
  /// The endpoints of the Services whose `externalTrafficPolicy` is `Local`, if they were looked up.
  package var localEndpoints: [NamespacedName: UsableEndpoints] = [:]
  /// The nodes whose speaker Pod is ready but did not respond to a query.
  let unresponsiveNodes: [String]

  /// - Parameters:
  ///   - inventory: The Services, or nil if the user lacks permission to read them.
  ///   - responses: The state that each speaker reported, keyed by node name.
  ///   - queryFailures: The failed speaker queries, keyed by node name.
  ///   - plan: The plan for distributing addresses evenly across nodes, or nil if no plan is needed.
  package init(
    _ cluster: ClusterSnapshot, inventory: ServiceInventory?,
    responses: [String: SpeakerResponse] = [:],
    queryFailures: [String: ProbeReport.QueryFailure] = [:], plan: RebalancePlan? = nil,
    readIssues: ClusterReader.ReadIssues = .init(), commands: CommandBuilder = CommandBuilder()
  ) {
    self.cluster = cluster
    self.inventory = inventory
    self.readIssues = readIssues
    let timeouts = queryFailures.filter { $0.value == .timedOut }
    unresponsiveNodes = cluster.liveSpeakerNodes.intersection(timeouts.keys).sorted()
    pools = cluster.configuration.pools.map { poolRow(for: $0) }
    let sessions = SessionReport(cluster, responses: responses, queryFailures: timeouts)
    if !cluster.areSpeakersDisabled {
      nodes = nodeRows(sessions: sessions, responses: responses, plan: plan)
    }
    problems = ProblemDetector(
      cluster: cluster, inventory: inventory, pools: pools, sessionReport: sessions,
      speakerResponses: responses, unresponsiveNodes: unresponsiveNodes,
      commands: commands
    ).detectProblems()
    if let plan, let problem = imbalanceProblem(for: plan, commands: commands) {
      problems.append(problem)
    }
  }

  package var result: InspectionResult {
    if problems.contains(where: { $0.state == .failed }) { return .broken }
    guard let inventory, !inventory.isPartial, inventory.count(.unknown) == 0, cluster.canReadPools,
      cluster.canResolveNamespaces || inventory.count(.waiting) == 0,
      cluster.components?.isComplete == true,
      cluster.canRead(
        KubernetesAPI.Node.resource, Pod.resource, L2Advertisement.resource,
        BGPAdvertisement.resource,
        BGPPeer.resource, ConfigurationState.resource)
    else { return .unclear }
    guard unresponsiveNodes.isEmpty, !isUpdating else { return .unclear }
    let hasUnknownSessions = nodes.contains { $0.establishedSessionCount == nil }
    return hasUnknownSessions || mayLackRoute ? .looksHealthy : .works
  }

  /// Whether clients need a route to a layer 2 pool, and no connection has shown that they have one.
  var mayLackRoute: Bool { problems.contains { $0.reason == .outsideSubnet } }

  /// Whether Pods are being replaced, or new speakers have not reported their announcements yet.
  var isUpdating: Bool {
    let awaitsSpeakers =
      (inventory?.count(.unknown) ?? 0) > 0 && !cluster.restartingSpeakerNodes.isEmpty
    return awaitsSpeakers || problems.contains { $0.reason == .componentUpdating }
  }

  /// Reports an uneven address distribution. The message names the node that would lose the most addresses in a
  /// rebalance, and an idle node that would gain addresses.
  private func imbalanceProblem(for plan: RebalancePlan, commands: CommandBuilder) -> Problem? {
    func rank(_ node: Node) -> (Int, String) { (plan.netAddressChange(for: node.name), node.name) }
    guard !plan.moves.isEmpty, let busiest = nodes.min(by: { rank($0) < rank($1) }) else {
      return nil
    }
    let total = nodes.map(\.addressCount).reduce(0, +)
    var text =
      "addresses are unevenly distributed: \(busiest.name) announces \(busiest.addressCount) of \(total) (an even share is \(busiest.balancedAddressCount ?? 0))"
    if let empty = nodes.first(where: {
      $0.addressCount == 0 && plan.netAddressChange(for: $0.name) > 0
    }) {
      let since = cluster.speaker(on: empty.name)?.readinessTransitionTime.map {
        " (ready for \(cluster.now.duration(since: $0).ageText))"
      }
      text += ", and \(empty.name)\(since ?? "") announces none"
    }
    let count = plan.moves.map(\.addresses.count).reduce(0, +)
    return Problem(
      .warning, .unevenShare, "node \(busiest.name)", text,
      advice: [
        .fix(
          commands.metallb("rebalance --yes"),
          caveat:
            "this moves \(count.counted("address", "addresses")), which may break open connections")
      ], nodes: [busiest.name])
  }

  private func poolRow(for pool: ConfiguredPool) -> Pool {
    let counters = inventory?.counters(ofPool: pool.name)
    let status = cluster.sources.ipAddressPools.first { $0.metadata.name == pool.name }?.status
    let capacities = [
      counters?.ipv4.capacity ?? saturatingSum(status?.assignedIPv4, status?.availableIPv4),
      counters?.ipv6.capacity ?? saturatingSum(status?.assignedIPv6, status?.availableIPv6),
    ]
    return Pool(
      name: pool.name, addresses: pool.ranges.map(\.notation),
      assignedCount: saturatingSum(
        counters?.ipv4.assigned ?? status?.assignedIPv4,
        counters?.ipv6.assigned ?? status?.assignedIPv6),
      availableCount: saturatingSum(
        counters?.ipv4.available ?? status?.availableIPv4,
        counters?.ipv6.available ?? status?.availableIPv6),
      isSingleAddress: capacities.allSatisfy { $0 <= 1 },
      advertisedProtocols: (pool.l2Advertisements.isEmpty ? [] : ["layer2"])
        + (pool.bgpAdvertisements.isEmpty ? [] : ["bgp"]))
  }

  private func nodeRows(
    sessions report: SessionReport, responses: [String: SpeakerResponse], plan: RebalancePlan?
  ) -> [Node] {
    var addresses: [String: Set<IPAddress>] = [:]
    for row in inventory?.rows ?? [] {
      for owner in row.layer2Owners { addresses[owner, default: []].formUnion(row.addresses) }
    }
    let sessions = Dictionary(grouping: report.sessions, by: \.node)
    let view = cluster.view
    return (cluster.nodes ?? []).sortedByName().map { node in
      let name = node.metadata.name
      let pod = cluster.speaker(on: name)
      let state = responses[name]?.state
      let nodeSessions = sessions[name] ?? []
      let addressCount = addresses[name]?.count ?? 0
      let change = plan?.balancedServiceCount == 0 ? nil : plan?.netAddressChange(for: name)
      return Node(
        name: name,
        speaker: cluster.speakers == nil
          ? .unknown : pod.map { $0.isReady ? .ready : .notReady($0.notReadyReason) } ?? .missing,
        addressCount: addressCount, balancedAddressCount: change.map { addressCount + $0 },
        establishedSessionCount: nodeSessions.isEmpty
          || nodeSessions.contains { $0.reportedState != nil }
          ? nodeSessions.count(where: \.isEstablished) : nil,
        sessionCount: nodeSessions.count,
        rejections: (view.nodes[name] ?? NodeState(node)).rejections(
          ignoresExclusionLabel: cluster.layer2Policy.ignoresExclusionLabel),
        version: responses[name]?.version ?? pod?.imageVersion,
        macAddresses: (state?.links ?? []).map(\.macAddress),
        interfaces: state?.interfaces ?? [], memberCount: state?.members)
    }
  }
}

/// Adds two counts of addresses. A missing count is 0, and the result is capped at `Int64.max`.
private func saturatingSum(_ left: Int64?, _ right: Int64?) -> Int64 {
  let (sum, overflow) = (left ?? 0).addingReportingOverflow(right ?? 0)
  return overflow ? .max : sum
}

extension StatusReport.Pool: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "POOL", key: "name") { .text($0.name) },
    .init(column: "USED", key: "assigned") { .number($0.assignedCount) },
    .init(column: "FREE", key: "available") { .number($0.availableCount) },
    .init(column: "ADVERTISED", key: "protocols") { .list($0.advertisedProtocols) },
    .init(column: "ADDRESSES", key: "addresses") { .list($0.addresses) },
  ]
}

extension StatusReport.Node: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NODE", key: "name") { .text($0.name) },
    .init(column: "SPEAKER") { .text($0.speaker.text) },
    .init(key: "speaker") { node in
      switch node.speaker {
      case .ready: "ready"
      case .notReady: "notReady"
      case .missing: "missing"
      case .unknown: "unknown"
      }
    },
    .init(column: "ADDRESSES", key: "addresses") { .number($0.addressCount) },
    .init(column: "SESSIONS") { .text($0.sessionText) },
    .init(key: "sessions") { .number($0.sessionCount) },
    .init(key: "establishedSessions") { .number($0.establishedSessionCount) },
    .init(column: "EVEN SHARE", key: "balancedAddresses", minimumDetail: .list) {
      .number($0.balancedAddressCount)
    },
    .init(column: "INTERFACES", key: "interfaces", minimumDetail: .list) { .list($0.interfaces) },
    .init(column: "MEMBERS", key: "members", minimumDetail: .list) { .number($0.memberCount) },
    .init(column: "VERSION", key: "version", minimumDetail: .wide) { .text($0.version) },
    .init(column: "MAC", minimumDetail: .wide) { .list($0.macAddresses) },
    .init(column: "EXCLUDED BY", key: "excludedBy", minimumDetail: .wide) { .text($0.excludedBy) },
  ]

  private var sessionText: String {
    sessionCount == 0 ? "-" : establishedSessionCount.map { "\($0)/\(sessionCount)" } ?? "unknown"
  }
}
