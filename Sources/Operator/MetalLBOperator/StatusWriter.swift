import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import OperatorPlanning
import OperatorRendering
import Synchronization
import Timekeeping

/// Writes the status conditions of MetalLB resources and AddressPools, skipping writes that would change nothing.
final class StatusWriter: Sendable {
  /// A status as sent and as stored by the API server. The conditions differ if admission changes the status or another
  /// client adds conditions.
  private struct Write {
    var sent: [Condition]
    var stored: [Condition]
    /// The value of `conflictsWith`, if it was not stored because the CRD lacks the field.
    var droppedConflicts: [String]?
  }

  private let client: APIClient
  private let time: TimeSource
  /// The pending writes, keyed by object UID.
  private let pendingWrites = Mutex(PendingWrites<String, LiveObject>())
  /// The last writes, keyed by object UID.
  private let lastWrites = Mutex<[String: Write]>([:])

  init(client: APIClient, time: TimeSource) {
    self.client = client
    self.time = time
  }

  /// Writes the conditions if they have changed. The new conditions are compared with those of `object`, or with the
  /// result of the last write if `object` does not reflect that write yet.
  ///
  /// - Parameters:
  ///   - observedGeneration: The value for `status.observedGeneration`, if the kind has that field.
  ///   - conflictsWith: The stored and the new value of `status.conflictsWith`, if the kind has that field.
  ///   - make: Returns the new conditions, given the previous conditions and the current time.
  /// - Returns: The change that was written, or `nil` if nothing changed or the object is gone.
  func update<R: KubernetesResource>(
    _ object: R, conditions existing: [Condition]?, observedGeneration: Int64? = nil,
    conflictsWith: (old: [String]?, new: [String]?) = (nil, nil),
    to make: (_ previous: [Condition], _ now: Timestamp) -> [Condition]
  ) async throws -> StatusChange? {
    let uid = object.metadata.uid ?? ""
    let stored =
      try pendingWrites.withLock { $0.lastWrite(of: uid, newerThan: object.metadata) }?.conditions
      ?? existing ?? []
    let last = lastWrites.withLock { $0[uid] }
    let previous = last.flatMap { $0.stored == stored ? $0.sent : nil } ?? stored
    let conditions = make(previous, time.wallClock)
    let previousConflicts = conflictsWith.old ?? last?.droppedConflicts
    guard conditions != previous || conflictsWith.new != previousConflicts else { return nil }
    let value: JSONValue = [
      "apiVersion": .string(R.resource.apiVersion),
      "kind": .string(R.resource.kind),
      "metadata": [
        "name": .string(object.metadata.name),
        "namespace": .string(object.metadata.namespace ?? ""),
      ],
      "status": ["conditions": try JSONValue(encoding: conditions)],
    ]
    do {
      let written = try await pendingWrites.trackWrite(of: uid, in: \.self) {
        try await LiveObject(
          apply(
            value, R.resource, observedGeneration: observedGeneration,
            conflictsWith: conflictsWith.new))
      }
      let storesConflicts = written.value["status"]?["conflictsWith"]?.arrayValue != nil
      let write = Write(
        sent: conditions, stored: try written.conditions,
        droppedConflicts: storesConflicts ? nil : conflictsWith.new)
      lastWrites.withLock { $0[uid] = write }
    } catch {
      guard let rejection = error.asKubernetesError,
        await client.provesAbsence(rejection, of: R.resource)
      else { throw error }
      return nil
    }
    return StatusChange(previous: previous, conditions: conditions)
  }

  private func apply(
    _ object: JSONValue, _ kind: ResourceKind, observedGeneration: Int64?, conflictsWith: [String]?
  ) async throws -> JSONValue {
    var complete = object
    complete[path: ["status", "observedGeneration"]] = observedGeneration.map(JSONValue.integer)
    complete[path: ["status", "conflictsWith"]] = conflictsWith.map {
      JSONValue.array($0.map(JSONValue.string))
    }
    do {
      return try await client.apply(
        complete, kind, fieldManager: FieldManager.status, force: true, subresource: "status")
    } catch let error as KubernetesError
      where observedGeneration != nil && error.serverMessage.reportsUndeclaredField
    {
      // Retry without the fields that upstream's CRDs do not declare.
      return try await apply(object, kind, observedGeneration: nil, conflictsWith: nil)
    }
  }

  /// Discards the state for all objects except those with the given UIDs.
  func removeAll(except uids: Set<String>) {
    pendingWrites.withLock { $0.removeAll { !uids.contains($0) } }
    lastWrites.withLock { $0 = $0.filter { uids.contains($0.key) } }
  }
}

extension LiveObject {
  fileprivate var conditions: [Condition] {
    get throws { try value["status"]?["conditions"]?.decode([Condition].self) ?? [] }
  }
}
