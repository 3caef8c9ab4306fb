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

  /// The subjects whose status may have changed.
  var statusQueue: WorkQueue<Object.Subject> { get }
  /// Returns the desired object for a subject.
  func desired(_ subject: Object.Subject) -> NodeStatusWriter<Object>.Desired
  /// Whether one more object may exist. Called before each creation.
  func mayCreate() async throws -> Bool
  /// Whether the object for a subject outlives this process's Pod. If not, it is deleted with the Pod.
  func outlivesPod(_ subject: Object.Subject) -> Bool
  /// Decides what to do with another node's object for a subject for which this node also has an object.
  func fate(of object: Object, about subject: Object.Subject) -> NodeStatusWriter<Object>.Fate
  /// Called when such objects cannot be read or written.
  func noteRefusal()
}

extension NodeStatusSource {
  func mayCreate() async throws -> Bool { true }
  func outlivesPod(_ subject: Object.Subject) -> Bool { false }
  func fate(of object: Object, about subject: Object.Subject) -> NodeStatusWriter<Object>.Fate {
    .stays
  }
  func noteRefusal() {}
}

/// Keeps the status objects of this node up to date: one for each subject with a status, and no others.
final class NodeStatusWriter<Object: NodeStatusObject>: Sendable {
  /// The desired object for a subject.
  enum Desired: Hashable, Sendable {
    case contents(Object.Status)
    case absent
    /// The status is still unknown: leave the objects as they are.
    case undecided
  }

  /// What to do with another node's object.
  enum Fate: Sendable {
    case stays
    case goes
    /// Check again later, and give the other node time to delete the object itself.
    case waits
  }

  /// The writes that the informer has not delivered yet. This is a separate object so that the informer's handler does
  /// not retain the writer.
  private final class Writes: Sendable {
    let pending = Mutex(PendingWrites<NamespacedName, Object>())
  }

  /// The delay after another writer has changed or deleted the same object.
  private static var collision: Duration { .milliseconds(500) }

  /// The delay before a deleted object is created again. It limits the rate at which two nodes delete each other's
  /// objects.
  private static var recreationDelay: Duration { .seconds(5) }

  /// The interval for rechecking an object that may have to be deleted later.
  private static var reflection: Duration { .seconds(30) }

  private let statuses: NodeStatuses<Object>
  private let source: any NodeStatusSource<Object>
  private let client: APIClient
  private let pod: OwnPod
  private let firstPass: Gate
  private let logger: Logger
  private let writes = Writes()
  private let workers: StatusWorkers<Object.Subject>
  /// Whether the API server has denied access to this kind of object.
  private let isUnavailable = Mutex(false)

  /// - Parameter firstPass: Opens once every Service has been reconciled. Announcements take priority over status
  ///   objects because clients are waiting for them.
  init(
    _ statuses: NodeStatuses<Object>, source: any NodeStatusSource<Object>, after firstPass: Gate,
    _ context: AdvertiserContext
  ) {
    self.statuses = statuses
    self.source = source
    self.firstPass = firstPass
    client = context.client
    pod = context.pod
    logger = context.logger
    workers = StatusWorkers(queue: source.statusQueue, changes: context.changes, time: context.time)
    statuses.informer.expectEchoes(
      of: { [writes] name in writes.pending.withLock { $0.written(name) } },
      areMany: { [workers] in workers.hasBacklog })
    let (node, queue) = (statuses.node, source.statusQueue)
    statuses.informer.onChange { [writes] change in
      let written = writes.pending.withLock { pending in
        defer { pending.observe(change.key, change.new) }
        return pending.written(change.key)?.metadata.resourceVersion
      }
      // Do not reconcile in response to our own write.
      guard written == nil || written != change.new?.metadata.resourceVersion,
        let subject = change.new?.subject ?? change.old?.subject
      else { return }
      let isOwnLoss = change.new == nil && change.old?.speaks(for: node) == true
      queue.add(subject, after: isOwnLoss ? Self.recreationDelay : .zero)
    }
  }

  /// The informer of the objects, and the controllers that write them.
  var services: [any ServiceLifecycle.Service] {
    [statuses.informer]
      + workers.services(
        name: Object.resource.plural, logger: logger,
        ready: { [self] in
          try await firstPass.wait()
          try await statuses.informer.waitForSync()
        },
        reconcile: { [self] in try await reconcile($0) })
  }

  /// Returns once all objects have been read, or turn out to be unreadable; throws `CancellationError`.
  func waitUntilKnown() async throws {
    try await statuses.informer.waitForSync()
    if statuses.informer.unavailable != nil { source.noteRefusal() }
  }

  func reconcile(_ subject: Object.Subject) async throws -> ReconcileResult {
    guard !isUnavailable.withLock(\.self) else { return .done }
    do {
      switch source.desired(subject) {
      case .undecided: return .done
      case .absent:
        for object in known(subject).own { try await delete(object) }
        return .done
      case .contents(let status): return try await write(status, subject)
      }
    } catch let error as KubernetesError where error.isForbidden {
      isUnavailable.withLock { $0 = true }
      source.noteRefusal()
      logger.warning(
        "not permitted to write \(Object.resource.kind) resources; announcements are still logged",
        metadata: [LogKey.error: "\(error)"])
      return .done
    }
  }

  private func write(
    _ status: Object.Status, _ subject: Object.Subject
  ) async throws -> ReconcileResult {
    let owner = try await owner(of: subject)
    let (own, others) = known(subject)
    // Kubernetes deletes the object of an earlier Pod with that Pod.
    let usable = own.filter { object in
      owner == nil || object.metadata.ownerReferences.contains { $0.uid == owner?.uid }
    }
    var object: Object
    if let kept = usable.min(by: { $0.metadata.name < $1.metadata.name }) {
      object = kept
    } else {
      guard try await source.mayCreate() else { return .done }
      object = try await create(subject, owner: owner)
    }
    if object.status != status {
      object.status = status
      guard let written = try await update(object) else { return .requeue(after: Self.collision) }
      object = written
    }
    for other in own where other.metadata.uid != object.metadata.uid { try await delete(other) }
    var result = ReconcileResult.done
    for other in others {
      switch source.fate(of: other, about: subject) {
      case .stays: break
      case .goes: try await delete(other)
      case .waits: result = .requeue(after: Self.reflection)
      }
    }
    return result
  }

  /// Returns the owner reference for a subject's object. The object is garbage-collected with its owner.
  private func owner(of subject: Object.Subject) async throws -> OwnerReference? {
    guard source.outlivesPod(subject), var controller = try await pod.controller()
    else { return try await pod.reference() }
    (controller.controller, controller.blockOwnerDeletion) = (nil, nil)
    return controller
  }

  /// The latest known objects of this node about a subject, and those of other nodes.
  private func known(_ subject: Object.Subject) -> (own: [Object], others: [Object]) {
    writes.pending.withLock { pending in
      let stored = statuses.objects(about: subject)
      let shown = stored.filter { $0.speaks(for: statuses.node) }
      let own =
        shown.compactMap { pending.current($0.namespacedName, shown: $0) }
        + pending.written.filter { written in
          written.subject == subject
            && !shown.contains { $0.namespacedName == written.namespacedName }
        }
      return (own, stored.filter { !$0.speaks(for: statuses.node) })
    }
  }

  // MARK: Requests

  private func create(_ subject: Object.Subject, owner: OwnerReference?) async throws -> Object {
    let metadata = ObjectMeta(
      generateName: Object.namePrefix(node: statuses.node), namespace: statuses.namespace,
      labels: Object.labels(about: subject, node: statuses.node),
      ownerReferences: owner.map { [$0] } ?? [])
    var object = try await client.create(Object(metadata: metadata, status: nil))
    object.metadata.shareStorage(with: metadata)
    let key = object.namespacedName
    writes.pending.withLock { $0.add(key, created: object, shown: statuses.informer.store[key]) }
    return object
  }

  /// Updates the status. Returns nil if the object has changed or was deleted, in which case the informer will deliver
  /// the change.
  private func update(_ object: Object) async throws -> Object? {
    let key = object.namespacedName
    writes.pending.withLock { $0.begin(key) }
    do {
      // A status update of a custom resource ignores all other fields.
      let identity = ObjectMeta(
        name: key.name, namespace: key.namespace, uid: object.metadata.uid,
        resourceVersion: object.metadata.resourceVersion)
      var written = try await client.updateStatus(Object(metadata: identity, status: object.status))
      written.metadata.shareStorage(with: object.metadata)
      writes.pending.withLock { _ = $0.finish(key, written: written) }
      return written
    } catch {
      writes.pending.withLock { _ = $0.fail(key) }
      if let refusal = error as? KubernetesError, refusal.isNotFound || refusal.isConflict {
        return nil
      }
      throw error
    }
  }

  private func delete(_ object: Object) async throws {
    let key = object.namespacedName
    writes.pending.withLock { $0.begin(key) }
    do {
      try await client.delete(object)
      writes.pending.withLock { $0.finish(key, deleted: object) }
    } catch {
      writes.pending.withLock { _ = $0.fail(key) }
      // Another client has deleted or replaced it.
      if let refusal = error as? KubernetesError, refusal.isNotFound || refusal.isConflict {
        return
      }
      throw error
    }
  }
}

extension ObjectMeta {
  /// Replaces values with the equal values from `other` to save memory. The metadata that this process sends shares its
  /// strings across thousands of objects.
  fileprivate mutating func shareStorage(with other: ObjectMeta) {
    if generateName == other.generateName { generateName = other.generateName }
    if labels == other.labels { labels = other.labels }
    if ownerReferences == other.ownerReferences { ownerReferences = other.ownerReferences }
  }
}
