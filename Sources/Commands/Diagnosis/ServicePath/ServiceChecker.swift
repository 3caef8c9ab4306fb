import ClusterConfiguration
import ClusterModel
import FailoverForecasting
import KubernetesAPI
import NetworkAddresses

/// Runs the checks that make up a ``ServiceExplanation``.
///
/// This type and ``AddressChecker`` are classes, because the code that copies such large structs takes 300 kB.
final class ServiceChecker {
  let service: ServiceObjects
  let cluster: ClusterSnapshot
  let addressChecker: AddressChecker
  let probeReport: ProbeReport
  let commands: CommandBuilder
  /// Indexes the whole cluster, which ``nodeIndependentChecks()`` does not need.
  lazy var announcements = AnnouncementModel(cluster)
  var nodeOutcomes: [(name: String, outcome: String)] = []
  var sessions: [SessionReport.Session] = []
  var isConverging = false
  var failover: FailoverForecast?
  /// The kube-proxy findings of `status` for all nodes. They are computed when the network checks start.
  var proxyProblems: [Finding] = []

  init(
    service: ServiceObjects, cluster: ClusterSnapshot, addressChecker: AddressChecker,
    probeReport: ProbeReport, commands: CommandBuilder
  ) {
    self.service = service
    self.cluster = cluster
    self.addressChecker = addressChecker
    self.probeReport = probeReport
    self.commands = commands
  }

  var formattedAddresses: String { addressChecker.addresses.map(\.description).formattedList() }
  var namespace: String { service.name.namespace }

  /// The L2Advertisements that select both the Service and its pool.
  var l2Advertisements: [ConfiguredL2Advertisement] {
    addressChecker.pool?.l2Advertisements(selecting: service.service) ?? []
  }

  var rules: ClusterRules { ClusterRules(cluster: cluster, commands: commands) }

  /// Reports that a step cannot be checked because the given resource kinds are unreadable.
  func readFailureCheck(_ step: Finding.Step, _ objects: String, _ kinds: ResourceKind...)
    -> Finding
  {
    Finding(at: step, .unknown, .unreadable, cluster.readFailureMessage(objects, kinds))
  }

  /// Runs the checks that do not depend on any node, from the class to the advertisements.
  func nodeIndependentChecks() -> [Finding] {
    var checks = [classCheck()]
    guard checks[0].state != .failed else { return checks }
    if let check = installationCheck() { return [check] }
    checks += annotationChecks()
    guard !checks.contains(where: { $0.state == .failed }) else { return checks }
    if let check = unmanagedAddressCheck() { checks.append(check) }
    checks.append(addressChecker.check(commands: commands, events: service.events))
    guard !addressChecker.addresses.isEmpty else { return checks }
    checks += addressChecker.externalIPChecks(commands: commands)
    let endpoints = failedEndpointsCheck() ?? endpointsCheck()
    checks.append(endpoints)
    let hasEndpoints = [.ok, .warning].contains(endpoints.state)
    if hasEndpoints { checks += portChecks() }
    return checks + [advertisementCheck()]
  }

  func run() -> [Finding] {
    var checks = nodeIndependentChecks()
    guard checks[0].state != .failed else { return checks }
    guard !addressChecker.addresses.isEmpty else { return addingClusterFindings(to: checks) }
    guard !checks.contains(where: { $0.state == .failed }) else {
      checks = addingClusterFindings(to: checks + [Finding(at: .owner, .skipped, "")])
      return checks + localConnectionChecks(after: checks)
    }
    let isExternal = checks.contains { $0.reason == .announcedExternally }
    if !isExternal { checks += networkChecks() }
    checks = addingClusterFindings(to: addingUndeclaredPortChecks(to: checks))
    let skipsFeatures = isExternal || checks.contains { $0.state == .failed }
    checks += localConnectionChecks(after: checks)
    if !checks.contains(where: \.affectsResult), let check = unverifiedPortsCheck() {
      checks.append(check)
    }
    guard !skipsFeatures else { return checks }
    let forecast = forecastFailover()
    failover = forecast
    // A slow recovery is advice, and no warning.
    let state: CheckState = forecast.isFast ? .ok : .skipped
    let line = Finding(at: .failover, state, forecast.text)
    return checks + [handoverCheck(), line, pingCheck()].compactMap(\.self)
  }

  private func networkChecks() -> [Finding] {
    proxyProblems = rules.proxyProblems().failuresFirst
    let mayUseLayer2 = addressChecker.pool == nil || !l2Advertisements.isEmpty
    var checks: [Finding] = []
    if mayUseLayer2 { checks += layer2Checks() }
    // A node can announce the Service with both protocols.
    let routed = bgpChecks().filter { !checks.contains($0) }
    checks += routed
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

  private func layer2Checks() -> [Finding] {
    let (nodes, eligibility) = checkEligibleNodes()
    guard nodes.state != .failed else { return [nodes, Finding(at: .owner, .skipped, "")] }
    let owners = announcements.owners(of: service)
    let owner = checkOwner(owners, eligibility: eligibility)
    guard owner.state != .failed else { return [nodes, owner] }
    let moved = owners.previousOwner.map { Finding(at: .moved, .ok, $0.text(now: cluster.now)) }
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
