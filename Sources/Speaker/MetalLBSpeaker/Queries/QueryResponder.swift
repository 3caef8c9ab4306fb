import Announcement
import ClusterConfiguration
import CompactCollections
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Layer2
import Layer2Transport
import Logging
import MetalLBAPI
import NetworkAddresses
import NodeRules
import PathTracing
import Timekeeping

/// Responds to user queries, one at a time. Queries arrive as annotations on this speaker's `ConfigurationState`.
///
/// A query names a Service, never an address. The Service is fetched for each query, and only its addresses, ports
/// and endpoints are probed, so queries cannot be used to scan the network.
actor QueryResponder {
  /// The maximum number of ports to probe for one Service.
  private static let maximumProbedPorts = 8
  /// The maximum number of traces, one for each user who runs `metallb explain` at the same time.
  private static let maximumTraces = 4

  private let options: SpeakerOptions
  private let client: APIClient
  private let layer2: Layer2Reconciler
  private let bgp: BGPReconciler?
  private let nodeRules: NodeRulesReconciler
  private let time: TimeSource
  private let logger: Logger
  private var rateLimiter = QueryRateLimiter()
  /// The traces whose findings have not been requested yet, oldest first.
  private var traces: [(id: String, tracer: PathTracer)] = []

  init(
    options: SpeakerOptions, client: APIClient, layer2: Layer2Reconciler, bgp: BGPReconciler?,
    nodeRules: NodeRulesReconciler, time: TimeSource,
    logger: Logger
  ) {
    self.options = options
    self.client = client
    self.layer2 = layer2
    self.bgp = bgp
    self.nodeRules = nodeRules
    self.time = time
    self.logger = logger
  }

  /// Responds to the query in the object's annotations, if there is one.
  func handleQuery(in object: ConfigurationState) async throws -> ReconcileResult {
    guard let view = layer2.core.view else { return .requeue(after: .seconds(1)) }
    do {
      return try await handleQuery(in: object, view: view)
    } catch let error as KubernetesError where error.isForbidden {
      // The next query is tried again.
      logger.warning(
        "not permitted to respond to diagnostic queries", metadata: [LogKey.error: "\(error)"])
      return .done
    } catch let error as KubernetesError where error.isNotFound {
      // The object was deleted along with its query.
      return .done
    }
  }

  private func handleQuery(
    in object: ConfigurationState, view: SpeakerView
  ) async throws -> ReconcileResult {
    let annotations = object.metadata.annotations
    let query = annotations[SpeakerQuery.annotation]
      .flatMap { SpeakerQuery(annotation: $0) }
    switch rateLimiter.decide(query, now: time.now) {
    case .ignore(let delay): return delay.map { .requeue(after: $0) } ?? .done
    case .cleanUp:
      try await annotate(
        object, [SpeakerQuery.annotation: .null, SpeakerResponse.annotation: .null])
      return .done
    case .reject(let query):
      try await write(
        SpeakerResponse(id: query.id, version: options.version, error: .busy), to: object)
    case .respond(let query):
      let last = annotations[SpeakerResponse.annotation].flatMap { SpeakerResponse(annotation: $0) }
      // Skip the query if the previous speaker process has already responded to it.
      guard last?.id != query.id else { break }
      try await write(makeResponse(to: query, view: view), to: object)
    }
    return .requeue(after: QueryRateLimiter.window)
  }

  private func makeResponse(
    to query: SpeakerQuery, view: SpeakerView
  ) async throws -> SpeakerResponse {
    var response = SpeakerResponse(id: query.id, version: options.version)
    var target: QueryTarget?
    if !query.service.isEmpty {
      target = try await self.fetchTarget(of: query, in: view)
      guard target != nil else {
        return SpeakerResponse(id: query.id, version: options.version, error: .notServed)
      }
    }
    let dataPlane = await nodeRules.detectDataPlane()
    response.dataPlane = dataPlane
    if query.includes(.rules) { response.rules = await ThirdPartyFilters.allRules() }
    if query.includes(.handover) {
      response.handover = await nodeRules.handoverResponse(for: target?.service, in: view.cluster)
    }
    if query.includes(.nodes) { response.nodes = view.cluster.response }
    await layer2.respond(to: query, about: target, in: view, into: &response)
    if query.includes(.peers) { response.peers = await bgp?.sessionReports() }
    if query.includes(.startTrace), let id = query.trace, let target {
      await startTrace(id, of: target, dataPlane: dataPlane)
    }
    if query.includes(.path) {
      response.path = await path(of: target, trace: query.trace, dataPlane: dataPlane, in: view)
    }
    return response
  }

  /// Starts a trace. If that fails, the path has no findings about forwarding.
  private func startTrace(_ id: String, of target: QueryTarget, dataPlane: DataPlane) async {
    // The informer's EndpointSlices lack most addresses.
    let (name, node) = (target.service.info.key, options.nodeName)
    let slices = try? await client.list(
      EndpointSlice.self, namespace: name.namespace,
      options: ListOptions(labelSelector: "\(EndpointSlice.serviceNameLabel)=\(name.name)"))
    // The silence of a Pod on a dead node is no evidence against the Pod network.
    let dead = layer2.core.read { $0.deadNodes }
    let reachable = (slices?.items ?? []).map { slice in
      var slice = slice
      slice.endpoints?.removeAll { $0.nodeName.map(dead.contains) == true }
      return slice
    }
    let endpoints = EndpointProbe.sample(of: target.object, reachable, on: node)
    guard
      let tracer = try? PathTracer(
        node: node, dataPlane: dataPlane, gatewayBridge: nodeRules.ovnGateway?.bridge,
        target: target, endpoints: endpoints,
        runProbe: layer2.runProbe)
    else { return }
    traces = (traces + [(id, tracer)]).suffix(Self.maximumTraces)
  }

  private func path(
    of target: QueryTarget?, trace id: String?, dataPlane: DataPlane, in view: SpeakerView
  ) async
    -> SpeakerResponse.Path
  {
    let routes = bgp?.unsentRouteFindings(of: target?.service.info.key) ?? []
    guard let target else {
      let forwarding = forwardingCheck(dataPlane: dataPlane, in: view)
        .finding(disablingSysctl: PathTracer.disabledForwarding)
      return .init(findings: routes + [forwarding].compactMap(\.self))
    }
    let tracer = traces.firstIndex { $0.id == id }.map { traces.remove(at: $0).tracer }
    let path = await tracer?.finish()
    // With other data planes, an entry without translation does not show that the flow is lost.
    let flows =
      dataPlane.isKubeProxy
      ? UntranslatedFlows.find(to: target.service.addresses, on: options.nodeName) : nil
    return .init(
      findings: routes + (path?.findings ?? []) + [flows].compactMap(\.self),
      arrivals: path?.arrivals)
  }

  /// Returns the check for all Services of the pools whose advertisements select this node.
  private func forwardingCheck(dataPlane: DataPlane, in view: SpeakerView) -> ForwardingCheck {
    let labels = view.cluster.nodes[view.node]?.labels ?? [:]
    var check = ForwardingCheck(node: view.node)
    check.dataPlane = dataPlane
    var named: Set<String> = []
    for service in layer2.informers.services.store.snapshot().partial.values {
      guard
        let eligible = try? EligibleService(
          service.info, loadBalancerClass: options.handledClass, configuration: view.configuration),
        let pool = eligible.addresses.first.flatMap({ view.configuration.pool(containing: $0) })
      else { continue }
      let advertisements = pool.l2Advertisements.filter { $0.selectsNode(labels: labels) }
      let isRouted = pool.bgpAdvertisements.contains { $0.selectsNode(labels: labels) }
      guard isRouted || !advertisements.isEmpty else { continue }
      check.families.formUnion(eligible.addresses.map(\.family))
      named.formUnion(advertisements.flatMap(\.interfaces))
    }
    check.interfaces = layer2.backend.interfaces.compactMap(\.responderInterface)
      .filter { $0.isSelected(by: .all) || named.contains($0.name) }.map(\.name)
    return check
  }

  /// Fetches the Service that a query refers to. Returns nil if the Service does not exist or is not eligible for
  /// announcement by this installation.
  private func fetchTarget(
    of query: SpeakerQuery, in view: SpeakerView
  ) async throws -> QueryTarget? {
    guard let name = query.serviceName,
      let service = try await client.find(Service.self, name.name, namespace: name.namespace),
      let eligible = try? EligibleService(
        ServiceInfo(service), loadBalancerClass: options.handledClass,
        configuration: view.configuration)
    else { return nil }
    let ports = (service.spec?.ports ?? []).filter { $0.effectiveProtocol == .tcp }
      .compactMap { UInt16(exactly: $0.port) }
    return QueryTarget(
      object: service, service: eligible, ports: Array(ports.prefix(Self.maximumProbedPorts)))
  }

  private func write(_ response: SpeakerResponse, to object: ConfigurationState) async throws {
    try await annotate(object, [SpeakerResponse.annotation: .string(response.annotationValue)])
  }

  private func annotate(_ object: ConfigurationState, _ annotations: JSONValue) async throws {
    _ = try await client.patch(
      ConfigurationState.resource, object.metadata.name, namespace: object.metadata.namespace,
      .merge(["metadata": ["annotations": annotations]]))
  }
}

/// The Service that a query refers to.
struct QueryTarget: Sendable {
  let object: Service
  let service: EligibleService
  /// The TCP ports to probe.
  let ports: [UInt16]
}
