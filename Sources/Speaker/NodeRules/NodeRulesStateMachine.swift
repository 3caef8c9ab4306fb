package import Announcement
package import ClusterConfiguration
package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// Makes all decisions about the rules in one node's kernel.
///
/// ```
///  SpeakerStateMachine ─▶ NodeRulesFeed ─┐   ┌─▶ BypassPlanner ───┐
///                                        ├───┼─▶ Handover ────────┼─▶ TableLifecycle ─▶ setRules
///  data plane, probes, connections ──────┘   ├─▶ PingPlanner ─────┤
///                                            └─▶ ReturnPathRules ─┘
/// ```
///
/// Every ``NodeFeature`` has the same lifecycle. While it has an obstacle, such as a missing permission or another data
/// plane, it has no planner and no rules. Otherwise, its planner decides the rules, and a ``TableLifecycle`` decides when
/// to write them, also again after the kernel has rejected them. Reasons that concern gossip only change the status.
///
/// This type performs no I/O. The speaker and the simulator pass it the same inputs, and perform its effects
/// concurrently.
package struct NodeRulesStateMachine: Sendable {
  package struct Settings: Sendable {
    package let node: String
    /// The features that are enabled.
    package let features: Set<NodeFeature>
    package var returnPaths = ReturnPathSettings()

    package init(node: String, features: Set<NodeFeature>) {
      self.node = node
      self.features = features
    }
  }

  /// The state that a speaker finds in the kernel when it starts.
  package struct Inheritance: Sendable {
    /// Whether the process has the NET_ADMIN capability.
    package var isPermitted = true
    package var hasHandoverTables = false
    /// The families whose handover table has unexpired elements.
    package var forwardingFamilies: Set<AddressFamily> = []
    package var hasReturnPaths = false
    /// The addresses in the table of ``NodeFeature/ping``.
    package var pingAddresses: Set<IPAddress> = []

    package init() {}
  }

  package enum Input: Sendable {
    /// A Service has changed. It is nil if no rule can depend on it.
    case service(NamespacedName, NodeService?)
    case overview(ClusterOverview)
    /// The nodes whose speaker Pod was not ready when this speaker started.
    case unreadySpeakers(Set<String>)
    case shutdown(SpeakerShutdownReason)
    case dataPlane(DataPlaneEvidence)
    case rulesWritten(NodeFeature, failure: InactiveReason?)
    case flowsRestarted(NodeFeature, hasSucceeded: Bool)
    /// The problems that the last write of the return paths has found.
    case returnPathWarnings([ConfigurationWarning])
    case interfaces([NodeInterface])
    /// The number of handover probes that the kernel has counted on each link.
    case pathProbeCounts([LinkAddress: UInt64])
    /// The result is nil if the conntrack table cannot be read.
    case connections(ConnectionScan.Result?)
    case podProbeResults([PodProbe: PodProbe.Outcome])

    /// The time for which the input may wait for others, so that a burst of changes causes few writes.
    package var toleratedDelay: Duration {
      if case .service = self { .milliseconds(50) } else { .zero }
    }
  }

  package enum Effect: Sendable {
    /// Make the kernel match, repairing and renewing what is there, or remove the rules if they are nil. Reply with
    /// ``Input/rulesWritten(_:failure:)``.
    case setRules(NodeFeature, RuleSet?)
    /// Reply with ``Input/flowsRestarted(_:hasSucceeded:)``.
    case restartFlows(NodeFeature, FlowSelection)
    /// Reply with ``Input/dataPlane(_:)``.
    case readDataPlane(timeout: Duration)
    /// Reply with ``Input/interfaces(_:)``.
    case readInterfaces
    /// Send the probes, and reply with ``Input/interfaces(_:)`` and ``Input/pathProbeCounts(_:)``.
    case checkPaths(HandoverProbes)
    /// Reply with ``Input/connections(_:)``.
    case scanConnections(ConnectionScan)
    /// Reply with ``Input/podProbeResults(_:)`` after ``PodProbe/timeout``.
    case probePods([PodProbe])
    /// Pass an input to the `SpeakerStateMachine`.
    case speaker(SpeakerStateMachine.Input)
    /// Announcements no longer have to wait for the rules that forward the connections of other nodes.
    case ready
    case statusChanged(NodeFeature, FeatureStatus)
    case warningsChanged([ConfigurationWarning])
    /// The data plane and the state of the bypass. Each is nil while it is not known.
    case failoverChanged(FailoverReport)
    /// The bypass now avoids the Pods of these nodes, for this many ports.
    case bypassChanged(nodes: [String], portCount: Int)
  }

  private let settings: Settings
  private var inheritance: Inheritance
  private var services: [NamespacedName: NodeService] = [:]
  private var changes: [NamespacedName: NodeService?] = [:]
  private var overview: ClusterOverview?
  private var hasNewOverview = false
  private var unreadySpeakers: Set<String> = []
  private var shutdownReason: SpeakerShutdownReason?
  private var dataPlane: DataPlaneTracker
  private var tables: [NodeFeature: TableLifecycle] = [:]

  private var bypass: BypassPlanner?
  private var handover: Handover?
  private var ping: PingPlanner?
  private var returnPathRequests: [ReturnPathRequest] = []
  private var returnPathWarnings: [ConfigurationWarning] = []

  // What the effects have reported.
  private var statuses: [NodeFeature: FeatureStatus] = [:]
  private var handoverStatus: HandoverStatus?
  private var warnings: [ConfigurationWarning] = []
  private var failover = FailoverReport()
  private var isReady = false

  package init(_ settings: Settings, inheriting inheritance: Inheritance) {
    (self.settings, self.inheritance) = (settings, inheritance)
    dataPlane = DataPlaneTracker(pollsOften: settings.features.contains(where: \.isOptIn))
    for feature in settings.features {
      let mayExist = feature == .handover ? inheritance.hasHandoverTables : inheritance.isPermitted
      tables[feature] = TableLifecycle(feature, mayExist: mayExist)
    }
    handoverStatus = inheritance.hasHandoverTables ? HandoverStatus() : nil
  }

  /// The time at which ``handle(_:now:)`` must be called again, even without inputs.
  package var nextDeadline: ContinuousClock.Instant? {
    let planners: [NodeFeature: (any FeaturePlanner)?] = [
      .bypass: bypass, .handover: handover, .ping: ping,
    ]
    let deadlines = tables.flatMap { feature, table in
      [table.nextDeadline] + (planners[feature]??.deadlines(with: table) ?? [])
    }
    return (deadlines + [dataPlane.nextPollTime]).compactMap(\.self).min()
  }

  /// Applies some inputs, and returns the effects to perform.
  package mutating func handle(_ inputs: [Input], now: ContinuousClock.Instant) -> [Effect] {
    for input in inputs { apply(input, now: now) }
    guard let overview else { return [] }
    let pass = Pass(
      node: settings.node, services: services, changes: exchange(&changes, with: [:]),
      overview: overview, hasNewOverview: exchange(&hasNewOverview, with: false),
      masqueradeMark: dataPlane.masqueradeMark, now: now)
    if pass.hasNewOverview, settings.features.contains(.returnPaths) {
      let labels = overview.cluster.nodes[settings.node]?.labels
      returnPathRequests =
        labels.map { overview.configuration.returnPathRequests(nodeLabels: $0) } ?? []
    }
    var effects: [Effect] =
      dataPlane.beginPoll(now: now) ? [.readDataPlane(timeout: dataPlane.timeout)] : []
    for feature in NodeFeature.allCases { effects += update(feature, in: pass) }
    return effects + report(overview)
  }

  private mutating func apply(_ input: Input, now: ContinuousClock.Instant) {
    switch input {
    case .service(let key, let new):
      guard services[key] != new else { return }
      let old = exchange(&services[key], with: new)
      if changes[key] == nil { changes.updateValue(old, forKey: key) }
    case .overview(let new):
      guard new != overview else { return }
      // The bypass starts with the known mark. The poll notices if kube-proxy's settings have just changed.
      if !new.missingNodes.isSubset(of: overview?.missingNodes ?? []) {
        dataPlane.pollSoon(now: now)
      }
      (overview, hasNewOverview) = (new, true)
    case .unreadySpeakers(let nodes): unreadySpeakers = nodes
    case .shutdown(let reason): shutdownReason = reason
    case .dataPlane(let evidence): dataPlane.record(evidence, now: now)
    case .rulesWritten(.ping, .kernel(_, isUnsupported: true)?)
    where ping?.rejectsClosedPorts == true:
      ping?.rejectsClosedPorts = false
      tables[.ping]?.abandonWrite()
    case .rulesWritten(let feature, let failure):
      tables[feature]?.endWrite(failure: failure, now: now)
    case .flowsRestarted(let feature, let hasSucceeded):
      tables[feature]?.endRestart(hasSucceeded: hasSucceeded)
    case .returnPathWarnings(let new): returnPathWarnings = new
    case .interfaces(let interfaces): handover?.record(interfaces)
    case .pathProbeCounts(let counts): handover?.record(probeCounts: counts, now: now)
    case .connections(let result): handover?.record(result, now: now)
    case .podProbeResults(let results): bypass?.record(results)
    }
  }

  // MARK: The lifecycle of a feature

  private func obstacle(to feature: NodeFeature, in overview: ClusterOverview) -> InactiveReason? {
    guard inheritance.isPermitted else { return .permissionDenied }
    if let obstacle = dataPlane.current.flatMap(feature.obstacle) { return obstacle }
    return switch feature {
    case .ping: overview.hasStarted ? nil : .starting
    case _ where dataPlane.current == nil: .starting
    case .bypass: dataPlane.masqueradeMark == nil ? .unknownMasqueradeMark : nil
    // Requests may be missing while part of the configuration cannot be read.
    case .returnPaths where inheritance.hasReturnPaths && !overview.isConfigurationComplete:
      .starting
    case .returnPaths: overview.cluster.nodes[settings.node] == nil ? .starting : nil
    case .handover: nil
    }
  }

  private mutating func update(_ feature: NodeFeature, in pass: Pass) -> [Effect] {
    guard var table = tables[feature] else { return [] }
    defer { tables[feature] = table }
    var effects: [Effect] = []
    if let obstacle = obstacle(to: feature, in: pass.overview) {
      stop(feature)
      // The previous speaker's rules stay until this one knows better.
      if obstacle != .starting { table.remove() }
    } else if feature == .handover, table.isWaitingForRetry(now: pass.now) {
      // Some kernels never accept these rules, and planning them is work for every change.
      stop(feature)
      table.suspend()
    } else {
      effects = plan(feature, &table, in: pass)
    }
    if table.beginWrite(now: pass.now) { effects.insert(.setRules(feature, table.rules), at: 0) }
    if let flows = table.beginRestart() { effects.append(.restartFlows(feature, flows)) }
    return effects
  }

  private mutating func stop(_ feature: NodeFeature) {
    switch feature {
    case .bypass: bypass = nil
    case .handover: handover = nil
    case .ping: ping = nil
    case .returnPaths: break
    }
  }

  private mutating func plan(_ feature: NodeFeature, _ table: inout TableLifecycle, in pass: Pass)
    -> [Effect]
  {
    switch feature {
    case .bypass: return bypass.update(&table, in: pass) { BypassPlanner() }
    case .handover:
      let unready = exchange(&unreadySpeakers, with: [])
      let families = exchange(&inheritance.forwardingFamilies, with: [])
      return handover.update(&table, in: pass) {
        Handover(pass, unreadySpeakers: unready, inheritedFamilies: families)
      }
    case .ping:
      let inherited = exchange(&inheritance.pingAddresses, with: [])
      return ping.update(&table, in: pass) { PingPlanner(inheritedAddresses: inherited) }
    case .returnPaths:
      inheritance.hasReturnPaths = false
      var rules = ReturnPathRules(returnPathRequests, settings: settings.returnPaths)
      rules.settings.avoidsOVNMarks = dataPlane.latest.isOVN
      if dataPlane.current == .ovnSharedGateway {
        rules.sharedGatewayBridge = dataPlane.evidence?.ovnGateway?.bridge
      }
      table.set(.returnPaths(rules))
      return []
    }
  }

  // MARK: Reporting

  private func inactiveReason(of feature: NodeFeature, in overview: ClusterOverview)
    -> InactiveReason?
  {
    if let reason = obstacle(to: feature, in: overview) ?? tables[feature]?.failure {
      return reason
    }
    if !feature.isOptIn, let reason = overview.gossipObstacle { return reason }
    guard tables[feature]?.isInstalled == true else { return .starting }
    switch feature {
    case .handover: return handover?.status == nil ? .starting : nil
    case .bypass:
      guard overview.cluster.extensions.contains(.gracefulRestart) else { return .noKernelProbes }
      // An anti-spoofing filter gives the same evidence, so the rules are still written. They cannot harm traffic that
      // never meets them.
      return serviceProxy == .cilium ? .proxyWithoutTraffic : nil
    case .ping: return ping?.rejectsClosedPorts == false ? .pingOnly : nil
    case .returnPaths: return nil
    }
  }

  private mutating func report(_ overview: ClusterOverview) -> [Effect] {
    var effects: [Effect] = []
    for feature in NodeFeature.allCases where settings.features.contains(feature) {
      let status = inactiveReason(of: feature, in: overview).map(FeatureStatus.inactive) ?? .active
      if statuses.updateValue(status, forKey: feature) != status {
        effects.append(.statusChanged(feature, status))
      }
    }
    // A speaker that starts keeps the place of its predecessor in the chains.
    let isStarting = statuses[.handover] == .inactive(.starting)
    let status = statuses[.handover] == .active ? handover?.status : nil
    if !isStarting, exchange(&handoverStatus, with: status) != status {
      effects.append(.speaker(.handoverStatus(status)))
    }
    // Announcements do not wait for a service proxy that has not responded.
    let lacksProxy = dataPlane.evidence != nil && dataPlane.current == nil
    if !isReady, !isStarting || lacksProxy || tables[.handover]?.isInstalled == true {
      isReady = true
      effects.append(.ready)
    }
    let report = FailoverReport(dataPlane: serviceProxy, bypass: bypassState)
    if exchange(&failover, with: report) != report { effects.append(.failoverChanged(report)) }
    let current = currentWarnings
    if exchange(&warnings, with: current) != current { effects.append(.warningsChanged(current)) }
    return effects
  }

  /// The software that handles the Services' traffic, or nil while that is open. Cilium can take all of it from a kube-proxy
  /// that still runs, which only handover's probes reveal.
  private var serviceProxy: DataPlane? {
    guard dataPlane.current?.isKubeProxy == true, dataPlane.evidence?.hasCiliumInterface == true,
      [.active, .inactive(.starting)].contains(statuses[.handover])
    else { return dataPlane.current }
    return handover?.receivesProbes.flatMap { $0 ? dataPlane.current : .cilium }
  }

  private var bypassState: FailoverReport.BypassState? {
    switch statuses[.bypass] {
    case nil: .disabled
    case .active: .active
    case .inactive(.starting): nil
    case .inactive(let reason): .init(rawValue: reason.name)
    }
  }

  private var currentWarnings: [ConfigurationWarning] {
    var warnings = returnPathWarnings
    if let reason = statuses[.returnPaths]?.reason, reason != .starting {
      warnings = returnPathRequests.map {
        $0.warning("node \"\(settings.node)\" cannot send replies through \($0.address): \(reason)")
      }
    }
    guard let reason = statuses[.ping]?.reason, reason != .starting else { return warnings }
    let reference = ObjectReference(
      apiVersion: "metallb.io/v1beta1", kind: "MetalLB", name: "metallb")
    let object = ConfigurationObject(reference: reference, entry: "spec.extensions.icmpReplies")
    return warnings + [
      ConfigurationWarning(object: object, reason: .noHostRules, reason.description)
    ]
  }

  // MARK: Queries

  /// The data plane as last seen, and how long to wait for kube-proxy in the next look.
  package var dataPlaneReport: (dataPlane: DataPlane, timeout: Duration) {
    (dataPlane.latest, dataPlane.timeout)
  }

  /// Returns whether handover covers a Service.
  package func handoverCoverage(of service: EligibleService, in cluster: ClusterView)
    -> SpeakerResponse.Coverage
  {
    guard statuses[.handover] == .active, let planner = handover?.planner else {
      return .notCovered(reason: statuses[.handover]?.reason?.handoverLimitation ?? .starting)
    }
    return planner.coverage(of: service, cluster: cluster)
  }

  /// The scan that counts the open connections for a user, or nil if its result could be too low.
  package var reliableConnectionScan: ConnectionScan? {
    statuses[.handover] == .inactive(.starting) ? nil : handover?.reliableScan
  }

  // MARK: Exit

  /// The features whose rules are removed when the process exits, and those whose rules are removed unless the next
  /// speaker has them enabled. All other rules expire.
  package var leftovers: (unused: [NodeFeature], unlessInherited: [NodeFeature]) {
    var (unused, unlessInherited) = ([NodeFeature](), [NodeFeature]())
    for feature in NodeFeature.allCases where tables[feature]?.mayExist == true {
      switch (feature, shutdownReason) {
      // The backends of a bypass become outdated without a speaker.
      case (.bypass, _), (_, .uninstall): unused.append(feature)
      case (_, .restart): unlessInherited.append(feature)
      // Other nodes forward packets through a departing node for a while, and those connections need their return paths.
      case (.handover, _): break
      case (_, .containerStop), (_, nil): unlessInherited.append(feature)
      case (.returnPaths, _) where tables[.handover]?.mayExist == true: break
      case (_, .nodeDrain), (_, .nodeShutdown), (_, .eviction): unused.append(feature)
      }
    }
    return (unused, unlessInherited)
  }
}
