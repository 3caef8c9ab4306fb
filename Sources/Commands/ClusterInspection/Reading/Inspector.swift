import Announcement
package import KubernetesAPI
package import KubernetesClient
import MetalLBAPI
package import NetworkAddresses
package import Timekeeping

/// An error such as a missing object or an unreachable server. The command exits with a one-line message.
package struct InspectionError: Error, Hashable, CustomStringConvertible {
  package var description: String

  package init(_ description: String) { self.description = description }
}

/// Inspects a cluster by reading the API, optionally querying the speakers, and evaluating the results.
package struct Inspector: Sendable {
  package let client: APIClient
  package let commands: PastedCommands
  /// Whether to query speakers and attempt connections.
  package let probes: Bool
  /// Whether to wait briefly while another node may be taking over.
  private let settles: Bool
  /// The MetalLB namespace that the user specified.
  private let metalLBNamespace: String?
  let time: TimeSource
  private let sample = SpeakerSample()

  package init(
    client: APIClient, commands: PastedCommands = PastedCommands(), probes: Bool = true,
    settles: Bool = true, metalLBNamespace: String? = nil, time: TimeSource = .system
  ) {
    // Use a short timeout so that an interactive user finds out quickly that the server is not responding.
    self.client = client.timeout(.seconds(5))
    self.commands = commands
    self.probes = probes
    self.settles = settles
    self.metalLBNamespace = metalLBNamespace
    self.time = time
  }

  /// A copy of the inspector that only reads the API and does not wait.
  package var reader: Inspector {
    Inspector(
      client: client, commands: commands, probes: false, settles: false,
      metalLBNamespace: metalLBNamespace, time: time)
  }

  /// The default namespace for Service names that do not include one.
  package var namespace: String { client.namespace }

  /// - Throws: when the API server cannot be reached, does not answer, or rejects the user's credentials.
  func cluster(_ reader: SourceReader) async throws -> ClusterKnowledge {
    let location = try await MetalLBLocation(named: metalLBNamespace, reader: reader)
    try reader.checkServer()
    reader.note { $0.otherInstallations = location.others }
    return try await ClusterKnowledge(reader, location: location, now: time.wall)
  }

  // MARK: Services

  package struct Explanation: Sendable {
    package var service: ServiceExplanation
    package var unreadable: SourceReader.Unreadable
  }

  /// - Throws: ``InspectionError`` when there is no such Service.
  package func explain(_ name: NamespacedName) async throws -> Explanation {
    try await explain(name, gateway: nil)
  }

  /// - Parameter gateway: The Gateway that the Service belongs to, whose addresses are checked as well.
  func explain(_ name: NamespacedName, gateway: GatewayExamination?) async throws -> Explanation {
    let deadline = time.now.advanced(by: ServiceExamination.convergenceTime)
    while true {
      let reader = SourceReader(client: client, time: time)
      let scene = try await scene(of: name, reader)
      let wire = try await prove(scene)
      await reader.identifyUser(mayNotAsk: wire.silence == .forbidden)
      var commands = commands
      commands.user = reader.unreadable.user
      var explanation = ServiceExplanation(
        scene.service, in: scene.cluster, scene.address, wire: wire, commands: commands)
      if explanation.blamesNetwork {
        // Pods and owners may have changed while the speakers were being queried.
        var later = try await self.scene(of: name, reader)
        later.service.networkPolicies = try await reader.list(
          NetworkPolicy.self, in: name.namespace, isNoted: false
        ).value
        explanation = ServiceExplanation(
          later.service, in: later.cluster, later.address, wire: wire, commands: commands)
        if explanation.blamesNetwork, later.isChanging || later.path != scene.path {
          explanation.isConverging = true
        }
      }
      explanation.prepend(
        gateway?.checks(of: scene.service.service, in: scene.cluster, commands) ?? [])
      // Another node may be taking over.
      guard settles, explanation.isConverging, time.now < deadline else {
        return Explanation(service: explanation, unreadable: reader.unreadable)
      }
      try await time.sleep(for: .seconds(1))
    }
  }

  /// A snapshot of a Service and its cluster.
  private struct Scene {
    var service: ServiceKnowledge
    var cluster: ClusterKnowledge
    /// The controller's decision, replayed once and shared by all later checks.
    var address: AddressExamination

    /// The nodes that packets for the Service go through.
    var path: [Set<String>] {
      [
        Set(cluster.owners(of: service).nodes.map(\.name)),
        UsableEndpoints(service.endpoints ?? []).nodes,
      ]
    }

    /// A terminating Pod may still be an endpoint while it refuses connections.
    var isChanging: Bool {
      service.pods?.contains { $0.metadata.deletionTimestamp != nil } ?? false
    }
  }

  private func scene(of name: NamespacedName, _ reader: SourceReader) async throws -> Scene {
    async let found = reader.find(Service.self, name.name, in: name.namespace)
    var cluster = try await cluster(reader)
    let service = try await found
    cluster.note(reader)
    guard let service = service.value ?? nil else {
      guard !service.isUnreadable else {
        throw InspectionError(
          cluster.gap("Services in namespace \(name.namespace)", Service.resource))
      }
      throw InspectionError(try await missing(name))
    }
    var knowledge = try await reader.knowledge(of: service, in: cluster)
    var address = AddressExamination(service, in: cluster, rivals: nil)
    if address.needsRivals || cluster.announcesOtherClass(service),
      let rivals = try await reader.addressUsers().value
    {
      knowledge.rivals = rivals
      address = AddressExamination(service, in: cluster, rivals: rivals)
    }
    cluster.note(reader)
    return Scene(service: knowledge, cluster: cluster, address: address)
  }

  private func missing(_ name: NamespacedName) async throws -> String {
    let text = "Service \"\(name.name)\" not found in namespace \(name.namespace)"
    let options = ListOptions(
      fieldSelector: "metadata.name=\(name.name)", representation: .metadata)
    guard let others = try? await client.list(Service.resource, options: options).items,
      !others.isEmpty
    else { return text }
    let places = others.compactMap { $0[path: ["metadata", "namespace"]]?.stringValue }.sorted()
    return "\(text); a Service with this name exists in \(places.inWords())"
  }

  /// Returns the Services that have the address, sorted by name.
  ///
  /// - Parameter namespace: The namespace to search if the user may not read all Services, or nil for the context's
  ///   namespace.
  package func services(
    on address: IPAddress, orIn namespace: String? = nil
  ) async throws -> [NamespacedName] {
    let reader = SourceReader(client: client, time: time)
    return try await reader.loadBalancers(orIn: namespace ?? self.namespace).services.items
      .filter { $0.ingressIPs.contains { IPAddress($0) == address } }
      .map(\.namespacedName).sorted()
  }

  // MARK: Network probes

  private static let portLimit = 8

  private func prove(_ scene: Scene) async throws -> WireProof {
    let addresses = scene.address.addresses
    guard probes else { return .none }
    guard !addresses.isEmpty else { return WireProof(silence: .nobody) }
    let ports = (scene.service.service.spec?.ports ?? []).filter { $0.transport == .tcp }
      .map(\.port).prefix(Self.portLimit)
    async let attempts = WireProof.Attempt.all(to: addresses, ports: Array(ports))
    // If the API objects already show a problem, there is no need to probe the link.
    let examination = ServiceExamination(
      service: scene.service, cluster: scene.cluster, address: scene.address, wire: .none,
      commands: commands)
    guard !examination.isBrokenBeforeNodes else {
      return await WireProof(silence: .nobody, attempts: attempts)
    }
    let (answers, silence) = try await testimonies(scene)
    return await WireProof(silence: silence, answers: answers, attempts: attempts)
  }

  /// Queries the speakers that are involved with a Service.
  private func testimonies(
    _ scene: Scene
  ) async throws -> (answers: [String: SpeakerAnswer], silence: WireProof.Silence?) {
    let cluster = scene.cluster
    let speakers = SpeakerInquiry.speakers(cluster.states.items)
    guard !speakers.isEmpty else { return ([:], Self.silence(of: cluster)) }
    let wants = Self.wants(about: scene, of: Set(speakers.keys))
    let questions = wants.compactMap { node, want in
      speakers[node].map { SpeakerInquiry.Question(speaker: $0, want: want) }
    }
    do {
      let replies = try await SpeakerInquiry(
        client: client, namespace: cluster.location.namespace, time: time
      ).ask(questions, about: scene.service.name)
      let silences = wants.filter { $0.value.contains(.answer) }.keys.sorted()
        .map { replies.silence(of: $0) }
      // One response is enough.
      return (replies.answers, silences.contains(nil) ? nil : silences.first ?? .nobody)
    } catch let error as KubernetesError where error.isMissingRight {
      return ([:], .forbidden)
    }
  }

  /// Returns the reason why no speaker in the cluster can be queried.
  private static func silence(of cluster: ClusterKnowledge) -> WireProof.Silence {
    switch cluster.states {
    case .forbidden: .forbidden
    case .unanswered: .undelivered("failed to list \(ConfigurationState.resource.plural)")
    case .lacking: .upstream
    // Without permission to read the workloads, it is unknown whether the speakers are upstream speakers.
    case .found: cluster.parts?.make == .upstream ? .upstream : .nobody
    }
  }

  /// Returns the queries for each node. The owner, or the expected owner, reports its own state. The next two nodes in
  /// election order probe the addresses on the link. Two nodes without an established BGP session report the session's
  /// error. The owner and one node that announces with BGP report whether connection handover covers the Service.
  private static func wants(
    about scene: Scene, of speakers: Set<String>
  ) -> [String: [SpeakerQuestion.Want]] {
    let (service, cluster) = (scene.service, scene.cluster)
    var wants: [String: [SpeakerQuestion.Want]] = [:]
    let handover: [SpeakerQuestion.Want] = cluster.hasConnectionHandover ? [.handover] : []
    if scene.address.pool?.isAnnouncedOnLinks(service.service) ?? true {
      let owner = cluster.owners(of: service).nodes.first?.name
      let order = (try? cluster.standing(of: service).order) ?? []
      if let node = owner ?? order.first { wants[node] = [.state] + handover }
      // Nodes that are not eligible to announce can still probe.
      let candidates = order + speakers.sorted().filter { !order.contains($0) }
      for node in candidates.filter({ $0 != owner && speakers.contains($0) }).prefix(2) {
        wants[node, default: []] += [.answer, .connection]
      }
    }
    let announcers = BGPAnnouncers(of: service, in: cluster)
    for node in announcers.withoutSession(in: cluster).prefix(2) {
      wants[node, default: []].append(.peers)
    }
    if !handover.isEmpty, let node = speakers.intersection(announcers.peers.keys).min() {
      wants[node, default: []] += handover
    }
    return wants
  }

  /// Returns the moves of a Service's addresses between nodes, and the frames captured around the last move.
  package func history(of service: NamespacedName) async throws -> (
    history: MoveHistory, now: Timestamp
  ) {
    let reader = SourceReader(client: client, time: time)
    var (history, now) = try await moves(of: service, in: try await cluster(reader))
    history.note(
      try await reader.list(
        Event.self, in: service.namespace,
        options: ListOptions(
          fieldSelector:
            "involvedObject.kind=Service,involvedObject.name=\(service.name),reason=\(NodeFailureEvent.reason)"
        )
      ).items)
    return (history, now)
  }

  private func moves(
    of service: NamespacedName, in cluster: ClusterKnowledge
  ) async throws -> (history: MoveHistory, now: Timestamp) {
    guard probes else { return (MoveHistory([:], silence: .notWanted), cluster.now) }
    let speakers = SpeakerInquiry.speakers(cluster.states.items).values
    guard !speakers.isEmpty else {
      return (MoveHistory([:], silence: Self.silence(of: cluster)), cluster.now)
    }
    do {
      let replies = try await SpeakerInquiry(
        client: client, namespace: cluster.location.namespace, time: time
      ).ask(
        speakers.map { SpeakerInquiry.Question(speaker: $0, want: [.moves, .frames]) },
        about: service)
      let asked = speakers.compactMap { $0.metadata.labels[StatusLabel.nodeName] }
      return (MoveHistory(replies, asked: asked), cluster.now)
    } catch let error as KubernetesError where error.isMissingRight {
      return (MoveHistory([:], silence: .forbidden), cluster.now)
    }
  }

  // MARK: The installation

  /// - Parameters:
  ///   - asksSpeakers: Whether to query all speakers for their own state, instead of a sample.
  ///   - namespace: The namespace whose Services are read if the user may not read all Services, or nil for the
  ///     context's namespace.
  package func status(
    asksSpeakers: Bool = false, orIn namespace: String? = nil
  ) async throws -> StatusReport {
    let reader = SourceReader(client: client, time: time)
    async let found = reader.loadBalancers(orIn: namespace ?? self.namespace)
    async let webhooks = reader.unservedWebhooks()
    // Events about Nodes are stored in the default namespace.
    async let servingFailures = reader.list(
      Event.self, in: "default",
      options: ListOptions(fieldSelector: "reason=\(EventReason.nodeNotServing.rawValue)"),
      isNoted: false)
    var cluster = try await cluster(reader)
    let (services, isPartial) = try await found
    var survey: ServiceSurvey?
    if let services = services.value {
      survey = ServiceSurvey(services, in: cluster)
      // Reading all Services is expensive, and is needed only if their external IPs could be why a Service is pending.
      if !isPartial, survey?.count(.waiting) != 0, let all = try await reader.addressUsers().value {
        survey = ServiceSurvey(all, in: cluster)
      }
      let undecided = survey?.undecided ?? []
      survey?.note(try await reader.endpoints(of: undecided), in: cluster)
    }
    // Copy the unreadable kinds before awaiting the webhooks. If only the webhooks cannot be read, the rest of the
    // report is still complete.
    cluster.note(reader)
    cluster.unservedWebhooks = try await webhooks
    cluster.servingFailures = try await servingFailures.items
    survey?.admitGaps(in: cluster, isPartial: isPartial)
    if cluster.parts?.parts.contains(where: { $0.ready < max($0.desired, 1) }) == true {
      cluster.failedCreations = try await reader.list(
        Event.self, in: cluster.location.namespace,
        options: ListOptions(fieldSelector: "reason=FailedCreate"), isNoted: false
      ).items
    }
    var replies = SpeakerReplies()
    if probes, asksSpeakers {
      replies = try await ask(.state, in: cluster, reader)
    } else if probes {
      replies = try await sample.replies(now: time.now) {
        let nodes = Set(cluster.members.shuffled().prefix(SpeakerSample.size))
        return try await ask(.state, of: nodes, in: cluster, reader)
      }
    }
    var plan: RebalancePlan?
    var localEndpoints: [NamespacedName: UsableEndpoints] = [:]
    if asksSpeakers, let own = survey?.rows.map(\.service) {
      localEndpoints = try await reader.endpoints(ofLocal: own)
      plan = RebalancePlan(services: own, endpoints: localEndpoints, in: cluster)
    }
    await reader.identifyUser()
    var report = StatusReport(
      cluster, survey: survey, answers: replies.answers, silences: replies.silences, plan: plan,
      unreadable: reader.unreadable, commands: commands)
    if reader.missing.isDisjoint(with: [EndpointSlice.resource]) {
      report.localEndpoints = localEndpoints
    }
    return report
  }

  package func sessions() async throws -> (
    report: SessionReport, unreadable: SourceReader.Unreadable
  ) {
    let reader = SourceReader(client: client, time: time)
    let cluster = try await cluster(reader)
    let replies = probes ? try await ask(.peers, in: cluster, reader) : SpeakerReplies()
    await reader.identifyUser()
    let report = SessionReport(cluster, answers: replies.answers, silences: replies.silences)
    return (report, reader.unreadable)
  }

  /// Sends the same query to several speakers, and records which speakers do not respond.
  ///
  /// - Parameter nodes: The nodes of the speakers, or nil for all speakers.
  func ask(
    _ want: SpeakerQuestion.Want, of nodes: Set<String>? = nil, in cluster: ClusterKnowledge,
    _ reader: SourceReader
  ) async throws -> SpeakerReplies {
    let speakers = SpeakerInquiry.speakers(cluster.states.items)
      .filter { nodes?.contains($0.key) ?? true }
    let namespace = cluster.location.namespace
    do {
      let replies = try await SpeakerInquiry(client: client, namespace: namespace, time: time)
        .ask(speakers.values.map { .init(speaker: $0, want: [want]) }, about: nil)
      var result = SpeakerReplies(answers: replies.answers)
      for node in speakers.keys {
        guard let silence = replies.silence(of: node) else { continue }
        result.silences[node] = silence
        reader.note { $0.failed.insert("the speaker on \(node): \(silence.text)") }
      }
      return result
    } catch let error as KubernetesError where error.isMissingRight {
      reader.note { $0.mayNotAskIn = namespace }
      return SpeakerReplies()
    }
  }
}

extension SourceReader {
  /// Above this number of Services, the EndpointSlices of the whole cluster are listed together.
  private static let singleLimit = 50

  /// Returns the nodes that have endpoints, for the Services that are announced only from nodes with local endpoints.
  func endpoints(
    ofLocal services: [Service]
  ) async throws -> [NamespacedName: UsableEndpoints] {
    let local = services.filter { $0.spec?.externalTrafficPolicy == .local }
    return try await endpoints(of: local.map(\.namespacedName))
  }

  /// Returns the nodes that have endpoints of the given Services. A Service whose endpoints cannot be read is assumed
  /// to have endpoints.
  func endpoints(
    of services: [NamespacedName]
  ) async throws -> [NamespacedName: UsableEndpoints] {
    let unknown = UsableEndpoints(exist: true, nodes: [])
    guard services.count > Self.singleLimit else {
      return try await withThrowingTaskGroup(of: (NamespacedName, UsableEndpoints).self) { group in
        for name in services {
          group.addTask {
            (name, try await self.endpoints(of: name).map { UsableEndpoints($0) } ?? unknown)
          }
        }
        return try await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
      }
    }
    let wanted = Set(services)
    var found: [NamespacedName: UsableEndpoints] = [:]
    let result = try await read(EndpointSlice.resource, in: nil) {
      let options = ListOptions(representation: .protobuf)
      try await client.forEach(EndpointSlice.resource, options: options) { item in
        let slice = try item.decode(EndpointSlice.self)
        let name = NamespacedName(
          namespace: slice.metadata.namespace ?? "",
          name: slice.metadata.labels[EndpointSlice.serviceNameLabel] ?? "")
        guard wanted.contains(name) else { return }
        let usable = UsableEndpoints([slice])
        var known = found[name] ?? .none
        known.exist = known.exist || usable.exist
        known.nodes.formUnion(usable.nodes)
        found[name] = known
      }
    }
    return result.isUnreadable
      ? Dictionary(uniqueKeysWithValues: wanted.map { ($0, unknown) }) : found
  }
}
