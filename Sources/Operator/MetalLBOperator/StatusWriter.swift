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
    /// The value of the ``Field``, if it was not stored because the CRD lacks the field.
    var droppedValue: JSONValue?
  }

  /// A field of the status that is written along with the conditions, with its stored and its new value.
  struct Field {
    var name: String
    var old: JSONValue?
    var new: JSONValue?

    init<Value: Encodable>(_ name: String, old: Value?, new: Value?) throws {
      self.name = name
      self.old = try old.map { try JSONValue(encoding: $0) }
      self.new = try new.map { try JSONValue(encoding: $0) }
    }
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
  ///   - make: Returns the new conditions, given the previous conditions and the current time.
  /// - Returns: The change that was written, or `nil` if nothing changed or the object is gone.
  func update<R: KubernetesResource>(
    _ object: R, conditions existing: [Condition]?, observedGeneration: Int64? = nil,
    field: Field? = nil,
    to make: (_ previous: [Condition], _ now: Timestamp) -> [Condition]
  ) async throws -> StatusChange? {
    let uid = object.metadata.uid ?? ""
    let stored =
      try pendingWrites.withLock { $0.lastWrite(of: uid, newerThan: object.metadata) }?.conditions
      ?? existing ?? []
    let last = lastWrites.withLock { $0[uid] }
    let previous = last.flatMap { $0.stored == stored ? $0.sent : nil } ?? stored
    let conditions = make(previous, time.wallClock)
    let previousValue = field?.old ?? last?.droppedValue
    guard conditions != previous || field?.new != previousValue else { return nil }
    var optionalFields =
      observedGeneration.map { [("observedGeneration", JSONValue.integer($0))] } ?? []
    if let field, let new = field.new { optionalFields.append((field.name, new)) }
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
      let written = try await pendingWrites.trackWrite(of: uid, in: \.self) { [optionalFields] in
        try await LiveObject(apply(value, R.resource, adding: optionalFields))
      }
      let isStored = field.flatMap { written.value["status"]?[$0.name] } != nil
      let write = Write(
        sent: conditions, stored: try written.conditions, droppedValue: isStored ? nil : field?.new)
      lastWrites.withLock { $0[uid] = write }
    } catch {
      guard let rejection = error.asKubernetesError,
        await client.provesAbsence(rejection, of: R.resource)
      else { throw error }
      return nil
    }
    return StatusChange(previous: previous, conditions: conditions)
  }

  /// Applies a status with additional fields. While the CRD rejects them, as an older one or upstream's does, it retries
  /// without the last field.
  private func apply(
    _ object: JSONValue, _ kind: ResourceKind, adding fields: [(String, JSONValue)]
  )
    async throws -> JSONValue
  {
    var complete = object
    for (name, value) in fields { complete[path: ["status", name]] = value }
    do {
      return try await client.apply(
        complete, kind, fieldManager: FieldManager.status, force: true, subresource: "status")
    } catch let error as KubernetesError
      where !fields.isEmpty && error.serverMessage.reportsUndeclaredField
    {
      return try await apply(object, kind, adding: fields.dropLast())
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
