import Announcement
import ControllerRuntime
import DequeModule
import ErrorText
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

  /// The priority class of a write. Each priority has a separate queue and workers.
  enum WritePriority: Hashable, Sendable {
    case immediate
    /// The priority for bulk writes, which pauses while announcements are changing.
    case backlog
  }

  /// The work items that this writer adds to the ``StatusReconciler`` queue.
  enum WorkItem: Hashable, Sendable {
    /// Waits for the cache, and then starts writing.
    case start
    /// Schedules a subject once its delay has passed.
    case due(Object.Subject)
    /// Writes the subjects in a queue, oldest first. There is one work item per worker, which limits the queue's
    /// concurrency.
    case write(WritePriority, worker: Int)
  }

  /// A first-in, first-out queue without duplicates.
  private struct SubjectQueue {
    private(set) var subjects = Deque<Object.Subject>()
    private var queuedSubjects: Set<Object.Subject> = []

    mutating func append(_ subject: Object.Subject) {
      if queuedSubjects.insert(subject).inserted { subjects.append(subject) }
    }

    mutating func popFirst() -> Object.Subject? {
      guard let subject = subjects.popFirst() else { return nil }
      queuedSubjects.remove(subject)
      // Replace the empty queue to free its storage, which may have grown to thousands of subjects.
      if subjects.isEmpty { self = SubjectQueue() }
      return subject
    }
  }

  private struct State {
    var source: (any NodeStatusSource<Object>)?
    var isStarted = false
    var immediateQueue = SubjectQueue()
    var backlog = SubjectQueue()
    /// The subjects that are being written, and whether each must be written again afterward.
    var needsRewriteByActiveSubject: [Object.Subject: Bool] = [:]
    /// The number of consecutive failures of each subject.
    var failureCounts: [Object.Subject: Int] = [:]
    /// The writes that are not yet reflected in the informer's cache.
    var pendingWrites = PendingWrites<NamespacedName, Object>()
    /// The last result that the source was notified of: whether writes are permitted.
    var hasAccess: Bool?

    /// Moves all subjects to the backlog if too many are waiting, and returns whether it did.
    mutating func divertToBacklog() -> Bool {
      guard immediateQueue.subjects.count > AnnouncementBurst.backlogThreshold else { return false }
      while let subject = immediateQueue.popFirst() { backlog.append(subject) }
      return true
    }

    /// Dequeues the oldest subject in a queue and marks it as active. Skips subjects that another worker is writing.
    mutating func beginWrite(priority: WritePriority) -> Object.Subject? {
      while let subject = priority == .immediate ? immediateQueue.popFirst() : backlog.popFirst() {
        let isActive = needsRewriteByActiveSubject[subject] != nil
        needsRewriteByActiveSubject[subject] = isActive
        if !isActive { return subject }
      }
      return nil
    }
  }

  /// The retry delay after an update fails because another client changed or deleted the object.
  private static var conflictRetryDelay: Duration { .milliseconds(500) }
  /// The delay before recreating a deleted object. It prevents a hot loop if two nodes keep deleting each other's
  /// objects.
  private static var recreationDelay: Duration { .seconds(5) }
  /// The interval for rechecking an object that may have to be deleted later, or whose CRD is not installed.
  private static var recheckInterval: Duration { .seconds(30) }
  /// The retry backoff for a subject whose writes keep failing.
  private static var backoff: Backoff {
    Backoff(initial: .milliseconds(5), cap: .seconds(30), jitter: 0)
  }
  /// The interval at which a paused backlog checks whether it may continue.
  private static var backlogPollInterval: Duration { .milliseconds(100) }

  private let cache: NodeStatusCache<Object>
  private let reconciler: StatusReconciler
  private let permission: PermissionBackoff
  private let state = Mutex(State())

  init(_ cache: NodeStatusCache<Object>, reconciler: StatusReconciler) {
    self.cache = cache
    self.reconciler = reconciler
    permission = PermissionBackoff(
      warning:
        "not permitted to write \(Object.resource.kind) resources; announcements are still logged",
      time: reconciler.time, logger: reconciler.logger)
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

  /// Starts writing status objects. Call this after the initial sync. Announcements must come first, because client
  /// traffic depends on them.
  func start(source: any NodeStatusSource<Object>) {
    state.withLock { $0.source = source }
    reconciler.queue.add(queueKey(for: .start))
  }

  /// Queues a status update for a Service or BGP session.
  func schedule(_ subject: Object.Subject, after delay: Duration = .zero) {
    guard delay <= .zero else {
      return reconciler.queue.add(queueKey(for: .due(subject)), after: delay)
    }
    let workerCount = state.withLock { state in
      state.immediateQueue.append(subject)
      let waiting = state.immediateQueue.subjects.count
      // Workers continue until their queue is empty, so only the first subjects have to wake them.
      guard state.isStarted, waiting <= StatusReconciler.workersPerPriority else { return 0 }
      let busy = state.needsRewriteByActiveSubject.count
      return min(waiting + busy, StatusReconciler.workersPerPriority)
    }
    wakeWorkers(for: .immediate, count: workerCount)
  }

  /// Queues an update for each subject for which this node has an object. Call this when what was unknown may have become
  /// known.
  func scheduleExistingObjects() {
    for object in cache.informer.store.list().partial where object.belongs(to: cache.node) {
      if let subject = object.subject { schedule(subject) }
    }
  }

  private func wakeWorkers(
    for priority: WritePriority, count: Int = StatusReconciler.workersPerPriority
  ) {
    for worker in 0..<count {
      reconciler.queue.add(queueKey(for: .write(priority, worker: worker)))
    }
  }

  private func queueKey(for work: WorkItem) -> StatusReconciler.Key {
    StatusReconciler.Key(work: work) { try await self.perform(work) }
  }

  private func perform(_ work: WorkItem) async throws -> ReconcileResult {
    switch work {
    case .start:
      try await cancelWhenGracefulShutdown { [cache, reconciler] in
        try await reconciler.ownState?.wait(time: reconciler.time)
        try await cache.informer.waitForSync()
      }
      state.withLock { $0.isStarted = true }
      wakeWorkers(for: .immediate)
    case .due(let subject): schedule(subject)
    case .write(let priority, _):
      try await drainQueue(priority)
    }
    return .done
  }

  /// Writes the subjects in a queue until it is empty or the speaker shuts down. Throws `CancellationError`.
  private func drainQueue(_ priority: WritePriority) async throws {
    while !Task.isShuttingDownGracefully {
      try Task.checkCancellation()
      if state.withLock({ $0.divertToBacklog() }) { wakeWorkers(for: .backlog) }
      if priority == .backlog, reconciler.core.shouldPauseBacklogs {
        try await reconciler.time.sleep(for: Self.backlogPollInterval)
        continue
      }
      guard let source = state.withLock({ $0.source }),
        let subject = state.withLock({ $0.beginWrite(priority: priority) })
      else { return }
      try await process(subject, source: source)
      // Subjects that need no request would otherwise hold up the thread that serves all API connections.
      await Task.yield()
    }
  }

  /// Reconciles an active subject. Each subject has its own retry backoff, so a failure does not block the queue.
  /// Throws `CancellationError`.
  private func process(_ subject: Object.Subject, source: any NodeStatusSource<Object>) async throws
  {
    defer {
      let isOutdated = state.withLock {
        $0.needsRewriteByActiveSubject.removeValue(forKey: subject)
      }
      if isOutdated == true { schedule(subject) }
    }
    do {
      let result = try await reconcile(subject, source: source)
      state.withLock { $0.failureCounts[subject] = nil }
      if case .requeue(let delay) = result { schedule(subject, after: delay) }
    } catch let error where !(error is CancellationError) {
      let failures = state.withLock { state in
        state.failureCounts[subject, default: 0] += 1
        return state.failureCounts[subject, default: 0]
      }
      var generator = SystemRandomNumberGenerator()
      let delay = max(
        Self.backoff.delay(afterFailures: failures, using: &generator), error.retryDelay)
      reconciler.logger.warning(
        "reconcile failed",
        metadata: [
          "controller": "status", "key": "\(subject)", LogKey.error: "\(error.plainText)",
          "retryIn": "\(delay)",
        ])
      schedule(subject, after: delay)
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
    let owners = try await reconciler.owners(for: source.lifetime(of: subject))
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
    let hasBacklog = state.withLock { !$0.backlog.subjects.isEmpty }
    return hasBacklog ? reconciler.client.withConnections(.dedicated) : reconciler.client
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
