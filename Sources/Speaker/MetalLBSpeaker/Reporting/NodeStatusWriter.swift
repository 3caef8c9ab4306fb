import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Provides the desired state of this node's status objects of one kind to a ``NodeStatusWriter``.
protocol NodeStatusSource<Object>: Sendable {
  associatedtype Object: NodeStatusObject

  func desiredStatus(of subject: Object.Subject) -> NodeStatusWriter<Object>.DesiredStatus
  /// Returns whether another object may be created. Called before each creation.
  func mayCreate() async throws -> Bool
  func lifetime(of subject: Object.Subject) -> StatusLifetime
  /// Decides what to do with another node's object when this node has an object for the same subject.
  func cleanupAction(
    for object: Object, subject: Object.Subject
  ) -> NodeStatusWriter<Object>.CleanupAction
  /// Called when the API server keeps denying permission to write these objects.
  func didLoseAccess()
  /// Called after the first successful write, and after the first one that follows ``didLoseAccess()``.
  func didGainAccess()
}

extension NodeStatusSource {
  func mayCreate() async throws -> Bool { true }
  func cleanupAction(
    for object: Object, subject: Object.Subject
  ) -> NodeStatusWriter<Object>.CleanupAction { .keep }
  func didLoseAccess() {}
  func didGainAccess() {}
}

/// Keeps this node's status objects of one kind up to date.
///
/// Each object describes a subject, such as a Service or a BGP session. The writer maintains exactly one object
/// for each subject that has a status.
///
/// A startup or failover can schedule thousands of writes, which take the API server half a minute. These writes
/// are moved to a backlog, so that they do not delay later changes and can pause while announcements change.
final class NodeStatusWriter<Object: NodeStatusObject>: Sendable {
  enum DesiredStatus: Hashable, Sendable {
    case present(Object.Status)
    case absent
    /// The status is still unknown: leave the objects as they are.
    case unknown
  }

  /// What to do with another node's object.
  enum CleanupAction: Sendable {
    case keep
    case delete
    /// Give the other node time to delete the object itself.
    case checkLater
  }

  /// The workers of one of the two queues.
  private struct Workers: Reconciler {
    let writer: NodeStatusWriter
    let queue: WorkQueue<Object.Subject>
    let concurrency = ReconcileConcurrency(workers: 4, executor: EventLoopTaskExecutor.shared)

    func waitUntilReady() async throws {
      try await writer.started.wait()
      try await writer.context.ownState?.wait(time: writer.context.time)
      try await writer.cache.informer.waitForSync()
    }

    func reconcile(_ subject: Object.Subject) async throws -> ReconcileResult {
      try await writer.process(subject, isBacklog: queue === writer.backlog)
      // Subjects that need no request would otherwise hold up the thread that serves all API connections.
      await Task.yield()
      return .done
    }
  }

  private struct State {
    var source: (any NodeStatusSource<Object>)?
    /// The subjects that are being written, and whether the other queue has delivered each of them in the meantime.
    var needsRewriteByActiveSubject: [Object.Subject: Bool] = [:]
    /// The writes that are not yet reflected in the informer's cache.
    var pendingWrites = PendingWrites<NamespacedName, Object>()
    /// The last result that the source was notified of: whether writes are permitted.
    var hasAccess: Bool?
  }

  /// The retry delay after an update fails because another client changed or deleted the object.
  private static var conflictRetryDelay: Duration { .milliseconds(500) }
  /// The delay before recreating a deleted object. It prevents a hot loop if two nodes keep deleting each other's
  /// objects.
  private static var recreationDelay: Duration { .seconds(5) }
  /// The interval for rechecking an object that may have to be deleted later, or whose CRD is not installed.
  private static var recheckInterval: Duration { .seconds(30) }
  /// The interval at which a paused backlog checks whether it may continue.
  private static var backlogPollInterval: Duration { .milliseconds(100) }

  private let cache: NodeStatusCache<Object>
  private let context: StatusContext
  private let queue: WorkQueue<Object.Subject>
  private let backlog: WorkQueue<Object.Subject>
  private let started = Latch()
  private let permission: PermissionBackoff
  private let state = Mutex(State())

  init(_ cache: NodeStatusCache<Object>, context: StatusContext, manager: Manager) {
    self.cache = cache
    self.context = context
    (queue, backlog) = (manager.makeQueue(), manager.makeQueue())
    permission = PermissionBackoff(
      warning:
        "not permitted to write \(Object.resource.kind) resources; announcements are still logged",
      time: context.time, logger: context.logger)
    cache.informer.skipOwnWrites(
      lastWrite: { [self] name in state.withLock { $0.pendingWrites.lastWrite(of: name) } },
      // Never pause this watch. HTTP/2 keeps receiving, and each unread event would retain a whole receive buffer.
      hasBacklog: { false })
    cache.informer.onListEvent { [self] event in
      guard event == .listed else { return }
      let written = state.withLock { $0.pendingWrites.discardCompletedWrites() }
      // The delay lets the watch deliver a write that is newer than the list.
      for subject in written.compactMap(\.subject) {
        schedule(subject, after: Self.conflictRetryDelay)
      }
    }
    cache.informer.onChange { [self] change in
      let written = state.withLock { state in
        defer { state.pendingWrites.observe(change.key, change.new) }
        return state.pendingWrites.lastWrite(of: change.key)?.metadata.resourceVersion
      }
      // Do not reconcile in response to our own write.
      guard written == nil || written != change.new?.metadata.resourceVersion,
        let subject = change.new?.subject ?? change.old?.subject
      else { return }
      let isOwnDeletion = change.new == nil && change.old?.belongs(to: cache.node) == true
      schedule(subject, after: isOwnDeletion ? Self.recreationDelay : .zero)
    }
  }

  // MARK: Scheduling

  /// The reconcilers to add to the manager. Each has its own workers, so slow writes of one kind never delay another kind.
  var reconcilers: [any Reconciler] { [queue, backlog].map { Workers(writer: self, queue: $0) } }

  /// Starts writing status objects. Call this after the initial sync. Announcements must come first, because client
  /// traffic depends on them.
  func start(source: any NodeStatusSource<Object>) {
    state.withLock { $0.source = source }
    started.open()
  }

  /// Queues a status update for a Service or BGP session.
  func schedule(_ subject: Object.Subject, after delay: Duration = .zero) {
    queue.add(subject, after: delay)
  }

  /// Queues an update for each subject for which this node has an object. Call this when what was unknown may have become
  /// known.
  func scheduleExistingObjects() {
    for object in cache.informer.store.list().partial where object.belongs(to: cache.node) {
      if let subject = object.subject { schedule(subject) }
    }
  }

  /// Reconciles a subject from one of the queues, or moves it to the backlog if too many are waiting.
  private func process(_ subject: Object.Subject, isBacklog: Bool) async throws {
    guard isBacklog || queue.count < AnnouncementBurst.backlogThreshold else {
      for waiting in [subject] + queue.removeAll() { backlog.add(waiting) }
      return
    }
    while isBacklog, context.core.shouldPauseBacklogs, !Task.isShuttingDownGracefully {
      try await context.time.sleep(for: Self.backlogPollInterval)
    }
    guard !Task.isShuttingDownGracefully, let source = beginWrite(of: subject) else { return }
    defer {
      let isOutdated = state.withLock {
        $0.needsRewriteByActiveSubject.removeValue(forKey: subject)
      }
      if isOutdated == true { schedule(subject) }
    }
    if case .requeue(let delay) = try await reconcile(subject, source: source) {
      schedule(subject, after: delay)
    }
  }

  /// Marks a subject as active and returns the source. Returns nil if a worker of the other queue is writing the subject.
  private func beginWrite(of subject: Object.Subject) -> (any NodeStatusSource<Object>)? {
    state.withLock { state in
      let isActive = state.needsRewriteByActiveSubject[subject] != nil
      state.needsRewriteByActiveSubject[subject] = isActive
      return isActive ? nil : state.source
    }
  }

  // MARK: Writing

  /// Writes or deletes the status objects for one subject. This method may be called before ``start(source:)``.
  func reconcile(
    _ subject: Object.Subject, source: any NodeStatusSource<Object>
  ) async throws -> ReconcileResult {
    let availability = cache.informer.store.availability
    if availability == .notInstalled || availability.rejection?.isNotFound == true {
      let isDone = source.desiredStatus(of: subject) == .absent && objects(for: subject).own.isEmpty
      return isDone ? .done : .requeue(after: Self.recheckInterval)
    }
    defer { if permission.isDeniedPersistently { recordAccess(false, source: source) } }
    return try await permission.run {
      switch source.desiredStatus(of: subject) {
      case .unknown: return .done
      case .absent:
        for object in objects(for: subject).own { try await delete(object) }
        return .done
      case .present(let status): return try await write(status, for: subject, source: source)
      }
    }
  }

  private func recordAccess(_ hasAccess: Bool, source: any NodeStatusSource<Object>) {
    guard state.withLock({ exchange(&$0.hasAccess, with: hasAccess) }) != hasAccess else { return }
    if hasAccess { source.didGainAccess() } else { source.didLoseAccess() }
  }

  private func write(
    _ status: Object.Status, for subject: Object.Subject, source: any NodeStatusSource<Object>
  ) async throws -> ReconcileResult {
    let owners = try await context.owners(for: source.lifetime(of: subject))
    let (own, others) = objects(for: subject)
    // Do not reuse an object owned by an earlier Pod, because Kubernetes garbage-collects it with that Pod.
    let usable = own.filter { object in
      owners.isEmpty
        || object.metadata.ownerReferences.contains { owners.map(\.uid).contains($0.uid) }
    }
    var object: Object
    if let kept = usable.min(by: { $0.metadata.name < $1.metadata.name }) {
      object = kept
    } else {
      guard try await source.mayCreate() else { return .done }
      object = try await create(subject, owner: owners.first)
    }
    if object.status != status {
      object.status = status
      guard let written = try await update(object) else {
        return .requeue(after: Self.conflictRetryDelay)
      }
      object = written
      recordAccess(true, source: source)
    }
    for other in own where other.metadata.uid != object.metadata.uid { try await delete(other) }
    var result = ReconcileResult.done
    for other in others {
      switch source.cleanupAction(for: other, subject: subject) {
      case .keep: break
      case .delete: try await delete(other)
      case .checkLater: result = .requeue(after: Self.recheckInterval)
      }
    }
    return result
  }

  /// Returns the latest known objects for a subject, split into this node's objects and those of other nodes.
  private func objects(for subject: Object.Subject) -> (own: [Object], others: [Object]) {
    state.withLock { state in
      let pending = state.pendingWrites
      let stored = cache.objects(for: subject)
      let cached = stored.filter { $0.belongs(to: cache.node) }
      let own =
        cached.compactMap { pending.latestObject(for: $0.namespacedName, cached: $0) }
        + pending.writtenObjects.filter { written in
          written.subject == subject
            && !cached.contains { $0.namespacedName == written.namespacedName }
        }
      let others = stored.filter { !$0.belongs(to: cache.node) }
      return (own, others.compactMap { pending.latestObject(for: $0.namespacedName, cached: $0) })
    }
  }

  // MARK: Requests

  /// A backlog uses its own connections, which take less CPU time per request and close after an idle minute.
  private var client: APIClient {
    backlog.count > 0 ? context.client.withConnections(.dedicated) : context.client
  }

  private func create(_ subject: Object.Subject, owner: OwnerReference?) async throws -> Object {
    let metadata = ObjectMeta(
      generateName: Object.namePrefix(node: cache.node), namespace: cache.namespace,
      labels: Object.labels(for: subject, node: cache.node),
      ownerReferences: owner.map { [$0] } ?? [])
    let object = try await client.create(Object(metadata: metadata, status: nil))
    let key = object.namespacedName
    state.withLock {
      $0.pendingWrites.add(key, created: object, cached: cache.informer.store.lookup(key).ifPresent)
    }
    return object
  }

  /// Updates the status. Returns nil if the object has changed or was deleted, in which case the informer will deliver
  /// the change.
  private func update(_ object: Object) async throws -> Object? {
    let key = object.namespacedName
    // Send only the identifying metadata, because a custom resource's status update ignores all other fields.
    let identity = ObjectMeta(
      name: key.name, namespace: key.namespace, uid: object.metadata.uid,
      resourceVersion: object.metadata.resourceVersion)
    do {
      return try await state.trackWrite(of: key, in: \.pendingWrites) {
        var written = try await client.updateStatus(
          Object(metadata: identity, status: object.status))
        written.metadata.shareStorage()
        return written
      }
    } catch let error as KubernetesError where error.isObjectNotFound || error.isConflict {
      return nil
    }
  }

  private func delete(_ object: Object) async throws {
    do {
      try await state.trackDeletion(of: object, key: object.namespacedName, in: \.pendingWrites) {
        try await client.delete(object)
      }
    } catch let error as KubernetesError where error.isObjectNotFound || error.isConflict {
      // Another client has already deleted or replaced the object.
    }
  }
}
