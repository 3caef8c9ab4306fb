import Announcement
import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Timekeeping

/// All objects that a speaker reads, reduced to the needed fields.
struct SpeakerInformers: Sendable {
  /// The index of objects by their Service, as `namespace/name`.
  static let serviceIndex = "service"
  /// The index of Services by the addresses in their status.
  private static let addressIndex = "address"

  let services: Informer<KubernetesAPI.Service>
  let endpointSlices: Informer<EndpointSlice>
  let nodes: Informer<Node>
  /// The speakers' Pods, or nil if every Node is assumed to have one.
  let speakers: SpeakerPods?
  let configuration: ConfigurationInformers
  /// This speaker's own `ConfigurationState`.
  let states: Informer<ConfigurationState>
  private let handledClass: String?

  init(
    client: APIClient, options: SpeakerOptions, time: TimeSource, logger: Logger
  ) {
    let namespace = options.namespace
    handledClass = options.handledClass
    services = Informer(
      client: client, indexes: [StoreIndex(name: Self.addressIndex) { $0.addressKeys }], time: time,
      logger: logger
    ) { [options] in
      $0.dropUnread(keepsPorts: options.hasHostRules)
    }
    endpointSlices = Informer(
      client: client,
      indexes: [StoreIndex(name: Self.serviceIndex) { $0.service.map { ["\($0)"] } ?? [] }],
      time: time, logger: logger
    ) { $0.dropUnread() }
    nodes = Informer(client: client, time: time, logger: logger) { $0.dropUnread() }
    // With gossip, Pods provide only the addresses to join, and are polled as often as upstream polls them. Without
    // gossip, Pods and Nodes determine which speakers are alive.
    speakers =
      options.speakerLabels.isEmpty
      ? nil
      : SpeakerPods(
        client: client, namespace: namespace, labels: options.speakerLabels,
        interval: options.gossip == nil ? .seconds(10) : .seconds(60), time: time, logger: logger)
    var extent = ConfigurationInformers.Extent()
    extent.requiresAdvertisements = true
    // The passwords of BGP sessions.
    extent.secrets = !options.frr.passesSecretsThrough
    extent.frrExtras = options.bgpType != .native
    configuration = ConfigurationInformers(
      client: client, namespace: namespace, configMapName: options.configMapName, extent: extent,
      time: time, logger: logger)
    let state = ConfigurationStateWriter.Component.speaker(node: options.nodeName).name
    states = Informer(
      client: client, namespace: namespace, fieldSelector: "metadata.name=\(state)",
      isOptional: true, time: time, logger: logger)
  }

  var all: [any ServiceLifecycle.Service] {
    [services, endpointSlices, nodes, states] + configuration.all
      + (speakers.map { [$0] } ?? [])
  }

  /// Returns once all informers that decisions need are in sync.
  func waitForSync() async throws {
    try await services.waitForSync()
    try await endpointSlices.waitForSync()
    try await nodes.waitForSync()
    try await speakers?.waitUntilKnown()
    try await configuration.waitForSync()
  }
}

extension SpeakerInformers {
  /// Calls the handler with each Service that changes, or whose endpoints do.
  func onServiceChange(_ handler: @escaping @Sendable (NamespacedName) -> Void) {
    services.onChange { [store = services.store, handledClass] change in
      handler(change.key)
      // Whether a Service of another class is announced depends on the other Services that have its address.
      let (old, new) = (change.old?.addressKeys ?? [], change.new?.addressKeys ?? [])
      guard old != new || change.old?.metadata.labels != change.new?.metadata.labels else { return }
      for other in Set(old + new).flatMap({ store.values(index: Self.addressIndex, key: $0) })
      where other.namespacedName != change.key && other.spec?.loadBalancerClass != handledClass {
        handler(other.namespacedName)
      }
    }
    endpointSlices.onChange { change in
      let (old, new) = (change.old?.service, change.new?.service)
      if let old, old != new { handler(old) }
      if let new { handler(new) }
    }
  }

  /// Returns a snapshot of one Service.
  ///
  /// - Parameter loadBalancerClass: The class of Services to handle, or nil for Services without a class.
  func situation(
    of key: NamespacedName, in view: SpeakerView, _ loadBalancerClass: String?
  ) -> ServiceSituation {
    var facts = services.store[key].map { ServiceFacts($0) }
    if let present = view.configuredAddresses {
      facts?.correctConfiguredAddresses(of: view.node, to: present)
    }
    return ServiceSituation(
      key, facts,
      endpoints: UsableEndpoints(
        endpointSlices.store.values(index: Self.serviceIndex, key: "\(key)")),
      configuration: view.configuration, loadBalancerClass: loadBalancerClass,
      holders: {
        services.store.values(index: Self.addressIndex, key: "\($0)").map { ServiceFacts($0) }
      })
  }
}

extension KubernetesAPI.Service {
  /// The status addresses in canonical notation.
  fileprivate var addressKeys: [String] {
    ingressIPs.compactMap { IPAddress($0)?.unmapped.description }
  }

  fileprivate mutating func dropUnread(keepsPorts: Bool) {
    var kept = Spec(type: spec?.type)
    if keepsPorts {
      kept.ports = spec?.ports
      kept.externalIPs = spec?.externalIPs
      kept.loadBalancerSourceRanges = spec?.loadBalancerSourceRanges
    }
    if spec?.type == "LoadBalancer" || namespacedName == ProxyMonitor.apiService {
      // Probes need these fields.
      kept.ports = spec?.ports
      kept.clusterIP = spec?.clusterIP
      kept.healthCheckNodePort = spec?.healthCheckNodePort
      kept.loadBalancerSourceRanges = spec?.loadBalancerSourceRanges
    }
    kept.loadBalancerClass = spec?.loadBalancerClass
    kept.externalTrafficPolicy = spec?.externalTrafficPolicy
    spec = kept
    metadata.annotations = metadata.annotations.filter { ServiceAnnotation.isForSpeakers($0.key) }
    metadata.ownerReferences = []
    if status?.loadBalancer?.ingress?.isEmpty ?? true { status = nil }
    status?.conditions = nil
  }
}

extension EndpointSlice {
  /// The Service that the slice belongs to.
  var service: NamespacedName? {
    guard let name = metadata.labels[Self.serviceNameLabel], let namespace = metadata.namespace
    else { return nil }
    return NamespacedName(namespace: namespace, name: name)
  }

  fileprivate mutating func dropUnread() {
    metadata.labels = metadata.labels.filter { $0.key == Self.serviceNameLabel }
    metadata.annotations = [:]
    metadata.ownerReferences = []
    guard service != ProxyMonitor.apiService else { return }
    ports = nil
    endpoints = endpoints?.map {
      Endpoint(addresses: [], conditions: $0.conditions, nodeName: $0.nodeName)
    }
  }
}

extension Node {
  fileprivate mutating func dropUnread() {
    metadata.annotations = [:]
    var keptSpec = Spec()
    keptSpec.unschedulable = spec?.unschedulable
    keptSpec.taints = spec?.taints?.filter { $0.key == DrainTrigger.outOfServiceTaint }
    spec = keptSpec
    var kept = Status()
    // Frames from the node may use any of these addresses.
    kept.addresses = status?.addresses?.filter {
      $0.type == "InternalIP" || $0.type == "ExternalIP"
    }
    kept.conditions = status?.conditions?
      .filter { NodeFacts.readConditions.contains($0.type) }
      .map { condition in
        var kept = NodeCondition(type: condition.type, status: condition.status)
        if condition.message == NodeFacts.shutdownMessage { kept.message = condition.message }
        return kept
      }
    status = kept
  }
}
