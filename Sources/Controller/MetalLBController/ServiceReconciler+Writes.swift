import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import ServiceAssignment
import Synchronization
import Timekeeping

/// Writes decisions. The owner of a Service can make a write fail, by filling the object up to a size limit or by
/// changing it faster than the controller can react. Each fallback therefore depends on less than the write before it:
///
/// | Write | Can be prevented by |
/// |---|---|
/// | The status and the annotations | Annotations at their limit of 256 KiB, and all of the following |
/// | Only the status | An object at etcd's size limit, or constant changes |
/// | A patch that only removes revoked addresses | Nothing that the owner can write |
extension ServiceReconciler {
  enum WriteResult {
    case written
    /// The status is up to date, but the annotations were rejected.
    case annotationsRejected
    /// The Service was modified or deleted, and needs a new decision.
    case outdated
  }

  /// Writes `update`, which is the result of `decision` about `service`.
  /// - Throws: The error of the last attempt to write the status.
  func write(_ update: Service, over service: Service, for decision: ServiceDecision) async throws
    -> WriteResult
  {
    do {
      let result = try await writeWithOptionalAnnotations(update, over: service)
      guard result == .outdated, decision.isRevocation else { return result }
      if state.withLock({ $0.contentionTracker.recordLostRace(for: service, now: time.now) }) {
        try await removeAddresses(missingFrom: update, in: service)
      }
      return .outdated
    } catch let error as KubernetesError where decision.isRevocation && error.mayDependOnContent {
      try await removeAddresses(missingFrom: update, in: service)
      return .outdated
    }
  }

  private func writeWithOptionalAnnotations(_ update: Service, over service: Service) async throws
    -> WriteResult
  {
    var statusUpdate = update
    statusUpdate.metadata.annotations = service.metadata.annotations
    let changesAnnotations = update.metadata.annotations != service.metadata.annotations
    do {
      return try await updateStatus(update) ? .written : .outdated
    } catch let error as KubernetesError where changesAnnotations && error.mayDependOnContent {
      // This write is needed even if the status is up to date, because it settles the outcome of earlier writes.
      return try await updateStatus(statusUpdate) ? .annotationsRejected : .outdated
    }
  }

  /// Writes the status and the annotations, on the condition that the Service has not changed.
  private func updateStatus(_ update: Service) async throws -> Bool {
    try await trackWrite(of: update) {
      // The API server keeps the stored spec and creation time. It needs the type to set the default of `ipMode`.
      var write = Service(
        metadata: update.metadata, spec: Service.Spec(type: update.spec?.type),
        status: update.status)
      write.metadata.creationTimestamp = nil
      if write.metadata.hasDroppedAnnotations {
        let name = update.namespacedName
        let complete = try await client.get(Service.self, name.name, namespace: name.namespace)
        write.metadata.restoreAnnotations(from: complete.metadata)
      }
      let response = try await client.updateStatus(write)
      var stored = Service(metadata: response.metadata, spec: update.spec, status: response.status)
      stored.metadata.dropLongAnnotations()
      return stored
    }
  }

  /// Removes addresses from the status, regardless of other changes to the Service. Upstream's RBAC rules do not allow
  /// this. The patch adds no address, so it cannot cause a duplicate even if the API server applies it late.
  private func removeAddresses(missingFrom update: Service, in service: Service) async throws {
    var operations: [JSONValue] = [
      ["op": "test", "path": "/metadata/uid", "value": .string(service.metadata.uid ?? "")]
    ]
    let remaining = update.ingressIPs
    for (index, entry) in (service.status?.loadBalancer?.ingress ?? []).enumerated().reversed() {
      guard let address = entry.ip, !address.isEmpty, !remaining.contains(address) else { continue }
      let path = "/status/loadBalancer/ingress/\(index)"
      operations.append(["op": "test", "path": .string("\(path)/ip"), "value": .string(address)])
      operations.append(["op": "remove", "path": .string(path)])
    }
    let name = service.namespacedName
    _ = try await trackWrite(of: service) {
      var stored = try await client.patch(
        Service.self, name.name, namespace: name.namespace, .json(.array(operations)),
        subresource: "status")
      stored.dropUnusedFields()
      return stored
    }
  }

  /// Sends a request and records the Service that it returns. Returns `false` if the Service was modified or deleted in
  /// the meantime.
  private func trackWrite(of service: Service, _ send: () async throws -> Service) async throws
    -> Bool
  {
    let name = service.namespacedName
    defer { scheduleContentionCheck() }
    // Changes that arrive while the request is in flight are not queued, so requeue the Service if there were any.
    let requeue = { [queue] in queue.add(.service(name), priority: Self.userChangePriority) }
    do {
      try await state.trackWrite(of: name, in: \.pendingWrites, onMissedChange: requeue) {
        let stored = try await send()
        state.withLock { $0.contentionTracker.recordWrite(of: stored, now: time.now) }
        return stored
      }
      return true
    } catch let error as KubernetesError where error.isConflict || error.isObjectNotFound {
      logger.debug(
        "the Service was modified or deleted during the update", metadata: ["service": "\(name)"])
      return false
    } catch {
      reportWriteFailure(error, on: service)
      throw error
    }
  }
}

extension KubernetesError {
  /// Whether a write that changes less could succeed. An object that is too large for etcd causes a server error.
  fileprivate var mayDependOnContent: Bool {
    switch failure {
    case .badRequest, .invalid, .serverError: true
    case .forbidden: !isRBACDenied
    case .unauthorized, .notFound, .methodNotAllowed, .alreadyExists, .conflict, .gone,
      .tooManyRequests, .timeout, .connection, .malformedResponse, .credentials, .invalidRequest,
      .writeRefused:
      false
    }
  }
}
