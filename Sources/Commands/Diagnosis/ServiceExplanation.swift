package import ClusterModel
package import FailoverForecasting
package import KubernetesAPI
package import NetworkAddresses

/// The diagnosis of a Service. The checks, shown here with their output labels, follow the path from the Service's
/// class to its clients:
///
/// ```
/// class ─▶ address ─▶ endpoints ─▶ advertised ─┬▶ nodes ─▶ owner ─▶ interface ─▶ data plane ─▶ ARP/NDP ─┐
///                                              └▶ one line for each BGP peer ─▶ router ─────────────────┤
///                                from here ◀─ connection ◀─ reply ◀─ pods ◀─ forwarding ◀───────────────┘
/// ```
///
/// An unmet prerequisite of the installation replaces the whole chain. A line for the speaker follows `advertised` only
/// if a speaker that the Service depends on does not work.
/// A failed check ends the chain, with two exceptions: the advertisements are checked even without endpoints, and
/// connections from this machine are reported whenever they were tried. All checks use the rules of the controller and
/// the speakers. The findings of ``ClusterRules`` that concern the Service are inserted at the matching step.
package struct ServiceExplanation: Sendable {
  package var service: NamespacedName
  package var addresses: [IPAddress]
  package var checks: [Finding] = []
  /// The outcome for each pool, in the order that the controller tries them: the reason for rejection, or `offers`.
  package var poolOutcomes: [(name: String, outcome: String)]
  /// The outcome for each node: `candidate`, or a reason code if the node is ineligible.
  package var nodeOutcomes: [(name: String, outcome: String)] = []
  /// The BGP sessions of the nodes that announce the Service.
  package var sessions: [SessionReport.Session] = []
  /// Whether the speakers may still be converging. If so, the problem may be gone on the next check.
  package var isConverging = false
  /// The ports that the failure is limited to, such as `80/UDP`. Empty if it may affect all ports.
  package var failedPorts: [String] = []
  /// The cost of a node's crash. Nil if the Service does not work, or if other software announces it.
  package var failover: FailoverForecast?
  package var result = InspectionResult.unclear

  /// - Parameter address: The Service's address checker. If nil, a new checker is created.
  package init(
    _ service: ServiceObjects, in cluster: ClusterSnapshot, _ address: AddressChecker? = nil,
    probeReport: ProbeReport = .none, commands: CommandBuilder = CommandBuilder()
  ) {
    let address =
      address ?? AddressChecker(service.service, in: cluster, otherServices: service.otherServices)
    self.service = service.name
    addresses = address.addresses
    poolOutcomes = address.poolOutcomes
    let checker = ServiceChecker(
      service: service, cluster: cluster, addressChecker: address, probeReport: probeReport,
      commands: commands)
    checks = checker.run()
    nodeOutcomes = checker.nodeOutcomes
    sessions = checker.sessions
    isConverging = checker.isConverging
    failover = checker.failover
    let failures = checks.filter { $0.state == .failed }
    if !failures.isEmpty, failures.allSatisfy({ $0.step == .ports }) {
      failedPorts = checker.portsWithoutTarget
    }
    result = verdict(expectsConnection: probeReport.isEnabled && !service.tcpPorts.isEmpty)
  }

  /// Returns whether the problem is in the Service, its Pods or the configuration, regardless of the state of the nodes.
  package static func hasNodeIndependentFailure(
    _ service: ServiceObjects, in cluster: ClusterSnapshot, _ address: AddressChecker
  ) -> Bool {
    let checker = ServiceChecker(
      service: service, cluster: cluster, addressChecker: address, probeReport: .none,
      commands: CommandBuilder())
    return checker.nodeIndependentChecks().contains { $0.state == .failed }
  }

  /// Adds checks at the start of the chain. If any of them failed, the result becomes `broken`.
  package mutating func prependChecks(_ first: [Finding]) {
    checks = first + checks
    guard first.contains(where: { $0.state == .failed }) else { return }
    result = .broken
    failedPorts = []
  }

  /// Whether a network probe detected the failure.
  package var hasProbeFailure: Bool {
    checks.filter { $0.affectsResult || $0.reason == .noReply }.map(\.step).contains {
      [.neighborResolution, .forwarding, .pods, .reply, .connection, .localConnection].contains($0)
    }
  }

  /// The first failed check. Falls back to the first inconclusive check.
  package var cause: Finding? {
    checks.first { $0.state == .failed } ?? checks.first(where: \.isInconclusive)
  }

  private func verdict(expectsConnection: Bool) -> InspectionResult {
    if checks.contains(where: { $0.state == .failed }) { return .broken }
    if checks.contains(where: \.isInconclusive) { return .unclear }
    // An ARP reply or an advertised route does not show that traffic reaches the Pods.
    let connections = checks.filter { [.connection, .localConnection].contains($0.step) }
    if connections.contains(where: { $0.state == .ok }) {
      let hasUntestedPorts = connections.contains { $0.reason == .notProbed }
      return hasUntestedPorts ? .looksHealthy : .works
    }
    let isKnown = checks.contains { $0.step == .address && $0.state != .unknown }
    guard isKnown, !checks.contains(where: { $0.reason == .unreadable }) else { return .unclear }
    return expectsConnection ? .unclear : .looksHealthy
  }
}
