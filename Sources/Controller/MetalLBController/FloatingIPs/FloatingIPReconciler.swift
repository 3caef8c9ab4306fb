import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Synchronization
import Timekeeping

/// Calls a user-provided endpoint (a floating IP hook) when an address moves to another node. This supports clouds
/// where an address can be moved only through an API.
///
/// ```
///  ServiceL2Status: the owner ──┐
///  L2Advertisement: the hook ───┼─▶ FloatingIPStep ─▶ record the call ─▶ call ─▶ record the result ─────┐
///  its status: the last call ───┘        ▲                                                             │
///                                        └────── retry if the owner changes or the call fails ◀────────┘
/// ```
///
/// Only the leader runs this reconciler. The queue hands each address to one worker at a time, so at most one call per
/// address is in flight. Each call uses the current owner, so a newer change supersedes a pending call.
final class FloatingIPReconciler: Reconciler {
  /// The maximum number of concurrent calls, so that one hung endpoint does not block the others.
  private static let workerCount = 8
  private static let maximumRetryDelay = Duration.seconds(60)

  /// The Service that uses an address, and the hook that moves the address.
  private struct HookAssignment: Hashable {
    var service: NamespacedName
    var advertisement: NamespacedName
    var hook: L2Advertisement.FloatingIPHook
  }

  private struct State {
    var configuration = ValidatedConfiguration()
    var hasHooks = false
    var assignments: [IPAddress: HookAssignment] = [:]
    var addressesByService: [NamespacedName: Set<IPAddress>] = [:]
    /// The last status written for each address, which may be newer than the informer's cached copy.
    var lastWrittenStatuses: [IPAddress: L2Advertisement.FloatingIP] = [:]
    var failureCounts: [IPAddress: Int] = [:]
    /// The addresses that a Service has received, and for which no call has been recorded since.
    var newlyAssignedAddresses: Set<IPAddress> = []
  }

  let queue: WorkQueue<IPAddress>
  let concurrency = ReconcileConcurrency(workers: workerCount)
  private let informers: ControllerInformers
  private let configuration: ConfigurationReconciler
  private let client: APIClient
  private let options: ControllerOptions
  private let hookClient: any FloatingIPClient
  private let recorder: EventRecorder
  private let metrics: ControllerMetrics
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())

  init(
    _ options: ControllerOptions, informers: ControllerInformers,
    configuration: ConfigurationReconciler,
    client: APIClient, hookClient: any FloatingIPClient, recorder: EventRecorder,
    metrics: ControllerMetrics, manager: Manager
  ) {
    self.informers = informers
    self.configuration = configuration
    self.client = client
    self.options = options
    self.hookClient = hookClient
    self.recorder = recorder
    self.metrics = metrics
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
  }

  var watches: [Watch<IPAddress>] {
    [
      .handling(configuration.changes) { [weak self] in self?.configure($0.configuration) },
      .handling(informers.services) { [weak self] change in
        self?.recordNewAddresses(change)
        self?.enqueueAddresses(of: change.key)
        self?.forgetReleasedAddresses(change)
      },
      .handling(informers.layer2Statuses) { [weak self] change in
        guard let service = change.new?.announcedService ?? change.old?.announcedService else {
          return
        }
        self?.enqueueAddresses(of: service)
      },
      // A status that was unreadable may have hidden an owner.
      Watch { [weak self, informers] enqueue in
        informers.layer2Statuses.onReadabilityChange { [weak self] in
          for address in self?.state.withLock({ Array($0.assignments.keys) }) ?? [] {
            enqueue(address)
          }
        }
      },
      // Hook requests include the node's provider ID, so wait for the Node cache to sync.
      Watch(informers.cluster.nodes) { _ in nil },
    ]
  }

  // MARK: Addresses with hooks

  private func configure(_ configuration: ValidatedConfiguration) {
    let hasHooks = configuration.pools.contains { pool in
      pool.l2Advertisements.contains { $0.floatingIPHook != nil }
    }
    let hadHooks = state.withLock { state in
      defer { (state.configuration, state.hasHooks) = (configuration, hasHooks) }
      return state.hasHooks
    }
    guard hadHooks || hasHooks else { return }
    for service in informers.services.store.keys().partial { enqueueAddresses(of: service) }
  }

  /// Records the addresses that a Service has just received, unless another Service already uses them.
  private func recordNewAddresses(_ change: Change<Service>) {
    guard let old = change.old, let new = change.new else { return }
    state.withLock { state in
      guard state.hasHooks else { return }
      let added = Set(new.ingressIPs).subtracting(old.ingressIPs).compactMap { IPAddress($0) }
      for address in added where state.assignments[address]?.service ?? change.key == change.key {
        state.newlyAssignedAddresses.insert(address)
      }
    }
  }

  /// Stops treating the addresses that a Service has released as new, unless another Service uses them with a hook.
  private func forgetReleasedAddresses(_ change: Change<Service>) {
    state.withLock { state in
      guard !state.newlyAssignedAddresses.isEmpty, let old = change.old else { return }
      let released = Set(old.ingressIPs).subtracting(change.new?.ingressIPs ?? [])
      for address in released.compactMap({ IPAddress($0) }) where state.assignments[address] == nil
      {
        state.newlyAssignedAddresses.remove(address)
      }
    }
  }

  /// Queues the current and former addresses of a Service after the Service or its owning node changes.
  private func enqueueAddresses(of name: NamespacedName) {
    let presence = informers.services.store.lookup(name)
    if case .unknown = presence { return }
    let service = presence.ifPresent
    let isOwnClass = service?.hasClass(options.loadBalancerClass) ?? false
    let labels = service?.metadata.labels ?? [:]
    var sharingServices: [NamespacedName] = []
    let addresses = state.withLock { state -> Set<IPAddress> in
      guard state.hasHooks || state.addressesByService[name] != nil else { return [] }
      var found: [IPAddress: HookAssignment] = [:]
      for address in (service?.ingressIPs ?? []).compactMap({ IPAddress($0) }) {
        guard let pool = state.configuration.pool(containing: address) else { continue }
        if !isOwnClass {
          // Another load balancer may use the same addresses on a different network.
          guard
            pool.announcesService(
              ofOtherClass: service?.spec?.loadBalancerClass, namespace: name.namespace,
              labels: labels),
            state.assignments[address]?.service ?? name == name
          else { continue }
        }
        let advertisement = pool.l2Advertisements.first {
          $0.floatingIPHook != nil && $0.selectsService(labels: labels)
        }
        guard let advertisement, let hook = advertisement.floatingIPHook else { continue }
        found[address] = HookAssignment(
          service: name, advertisement: advertisement.source.reference.namespacedName, hook: hook)
      }
      let old = state.addressesByService[name] ?? []
      for address in old where found[address] == nil && state.assignments[address]?.service == name
      {
        state.assignments[address] = nil
        sharingServices +=
          state.addressesByService.filter { $0 != name && $1.contains(address) }.keys
      }
      state.assignments.merge(found) { _, new in new }
      state.addressesByService[name] = found.isEmpty ? nil : Set(found.keys)
      return old.union(found.keys)
    }
    for address in addresses { queue.add(address) }
    // A shared address is tracked under only one Service. If this Service released it, another Service takes over.
    sharingServices.forEach(enqueueAddresses)
  }

  // MARK: Calls

  func reconcile(_ address: IPAddress) async throws -> ReconcileResult {
    guard let assignment = state.withLock({ $0.assignments[address] }) else {
      // Only the worker for an address can remove these entries, because a call in flight would add them again.
      state.withLock { state in
        state.lastWrittenStatuses[address] = nil
        state.failureCounts[address] = nil
      }
      return .done
    }
    let text = "\(address)"
    let stored = informers.configuration.customResources.l2Advertisements.store
      .lookup(assignment.advertisement).ifPresent?.status?.extensions?.floatingIPs?.first {
        $0.address == text
      }
    let lastStatus = state.withLock { $0.lastWrittenStatuses[address] } ?? stored
    let owner = statuses(of: assignment.service).owner(of: text)
    let step = FloatingIPStep(
      lastStatus, address: text, owner: owner,
      isNewlyAssigned: state.withLock { $0.newlyAssignedAddresses.contains(address) },
      milliseconds: time.wallClock.microseconds / 1000)
    guard case .call(let entry) = step else { return .done }
    // Persist the entry before the call so that the next leader continues with a higher request number.
    try await writeStatus(entry, for: address, assignment: assignment)
    state.withLock { _ = $0.newlyAssignedAddresses.remove(address) }
    let response = try await send(
      FloatingIPRequest(
        address: text, node: entry.node,
        providerID: informers.cluster.nodes.store.lookup(NamespacedName(name: entry.node))
          .ifPresent?.spec?.providerID,
        previousNode: entry.previousNode, number: entry.number),
      to: assignment.hook)
    metrics.countFloatingIPCall(response)
    let updated = entry.applying(response)
    try await writeStatus(updated, for: address, assignment: assignment)
    report(response, entry, assignment, hasChanged: lastStatus?.message != updated.message)
    guard response != .accepted else {
      state.withLock { $0.failureCounts[address] = nil }
      // If the owner changed during the call, the address has already been requeued.
      return .done
    }
    let failures = state.withLock { state in
      state.failureCounts[address, default: 0] += 1
      return state.failureCounts[address, default: 1]
    }
    return .requeue(after: min(Self.maximumRetryDelay, .seconds(1 << min(failures - 1, 6))))
  }

  /// Returns the statuses that may name the owner of a Service's addresses.
  ///
  /// An undecodable status may be that of the owner. Older statuses are then left out, so that an address is not moved
  /// back to a node that has failed.
  private func statuses(of service: NamespacedName) -> [ServiceL2Status] {
    let store = informers.layer2Statuses.store
    let newestUnreadable = store.undecodableObjects.filter { object in
      object.metadata.labels[StatusLabel.serviceName] == service.name
        && object.metadata.labels[StatusLabel.serviceNamespace] == service.namespace
    }.compactMap(\.metadata.creationTimestamp).max()
    return store.list().partial.filter { status in
      guard status.announcedService == service else { return false }
      if let newestUnreadable, let created = status.metadata.creationTimestamp,
        created < newestUnreadable
      {
        return false
      }
      let node = NamespacedName(name: status.status?.node ?? "")
      return !informers.cluster.nodes.store.lookup(node).isAbsent
    }
  }

  private func send(_ request: FloatingIPRequest, to hook: L2Advertisement.FloatingIPHook)
    async throws -> FloatingIPResponse
  {
    guard let name = hook.secretName else {
      return await hookClient.send(request, to: FloatingIPTarget(url: hook.url))
    }
    // All problems have the same message, so that it reveals nothing about other Secrets.
    guard let secret = try await client.find(Secret.self, name, namespace: options.namespace),
      let target = FloatingIPTarget(url: hook.url, secret: secret)
    else {
      return .failed(
        "floatingIPHook.secretName: Secret \"\(name)\" must exist, have the type \(FloatingIPTarget.secretType), and contain the URL of the hook in the key \"url\""
      )
    }
    return await hookClient.send(request, to: target)
  }

  private func writeStatus(
    _ entry: L2Advertisement.FloatingIP, for address: IPAddress, assignment: HookAssignment
  ) async throws {
    guard state.withLock({ $0.lastWrittenStatuses[address] }) != entry else { return }
    do {
      try await retryOnConflict(attempts: 2 * Self.workerCount) {
        guard
          var object = try await client.find(
            L2Advertisement.self, assignment.advertisement.name,
            namespace: assignment.advertisement.namespace)
        else { return }
        // Also prune the entries of addresses that no Service uses anymore.
        let used = state.withLock { Set($0.assignments.keys.map(\.description)) }
        var entries = object.status?.extensions?.floatingIPs ?? []
        let isUseKnown =
          informers.services.store.keys().gap == nil
          && configuration.currentAssessment?.mayBeMissingAddresses == false
        entries.removeAll {
          $0.address == entry.address || isUseKnown && !used.contains($0.address)
        }
        entries.append(entry)
        var status = object.status ?? L2Advertisement.Status()
        status.extensions = .init(floatingIPs: entries.sorted { $0.address < $1.address })
        object.status = status
        _ = try await client.updateStatus(object)
      }
    } catch let error as KubernetesError
      where error.isForbidden || error.isNotFound || error.failure == .malformedResponse
    {
      // Call the hook anyway. Request numbers are also based on the clock, so they increase without a stored status.
      logger.debug("cannot update the L2Advertisement status", metadata: ["error": "\(error)"])
    }
    state.withLock { $0.lastWrittenStatuses[address] = entry }
  }

  private func report(
    _ response: FloatingIPResponse, _ entry: L2Advertisement.FloatingIP,
    _ assignment: HookAssignment,
    hasChanged: Bool
  ) {
    let metadata: Logger.Metadata = [
      "service": "\(assignment.service)", "ip": "\(entry.address)", "node": "\(entry.node)",
      "number": "\(entry.number)",
    ]
    let service = informers.services.store.lookup(assignment.service).ifPresent
    switch response {
    case .accepted:
      logger.info("floating IP moved", metadata: metadata)
      guard let service else { return }
      recorder.record(
        .normal, reason: EventReason.floatingIPMoved.rawValue,
        "the floating IP hook of L2Advertisement \(assignment.advertisement.name) moved \(entry.address) to node \"\(entry.node)\"",
        on: service)
    case .outdated, .failed:
      let reason = entry.applying(response).message ?? ""
      logger.warning(
        "failed to move the floating IP", metadata: metadata.merging(["reason": "\(reason)"]) { $1 }
      )
      guard let service, hasChanged else { return }
      recorder.record(
        .warning, reason: EventReason.floatingIPFailed.rawValue,
        "failed to move \(entry.address) to node \"\(entry.node)\", will retry: \(reason)",
        on: service)
    }
  }
}
