import ClusterConfiguration
import CompactCollections
package import IPAllocation
package import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import NetworkAddresses

/// Interprets a Service in the light of the configuration and the existing claims.
extension ServiceConvergence {
  /// Returns whether this controller handles the Service's load balancer class.
  package func isManaged(_ service: Service) -> Bool { service.hasClass(loadBalancerClass) }

  /// Returns the Service's allocator request, or `nil` if its families or requested addresses are invalid.
  package func request(of service: Service) -> ServiceRequest? {
    let intent = intent(of: service)
    guard let families = try? intent.families.get(),
      let addresses = try? intent.requestedAddresses.get()
    else { return nil }
    return initialRequest(of: service, intent.allocatorRequest(families, addresses: addresses))
  }

  /// Adds what matters only when a Service gets new addresses: its `externalIPs` and its misspelled annotations.
  func initialRequest(of service: Service, _ request: ServiceRequest) -> ServiceRequest {
    var request = applyingExternalIPs(of: service, to: request)
    if let misspelling = misspelling(in: service, request),
      statusView(of: service).addresses == .none
    {
      request.misspelling = misspelling
    }
    return request
  }

  private func misspelling(in service: Service, _ request: ServiceRequest) -> Misspelling? {
    if let (key, replacement, corrected) = service.correctingAnnotations() {
      return .key(key, replacement: replacement, intended: self.request(of: corrected))
    }
    // Manifests often set the controller's pool annotation as if it were a request. An exported Service has the
    // annotation too, so it counts as a mistake only if nothing else explains it.
    let annotations = ServiceAnnotations(service.metadata)
    guard let pool = annotations.allocatedFromPool,
      configuration.pool(named: pool)?.autoAssign == false, annotations.lastAddresses == nil,
      request.requestedPool == nil, request.requestedAddresses.isEmpty,
      allocator.previousAddresses(for: request).isEmpty,
      let key = ServiceAnnotation.allocatedFromPool.firstKey(in: service.metadata.annotations)
    else { return nil }
    var intended = request
    intended.requestedPool = pool
    return .key(key, replacement: ServiceAnnotation.addressPool.key, intended: intended)
  }

  /// Returns whether the Service's own pool may be missing or incomplete because of a configuration error. If so, the
  /// Service keeps addresses that no pool covers.
  func mayBeMissingPool(of intent: ServiceIntent) -> Bool {
    intent.annotations.allocatedFromPool.map(assessment.mayBeMissingAddresses(ofPool:))
      ?? mayBeMissingPools
  }

  /// Returns the readers of a Service's events.
  func audience(of key: ServiceKey) -> Audience {
    namesAllServices ? .administrator : .tenant(namespace: key.namespace)
  }

  /// Returns a Service's address requirements, with the requested pool name resolved.
  ///
  /// If a ConfigMap pool's name is not a valid object name, it resolves to the converted name. The name of a replaced
  /// pool resolves to the replacement that contains the Service's addresses, or to all replacements once the pool is gone.
  func intent(of service: Service) -> ServiceIntent {
    var intent = ServiceIntent(service)
    // The controller removes the pool annotation along with the addresses, but a backup tool restores it without them.
    intent.isRestored =
      service.ingressIPs.isEmpty
      && (intent.annotations.allocatedFromPool != nil
        || records[ServiceKey(service.namespacedName)]?.poolOutage != nil)
    guard let name = intent.requestedPool else { return intent }
    let holder = successor(of: name, holdingAddressesOf: service, intent)
    guard configuration.pool(named: name) == nil else {
      intent.requestedPool = holder ?? name
      return intent
    }
    let successors = configuration.pools.filter { $0.inheritedNames.contains(name) }.map(\.name)
    let converted = LegacyDocument.objectName(name).flatMap { configuration.pool(named: $0)?.name }
    let pool = holder ?? successors.first ?? converted ?? name
    intent.requestedPool = pool
    intent.alternativePools = successors.filter { $0 != pool }
    return intent
  }

  /// Returns the pool that has taken over a Service's requested, current or previous addresses from the named pool.
  private func successor(
    of name: String, holdingAddressesOf service: Service, _ intent: ServiceIntent
  ) -> String? {
    let requested = (try? intent.requestedAddresses.get()) ?? []
    let current = service.ingressIPs.compactMap { IPAddress($0) }
    let claimed = allocator.assignment(of: ServiceKey(service.namespacedName))?.addresses ?? []
    let held = (requested + current + claimed).first
    guard let address = held ?? intent.previousAddresses.first,
      let pool = configuration.pool(containing: address), pool.formerNames.contains(name)
    else { return nil }
    guard held == nil, let families = try? intent.families.get() else { return pool.name }
    var request = intent.allocatorRequest(families)
    request.requestedPool = pool.name
    return allocator.preferredAddressesFit(for: request) == .unavailable ? nil : pool.name
  }

  package func statusView(of service: Service) -> ServiceStatusView {
    statusView(of: service, intent: ServiceIntent(service))
  }

  func statusView(of service: Service, intent: ServiceIntent) -> ServiceStatusView {
    let key = ServiceKey(service.namespacedName)
    let held = allocator.assignment(of: key)?.addresses ?? []
    let former = records[key]?.formerAddresses ?? []
    return ServiceStatusView(
      service, intent,
      isKnown: { held.contains($0) || former.contains($0) || allocator.pool(of: $0) != nil },
      mayBeMissingPools: mayBeMissingPools)
  }

  func creationOrder(of service: Service) -> CreationOrder {
    CreationOrder(
      hasChangedSharing: ServiceStatusView.hasChangedSharing(service),
      creationTime: service.metadata.creationTimestamp?.microseconds ?? .max,
      key: ServiceKey(service.namespacedName))
  }
}

extension Service {
  /// Returns whether the Service has this load balancer class. An empty name matches Services without a class.
  package func hasClass(_ name: String) -> Bool { (spec?.loadBalancerClass ?? "") == name }
}
