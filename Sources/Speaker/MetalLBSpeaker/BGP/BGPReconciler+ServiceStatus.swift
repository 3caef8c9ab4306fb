import Announcement
import BGP
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Synchronization
import Timekeeping

/// Computes this node's `ServiceBGPStatus` objects, which list the peers that have actually been sent the routes of
/// each Service.
extension BGPReconciler {
  /// The debounce interval, which coalesces changes to many Services into one check.
  private static let debounceInterval = Duration.milliseconds(100)

  /// Records a change, and schedules ``reconcileAdvertisedPeers()``.
  ///
  /// - Parameter record: Updates the schedule. The second argument is the current time.
  func scheduleAdvertisedPeersCheck(
    _ record: (inout AdvertisedPeersSchedule, ContinuousClock.Instant) -> Void
  ) {
    let now = time.now
    state.withLock { record(&$0.advertisedPeersSchedule, now) }
    queue.add(.advertisedPeers, after: Self.debounceInterval)
  }

  /// For each Service that is due for a check, queries the backend for the peers that have received its routes. Also
  /// records the `nodeAssigned` events that were deferred until a peer had a route.
  ///
  /// The query waits only for the backend's event loop, and never for a router.
  func reconcileAdvertisedPeers() async {
    let start = time.now
    let due = state.withLock { $0.advertisedPeersSchedule.takeDueServices(now: start) }
    let announced = core.read { machine in
      due?.filter { machine.bgp[$0]?.announcement != nil }.map(\.self)
        ?? machine.bgp.announcedServices
    }
    let found = await backend.peers(receivingRoutesFrom: announced.map { RouteSource($0) })
    let receivers = Dictionary(
      uniqueKeysWithValues: announced.map { ($0, found[RouteSource($0), default: []]) })
    let (sessions, now) = (backend.peers, time.now)
    let names = Set(sessions.map(\.name))
    let isStarting = state.withLock { $0.advertisedPeers.isStarting(now: now) }
    let awaited = isStarting ? awaitedPeers(receivers: receivers, among: names) : [:]
    let (assigned, changed, next) = state.withLock { state in
      state.advertisedPeers.updateSessions(
        established: Set(sessions.filter { $0.state == .established }.map(\.name)),
        among: names, now: now)
      let changed = state.advertisedPeers.update(receivers, of: due, now: now) {
        awaited[$0] ?? []
      }
      state.advertisedPeersSchedule.recordDelivery(
        of: changed.filter { receivers[$0]?.count == sessions.count })
      let assigned = receivers.filter { !$0.value.isEmpty }.keys
        .compactMap { state.servicesAwaitingNodeAssignedEvent.remove($0) }
      // Schedule a full check as a follow-up, because a slow router may not have received the routes yet.
      let needsFullCheck = due != nil || state.advertisedPeers.hasPendingTimeout(now: now)
      let next = needsFullCheck ? state.advertisedPeersSchedule.scheduleFullCheck(now: now) : nil
      return (assigned, changed, next)
    }
    for service in assigned { events.recordNodeAssigned(for: service) }
    for service in changed { serviceStatusWriter.schedule(service) }
    guard let next else { return }
    queue.add(
      .advertisedPeers, after: max(.milliseconds(1), next - now))
  }

  /// Returns the peers in each Service's stored status that should have its routes, but do not have them yet.
  private func awaitedPeers(receivers: [NamespacedName: Set<String>], among peers: Set<String>)
    -> [NamespacedName: Set<String>]
  {
    var awaited: [NamespacedName: Set<String>] = [:]
    for (service, current) in receivers where current.count < peers.count {
      let missing = peers.subtracting(current)
        .intersection(serviceStatusCache.ownStatus(of: service)?.peers ?? [])
      guard !missing.isEmpty, let announcement = core.read({ $0.bgp[service]?.announcement })
      else { continue }
      awaited[service] = missing.filter { !announcement.prefixes(for: $0).isEmpty }
    }
    return awaited
  }

  struct ServiceStatusSource: NodeStatusSource {
    let reconciler: BGPReconciler

    func desiredStatus(of service: NamespacedName)
      -> NodeStatusWriter<ServiceBGPStatus>.DesiredStatus
    {
      let isComplete = reconciler.hasAllRoutes
      let (isShuttingDown, isAnnounced) = reconciler.core.read {
        ($0.shutdownReason != nil, $0.bgp[service].map { $0.announcement != nil })
      }
      let peers = reconciler.state.withLock { $0.advertisedPeers[service] }
      guard !isShuttingDown else { return .unknown }
      guard let isAnnounced else {
        return reconciler.informers.services.store.lookup(service).isAbsent ? .absent : .unknown
      }
      guard isAnnounced, peers?.isEmpty != true else {
        let isDeleted = reconciler.informers.services.store.lookup(service).isAbsent
        return isDeleted || isComplete ? .absent : .unknown
      }
      guard let peers else { return .unknown }
      return .present(
        ServiceBGPStatus.Status(
          node: reconciler.options.nodeName, serviceName: service.name,
          serviceNamespace: service.namespace, peers: peers.sorted()))
    }

    func lifetime(of service: NamespacedName) -> StatusLifetime { .speaker }

    func mayCreate() async throws -> Bool {
      let now = reconciler.time.now
      if reconciler.state.withLock({ $0.statusLimit.isCountStale(now: now) }) {
        let count =
          try await reconciler.client.count(
            ServiceBGPStatus.resource, namespace: reconciler.options.namespace) ?? 1
        reconciler.state.withLock { $0.statusLimit.setCount(count, now: now) }
      }
      let (wasReached, isAllowed) = reconciler.state.withLock {
        ($0.statusLimit.isReached, $0.statusLimit.reserveSlot())
      }
      if !isAllowed, !wasReached {
        reconciler.events.announcementRecorder.logger.warning(
          "the cluster has too many ServiceBGPStatus resources; this speaker will not create more",
          metadata: [LogKey.count: "\(ServiceBGPStatusLimit.maximumObjectCount)"])
      }
      return isAllowed
    }
  }
}
