package import Announcement
package import KubernetesAPI
package import MetalLBAPI

/// The objects that belong to one Service, limited to what the user may read. Complements ``ClusterSnapshot``.
package struct ServiceObjects: Sendable {
  package var service: Service
  /// The Service's EndpointSlices, or nil if the user may not read them.
  package var endpointSlices: [EndpointSlice]? = []
  /// The Pods that match the Service's selector, or nil if the user may not read them.
  package var pods: [Pod]? = []
  /// All Pods in the namespace, which are read only if the selector matches no Pod. Nil if the user may not read them.
  package var namespacePods: [Pod]?
  /// All Services in the namespace, which are read only if they can delay the marking of a failed node's Pods.
  package var namespaceServices: [Service] = []
  /// The Service's events in chronological order.
  package var events: [Event] = []
  /// The Pods on the node that announces the Service, or nil if the user may not read them.
  package var ownerNodePods: [Pod]?
  /// Other Services that may be using pool addresses. They are read only when needed to explain this Service's
  /// address.
  package var otherServices: [Service]?
  /// The NetworkPolicies in the namespace, which are read only when connections fail. Nil if the user may not read
  /// them.
  package var networkPolicies: [NetworkPolicy]?

  package init(
    service: Service, endpointSlices: [EndpointSlice]? = [], pods: [Pod]? = [], events: [Event] = []
  ) {
    self.service = service
    self.endpointSlices = endpointSlices
    self.pods = pods
    self.events = events
  }

  package var name: NamespacedName { service.namespacedName }

  /// The Service's TCP port numbers. Only TCP ports can be probed.
  package var tcpPorts: [Int] {
    ports.filter { $0.effectiveProtocol == .tcp }.map(\.port)
  }

  /// Whether any Service of the Pods has a UDP or SCTP port.
  package var hasPodBehindDatagramPort: Bool {
    let sharers = namespaceServices.filter { other in
      guard let selector = other.spec?.selector, !selector.isEmpty else { return false }
      return knownPods.contains { LabelSelector(matchLabels: selector).matches($0.metadata.labels) }
    }
    return (ports + sharers.flatMap { $0.spec?.ports ?? [] }).contains {
      $0.effectiveProtocol != .tcp
    }
  }

  /// The endpoints that can receive traffic, or nil if the user may not read the EndpointSlices.
  package var usableEndpoints: UsableEndpoints? { endpointSlices.map { UsableEndpoints($0) } }

  /// The names of the NetworkPolicies that restrict connections to the Service's Pods.
  package var ingressPolicyNames: [String]? {
    networkPolicies?.filter { policy in
      guard let spec = policy.spec, spec.policyTypes?.contains("Ingress") ?? true else {
        return false
      }
      return pods?.contains { spec.podSelector.matches($0.metadata.labels) } ?? true
    }.map(\.metadata.name).sorted()
  }

  /// The display names of the known Service proxies, keyed by container name.
  private static let proxyNamesByContainer = [
    "kube-proxy": "kube-proxy", "cilium-agent": "Cilium", "calico-node": "Calico",
    "antrea-agent": "Antrea", "kube-router": "kube-router", "ovnkube-controller": "OVN",
    "ovnkube-node": "OVN",
  ]

  /// The service proxies on the node that announces the Service.
  package var ownerProxies: [(pod: Pod, name: String)] {
    (ownerNodePods ?? []).filter { !$0.hasExited }.flatMap { pod in
      (pod.spec?.containers ?? []).compactMap { Self.proxyNamesByContainer[$0.name] }.map {
        (pod, $0)
      }
    }
  }

  /// The ports of all EndpointSlices.
  package var slicePorts: [EndpointSlice.Port] { endpointSlices?.flatMap(\.allPorts) ?? [] }

  /// The numbers of ready and of all endpoints. A dual-stack Pod has one endpoint per IP family, and counts once.
  package var endpointCounts: (ready: Int, all: Int) {
    let counts = endpointsByFamily.map { (ready: $0.count(where: \.isUsable), all: $0.count) }
    return counts.max { ($0.ready, $0.all) < ($1.ready, $1.all) } ?? (0, 0)
  }

  /// The ready endpoints of the first IP family.
  package var readyEndpoints: [EndpointSlice.Endpoint] {
    endpointsByFamily.prefix(1).joined().filter { $0.conditions?.ready != false }
  }

  private var endpointsByFamily: [[EndpointSlice.Endpoint]] {
    Dictionary(grouping: endpointSlices ?? [], by: \.addressType).sorted { $0.key < $1.key }
      .map { $0.value.flatMap(\.allEndpoints) }
  }

  /// The selected Pods. Empty if they cannot be read.
  package var knownPods: [Pod] { pods ?? [] }

  /// The ``otherServices``. Empty if they were not read.
  package var knownOtherServices: [Service] { otherServices ?? [] }

  /// The ports that the Pods' containers declare, excluding init containers.
  package var containerPorts: [ContainerPort] {
    knownPods.flatMap { $0.spec?.containers ?? [] }.flatMap { $0.ports ?? [] }
  }

  package var ports: [Service.Port] { service.allPorts }
  package var selector: [String: String] { service.spec?.selector ?? [:] }

  /// The layer 2 announcement events emitted by the speakers, oldest first.
  package var layer2Events: [AnnouncementEvent] {
    events.compactMap(AnnouncementEvent.init).filter { $0.protocolName == "layer2" }
  }

  /// The node that announces the Service on layer 2, according to the latest event. Events are the only way to find
  /// this node in older installations, or when the user can read only their own namespace.
  var lastAssignedNode: (node: String, since: Timestamp)? {
    layer2Events.last { $0.failure == nil }
      .map { ($0.node, $0.event.firstTimestamp ?? $0.event.time) }
  }
}

extension Event {
  /// The time of the event's most recent occurrence.
  package var time: Timestamp {
    lastTimestamp ?? firstTimestamp ?? metadata.creationTimestamp ?? Timestamp(microseconds: 0)
  }
}
