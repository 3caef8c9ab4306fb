import Announcement
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

extension Layer2Reconciler {
  /// The delay before address owners are assigned, so that changes that arrive together are handled in one pass.
  private static let assignmentDelay = Duration.milliseconds(20)

  /// Records which addresses are newly assigned, so that they are probed before they are announced.
  func prepare(for change: Change<KubernetesAPI.Service>) {
    let (old, new) = (
      change.old.map(informers.handledAddresses), change.new.map(informers.handledAddresses)
    )
    guard old != new else { return }
    let now = time.now
    state.withLock { $0.ownership.updateAddresses(from: old, to: new ?? [], now: now) }
  }

  func reconcile(_ service: ServiceSnapshot, in view: SpeakerView) -> AnnouncementResult {
    guard let change = updateAnnouncement(of: service, in: view.cluster) else {
      return .notAnnounced(.shuttingDown)
    }
    let name = service.key
    record(change, of: service, in: view.cluster)
    // On a Service's first reconcile, also schedule a status write if status objects already exist, which is uncommon.
    if change.previousOutcome?.announcement != change.outcome.announcement
      || change.previousAddresses != change.addresses || change.togglesOwnerRecording
      || change.previousOutcome == nil && !statusCache.objects(for: name).isEmpty
    {
      statusWriter.schedule(name)
    }
    if change.didReplyVerificationTimeOut { pauseGracefulRestart() }
    if change.isVerifyingReplies {
      queue.add(.service(name), after: GracefulRestartHelper.replyTimeout)
    }
    if !change.outcome.watchedAddresses.isEmpty {
      queue.add(.service(name), after: SplitBrainResolver.recheckDelay)
    }
    return switch change.outcome {
    case .announced: .announced
    case .withheld(let reason): .notAnnounced(.layer2(reason))
    case .interfacesMissing: .notAnnounced(.interfacesMissing)
    case .yielded: .notAnnounced(.splitBrain)
    }
  }

  /// Decides whether this node announces a Service, and applies the decision to the backend. Returns nil once shutdown
  /// has begun.
  private func updateAnnouncement(
    of service: ServiceSnapshot, in cluster: ClusterView
  ) -> Layer2Ownership.Change? {
    let now = time.now
    let records =
      service.recordsOwners
      ? statusCache.objects(for: service.key).compactMap { AddressOwners.Record($0) } : []
    let (change, recordsChanged, needsOwners) = state.withLock { state in
      // Read the interfaces while holding the lock. If they change later, the change handler is then guaranteed to
      // see this Service's outcome and can queue the Service again.
      let interfaces = backend.interfaces
      if state.interfaces.statuses != interfaces {
        state.interfaces = (interfaces, LocalInterfaces(interfaces))
      }
      let recordsChanged = state.ownership.setRecords(records, for: service.key)
      let change = state.ownership.reconcile(
        service, cluster: cluster, interfaces: state.interfaces.local, now: now)
      // Hold the lock so that no address is announced after shutdown has withdrawn it.
      backend.perform(change?.commands ?? [])
      return (change, recordsChanged, state.ownership.owners.needsAssignment)
    }
    // The ownership record in this node's status object may now be outdated.
    if recordsChanged { statusWriter.schedule(service.key) }
    if needsOwners { schedule(.assignOwners, after: Self.assignmentDelay) }
    return change
  }

  /// Updates the move history and reports the change in logs, events and metrics.
  private func record(
    _ change: Layer2Ownership.Change, of service: ServiceSnapshot, in cluster: ClusterView
  ) {
    let (name, now, wallTime) = (service.key, time.now, time.wallClock)
    let (move, splitBrainWinner) = state.withLock { state in
      let move = state.moveHistory.record(
        change, of: name, now: (now, wallTime), departure: { departure(of: $0, from: cluster) },
        isDrained: {
          (try? policy.eligibility(of: service, cluster: cluster))?.rejections[$0] == .draining
        })
      return (move, state.trackYield(of: name, change.outcome, now: now))
    }
    if let move { events.recordMove(move) }
    events.record(change, of: name)
    if let splitBrainWinner { events.recordYield(of: name, to: splitBrainWinner) }
  }

  /// Returns how a previous owner left, or nil if it is still a working member.
  private func departure(of node: String, from cluster: ClusterView) -> Layer2Move.Departure? {
    // A node without kube-proxy's rules counts as failed, although its speaker is running.
    if cluster.kubeProxyFailedMembers.contains(node) { return Layer2Move.Departure() }
    // A restarting member counts as departed, because its addresses move if `onRestart` is `Move`.
    return cluster.members.contains(node) && cluster.restartingMembers[node] == nil
      ? nil : gossip.departure(of: node)
  }

  func performDeferredChecks(for service: ServiceSnapshot, in view: SpeakerView) {
    let now = time.now
    let owner = state.withLock {
      $0.ownership.ownerToMonitor(of: service, cluster: view.cluster, now: now)
    }
    prober.monitor(service, owner: owner, in: view.cluster)
  }

  func didCompleteInitialSync() {
    state.withLock { $0.ownership.finishInitialSync() }
    schedule(.assignOwners)
    statusWriter.start(source: self)
  }

  /// Assigns owners to unowned addresses, and queues the affected Services.
  func assignOwners(in cluster: ClusterView) {
    for name in state.withLock({ $0.ownership.assignOwners(cluster) }) { queue.add(.service(name)) }
  }
}

extension Layer2Reconciler.State {
  /// Tracks how long this node has yielded a Service to another node. Returns that node's name once the split brain is
  /// due to be reported.
  ///
  /// A returning node answers on the link shortly before it rejoins gossip, so only a persistent split brain is
  /// reported.
  fileprivate mutating func trackYield(
    of service: NamespacedName, _ outcome: Layer2Ownership.Outcome, now: ContinuousClock.Instant
  ) -> String? {
    guard case .yielded(_, let winner) = outcome else {
      if !yieldedServices.isEmpty { yieldedServices[service] = nil }
      return nil
    }
    let (since, isReported) = yieldedServices[service] ?? (now, false)
    let isDue = now - since >= SplitBrainResolver.observationLifetime
    yieldedServices[service] = (since, isReported || isDue)
    return isDue && !isReported ? winner : nil
  }
}

extension SpeakerInformers {
  /// Returns the addresses of a Service, or an empty array if the Service belongs to another load balancer. That
  /// load balancer may use the same addresses on a different network.
  func handledAddresses(of service: KubernetesAPI.Service) -> [IPAddress] {
    guard service.spec?.loadBalancerClass == handledLoadBalancerClass else { return [] }
    return service.ingressIPs.compactMap { IPAddress($0)?.unmapped }
  }
}
