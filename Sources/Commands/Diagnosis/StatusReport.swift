package import Announcement
package import ChangePlanning
import ClusterConfiguration
package import ClusterModel
package import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses

/// A report of an installation's state, including any problems and suggested fixes.
package struct StatusReport: Sendable {
  /// A row of `status pools`.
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
    package var totalCount: Int64 {
      Int64(clamping: Int128(assignedCount) + Int128(availableCount))
    }
    package var utilization: Double { Double(assignedCount) / Double(max(1, totalCount)) }
  }

  /// A row of `status nodes`.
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
    package var rejections: [NodeRejection] = []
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
  package var problems: [Finding] = []
  package var readIssues: ReadIssues
  /// The endpoints of the Services whose `externalTrafficPolicy` is `Local`, if they were looked up.
  package var localEndpoints: [NamespacedName: UsableEndpoints] = [:]
  /// The nodes whose speaker Pod is ready but did not respond to a query.
  package let unresponsiveNodes: [String]

  /// - Parameters:
  ///   - inventory: The Services, or nil if the user lacks permission to read them.
  ///   - responses: The state that each speaker reported, keyed by node name.
  ///   - queryFailures: The failed speaker queries, keyed by node name.
  ///   - plan: The plan for distributing addresses evenly across nodes, or nil if no plan is needed.
  package init(
    _ cluster: ClusterSnapshot, inventory: ServiceInventory?,
    responses: [String: SpeakerResponse] = [:],
    queryFailures: [String: ProbeReport.QueryFailure] = [:], plan: RebalancePlan? = nil,
    readIssues: ReadIssues = .init(), commands: CommandBuilder = CommandBuilder()
  ) {
    self.cluster = cluster
    self.inventory = inventory
    self.readIssues = readIssues
    let timeouts = queryFailures.filter { $0.value == .timedOut }
    unresponsiveNodes = cluster.liveSpeakerNodes.union(cluster.lostNodes).intersection(
      timeouts.keys
    ).sorted()
    pools = cluster.configuration.pools.map { Pool($0, in: cluster, inventory: inventory) }
    let sessions = SessionReport(cluster, responses: responses, queryFailures: timeouts)
    if !cluster.areSpeakersDisabled {
      nodes = nodeRows(sessions: sessions, responses: responses, plan: plan)
    }
    var rules = ClusterRules(cluster: cluster, commands: commands)
    rules.inventory = inventory
    rules.pools = pools
    rules.sessions = sessions.sessions
    rules.speakerResponses = responses
    rules.unresponsiveNodes = unresponsiveNodes
    problems = rules.findings()
    if let plan, let problem = imbalanceProblem(for: plan, commands: commands) {
      problems.append(problem)
    }
  }

  /// The verdict, which is unclear if objects are unreadable, a report is missing or Pods are being replaced.
  package var result: InspectionResult {
    if problems.contains(where: { $0.state == .failed }) { return .broken }
    guard let inventory, !inventory.isPartial, inventory.count(.unknown) == 0, cluster.canReadPools,
      cluster.canResolveNamespaces || inventory.count(.waiting) == 0,
      cluster.components?.isComplete == true,
      cluster.canRead(
        KubernetesAPI.Node.resource, Pod.resource, L2Advertisement.resource,
        BGPAdvertisement.resource,
        BGPPeer.resource, ConfigurationState.resource, MetalLB.resource),
      readIssues.undecodableObjects.isEmpty
    else { return .unclear }
    guard unresponsiveNodes.isEmpty, !isUpdating, !problems.contains(where: \.isInconclusive) else {
      return .unclear
    }
    let hasUnknownSessions = nodes.contains { $0.establishedSessionCount == nil }
    return hasUnknownSessions || mayLackRoute ? .looksHealthy : .works
  }

  /// Returns the first problem that may delay a step of `install`.
  ///
  /// No step needs a pool. Warnings, and failures that are normal until the Pods have started, count only after the
  /// timeout.
  package func causeOfDelay(hasTimedOut: Bool) -> Finding? {
    problems.first {
      $0.reason != .noPool && (hasTimedOut || $0.state == .failed && !$0.isPartOfStartup)
    }
  }

  /// Whether the operator has exempted the control plane nodes from the exclusion label.
  package var isControlPlaneExempt: Bool { cluster.layer2Policy.exemptNodes == .controlPlane }

  /// Whether clients need a route to a layer 2 pool, and no connection has shown that they have one.
  package var mayLackRoute: Bool { problems.contains { $0.reason == .outsideSubnet } }

  /// Whether Pods are being replaced, or new speakers have not reported their announcements yet.
  package var isUpdating: Bool {
    if problems.contains(where: { $0.reason == .componentUpdating }) { return true }
    guard let inventory else { return false }
    return inventory.count(.unknown) > 0 && !cluster.restartingSpeakerNodes.isEmpty
  }

  /// Reports an uneven address distribution. The message names the node that would lose the most addresses in a
  /// rebalance, and an idle node that would gain addresses.
  private func imbalanceProblem(for plan: RebalancePlan, commands: CommandBuilder) -> Finding? {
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
      text += ", and \(empty.name)"
      if let since = cluster.speaker(on: empty.name)?.readinessTransitionTime {
        text += " (ready for \(cluster.now.duration(since: since).ageText))"
      }
      text += " announces none"
    }
    let count = plan.moves.map(\.addresses.count).reduce(0, +)
    return Finding(
      .warning, .unevenShare, .node(busiest.name), text,
      advice: [
        .fix(
          commands.metallb("rebalance --yes"),
          caveat:
            "this moves \(count.counted("address", "addresses")), which may break open connections")
      ], affects: [.node(busiest.name)])
  }

  private func nodeRows(
    sessions report: SessionReport, responses: [String: SpeakerResponse], plan: RebalancePlan?
  ) -> [Node] {
    let addressCounts = inventory?.layer2AddressCounts
    let sessions = Dictionary(grouping: report.sessions, by: \.node)
    let view = cluster.view
    return cluster.knownNodes.map { node in
      let name = node.metadata.name
      var row = Node(
        name: name, speaker: cluster.speakerState(on: name),
        addressCount: addressCounts?[name] ?? 0, establishedSessionCount: 0, sessionCount: 0,
        version: responses[name]?.version ?? cluster.speaker(on: name)?.imageVersion)
      row.rejections = (view.nodes[name] ?? NodeState(node)).rejections(
        exemptNodes: cluster.layer2Policy.exemptNodes)
      if let plan, plan.balancedServiceCount > 0 {
        row.balancedAddressCount = row.addressCount + plan.netAddressChange(for: name)
      }
      if let sessions = sessions[name] {
        let hasState = sessions.contains { $0.reportedState != nil }
        row.sessionCount = sessions.count
        row.establishedSessionCount = hasState ? sessions.count(where: \.isEstablished) : nil
      }
      if let state = responses[name]?.state {
        row.macAddresses = state.knownLinks.map(\.macAddress)
        row.interfaces = state.interfaces
        row.memberCount = state.members
      }
      return row
    }
  }
}

extension StatusReport.Pool {
  init(_ pool: ConfiguredPool, in cluster: ClusterSnapshot, inventory: ServiceInventory?) {
    let usage = PoolUsage(ofPool: pool.name, in: cluster, inventory: inventory)
    self.init(
      name: pool.name, addresses: pool.ranges.map(\.notation), assignedCount: usage.assignedCount,
      availableCount: usage.availableCount, isSingleAddress: usage.isSingleAddress,
      advertisedProtocols: pool.advertisedProtocols.map(\.rawValue))
  }
}
