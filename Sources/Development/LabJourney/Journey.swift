internal import KubernetesAPI
internal import KubernetesClient
internal import KubernetesYAML
internal import LabCluster
internal import MetalLBAPI
internal import NetworkAddresses
internal import NetworkLab
internal import OperatorRendering

/// An end-to-end scenario that follows a user from applying the manifest to uninstalling MetalLB on a running cluster.
/// Each step is performed as a user would perform it, and is measured externally.
///
/// Success is determined by what the client observes: its packets, its neighbor table and its responses. MetalLB's own
/// status is consulted only where a user would consult it.
package struct Journey: Sendable {
  let session: LabSession
  let timeline: Timeline
  /// The installation manifest as it is shipped, in YAML.
  let manifest: String
  let objects: JourneyObjects
  let host: ClientHost
  let changes: Set<Change>

  /// A setting that a scenario may change in the running cluster.
  package enum Change: Sendable {
    /// The BGP backend, to FRR and back.
    case backend
    /// The mode of kube-proxy.
    case proxy
  }

  package init(
    session: LabSession, timeline: Timeline, manifest: String, changes: Set<Change> = []
  ) throws {
    self.changes = changes
    self.session = session
    self.timeline = timeline
    self.manifest = manifest
    host = ClientHost(namespace: session.network.client)
    objects = JourneyObjects(
      operatorNamespace: Installation.defaultNamespace,
      addresses: session.topology.loadBalancers,
      lateAddresses: session.topology.furtherLoadBalancers, replicas: session.topology.nodes.count)
  }

  var client: APIClient { session.client }

  /// Runs the whole scenario. Throws if a step fails.
  package func walk() async throws -> JourneySummary {
    var summary = JourneySummary()
    try await awaitNodes()
    try await installOperator()
    let before = try await timeline.step("list existing objects") {
      let census = try await ObjectCensus.take(client, label: Inventory.label, owner: nil)
      return (census, .init("\(census.entries.count) objects exist before MetalLB is deployed"))
    }
    let metalLB = try await createMetalLB(&summary)
    try await addPool()
    try await startEcho()
    let (address, assigned) = try await expose(&summary)
    let owner = try await reach(address, since: assigned, &summary)
    try await weigh(&summary)
    try await failOver(address, from: owner, &summary)
    try await bringBack(owner, address)
    if let router = session.router { summary.router = try await useRouter(router) }
    if changes.contains(.proxy) { try await switchProxies(address) }
    try await uninstall(metalLB, before, address, &summary)
    if let router = session.router, let address = summary.router?.address {
      try await forget(address, router)
    }
    return summary
  }

  // MARK: Installation

  func awaitNodes() async throws {
    try await timeline.step("wait for the nodes") {
      try await session.waitUntilReady()
      let names = session.topology.nodes.map { "\($0.name) \($0.address.address)" }
      return ((), .init("ready: \(names.joined(separator: ", "))"))
    }
  }

  func installOperator() async throws {
    try await timeline.step("install the operator") {
      let documents = try JSONValue.documents(yaml: manifest)
      var deployments: [String] = []
      for document in documents {
        let kind = try await self.kind(of: document)
        _ = try await client.apply(document, kind, fieldManager: "kubectl", force: true)
        if kind.kind == "CustomResourceDefinition" { try await awaitEstablished(document) }
        if kind.kind == "Deployment" {
          deployments += [document[path: ["metadata", "name"]]?.stringValue].compactMap(\.self)
        }
      }
      guard !deployments.isEmpty else {
        throw JourneyError.failed("the manifest does not contain a Deployment")
      }
      for name in deployments {
        _ = try await client.wait(
          for: Deployment.self, name, namespace: objects.operatorNamespace,
          until: "become available"
        ) { ($0?.status?.availableReplicas ?? 0) > 0 }
      }
      let figures: JSONObject = ["documents": .integer(Int64(documents.count))]
      let names = deployments.joined(separator: ", ")
      return (
        (), .init("\(documents.count) objects applied; available Deployments: \(names)", figures)
      )
    }
  }

  /// Looks up the API resource for a document's kind, as kubectl does.
  private func kind(of document: JSONValue) async throws -> ResourceKind {
    let apiVersion = document["apiVersion"]?.stringValue ?? ""
    let root = apiVersion.contains("/") ? "/apis/" : "/api/"
    let kinds = ObjectCensus.kinds(inDiscovery: try await client.json(root + apiVersion))
    let name = document["kind"]?.stringValue ?? ""
    guard let kind = kinds.first(where: { $0.kind == name }) else {
      throw JourneyError.failed("the API server does not serve kind \(name) in \(apiVersion)")
    }
    return kind
  }

  private func awaitEstablished(_ definition: JSONValue) async throws {
    let group = definition[path: ["spec", "group"]]?.stringValue ?? ""
    let plural = definition[path: ["spec", "names", "plural"]]?.stringValue ?? ""
    _ = try await client.wait(
      for: DefinitionConditions.self, "\(plural).\(group)", until: "be established"
    ) { object in
      (object?.status?.conditions ?? []).contains {
        $0["type"]?.stringValue == "Established" && $0["status"]?.stringValue == "True"
      }
    }
  }

  /// Creates an object that a webhook validates. The webhook's Pod may have only just become ready, so its Service may
  /// not forward to it yet.
  func create<R: KubernetesResource>(_ object: R) async throws -> R {
    let end = ContinuousClock.now + .seconds(60)
    while true {
      do {
        return try await client.create(object)
      } catch let error as KubernetesError where error.failure == .serverError {
        guard ContinuousClock.now < end else { throw error }
        try await Task.sleep(for: .milliseconds(50))
      }
    }
  }

  func createMetalLB(_ summary: inout JourneySummary) async throws -> MetalLB {
    let (created, took) = try await timeline.step("create MetalLB resource") {
      let begin = ContinuousClock.now
      let created = try await create(objects.metalLB)
      let (_, moment) = try await client.wait(
        for: MetalLB.self, created.metadata.name, namespace: created.metadata.namespace,
        until: "become available"
      ) {
        $0?.condition(.available)?.status == .true
      }
      let pods = try await client.list(Pod.self, namespace: created.metadata.namespace).items
      let names = pods.map { "\($0.metadata.name) on \($0.spec?.nodeName ?? "?")" }.sorted()
      let took = moment - begin
      return (
        (created, took),
        .init(
          "Available after \(took.secondsText)\n\(names.joined(separator: "\n"))",
          ["availableSeconds": .double(took.inMilliseconds)])
      )
    }
    summary.timeToAvailable = took
    return created
  }

  // MARK: Configuration and use

  func addPool() async throws {
    try await timeline.step("create an AddressPool") {
      let pool = try await create(objects.addressPool)
      _ = try await client.wait(
        for: AddressPool.self, pool.metadata.name, namespace: pool.metadata.namespace,
        until: "be accepted"
      ) {
        $0?.status?.conditions?.contains { $0.type == "Accepted" && $0.status == .true } == true
      }
      return ((), .init("pool \(pool.metadata.name) accepted: \(objects.addresses) (layer 2)"))
    }
  }

  func startEcho() async throws {
    try await timeline.step("deploy the echo server") {
      _ = try await client.create(objects.userNamespace)
      let deployment = try await client.create(objects.deployment)
      _ = try await client.wait(
        for: Deployment.self, deployment.metadata.name, namespace: JourneyObjects.namespace,
        until: "become available"
      ) { $0?.status?.availableReplicas == objects.replicas }
      return ((), .init("\(objects.replicas) Pods are ready"))
    }
  }

  func expose(
    _ summary: inout JourneySummary
  ) async throws -> (address: String, assigned: ContinuousClock.Instant) {
    let (address, begin, assigned) = try await timeline.step("create a Service") {
      let begin = ContinuousClock.now
      let service = try await client.create(objects.service)
      let (object, moment) = try await client.wait(
        for: Service.self, service.metadata.name, namespace: JourneyObjects.namespace,
        until: "get an address"
      ) { $0?.status?.loadBalancer?.ingress?.first?.ip != nil }
      guard let address = object?.status?.loadBalancer?.ingress?.first?.ip,
        let parsed = IPAddress(address), objects.addresses.contains(parsed)
      else { throw JourneyError.failed("the Service was assigned an address outside the pool") }
      let took = moment - begin
      return (
        (address, begin, moment),
        .init(
          "\(address) assigned after \(took.secondsText)",
          ["address": .string(address), "addressSeconds": .double(took.inMilliseconds)])
      )
    }
    summary.address = address
    summary.timeToAddress = assigned - begin
    return (address, assigned)
  }

  /// Sends a request, and checks which hosts claim the address.
  ///
  /// - Parameter assigned: The time at which the Service got its address, or nil to measure from now.
  func reach(
    _ address: String, since assigned: ContinuousClock.Instant?, _ summary: inout JourneySummary
  ) async throws -> String {
    let (owner, took) = try await timeline.step("send a request") {
      try await host.watchingARP { capture -> ((String, Duration), Timeline.Outcome) in
        let begin = ContinuousClock.now
        let (answer, moment, _) = try await host.fetchUntilSuccess(address)
        let owner = try await self.owner(of: address)
        let took = moment - (assigned ?? begin)
        var text = "response after \(took.secondsText): \(answer)"
        var figures: JSONObject = [
          "owner": .string(owner.node), "reachableSeconds": .double(took.inMilliseconds),
        ]
        text += "\nARP: \(address) is at \(owner.hardware) (\(owner.node))"
        if let exchange = ARPExchange(capture.frames, address: address) {
          text += ", reply in \(exchange.duration.millisecondsText)"
          figures["arpMilliseconds"] = .double((exchange.duration.inSeconds * 1e5).rounded() / 100)
        }
        let repliers = try await host.resolve(address)
        guard repliers == [owner.hardware] else {
          throw JourneyError.failed(
            "expected ARP replies for \(address) only from \(owner.hardware), but received \(repliers.count): "
              + repliers.map(\.description).sorted().joined(separator: ", "))
        }
        return ((owner.node, took), .init(text + ", no other host replied", figures))
      }
    }
    summary.ownerBefore = owner
    summary.timeToReachable = took
    return owner
  }

  func owner(of address: String) async throws -> (node: String, hardware: MACAddress) {
    guard let hardware = try await host.neighbor(address),
      let node = try await session.network.node(owning: hardware)
    else {
      throw JourneyError.failed("the client's neighbor table does not map \(address) to a node")
    }
    return (node, hardware)
  }
}

/// A CustomResourceDefinition, reduced to its status conditions.
private struct DefinitionConditions: KubernetesResource {
  static let resource = CustomResourceDefinitions.resource

  var metadata: ObjectMeta
  var status: Status?

  struct Status: Codable, Sendable, Hashable {
    var conditions: [JSONValue]?
  }
}
