import Announcement
import ChangePlanning
import ClusterConfiguration
package import ClusterModel
package import Diagnosis
package import KubernetesAPI
package import KubernetesClient
import MetalLBAPI
package import NetworkAddresses
package import Timekeeping

/// Inspects a cluster by reading the API, optionally querying the speakers, and evaluating the results.
package struct Inspector: Sendable {
  package let client: APIClient
  package let commands: CommandBuilder
  /// Whether to query speakers and attempt connections.
  package let sendsProbes: Bool
  /// Whether to wait briefly for a possible failover to finish.
  private let waitsForConvergence: Bool
  /// The MetalLB namespace that the user specified.
  private let metalLBNamespace: String?
  let time: TimeSource
  private let responseCache = SpeakerResponseCache()
  private let nodeCache = SpeakerResponseCache()

  package init(
    client: APIClient, commands: CommandBuilder = CommandBuilder(), sendsProbes: Bool = true,
    waitsForConvergence: Bool = true, metalLBNamespace: String? = nil, time: TimeSource = .system
  ) {
    // Use a short timeout so that an interactive user finds out quickly that the server is not responding.
    self.client = client.withTimeout(client.specifiedTimeout ?? ClusterReader.defaultTimeout)
    self.commands = commands
    self.sendsProbes = sendsProbes
    self.waitsForConvergence = waitsForConvergence
    self.metalLBNamespace = metalLBNamespace
    self.time = time
  }

  /// A copy of the inspector that sends no probes and does not wait for convergence.
  package var withoutProbes: Inspector {
    Inspector(
      client: client, commands: commands, sendsProbes: false, waitsForConvergence: false,
      metalLBNamespace: metalLBNamespace, time: time)
  }

  /// The default namespace for Service names that do not include one.
  package var namespace: String { client.namespace }

  /// - Throws: An error if the API server is unreachable, does not respond, or rejects the user's credentials.
  package func readSnapshot(using reader: ClusterReader) async throws -> ClusterSnapshot {
    let location = try await MetalLBLocation(named: metalLBNamespace, reader: reader)
    reader.updateReadIssues { $0.otherInstallations = location.otherNamespaces }
    var cluster = try await ClusterSnapshot(reader, location: location, now: time.wallClock)
    // Only the speakers can determine whether a node that is not ready still announces.
    if sendsProbes, cluster.nodeHealth.hasUnconfirmedNodes {
      let results = try await nodeCache.results(now: time.now) { try await queryNodes(in: cluster) }
      cluster.updateNodes(from: results.responses)
    }
    return cluster
  }

  func queryClient(
    for cluster: ClusterSnapshot, timeout: Duration = ProbeReport.queryTimeout
  ) -> SpeakerQueryClient {
    SpeakerQueryClient(
      client: client, namespace: cluster.location.namespace, time: time, timeout: timeout)
  }

  // MARK: Services

  /// The diagnosis of a Service, and what could not be read for it.
  package struct Explanation: Sendable {
    package var service: ServiceExplanation
    package var readIssues: ReadIssues
  }

  /// - Parameter gateway: The checker for the Service's Gateway. If set, the Gateway's addresses are also checked.
  /// - Throws: `InspectionError` if the Service does not exist.
  package func explain(_ name: NamespacedName, gateway: GatewayChecker? = nil) async throws
    -> Explanation
  {
    let deadline = time.now.advanced(by: Layer2Owners.convergenceTime)
    while true {
      // A check that overlaps with a speaker's restart can be slow, so its start counts, not its end.
      let isLastCheck = !waitsForConvergence || time.now >= deadline
      let reader = ClusterReader(client: client, time: time)
      var observation = try await observeService(name, using: reader)
      let probeReport = try await probe(observation)
      observation.cluster.updateNodes(from: probeReport.responses)
      await reader.lookUpUserIfForbidden(isQueryForbidden: probeReport.queryFailure == .forbidden)
      var commands = commands
      commands.user = reader.readIssues.user
      var explanation = ServiceExplanation(
        observation.service, in: observation.cluster, observation.addressChecker,
        probeReport: probeReport,
        commands: commands)
      if explanation.hasProbeFailure {
        // Pods and owners may have changed while the speakers were being queried.
        var later = try await self.observeService(name, using: reader)
        later.cluster.reportedNodes = observation.cluster.reportedNodes
        later.service.networkPolicies = try await reader.list(
          NetworkPolicy.self, in: name.namespace, reportsFailure: false
        ).value
        explanation = ServiceExplanation(
          later.service, in: later.cluster, later.addressChecker, probeReport: probeReport,
          commands: commands)
        if explanation.hasProbeFailure,
          later.hasTerminatingPods || later.trafficPathNodes != observation.trafficPathNodes
        {
          explanation.isConverging = true
        }
      }
      explanation.prependChecks(
        gateway?.checks(
          of: observation.service.service, in: observation.cluster, commands: commands) ?? [])
      // Check again after a short delay if another node may be taking over.
      guard explanation.isConverging, !isLastCheck else {
        return Explanation(service: explanation, readIssues: reader.readIssues)
      }
      try await time.sleep(for: .seconds(1))
    }
  }

  /// A snapshot of a Service and its cluster.
  private struct Observation {
    var service: ServiceObjects
    var cluster: ClusterSnapshot
    /// The analysis of the address assignment, which is computed once and shared by all later checks.
    var addressChecker: AddressChecker

    /// The nodes on the Service's traffic path: the layer 2 owners and the nodes with endpoints.
    var trafficPathNodes: [Set<String>] {
      [
        Set(AnnouncementModel(cluster).owners(of: service).nodes.map(\.name)),
        UsableEndpoints(service.endpointSlices ?? []).nodes,
      ]
    }

    /// Whether any Pod is terminating. Such a Pod may still be listed as an endpoint although it refuses connections.
    var hasTerminatingPods: Bool {
      service.pods?.contains { $0.metadata.deletionTimestamp != nil } ?? false
    }
  }

  private func observeService(_ name: NamespacedName, using reader: ClusterReader) async throws
    -> Observation
  {
    async let found = reader.find(Service.self, name.name, in: name.namespace)
    var cluster = try await readSnapshot(using: reader)
    let service = try await found
    cluster.copyReadFailures(from: reader)
    guard let service = service.value ?? nil else {
      guard !service.isUnreadable else {
        throw InspectionError(
          cluster.readFailureMessage("Services in namespace \(name.namespace)", Service.resource))
      }
      throw InspectionError(try await notFoundMessage(for: name))
    }
    var address = AddressChecker(service, in: cluster, otherServices: nil)
    // Other Services may have the same address, or be waiting for an address of the same pool.
    var loadBalancers: [Service]?
    if !address.addresses.isEmpty || cluster.usesLocalSharing(service) {
      loadBalancers = try await reader.loadBalancerServices(fallbackNamespace: name.namespace)
        .services.partialValue
    }
    cluster.groupSharedAddresses(of: loadBalancers ?? [])
    if let loadBalancers, cluster.usesLocalSharing(service) {
      let sharers = loadBalancers.filter { cluster.sharesElection(service, with: $0) }
      try await reader.rankSharedAddresses(of: sharers, in: &cluster)
    }
    var objects = try await reader.objects(of: service, in: cluster)
    objects.otherServices = loadBalancers
    let sharesHostRules =
      cluster.metalLB?.spec?.extensions?.icmpReplies == .enabled
      && ServiceInfo(service).hasSharingAnnotation
    if address.needsOtherServices || sharesHostRules || cluster.announcesDespiteOtherClass(service),
      let otherServices = try await reader.servicesUsingAddresses().value
    {
      objects.otherServices = otherServices
      address = AddressChecker(service, in: cluster, otherServices: otherServices)
    }
    cluster.copyReadFailures(from: reader)
    return Observation(service: objects, cluster: cluster, addressChecker: address)
  }

  private func notFoundMessage(for name: NamespacedName) async throws -> String {
    let text = "Service \"\(name.name)\" not found in namespace \(name.namespace)"
    let options = ListOptions(
      fieldSelector: "metadata.name=\(name.name)", representation: .metadata)
    guard let others = try? await client.list(Service.resource, options: options).items,
      !others.isEmpty
    else { return text }
    let namespaces = others.compactMap { $0[path: ["metadata", "namespace"]]?.stringValue }.sorted()
    return "\(text); a Service with this name exists in \(namespaces.formattedList())"
  }

  /// Returns the Services that have the address, sorted by name.
  ///
  /// - Parameter namespace: The namespace to search if the user may not read all Services, or nil for the context's
  ///   namespace.
  package func services(
    on address: IPAddress, fallbackNamespace namespace: String? = nil
  ) async throws -> [NamespacedName] {
    let reader = ClusterReader(client: client, time: time)
    return try await reader.loadBalancerServices(fallbackNamespace: namespace ?? self.namespace)
      .services
      .items
      .filter { $0.ingressIPs.contains { IPAddress($0) == address } }
      .map(\.namespacedName).sorted()
  }

  // MARK: Network probes

  private static let maximumProbedPorts = 8
  private static let maximumProbedPools = 32
  private static let maximumProbedConflicts = 4
  private static let maximumTracedNodes = 5

  /// Starts traces on the announcing nodes, sends test connections through them, and collects the traces.
  private func probe(_ observation: Observation) async throws -> ProbeReport {
    let service = observation.service
    let cluster = observation.cluster
    let addresses = observation.addressChecker.addresses
    guard sendsProbes else { return .none }
    guard !addresses.isEmpty else { return ProbeReport(queryFailure: .noSpeaker) }
    // If the API objects already show a problem, there is no need to query the speakers.
    let isBroken = ServiceExplanation.hasNodeIndependentFailure(
      service, in: cluster, observation.addressChecker)
    let speakers = isBroken ? [:] : cluster.queryableSpeakers
    let (topics, probers, ingress) = Self.queryPlan(for: observation, speakers: Set(speakers.keys))
    let trace = String(UInt64.random(in: .min ... .max), radix: 16)
    func send(_ topics: [String: [SpeakerQuery.Topic]]) async throws -> SpeakerQueryResults? {
      let requests = topics.compactMap { node, topics in speakers[node].map { ($0, topics) } }
      return try await queryClient(for: cluster).send(requests, about: service.name, trace: trace)
    }
    let states = try await send(topics)
    var report = ProbeReport(responses: states?.responses ?? [:])
    report.unresponsiveNodes = Set((states?.queryFailures ?? [:]).filter { $1 == .timedOut }.keys)
    // Without link probes, only these connections can reach several nodes and endpoints.
    let repeated = repeatElement(service.tcpPorts.prefix(1), count: probers.isEmpty ? 7 : 0)
    let ports = Array(service.tcpPorts.prefix(Self.maximumProbedPorts)) + repeated.joined()
    async let attempts = ProbeReport.ConnectionAttempt.connectAll(to: addresses, ports: ports)
    let probes = try await send(
      Dictionary(uniqueKeysWithValues: probers.map { ($0, [.neighbors, .connection]) }))
    report.connectionAttempts = await attempts
    let tracing = topics.filter { $1.contains(.startTrace) && report.responses[$0] != nil }
    for (node, response) in try await send(tracing.mapValues { _ in [.path] })?.responses ?? [:] {
      report.responses[node]?.path = response.path
    }
    for (node, response) in probes?.responses ?? [:] {
      report.responses[node, default: response].neighbors = response.neighbors
      report.responses[node]?.connection = response.connection
    }
    report.isTraceComplete =
      !ingress.isEmpty && ingress.allSatisfy { report.responses[$0]?.path?.arrivals != nil }
    // Report a failure only if none of the probing speakers responded.
    let failures = probers.map { probes?.queryFailures[$0] }
    let fallback = speakers.isEmpty && !isBroken ? cluster.reasonForNoQueries : .noSpeaker
    report.queryFailure = failures.contains(nil) ? nil : failures.first ?? fallback
    if states == nil || probes == nil { report.queryFailure = .forbidden }
    return report
  }

  /// Returns the first query for each node, the nodes that probe the link, and the nodes that announce the Service:
  ///
  /// - The current or expected owner reports its own state and its view of the nodes.
  /// - The next two nodes in election order probe the addresses on the link.
  /// - Up to two nodes without an established BGP session report their session errors.
  /// - The owner and one BGP announcer report whether connection handover covers the Service.
  /// - A sample of the announcing nodes traces the test connections.
  private static func queryPlan(
    for observation: Observation, speakers: Set<String>
  ) -> (topics: [String: [SpeakerQuery.Topic]], probers: [String], ingress: [String]) {
    let service = observation.service
    let cluster = observation.cluster
    var topicsByNode: [String: [SpeakerQuery.Topic]] = [:]
    let handover: [SpeakerQuery.Topic] = cluster.hasConnectionHandover ? [.handover] : []
    let advertisements = observation.addressChecker.pool?.l2Advertisements(
      selecting: service.service)
    var probers: [String] = []
    var ingress = AnnouncementModel(cluster).owners(of: service).nodes.map(\.name)
    if advertisements?.isEmpty != true {
      let owner = ingress.first
      let order = (try? cluster.eligibility(of: service).order) ?? []
      if let node = owner ?? order.first { topicsByNode[node] = [.state, .nodes] + handover }
      // Nodes that are not eligible to announce can still probe.
      let candidates = order + speakers.sorted().filter { !order.contains($0) }
      if advertisements?.areFloating != true {
        probers = Array(candidates.filter { $0 != owner && speakers.contains($0) }.prefix(2))
      }
    }
    let announcers = BGPEligibility(of: service, in: cluster)
    for node in announcers.nodesWithoutSession(in: cluster).prefix(2) {
      topicsByNode[node, default: []].append(.peers)
    }
    if !handover.isEmpty, let node = speakers.intersection(announcers.peersByNode.keys).min() {
      topicsByNode[node, default: []] += handover
    }
    ingress += announcers.peersByNode.keys.sorted().filter { !ingress.contains($0) }
    for node in ingress.prefix(maximumTracedNodes) {
      topicsByNode[node, default: []].append(.startTrace)
    }
    return (topicsByNode, probers, ingress)
  }

  /// Returns the history of a Service's address moves between nodes.
  package func history(of service: NamespacedName) async throws -> (
    history: MoveHistory, now: Timestamp
  ) {
    let reader = ClusterReader(client: client, time: time)
    let cluster = try await readSnapshot(using: reader)
    var history = try await queryMoves(of: service, in: cluster)
    let events = try await reader.events(of: service, reason: NodeFailureEvent.reason)
    history.recordNodeFailures(from: events)
    return (history, cluster.now)
  }

  private func queryMoves(
    of service: NamespacedName, in cluster: ClusterSnapshot
  ) async throws -> MoveHistory {
    guard sendsProbes else { return MoveHistory([:], queryFailure: .disabled) }
    let speakers = cluster.queryableSpeakers.values
    guard !speakers.isEmpty else {
      return MoveHistory([:], queryFailure: cluster.reasonForNoQueries)
    }
    let results = try await queryClient(for: cluster)
      .send(speakers.map { (speaker: $0, topics: [.moves]) }, about: service)
    guard let results else { return MoveHistory([:], queryFailure: .forbidden) }
    return MoveHistory(results.responses, queryFailuresByNode: results.queryFailures)
  }

  // MARK: The installation

  /// - Parameters:
  ///   - queriesSpeakers: Whether to query the state of every speaker instead of a sample.
  ///   - namespace: The namespace to fall back to if the user cannot list Services cluster-wide. Defaults to the
  ///     context's namespace.
  package func status(
    queriesSpeakers: Bool = false, fallbackNamespace namespace: String? = nil
  ) async throws -> StatusReport {
    let reader = ClusterReader(client: client, time: time)
    async let found = reader.loadBalancerServices(fallbackNamespace: namespace ?? self.namespace)
    var cluster = try await readSnapshot(using: reader)
    let installation = cluster.location.namespace
    async let webhooks = reader.unavailableWebhooks(probingIn: sendsProbes ? installation : nil)
    async let sharedObjects = reader.sharedObjectNamespaces()
    async let accounts = reader.list(ServiceAccount.self, in: installation, reportsFailure: false)
    let (services, isPartial) = try await found
    var inventory: ServiceInventory?
    var endpoints: [NamespacedName: UsableEndpoints] = [:]
    if let services = services.partialValue {
      cluster.groupSharedAddresses(of: services)
      try await reader.rankSharedAddresses(of: services, in: &cluster)
      inventory = ServiceInventory(services, in: cluster)
      // A Service of any type can occupy a pool address through `externalIPs`, which may explain why another Service is
      // pending. Listing all Services is expensive, so do it only if there is a pending Service.
      if !isPartial, inventory?.count(.waiting) != 0,
        let all = try await reader.servicesUsingAddresses().value
      {
        inventory = ServiceInventory(all, in: cluster)
      }
      endpoints = try await reader.endpoints(of: inventory?.servicesNeedingEndpoints ?? [])
    }
    // Copy the read failures before awaiting the webhooks. A failure to read the webhooks does not make the rest of
    // the report incomplete.
    cluster.copyReadFailures(from: reader)
    cluster.unavailableWebhooks = try await webhooks
    cluster.sharedObjectNamespaces = try await sharedObjects
    cluster.drift = try await reader.installationDrift(in: cluster)
    cluster.serviceAccounts = try await accounts.items
    if cluster.components?.all.contains(where: { $0.readyCount < max($0.desiredCount, 1) }) == true
    {
      cluster.failedCreateEvents = try await reader.list(
        Event.self, in: cluster.location.namespace,
        options: ListOptions(fieldSelector: "reason=FailedCreate"), reportsFailure: false
      ).items
    }
    var results = SpeakerQueryResults()
    if sendsProbes, queriesSpeakers {
      results = try await queryHealth(of: nil, in: cluster, reader)
    } else if sendsProbes {
      results = try await responseCache.results(now: time.now) {
        let nodes = Set(cluster.liveSpeakerNodes.shuffled().prefix(SpeakerResponseCache.sampleSize))
        return try await queryHealth(of: nodes, in: cluster, reader)
      }
    }
    if sendsProbes { try await refreshPods(in: &cluster, reader) }
    cluster.lostNodes = cluster.missingSpeakerNodes(in: results.responses).filter {
      results.queryFailures[$0] == .timedOut
    }
    if !cluster.lostNodes.isEmpty {
      inventory?.updateAnnouncers(in: cluster)
      endpoints = try await reader.endpoints(of: inventory?.servicesNeedingEndpoints ?? [])
    }
    inventory?.applyEndpoints(endpoints, in: cluster)
    inventory?.isPartial = isPartial
    if sendsProbes, let current = inventory {
      cluster.poolProbes = await Self.probePools(
        of: current, in: cluster)
      inventory?.applyExternalAnnouncements(in: cluster)
    }
    var plan: RebalancePlan?
    var localEndpoints: [NamespacedName: UsableEndpoints] = [:]
    if queriesSpeakers, let handled = inventory?.rows.map(\.service) {
      localEndpoints = try await reader.endpoints(ofLocalPolicyServices: handled)
      if sendsProbes { cluster.updateNodes(from: try await queryNodes(in: cluster).responses) }
      plan = RebalancePlan(services: handled, endpoints: localEndpoints, in: cluster)
    }
    await reader.lookUpUserIfForbidden()
    var report = StatusReport(
      cluster, inventory: inventory, responses: results.responses,
      queryFailures: results.queryFailures, plan: plan,
      readIssues: reader.readIssues, commands: commands)
    if reader.unreadableKinds.isDisjoint(with: [EndpointSlice.resource]) {
      report.localEndpoints = localEndpoints
    }
    return report
  }

  /// Queries the state of speakers, and asks the nodes that have recorded a conflict whether the other host still replies.
  ///
  /// - Parameter nodes: The nodes of the speakers, or nil for all speakers.
  private func queryHealth(
    of nodes: Set<String>?, in cluster: ClusterSnapshot, _ reader: ClusterReader
  ) async throws -> SpeakerQueryResults {
    var results = try await query([.state, .path], of: nodes, in: cluster, reader)
    // A speaker outside the sample is either partitioned or on a failed node, which only its own response can show.
    let missing = cluster.missingSpeakerNodes(in: results.responses).subtracting(nodes ?? [])
    if nodes != nil, !missing.isEmpty {
      let suspects = Set(missing.sorted().prefix(SpeakerResponseCache.sampleSize))
      let more = try await query([.state, .path], of: suspects, in: cluster, reader)
      results.responses.merge(more.responses) { $1 }
      results.queryFailures.merge(more.queryFailures) { $1 }
    }
    let conflicts = cluster.recordedConflicts.filter {
      $0.conflict.announced && results.queryFailures[$0.node] == nil
    }
    for (_, node, service) in conflicts.prefix(Self.maximumProbedConflicts) {
      guard let speaker = cluster.queryableSpeakers[node] else { continue }
      let probe = try await queryClient(for: cluster).send(
        [(speaker, [.neighbors])], about: service)
      guard let response = probe?.responses[node] else { continue }
      let earlier = results.responses[node]?.neighbors ?? []
      results.responses[node, default: response].neighbors = earlier + (response.neighbors ?? [])
    }
    return results
  }

  /// Reads the Pods again, because a speaker that began to shut down during the queries would look like a failed one.
  /// Also waits briefly for the replacement of a deleted speaker Pod.
  private func refreshPods(in cluster: inout ClusterSnapshot, _ reader: ClusterReader) async throws
  {
    guard cluster.canReadPods, cluster.distribution != nil else { return }
    for delay in [Duration.zero, .seconds(1), .seconds(2)] {
      if delay > .zero { try await time.sleep(for: delay) }
      let pods = try await reader.list(
        Pod.self, in: cluster.location.namespace, reportsFailure: false)
      if let pods = pods.value { cluster.setPods(pods) }
      guard cluster.lacksSpeakerPods, cluster.failedCreateEvents.isEmpty else { return }
    }
  }

  /// Connects to one Service of each pool that looks unreachable, and returns whether clients can reach the pool.
  private static func probePools(
    of inventory: ServiceInventory, in cluster: ClusterSnapshot
  ) async -> [ConfigurationObject: ClusterSnapshot.Reachability] {
    await withTaskGroup(of: (ConfigurationObject, Bool).self) { group in
      for target in inventory.probeTargets(in: cluster).prefix(maximumProbedPools) {
        group.addTask {
          let attempts = await ProbeReport.ConnectionAttempt.connectAll(
            to: [target.address], ports: [target.port])
          let isOpen = attempts.contains {
            $0.isOpen && $0.source.map(cluster.isInsideCluster) == false
          }
          return (
            target.pool.source,
            target.pool.isAdvertised ? isOpen : cluster.succeededThroughRoute(attempts)
          )
        }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 ? .reachable : .unreachable }
    }
  }

  /// Returns the state of the BGP sessions.
  package func sessions() async throws -> (
    report: SessionReport, readIssues: ReadIssues
  ) {
    let reader = ClusterReader(client: client, time: time)
    let cluster = try await readSnapshot(using: reader)
    let results =
      sendsProbes ? try await query([.peers], in: cluster, reader) : SpeakerQueryResults()
    await reader.lookUpUserIfForbidden()
    let report = SessionReport(
      cluster, responses: results.responses, queryFailures: results.queryFailures)
    return (report, reader.readIssues)
  }

  /// Asks up to two live speakers for their view of the nodes.
  func queryNodes(in cluster: ClusterSnapshot, except node: String? = nil) async throws
    -> SpeakerQueryResults
  {
    let speakers = cluster.queryableSpeakers
    let requests = cluster.liveSpeakerNodes.filter { $0 != node }.sorted()
      .compactMap { speakers[$0] }.prefix(2).map {
        (speaker: $0, topics: [SpeakerQuery.Topic.nodes])
      }
    return try await queryClient(for: cluster).send(requests) ?? SpeakerQueryResults()
  }

  /// Sends the same query to several speakers, and records which speakers do not respond.
  ///
  /// - Parameter nodes: The nodes of the speakers, or nil for all speakers.
  private func query(
    _ topics: [SpeakerQuery.Topic], of nodes: Set<String>? = nil, in cluster: ClusterSnapshot,
    _ reader: ClusterReader
  ) async throws -> SpeakerQueryResults {
    let speakers = cluster.queryableSpeakers.filter { nodes?.contains($0.key) ?? true }
    let requests = speakers.values.map { (speaker: $0, topics: topics) }
    guard let results = try await queryClient(for: cluster).send(requests) else {
      reader.updateReadIssues { $0.forbiddenQueryNamespace = cluster.location.namespace }
      return SpeakerQueryResults()
    }
    let failures = results.queryFailures.map { "the speaker on \($0): \($1.text)" }
    reader.updateReadIssues { $0.failedRequests.formUnion(failures) }
    return results
  }
}
