import ClusterConfiguration
import CompactCollections
package import KubernetesAPI
import Layer2
import Membership
package import NetworkAddresses

/// Keeps the Services, and reconciles them for both protocols.
extension SpeakerStateMachine {
  /// The delay before address owners are assigned, so that changes that arrive together are handled in one pass.
  private static let assignmentDelay = Duration.milliseconds(20)

  /// The names of all Services.
  package var serviceNames: some Collection<NamespacedName> { services.keys }

  /// Returns a Service as the policies see it.
  package func snapshot(of key: NamespacedName) -> ServiceSnapshot {
    func servicesWithAddress(_ address: IPAddress) -> [ServiceInfo] {
      servicesByAddress[address].compactMap { services[$0]?.info }
    }
    let record = services[key]
    var snapshot = ServiceSnapshot(
      key, record?.info, endpoints: record?.endpoints ?? .none,
      configuration: gracePeriods[key]?.configuration ?? configuration,
      loadBalancerClass: settings.loadBalancerClass, servicesWithAddress: servicesWithAddress)
    snapshot.applySharingGroups(sharingGroups, in: cluster)
    snapshot.applySharingRanks(sharingRanks)
    snapshot.drainTerminatingEndpoints(cluster: cluster, exemptNodes: settings.policy.exemptNodes)
    return snapshot
  }

  /// Returns the Services whose announcement depends on the endpoints of a Service, because of ``SharingRanks``.
  package func servicesRanked(with key: NamespacedName) -> [NamespacedName] {
    (services[key]?.info.addresses ?? []).filter { sharingRanks[$0] != nil }
      .flatMap { sharingGroups[$0]?.addresses ?? [$0] }.flatMap { servicesByAddress[$0] }
  }

  /// Returns whether this node announces a Service over any protocol.
  package func isAnnounced(_ key: NamespacedName) -> Bool {
    if case .announced = bgp[key] { true } else { layer2[key]?.announcement != nil }
  }

  /// Returns whether any Service has an address.
  package func isAssigned(_ address: IPAddress) -> Bool { !servicesByAddress[address].isEmpty }

  mutating func setService(
    _ key: NamespacedName, _ info: ServiceInfo?, _ endpoints: UsableEndpoints,
    now: ContinuousClock.Instant
  ) {
    let old = services[key]
    guard old?.info != info || old?.endpoints != endpoints else { return }
    services[key] = info.map { ServiceRecord(info: $0, endpoints: endpoints) }
    if gracePeriods[key] != nil {
      let isSameService = info != nil && info?.creationTimestamp == old?.info.creationTimestamp
      let hasNewAddress = !Set(info?.addresses ?? []).isSubset(of: old?.info.addresses ?? [])
      if !isSameService || hasNewAddress { gracePeriods[key] = nil }
    }
    for address in old?.info.addresses ?? [] {
      servicesByAddress.remove(key, forKey: address)
    }
    for address in info?.addresses ?? [] { servicesByAddress.insert(key, forKey: address) }

    // Another load balancer may use the same addresses on a different network.
    func handledAddresses(_ info: ServiceInfo?) -> [IPAddress] {
      info?.loadBalancerClass == settings.loadBalancerClass ? info?.addresses ?? [] : []
    }
    layer2.updateAddresses(
      from: hasStarted ? handledAddresses(old?.info) : handledAddresses(old?.info).nilIfEmpty,
      to: handledAddresses(info), now: now)
    guard hasStarted else { return }
    if old == nil { syncGate.recordCreation(of: key, now: now) }
    for address in old?.info.addresses ?? [] where !isAssigned(address) {
      layer2.forget(address)
      effects.append(.addressReleased(address))
    }
    dirtyServices.insert(key)
    let addresses = (old?.info.addresses ?? []) + (info?.addresses ?? [])
    let regrouped = old?.info == info ? [] : updateSharingGroups(of: addresses)
    updateSharingRanks(of: addresses + regrouped)
    // A Service of another class is announced only while no other Service has its address.
    for address in addresses {
      dirtyServices.formUnion(
        servicesByAddress[address].filter {
          services[$0]?.info.loadBalancerClass != settings.loadBalancerClass
        })
    }
    guard !prober.nodes.isEmpty else { return }
    // A probe of an outdated Service is expected to fail, so it must stop before it can time out.
    setTimer(.sample, at: now + .milliseconds(prober.isProbing(key) ? 200 : 1000))
  }

  /// Ranks the nodes for some addresses and their groups again, and marks the Services whose ranks have changed.
  private mutating func updateSharingRanks(of addresses: [IPAddress]) {
    var updated: Set<IPAddress> = []
    for address in addresses where !updated.contains(address) {
      let group = sharingGroups[address]?.addresses ?? [address]
      let keys = group.flatMap { servicesByAddress[$0] }
      guard keys.count > 1 || sharingRanks[address] != nil else { continue }
      updated.formUnion(group)
      let ranks = SharingRanks(
        of: address,
        services: Set(keys).lazy.compactMap { [services] in services[$0] }.map {
          (info: $0.info, endpoints: $0.endpoints)
        },
        configuration: keys.compactMap { gracePeriods[$0]?.configuration }.first ?? configuration,
        loadBalancerClass: settings.loadBalancerClass)
      for member in group where exchange(&sharingRanks[member], with: ranks) != ranks {
        dirtyServices.formUnion(servicesByAddress[member])
      }
    }
  }

  mutating func updateAllSharingGroups() {
    let shared = servicesByAddress.keys.filter { servicesByAddress[$0].count > 1 }
    updateSharingGroups(of: shared + sharingGroups.keys)
  }

  /// Finds the groups of some addresses again, and marks the Services whose group has changed.
  ///
  /// - Returns: The addresses whose group may have changed.
  @discardableResult
  private mutating func updateSharingGroups(of addresses: [IPAddress]) -> [IPAddress] {
    let relevant = addresses.filter { servicesByAddress[$0].count > 1 || sharingGroups[$0] != nil }
    let groups = SharingGroup.groups(containing: relevant) { address in
      servicesByAddress[address].compactMap { key -> EligibleService? in
        guard let info = services[key]?.info, info.loadBalancerClass == settings.loadBalancerClass
        else { return nil }
        return try? EligibleService(
          info, loadBalancerClass: settings.loadBalancerClass,
          configuration: gracePeriods[key]?.configuration ?? configuration)
      }
    }
    for (address, group) in groups where exchange(&sharingGroups[address], with: group) != group {
      dirtyServices.formUnion(servicesByAddress[address])
    }
    return Array(groups.keys)
  }

  /// Records a Service that existed before this process started, so that it does not wait for kube-proxy.
  mutating func registerInitialService(_ key: NamespacedName, now: ContinuousClock.Instant) {
    let snapshot = snapshot(of: key)
    _ = syncGate.pendingAddresses(of: snapshot, isPreexisting: true, now: now)
    layer2.owners.update(snapshot, cluster: cluster)
  }

  /// Reconciles the Services that have changed, and those that the changes to nodes affect.
  mutating func reconcile(
    after changes: NodeTable.Changes, isFullPass: Bool, now: ContinuousClock.Instant
  ) {
    if isFullPass {
      updateAllSharingGroups()
      updateSharingRanks(of: Array(servicesByAddress.keys))
      layer2.resetElections(cluster)
      dirtyServices.formUnion(services.keys)
    } else if !changes.speakers.isEmpty {
      dirtyServices.formUnion(layer2.services(dependingOn: changes.speakers))
    }
    for key in exchange(&dirtyServices, with: []).sorted() { reconcile(key, now: now) }
    if layer2.owners.needsAssignment { setTimer(.assignOwners, at: now + Self.assignmentDelay) }
  }

  private mutating func reconcile(_ key: NamespacedName, now: ContinuousClock.Instant) {
    var snapshot = snapshot(of: key)
    snapshot.pendingAddresses = syncGate.pendingAddresses(
      of: snapshot, isPreexisting: false, now: now)

    let interfaces = localNode.interfaces
    if let change = layer2.reconcile(snapshot, cluster: cluster, interfaces: interfaces, now: now) {
      effects += change.commands.map(Effect.layer2)
      if change.hasChanged { effects.append(.layer2Changed(key, change)) }
      if change.affectsStatus { effects.append(.updateStatus(key)) }
      if case .yielded = change.outcome {
        setTimer(.service(key), at: now + SplitBrainResolver.recheckDelay)
      }
      for (_, conflict) in layer2.conflicts(of: key, now: now) {
        setTimer(.service(key), at: conflict.lastSeen + DuplicateAddressDetector.conflictLifetime)
      }
    }

    let change = bgp.reconcile(snapshot, cluster: cluster, now: now)
    if change.outcome != change.previousOutcome {
      if change.isRouteChange { effects.append(.setRoutes(key, change.routes)) }
      effects.append(.bgpChanged(key, change))
    }
    if case .draining(_, _, let deadline) = change.outcome { setTimer(.service(key), at: deadline) }
    if !snapshot.pendingAddresses.isEmpty, !intendsToAnnounce(key) { syncGate.skipWait(for: key) }
  }

  private func intendsToAnnounce(_ key: NamespacedName) -> Bool {
    if bgp[key] == .withheld(.kubeProxyPending) || bgp[key]?.announcement != nil { return true }
    switch layer2[key] {
    case nil: return false
    case .withheld(let reason): return reason.isTemporary
    case .announced, .interfacesMissing, .yielded: return true
    }
  }

  /// Repeats the announcements of some addresses, except for those that may have a new recorded owner.
  mutating func reannounce(_ addresses: [IPAddress]) {
    for address in addresses
    where !servicesByAddress[address].contains(where: layer2.owners.hasOutdatedRecords) {
      effects.append(.layer2(.reannounce(address)))
    }
  }

  mutating func handle(_ event: AddressEvent, now: ContinuousClock.Instant) {
    // The address may have been released while the event was queued, and nothing would remove a record of the claim.
    if case .claimed(let claim) = event, !isAssigned(claim.address) { return }
    let reaction = layer2.handle(event, now: now)
    effects += reaction.commands.map(Effect.layer2) + reaction.services.map(Effect.updateStatus)
    if let event = reaction.event { effects.append(.conflict(event, services: reaction.services)) }
    dirtyServices.formUnion(reaction.services)
    guard case .claimed(let claim) = event, claim.stage == .announcing, let peer = claim.peer else {
      return
    }
    // A member can take an address and give it up again before this node learns why. Clients would then stay with it.
    timers[.claim(claim.address)] = nil
    if reaction.commands.isEmpty, cluster.nodes[peer]?.gossip == .alive {
      setTimer(.claim(claim.address), at: now + OwnershipTiming.toleratedOverlap)
    }
  }
}

extension Array {
  fileprivate var nilIfEmpty: Self? { isEmpty ? nil : self }
}
