package import Announcement
package import ClusterConfiguration
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses
package import ServiceAssignment

/// The state of all LoadBalancer Services in a cluster, computed from API objects using the rules of the controller and
/// the speakers.
package struct ServiceInventory: Sendable {
  /// Whether a Service is announced, or why not. The raw values appear in JSON output.
  package enum State: String, Sendable, Hashable, CaseIterable {
    case announced
    case waiting
    case withoutEndpoints
    case notAnnounced
    /// Other software announces the address, or has to because the speakers are disabled.
    case assigned
    /// MetalLB does not handle the Service's class, and no other controller appears to.
    case otherClass
    /// The objects that identify the announcing nodes cannot be read, or their speaker is restarting.
    case unknown

  }

  /// The addresses and the announcers of one Service.
  package struct Row: Sendable {
    package var service: Service
    package var addresses: [IPAddress]
    /// The pool that the Service's addresses belong to.
    package var configuredPool: ConfiguredPool?
    package var announcedSince: Timestamp?
    package var announcementAge: Duration?
    /// The owners that announce the Service on layer 2.
    package var layer2Owners: [String] = []
    /// The owners that announce the Service over BGP.
    package var bgpOwners: [String] = []
    package var state: State
    /// The reason the Service is not announced, if it can be determined from the API objects.
    package var unannouncedReason: String?
    /// The nodes that could announce an unannounced Service if all speakers were ready.
    package var candidates: Set<String> = []

    /// The nodes that announce the Service.
    package var owners: [String] { Set(layer2Owners + bgpOwners).sorted() }
    package var name: NamespacedName { service.namespacedName }
    package var pool: String? { configuredPool?.name }

    fileprivate mutating func update(from model: AnnouncementModel, endpoints: UsableEndpoints?) {
      guard !addresses.isEmpty else { return }
      let cluster = model.cluster
      let announcement = model[service, endpoints]
      let layer2 = announcement.announcers(.layer2)
      let bgp = announcement.announcers(.bgp)
      layer2Owners = layer2.names
      bgpOwners = bgp.names
      announcedSince = announcement.announcedSince
      announcementAge = announcedSince.map { cluster.now.duration(since: $0) }
      // If the EndpointSlices are unreadable, an unannounced Service may simply have no endpoints.
      let isUnknown = [layer2, bgp].contains(.unknown) || !cluster.canRead(EndpointSlice.resource)
      state =
        if !owners.isEmpty {
          .announced
        } else if cluster.areSpeakersDisabled {
          .assigned
        } else if endpoints?.hasAny == false {
          .withoutEndpoints
        } else if isUnknown {
          .unknown
        } else {
          .notAnnounced
        }
    }
  }

  /// The reason why no node announces a Service whose endpoints name no node.
  package static let missingNodeNameMessage =
    "externalTrafficPolicy is Local, but no ready endpoint has a nodeName"

  /// One row per Service, sorted by name. Services of other classes are included only if a pool announces them.
  package private(set) var rows: [Row] = []
  /// The Services in the state ``State/otherClass``, sorted by name.
  package private(set) var unhandledRows: [Row] = []
  /// Whether read access to Services was limited to one namespace.
  package var isPartial = false
  private var convergence: ServiceConvergence
  private let infersAnnouncers: Bool

  package init(_ services: [Service], in cluster: ClusterSnapshot) {
    var convergence = ServiceConvergence(loadBalancerClass: cluster.loadBalancerClass)
    _ = convergence.configure(cluster.assessment, now: nil)
    for (address, _) in cluster.quarantines { _ = convergence.quarantine(address) }
    let handled = services.filter {
      $0.spec?.type == .loadBalancer
        && (convergence.isManaged($0) || cluster.announcesDespiteOtherClass($0))
    }
    convergence.adopt(services, now: cluster.now)
    self.convergence = convergence
    let model = AnnouncementModel(cluster)
    infersAnnouncers = cluster.infersAnnouncers
    let order = handled.indices.map { (name: handled[$0].namespacedName, index: $0) }
      .sorted { $0.name < $1.name }
    rows = order.map { _, index in
      let service = handled[index]
      // Without the pools, MetalLB's addresses cannot be distinguished from other addresses.
      var addresses = cluster.canReadPools ? [] : service.ingressIPs.compactMap { IPAddress($0) }
      if case .held(let held) = convergence.statusView(of: service).addresses { addresses = held }
      var row = Row(
        service: service, addresses: addresses,
        configuredPool: addresses.first.flatMap { cluster.configuration.pool(containing: $0) },
        state: .waiting)
      row.update(from: model, endpoints: nil)
      return row
    }
    guard cluster.loadBalancerClass != nil else { return }
    unhandledRows = services.filter { $0.isUnclaimedLoadBalancer && !convergence.isManaged($0) }
      .map { Row(service: $0, addresses: [], state: .otherClass) }
      .sorted { $0.name < $1.name }
  }

  /// Returns one address and TCP port for each pool that looks unreachable but may work. Other software can announce a
  /// pool without an advertisement, and a router can deliver addresses that are outside the nodes' subnets.
  package func probeTargets(in cluster: ClusterSnapshot) -> [(
    pool: ConfiguredPool, address: IPAddress, port: Int
  )] {
    var rangesByPool: [String: [AddressRange]] = [:]
    for pool in cluster.configuration.pools {
      rangesByPool[pool.name] =
        pool.isAdvertised
        ? cluster.sources.occupiedAddresses.rangesOutsideSubnets(of: pool) : pool.ranges
    }
    var seen: Set<ConfigurationObject> = []
    return rows.compactMap { row in
      guard let pool = row.configuredPool,
        row.state == (pool.isAdvertised ? .announced : .notAnnounced),
        let ranges = rangesByPool[pool.name],
        let address = row.addresses.first(where: { address in
          ranges.contains { $0.contains(address) }
        }),
        let port = row.service.spec?.ports?.first(where: { $0.effectiveProtocol == .tcp }),
        seen.insert(pool.source).inserted
      else { return nil }
      return (pool, address, port.port)
    }
  }

  /// Marks the Services of the pools that other software announces as assigned.
  package mutating func applyExternalAnnouncements(in cluster: ClusterSnapshot) {
    for index in rows.indices where rows[index].state == .notAnnounced {
      guard let pool = rows[index].configuredPool, !pool.isAdvertised else { continue }
      if cluster.poolProbes[pool.source] == .reachable { rows[index].state = .assigned }
    }
  }

  /// Determines the announcers again, after the health of nodes has changed.
  package mutating func updateAnnouncers(in cluster: ClusterSnapshot) {
    let model = AnnouncementModel(cluster)
    for index in rows.indices { rows[index].update(from: model, endpoints: nil) }
  }

  /// The Services whose endpoints must be read to determine their state.
  package var servicesNeedingEndpoints: [NamespacedName] { rows.filter(needsEndpoints).map(\.name) }

  private func needsEndpoints(_ row: Row) -> Bool {
    switch row.state {
    case .notAnnounced, .unknown: true
    case .announced: infersAnnouncers
    case .waiting, .withoutEndpoints, .assigned, .otherClass: false
    }
  }

  /// Updates the state of the ``servicesNeedingEndpoints``. No node announces a Service without endpoints.
  package mutating func applyEndpoints(
    _ endpoints: [NamespacedName: UsableEndpoints], in cluster: ClusterSnapshot
  ) {
    let model = AnnouncementModel(cluster)
    let view = model.view
    let fullView = cluster.viewWithAllSpeakers
    let restartingNodes = cluster.restartingSpeakerNodes
    let settledNodes = cluster.liveSpeakerNodes.subtracting(restartingNodes)
    let warningsByNode = cluster.queryableSpeakers.mapValues(\.problems)

    let canExplain = cluster.canRead(
      Node.resource, Pod.resource, EndpointSlice.resource, L2Advertisement.resource,
      BGPAdvertisement.resource)
    var elections = ElectionCache()
    for index in rows.indices where needsEndpoints(rows[index]) {
      let usable = endpoints[rows[index].name] ?? .none
      rows[index].update(from: model, endpoints: usable)
      guard rows[index].state == .notAnnounced else { continue }
      let service = rows[index].service
      let candidates = cluster.candidates(
        for: service, endpoints: usable, in: fullView, peers: model.peers)
      rows[index].candidates = candidates
      let layer2 = rows[index].configuredPool?.l2Advertisements(selecting: service) ?? []
      // Any candidate can be the layer 2 owner, whereas every BGP candidate has its own status object.
      let awaitsSpeaker =
        !candidates.isDisjoint(with: restartingNodes)
        && (!layer2.isEmpty || candidates.isDisjoint(with: settledNodes))
      // The node whose speaker restarts may be the only one that has the interface.
      let warnings = candidates.filter { warningsByNode[$0] != nil || restartingNodes.contains($0) }
        .map { warningsByNode[$0] ?? [] }
      if let message = layer2.unusableInterfacesMessage(warningsOfNodes: warnings) {
        rows[index].unannouncedReason = message
      } else if awaitsSpeaker {
        rows[index].state = .unknown
      } else if canExplain {
        rows[index].unannouncedReason =
          service.spec?.externalTrafficPolicy == .local && usable.nodes.isEmpty
          ? ServiceInventory.missingNodeNameMessage
          : UnannouncedReason(
            cluster.snapshot(of: service, endpoints: usable), cluster: view,
            exemptNodes: cluster.layer2Policy.exemptNodes, cache: &elections)?
            .description
      }
    }
  }

  /// Returns the number of ``rows`` in a state.
  package func count(_ state: State) -> Int { rows.count { $0.state == state } }

  /// The number of addresses that each node announces on layer 2.
  package var layer2AddressCounts: [String: Int] {
    var addresses: [String: Set<IPAddress>] = [:]
    for row in rows {
      for owner in row.layer2Owners { addresses[owner, default: []].formUnion(row.addresses) }
    }
    return addresses.mapValues(\.count)
  }

  /// Returns a pool's address counters, or nil if the pool does not exist.
  func counters(ofPool name: String) -> PoolCounters? {
    convergence.allocator.counters(ofPool: name)
  }

  /// An address that is reserved for a deleted Service, in case the Service is recreated.
  package struct RetainedAddress {
    package var address: IPAddress
    package var service: NamespacedName
    package var until: Timestamp

  }

  /// The addresses that are retained for deleted Services, in ascending order.
  package var retainedAddresses: [RetainedAddress] {
    guard !isPartial else { return [] }
    let allocator = convergence.allocator
    return allocator.retentions.values.flatMap { retention in
      let until = Timestamp(seconds: allocator.expiry(of: retention).components.seconds)
      return retention.addresses.map {
        RetainedAddress(address: $0, service: retention.service.namespacedName, until: until)
      }
    }.sorted { ($0.address, $0.service) < ($1.address, $1.service) }
  }

  /// The addresses excluded from automatic allocation, even if this installation has not assigned them.
  package var excludedAddresses: Set<IPAddress> { convergence.allocator.excludedAddresses }

  /// The addresses that are in the status of several Services that may not share them, in ascending order.
  package var duplicateAddresses: [(address: IPAddress, services: [NamespacedName])] {
    var services: [IPAddress: [NamespacedName]] = [:]
    for row in rows where convergence.isManaged(row.service) {
      for address in row.addresses { services[address, default: []].append(row.name) }
    }
    return services.filter { address, names in
      // The allocator has adopted the address only for Services that may share it.
      let holders = convergence.allocator.services(on: address)
      return names.count > 1 && !holders.isEmpty && holders.count < names.count
    }.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  /// The pending Services and their allocation failures. `failure` is nil if an address is available.
  package var pendingServices: [(name: NamespacedName, failure: ServiceDecision.Failure?)] {
    var convergence = convergence
    return rows.filter { $0.state == .waiting }.map { row in
      guard case .failed(let failure) = convergence.converge(row.service, now: nil).outcome else {
        return (row.name, nil)
      }
      return (row.name, failure)
    }
  }
}

extension Service {
  /// Whether the Service waits for a load balancer, and no controller has started to provision one. Cloud controllers
  /// add a finalizer first.
  fileprivate var isUnclaimedLoadBalancer: Bool {
    spec?.type == .loadBalancer && (status?.loadBalancer?.ingress ?? []).isEmpty
      && metadata.finalizers.isEmpty
  }
}

extension [ConfiguredL2Advertisement] {
  /// Returns a message if each node's warnings show that the node has no interface for any of the advertisements.
  fileprivate func unusableInterfacesMessage(warningsOfNodes: [[ConfigurationState.Problem]])
    -> String?
  {
    let areUnusable = allSatisfy { advertisement in
      warningsOfNodes.allSatisfy {
        $0.contains { $0.reportsNoInterface(for: advertisement.source) }
      }
    }
    guard areUnusable, !isEmpty, !warningsOfNodes.isEmpty else { return nil }
    let names = map {
      "\($0.source.reference.kindAndName) (\($0.interfaces.sorted().formattedList()))"
    }
    return "no eligible node can use the interfaces of \(names.formattedList())"
  }
}
