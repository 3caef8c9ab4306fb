import ClusterConfiguration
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
/// the speakers.
package struct ServiceExplanation: Sendable {
  package var service: NamespacedName
  package var addresses: [IPAddress]
  package var checks: [Check] = []
  /// The outcome for each pool, in the order that the controller tries them: the reason for rejection, or `offers`.
  package var poolOutcomes: [(name: String, outcome: String)]
  /// The outcome for each node: `candidate`, or a reason code if the node is ineligible.
  package var nodeOutcomes: [(name: String, outcome: String)] = []
  /// The BGP sessions of the nodes that announce the Service.
  package var sessions: [SessionReport.Session] = []
  /// Whether the speakers may still be converging. If so, the problem may be gone on the next check.
  package var isConverging = false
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
    var checker = ServiceChecker(
      service: service, cluster: cluster, addressChecker: address, probeReport: probeReport,
      commands: commands)
    checks = checker.run()
    nodeOutcomes = checker.nodeOutcomes
    sessions = checker.sessions
    isConverging = checker.isConverging
    result = verdict(expectsConnection: probeReport.isEnabled && !service.tcpPorts.isEmpty)
  }

  /// Adds checks at the start of the chain. If any of them failed, the result becomes `broken`.
  mutating func prependChecks(_ first: [Check]) {
    checks = first + checks
    if first.contains(where: { $0.state == .failed }) { result = .broken }
  }

  /// Whether a network probe detected the failure.
  var hasProbeFailure: Bool {
    checks.filter { $0.affectsResult || $0.reason == .noReply }.map(\.step).contains {
      [.neighborResolution, .forwarding, .pods, .reply, .connection, .localConnection].contains($0)
    }
  }

  /// The first failed check. Falls back to the first inconclusive check.
  package var cause: Check? {
    checks.first { $0.state == .failed } ?? checks.first(where: \.isInconclusive)
  }

  private func verdict(expectsConnection: Bool) -> InspectionResult {
    if checks.contains(where: { $0.state == .failed }) { return .broken }
    if checks.contains(where: \.isInconclusive) { return .unclear }
    // An ARP reply or an advertised route does not show that traffic reaches the Pods.
    let connections = checks.filter { [.connection, .localConnection].contains($0.step) }
    if connections.contains(where: { $0.state == .ok }) {
      return connections.contains { $0.reason == .notProbed } ? .looksHealthy : .works
    }
    let isKnown = checks.contains { $0.step == .address && $0.state != .unknown }
    guard isKnown, !checks.contains(where: { $0.reason == .unreadable }) else { return .unclear }
    return expectsConnection ? .unclear : .looksHealthy
  }
}

/// Runs the checks that make up a ``ServiceExplanation``.
struct ServiceChecker {
  let service: ServiceObjects
  let cluster: ClusterSnapshot
  let addressChecker: AddressChecker
  let probeReport: ProbeReport
  let commands: CommandBuilder
  var nodeOutcomes: [(name: String, outcome: String)] = []
  var sessions: [SessionReport.Session] = []
  var isConverging = false

  var formattedAddresses: String { addressChecker.addresses.map(\.description).formattedList() }
  var namespace: String { service.name.namespace }

  /// The L2Advertisements that select both the Service and its pool.
  var l2Advertisements: [ConfiguredL2Advertisement] {
    addressChecker.pool?.l2Advertisements(selecting: service.service) ?? []
  }

  /// Reports that a step cannot be checked because the given resource kinds are unreadable.
  func readFailureCheck(_ step: Check.Step, _ objects: String, _ kinds: ResourceKind...) -> Check {
    Check(step, .unknown, .unreadable, cluster.readFailureMessage(objects, kinds))
  }

  /// Runs the checks that do not depend on any node, from the class to the advertisements.
  private func nodeIndependentChecks() -> [Check] {
    var checks = [classCheck()]
    guard checks[0].state != .failed else { return checks }
    if let check = installationCheck() { return [check] }
    checks += annotationChecks()
    guard !checks.contains(where: { $0.state == .failed }) else { return checks }
    if let check = unmanagedAddressCheck() { checks.append(check) }
    checks.append(addressChecker.check(commands: commands, events: service.events))
    guard !addressChecker.addresses.isEmpty else { return checks }
    checks += poolChecks() + addressChecker.externalIPChecks(commands: commands)
    let endpoints = endpointsCheck()
    let port = [.ok, .warning].contains(endpoints.state) ? portCheck() : nil
    return checks + [endpoints, port, advertisementCheck()].compactMap(\.self)
  }

  /// Whether the problem is in the Service, its Pods or the configuration, regardless of the state of the nodes.
  var hasNodeIndependentFailure: Bool { nodeIndependentChecks().contains { $0.state == .failed } }

  mutating func run() -> [Check] {
    var checks = nodeIndependentChecks()
    guard checks[0].state != .failed, !addressChecker.addresses.isEmpty else { return checks }
    guard !checks.contains(where: { $0.state == .failed }) else {
      return checks + [Check(.owner, .skipped, "")] + localConnectionChecks(after: checks)
    }
    let isExternal = checks.contains { $0.reason == .announcedExternally }
    if !isExternal { checks += networkChecks() }
    let skipsFeatures = isExternal || checks.contains { $0.state == .failed }
    checks += localConnectionChecks(after: checks)
    if !checks.contains(where: \.affectsResult), let check = unverifiedPortsCheck() {
      checks.append(check)
    }
    return skipsFeatures ? checks : checks + [handoverCheck(), pingCheck()].compactMap(\.self)
  }

  private mutating func networkChecks() -> [Check] {
    var checks = addressChecker.pool == nil || !l2Advertisements.isEmpty ? layer2Checks() : []
    checks += bgpChecks()
    checks = addingSpeakerCheck(to: checks)
    // In an address conflict, the connection may have reached the other host.
    checks = checks.map { $0.reason == .otherHost ? $0 : weighed($0) }
    // The nodes' observations explain a failed connection, so they replace that check.
    let connections = checks.filter { $0.step == .connection }
    checks.removeAll { $0.step == .connection }
    if !checks.contains(where: { $0.state == .failed }) {
      checks += pathChecks(nodesFailed: connections.contains { $0.headline != nil })
    }
    if !checks.contains(where: { $0.state == .failed }) { checks += connections }
    let index = checks.firstIndex { [.neighborResolution, .forwarding].contains($0.step) }
    let proxy = [proxyNameCheck(probes: checks), sourceRangesCheck()].compactMap(\.self)
    checks.insert(contentsOf: proxy, at: index ?? checks.endIndex)
    return checks
  }

  private mutating func layer2Checks() -> [Check] {
    let (nodes, eligibility) = checkEligibleNodes()
    guard nodes.state != .failed else { return [nodes, Check(.owner, .skipped, "")] }
    let owners = cluster.owners(of: service)
    let owner = checkOwner(owners, eligibility: eligibility)
    guard owner.state != .failed else { return [nodes, owner] }
    let moved = owners.previousOwner.map { Check(.moved, .ok, $0.text(now: cluster.now)) }
    let checks =
      [nodes, owner]
      + [
        moved, interfaceCheck(owners: owners), proxyCheck(owners: owners),
        trafficCheck(ingressNodes: owners.nodes.map(\.name)),
      ].compactMap(\.self)
    guard !checks.contains(where: { $0.state == .failed }) else { return checks }
    let probes = probeChecks(owners: owners)
    // The status objects lag behind a move. Until they catch up, both nodes may reply, or the new owner may be asked
    // to probe itself, and get no reply.
    isConverging =
      isConverging
      || probes.contains { [.multipleResponders, .noNeighborReply].contains($0.reason) }
    return checks + probes
  }
}
