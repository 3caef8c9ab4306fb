package import Announcement
import ClusterConfiguration
package import IPAllocation
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses
package import ServiceAssignment

/// The state of all LoadBalancer Services in a cluster, computed from API objects using the rules of the controller and
/// the speakers.
package struct ServiceInventory: Sendable {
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

    /// The name in text output.
    var label: String {
      switch self {
      case .withoutEndpoints: "without endpoints"
      case .otherClass: "other class"
      case .notAnnounced: "not announced"
      case .announced, .waiting, .assigned, .unknown: rawValue
      }
    }
  }

  package struct Row: Sendable {
    package var service: Service
    package var addresses: [IPAddress]
    /// The pool that the Service's addresses belong to.
    var configuredPool: ConfiguredPool?
    package var announcedSince: Timestamp?
    var announcementAge: Duration?
    /// The owners that announce the Service on layer 2.
    var layer2Owners: [String] = []
    /// The owners that announce the Service over BGP.
    var bgpOwners: [String] = []
    package var state: State
    /// The reason the Service is not announced, if it can be determined from the API objects.
    var unannouncedReason: String?
    /// The nodes that could announce an unannounced Service if all speakers were ready.
    var candidates: Set<String> = []

    /// The nodes that announce the Service.
    package var owners: [String] { Set(layer2Owners + bgpOwners).sorted() }
    package var name: NamespacedName { service.namespacedName }
    package var pool: String? { configuredPool?.name }
  }

  /// One row per Service, sorted by name. Services of other classes are included only if a pool announces them.
  package private(set) var rows: [Row] = []
  /// The Services in the state ``State/otherClass``, sorted by name.
  private(set) var unhandledRows: [Row] = []
  /// Whether read access to Services was limited to one namespace.
  package private(set) var isPartial = false
  private var convergence: ServiceConvergence

  package init(_ services: [Service], in cluster: ClusterSnapshot) {
    var convergence = ServiceConvergence(loadBalancerClass: cluster.loadBalancerClass)
    _ = convergence.configure(cluster.assessment)
    for (address, _) in cluster.quarantines { _ = convergence.quarantine(address) }
    let handled = services.filter {
      $0.spec?.type == .loadBalancer
        && (convergence.isManaged($0) || cluster.announcesDespiteOtherClass($0))
    }
    convergence.now = cluster.now
    convergence.adopt(services)
    convergence.now = nil
    self.convergence = convergence
    let announcements = ReportedAnnouncement.byService(in: cluster)
    let order = handled.indices.map { (name: handled[$0].namespacedName, index: $0) }
      .sorted { $0.name < $1.name }
    let unannounced: State = cluster.areSpeakersDisabled ? .assigned : .notAnnounced
    rows = order.map { name, index in
      let service = handled[index]
      // Without the pools, MetalLB's addresses cannot be distinguished from other addresses.
      var addresses = cluster.canReadPools ? [] : service.ingressIPs.compactMap { IPAddress($0) }
      if case .held(let held) = convergence.statusView(of: service).addresses { addresses = held }
      let announcement = announcements[name]
      return Row(
        service: service, addresses: addresses,
        configuredPool: addresses.first.flatMap { cluster.configuration.pool(containing: $0) },
        announcedSince: announcement?.since,
        announcementAge: announcement?.since.map { cluster.now.duration(since: $0) },
        layer2Owners: announcement?.layer2Nodes.sorted() ?? [],
        bgpOwners: announcement?.bgpNodes.sorted() ?? [],
        state: addresses.isEmpty ? .waiting : announcement == nil ? unannounced : .announced)
    }
    guard cluster.loadBalancerClass != nil else { return }
    unhandledRows = services.filter { $0.isUnclaimedLoadBalancer && !convergence.isManaged($0) }
      .map { Row(service: $0, addresses: [], state: .otherClass) }
      .sorted { $0.name < $1.name }
  }

  /// Returns one address and TCP port for each pool that looks unreachable but may work. Other software can announce a
  /// pool without an advertisement, and a router can deliver addresses that are outside the nodes' subnets.
  func probeTargets(in cluster: ClusterSnapshot) -> [(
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
  mutating func applyExternalAnnouncements(in cluster: ClusterSnapshot) {
    for index in rows.indices where rows[index].state == .notAnnounced {
      guard let pool = rows[index].configuredPool, !pool.isAdvertised else { continue }
      if cluster.isPoolReachable[pool.source] == true { rows[index].state = .assigned }
    }
  }

  /// The unannounced Services, whose endpoints must be read to determine their state.
  package var servicesNeedingEndpoints: [NamespacedName] {
    rows.filter { $0.state == .notAnnounced }.map(\.name)
  }

  /// Updates the state of each unannounced Service from its endpoints. No node announces a Service without endpoints.
  ///
  /// - Parameter cluster: The cluster snapshot. If no status objects identify the announcing nodes, this method
  ///   computes the nodes using the speakers' rules.
  package mutating func applyEndpoints(
    _ endpoints: [NamespacedName: UsableEndpoints], in cluster: ClusterSnapshot
  ) {
    let view = cluster.view
    let fullView = cluster.viewWithAllSpeakers
    let restartingNodes = cluster.restartingSpeakerNodes
    let settledNodes = cluster.liveSpeakerNodes.subtracting(restartingNodes)
    let warningsByNode = cluster.queryableSpeakers.mapValues(\.problems)
    let downPeers = cluster.bgpStatuses.value == nil ? SessionReport(cluster).downPeersByNode : [:]
    let canExplain = cluster.canRead(
      Node.resource, Pod.resource, EndpointSlice.resource, L2Advertisement.resource,
      BGPAdvertisement.resource)
    var elections = ElectionCache()
    for index in rows.indices where rows[index].state == .notAnnounced {
      let usable = endpoints[rows[index].name] ?? .none
      guard usable.hasAny else {
        rows[index].state = .withoutEndpoints
        continue
      }
      let service = rows[index].service
      if cluster.layer2Statuses.value == nil,
        let expected = (try? cluster.eligibility(of: service, endpoints: usable))?.order.first
      {
        rows[index].layer2Owners = [expected]
      } else if cluster.bgpStatuses.value == nil {
        let announcers = BGPAnnouncers(of: service, usable, in: cluster, view).peersByNode
          .filter { node, peers in !peers.isSubset(of: downPeers[node] ?? []) }
        rows[index].bgpOwners = announcers.keys.sorted()
      }
      guard rows[index].owners.isEmpty else {
        rows[index].state = .announced
        continue
      }
      let candidates = cluster.candidates(for: service, endpoints: usable, in: fullView)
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
          ? ServiceChecker.missingNodeNameMessage
          : UnannouncedReason(
            cluster.snapshot(of: service, endpoints: usable), cluster: view,
            ignoresExclusionLabel: cluster.layer2Policy.ignoresExclusionLabel, cache: &elections)?
            .description
      }
    }
  }

  /// Marks an unannounced Service as unknown if the user cannot read the objects needed to determine its state.
  ///
  /// - Parameter isPartial: Whether read access to Services was limited to one namespace.
  package mutating func markUnknownStates(in cluster: ClusterSnapshot, isPartial: Bool) {
    self.isPartial = isPartial
    let hasStatusObjects = cluster.layer2Statuses.value != nil && cluster.bgpStatuses.value != nil
    let followsFromRules =
      cluster.nodes != nil && cluster.speakers != nil
      && cluster.canRead(
        IPAddressPool.resource, L2Advertisement.resource, BGPAdvertisement.resource)
    // If the EndpointSlices are unreadable, an unannounced Service may simply have no endpoints.
    let canReadEndpoints = cluster.canRead(EndpointSlice.resource)
    guard !canReadEndpoints || !hasStatusObjects && !followsFromRules else { return }
    for index in rows.indices where rows[index].state == .notAnnounced {
      rows[index].state = .unknown
    }
  }

  package func count(_ state: State) -> Int { rows.count { $0.state == state } }

  /// Returns a pool's address counters, or nil if the pool does not exist.
  package func counters(ofPool name: String) -> PoolCounters? {
    convergence.allocator.counters(ofPool: name)
  }

  /// An address that is reserved for a deleted Service, in case the Service is recreated.
  struct RetainedAddress: ReportRow {
    var address: IPAddress
    var service: NamespacedName
    var until: Timestamp

    static let fields: [ReportField<Self>] = [
      .init(key: "address") { .text("\($0.address)") },
      .init(key: "service") { .text("\($0.service)") },
      .init(key: "until") { .text($0.until.rfc3339) },
    ]
  }

  /// The addresses that are retained for deleted Services, in ascending order.
  var retainedAddresses: [RetainedAddress] {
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
  var excludedAddresses: Set<IPAddress> { convergence.allocator.excludedAddresses }

  /// The addresses that are in the status of several Services that may not share them, in ascending order.
  var duplicateAddresses: [(address: IPAddress, services: [NamespacedName])] {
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
      guard case .failed(let failure) = convergence.converge(row.service).outcome else {
        return (row.name, nil)
      }
      return (row.name, failure)
    }
  }
}

extension ServiceInventory.Row: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NAMESPACE", key: "namespace") { .text($0.name.namespace) },
    .init(column: "SERVICE", key: "name") { .text($0.name.name) },
    .init(column: "ADDRESS", key: "addresses") { .list($0.addresses) },
    .init(column: "POOL", key: "pool") { .text($0.pool) },
    .init(column: "NODE") { .text($0.ownerText) },
    .init(key: "owners") { .list($0.owners) },
    .init(column: "STATE") { .text($0.state.label) },
    .init(key: "state") { .text($0.state.rawValue) },
    .init(column: "PORTS", minimumDetail: .wide) {
      .list(($0.service.spec?.ports ?? []).map { "\($0.port)/\($0.protocol ?? .tcp)" })
    },
    .init(column: "ANNOUNCED FOR", minimumDetail: .wide) { .text($0.announcementAge?.ageText) },
    .init(key: "since") { .text($0.announcedSince?.rfc3339) },
    .init(column: "ADVERTISEMENT", minimumDetail: .wide) { .list($0.advertisementNames) },
  ]

  /// The owners as text. With BGP every node announces the Service, so only the number of nodes is shown.
  var ownerText: String {
    guard !bgpOwners.isEmpty else { return layer2Owners.cell }
    let routed = bgpOwners.count > 1 ? bgpOwners.count.counted("node") : bgpOwners.cell
    return layer2Owners.isEmpty ? routed : "\(layer2Owners.cell) (BGP: \(routed))"
  }

  private var advertisementNames: [String] {
    guard let pool = configuredPool else { return [] }
    return (pool.l2Advertisements.map(\.source) + pool.bgpAdvertisements.map(\.source))
      .compactMap(\.reference.name)
  }
}

/// The announcement of one Service, as reported by the status objects of all nodes.
private struct ReportedAnnouncement {
  var layer2Nodes: Set<String> = []
  var bgpNodes: Set<String> = []
  var since: Timestamp?

  static func byService(in cluster: ClusterSnapshot) -> [NamespacedName: Self] {
    var announcements: [NamespacedName: Self] = [:]
    let withoutLayer2 = cluster.nodesWithStoppedLayer2
    let withoutBGP = cluster.nodesWithStoppedBGP
    for status in cluster.layer2Statuses.items.effective {
      guard let name = status.service, let node = status.status?.node ?? status.node,
        !withoutLayer2.contains(node)
      else {
        continue
      }
      announcements[name, default: Self()].layer2Nodes.insert(node)
      announcements[name]?.since = status.metadata.creationTimestamp
    }
    for status in cluster.bgpStatuses.items {
      guard let name = status.status?.serviceName, let node = status.status?.node,
        status.status?.peers?.isEmpty == false, !withoutBGP.contains(node)
      else { continue }
      let key = NamespacedName(namespace: status.status?.serviceNamespace ?? "", name: name)
      announcements[key, default: Self()].bgpNodes.insert(node)
      let since = announcements[key]?.since ?? status.metadata.creationTimestamp
      announcements[key]?.since = since
    }
    return announcements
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

extension ConfiguredPool {
  var isAdvertised: Bool { !l2Advertisements.isEmpty || !bgpAdvertisements.isEmpty }
}
