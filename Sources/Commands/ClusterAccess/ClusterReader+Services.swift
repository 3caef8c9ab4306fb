import ChangePlanning
package import ClusterModel
import ErrorText
package import KubernetesAPI
import MetalLBAPI
import KubernetesClient
import ServiceAssignment

extension ClusterReader {
  /// Reads the objects that belong to a Service.
  ///
  /// - Parameter cluster: The snapshot used to find the announcing node. That node's Pods are also read.
  package func objects(
    of service: Service, in cluster: ClusterSnapshot
  ) async throws -> ServiceObjects {
    let name = service.namespacedName
    async let endpoints = endpointSlices(of: name)
    async let pods = pods(selectedBy: service)
    async let events = events(of: name)
    var objects = try await ServiceObjects(
      service: service, endpointSlices: endpoints, pods: pods,
      events: events.sorted { $0.time < $1.time })
    if objects.pods?.isEmpty == true, service.spec?.selector?.isEmpty == false {
      objects.namespacePods = try await list(Pod.self, in: name.namespace, reportsFailure: false)
        .value
    }
    if cluster.components?.podMarking == .automatic {
      objects.namespaceServices =
        try await list(Service.self, in: name.namespace, reportsFailure: false).value ?? []
    }
    if let owner = AnnouncementModel(cluster).owners(of: objects).nodes.first?.name {
      objects.ownerNodePods = try await list(
        Pod.self, options: ListOptions(fieldSelector: "spec.nodeName=\(owner)"),
        reportsFailure: false
      ).value
    }
    return objects
  }

  /// Lists the events of a Service, optionally filtered by reason.
  func events(of service: NamespacedName, reason: String? = nil) async throws -> [Event] {
    let selector = "involvedObject.kind=Service,involvedObject.name=\(service.name)"
    let options = ListOptions(fieldSelector: selector + (reason.map { ",reason=\($0)" } ?? ""))
    return try await list(Event.self, in: service.namespace, options: options).items
  }

  /// Returns a Service's EndpointSlices, or nil if they cannot be read.
  func endpointSlices(of service: NamespacedName) async throws -> [EndpointSlice]? {
    try await list(
      EndpointSlice.self, in: service.namespace,
      options: ListOptions(labelSelector: "\(EndpointSlice.serviceNameLabel)=\(service.name)")
    ).value
  }

  private func pods(selectedBy service: Service) async throws -> [Pod]? {
    guard let selector = service.spec?.selector, !selector.isEmpty else { return [] }
    return try await list(
      Pod.self, in: service.namespacedName.namespace,
      options: ListOptions(labelSelector: selector.selectorText)
    ).value
  }

  /// Lists all Services of type LoadBalancer, with unneeded metadata removed. If an older API server rejects the
  /// `spec.type` field selector, the Services are filtered on the client.
  ///
  /// - Parameter namespace: The namespace, or nil for all namespaces.
  func loadBalancerServices(in namespace: String? = nil) async throws -> ReadResult<
    [Service]
  > {
    try await readList(Service.resource, in: namespace) {
      do {
        return try await trimmedServices(in: namespace, fieldSelector: "spec.type=LoadBalancer")
      } catch let error as KubernetesError where error.failure == .badRequest {
        return try await trimmedServices(in: namespace, fieldSelector: nil)
      }
    }
  }

  /// Lists the LoadBalancer Services in all namespaces, or only in `namespace` if the user cannot list them
  /// cluster-wide.
  func loadBalancerServices(
    fallbackNamespace namespace: String
  ) async throws -> (services: ReadResult<[Service]>, isPartial: Bool) {
    let all = try await loadBalancerServices()
    guard all.isUnreadable, !all.isPartial else { return (all, all.isPartial) }
    return (try await loadBalancerServices(in: namespace), true)
  }

  /// Lists all Services that may be using a pool address: LoadBalancer Services and Services with external IPs.
  func servicesUsingAddresses() async throws -> ReadResult<[Service]> {
    try await readList(Service.resource, in: nil) {
      try await trimmedServices(in: nil, fieldSelector: nil, includesExternalIPs: true)
    }
  }

  private func trimmedServices(
    in namespace: String?, fieldSelector: String?, includesExternalIPs: Bool = false
  ) async throws -> (objects: [Service], undecodable: [UndecodableObject]) {
    var services: [Service] = []
    var undecodable: [UndecodableObject] = []
    let options = ListOptions(fieldSelector: fieldSelector, representation: .protobuf)
    try await client.forEach(Service.resource, namespace: namespace, options: options) { item in
      var service: Service
      do {
        service = try item.decode(Service.self)
      } catch {
        return undecodable.append(
          UndecodableObject(item, kind: Service.resource, reason: error.plainText))
      }
      guard
        service.spec?.type == .loadBalancer
          || includesExternalIPs && service.spec?.externalIPs != nil
      else { return }
      service.metadata.ownerReferences = []
      // Annotations can take up to 256 KB.
      service.metadata.annotations = service.metadata.annotations.filter {
        ObjectMeta.isMeantForMetalLB($0.key) || Service.isProxySetting($0.key)
      }
      services.append(service)
    }
    return (services, undecodable)
  }
}
