import KubernetesAPI

/// The request that `kubectl apply` sends for one object.
///
/// kubectl compares the manifest with the stored object, and with the manifest that it applied last. It sets the fields
/// that differ from the stored object, removes those that the manifest no longer has, and keeps all others.
struct ClientSideApply: Sendable {
  static let manager = "kubectl-client-side-apply"
  static let annotation = "kubectl.kubernetes.io/last-applied-configuration"
  private static let annotationPath = ["metadata", "annotations", annotation]

  /// Whether ``body`` is a strategic merge patch, which merges some lists by key, instead of a JSON merge patch.
  let isStrategic: Bool
  private let kind: String
  private let manifest: JSONValue
  private let stored: JSONValue?
  private(set) var patch = JSONObject()

  /// - Parameters:
  ///   - stored: The object in the cluster, or nil if it does not exist.
  ///   - last: The previous manifest. By default, it is the one that kubectl has recorded in the object.
  init(_ manifest: JSONValue, kind: ResourceKind, stored: JSONValue?, last: JSONValue? = .none) {
    self.kind = kind.kind
    self.manifest = Self.normalized(manifest)
    self.stored = stored
    // In the other groups that a plan looks at, both formats have the same effect.
    isStrategic = ["", "apps", "batch", "admissionregistration.k8s.io"].contains(kind.group)
    guard let stored else { return }
    let text = stored[path: Self.annotationPath]?.stringValue
    let recorded = text.flatMap { try? JSONValue(parsing: $0) }.map(Self.normalized)
    patch = difference(
      from: stored, to: self.manifest, last: last == .none ? recorded : last, in: "")
  }

  /// Whether the stored object already matches the manifest.
  var isEmpty: Bool { stored != nil && patch.isEmpty }

  /// The object to create, or the patch for the stored object.
  var body: JSONValue {
    var body = stored == nil ? manifest : .object(patch)
    if stored == nil { body[path: ["metadata", "resourceVersion"]] = JSONValue?.none }
    // The annotation counts toward the size limit of the object.
    body[path: Self.annotationPath] = .string(manifest.jsonText)
    return body
  }

  /// The resulting object without the API server's defaults, for when no dry run is possible.
  var estimatedResult: JSONValue {
    merging(stored == nil ? manifest : .object(patch), into: stored, in: "", field: "")
  }

  /// Returns an object without the bookkeeping that every write changes.
  static func content(of object: JSONValue) -> JSONValue {
    var object = normalized(object)
    for key in ["managedFields", "resourceVersion", "generation"] {
      object[path: ["metadata", key]] = JSONValue?.none
    }
    return object
  }

  /// Removes what cannot be applied, and writes a Secret as it is stored. kubectl always sends annotations.
  static func normalized(_ object: JSONValue) -> JSONValue {
    var object = object
    if object["status"] != .none { object["status"] = JSONValue?.none }
    var metadata = object["metadata"]?.objectValue ?? [:]
    metadata.removeValue(forKey: "creationTimestamp")
    var annotations = metadata["annotations"].flatMap { $0.isNull ? .none : $0 } ?? [:]
    if annotations[annotation] != .none { annotations[annotation] = JSONValue?.none }
    metadata["annotations"] = annotations
    object["metadata"] = .object(metadata)
    if object["kind"] == "Secret", let texts = object["stringData"]?.objectValue,
      texts.allSatisfy({ $0.value.stringValue != nil })
    {
      for (key, text) in texts {
        object[path: ["data", key]] = .string(encodeBase64(Array((text.stringValue ?? "").utf8)))
      }
      object["stringData"] = JSONValue?.none
    }
    return object
  }

  /// Returns the field that identifies the elements of a list (`patchMergeKey`), or nil if a patch has the whole list.
  private func mergeKey(of field: String, in parent: String) -> String? {
    guard isStrategic else { return nil }
    return switch field {
    case "ports" where kind == "Service": "port"
    case "ports" where parent == "containers" || parent == "initContainers": "containerPort"
    case "imagePullSecrets" where kind == "ServiceAccount": nil
    case "containers", "initContainers", "env", "volumes", "imagePullSecrets", "secrets",
      "webhooks":
      "name"
    case "volumeMounts": "mountPath"
    case "ownerReferences": "uid"
    default: nil
    }
  }

  private func difference(
    from stored: JSONValue, to wanted: JSONValue, last: JSONValue?, in parent: String
  ) -> JSONObject {
    var patch = JSONObject()
    for (field, _) in last?.objectValue ?? [:]
    where wanted[field] == .none && stored[field] != .none {
      patch[field] = JSONValue.null
    }
    for (field, value) in wanted.objectValue ?? [:] {
      guard let current = stored[field] else {
        let isEmptyMetadata = parent == "metadata" && value.objectValue?.isEmpty == true
        if !value.isNull, !isEmptyMetadata { patch[field] = value }
        continue
      }
      if value.objectValue != nil, current.objectValue != nil {
        var nested = difference(from: current, to: value, last: last?[field], in: field)
        // A Deployment with another strategy must lose the defaults of its current one.
        if isStrategic, field == "strategy", !nested.isEmpty {
          nested["$retainKeys"] = .strings(value.objectValue?.keys ?? [])
        }
        if !nested.isEmpty { patch[field] = .object(nested) }
      } else if let elements = value.arrayValue, let currentElements = current.arrayValue,
        let key = mergeKey(of: field, in: parent)
      {
        let changes = difference(
          from: currentElements, to: elements, last: last?[field]?.arrayValue ?? [], in: field,
          key: key)
        guard !changes.isEmpty else { continue }
        patch[field] = .array(changes)
        patch["$setElementOrder/\(field)"] = .array(elements.map { [key: $0[key] ?? .null] })
      } else if value != current, !value.isNull || isStrategic || last?[field]?.isNull != true {
        patch[field] = value
      }
    }
    return patch
  }

  /// Compares lists by key. Elements with the same key, such as port 53 for TCP and UDP, are paired in order.
  private func difference(
    from stored: [JSONValue], to wanted: [JSONValue], last: [JSONValue], in field: String,
    key: String
  ) -> [JSONValue] {
    var stored = stored
    var last = last
    func take(_ element: JSONValue, from list: inout [JSONValue]) -> JSONValue? {
      list.firstIndex { $0[key] == element[key] }.map { list.remove(at: $0) }
    }
    var changes: [JSONValue] = []
    for element in wanted {
      let previous = take(element, from: &last)
      guard let current = take(element, from: &stored) else {
        changes.append(element)
        continue
      }
      var patch = difference(from: current, to: element, last: previous, in: field)
      guard !patch.isEmpty else { continue }
      patch[key] = element[key]
      changes.append(.object(patch))
    }
    return changes + last.map { ["$patch": "delete", key: $0[key] ?? .null] }
  }

  private func merging(
    _ patch: JSONValue, into stored: JSONValue?, in parent: String, field: String
  ) -> JSONValue {
    if let changes = patch.arrayValue, var elements = stored?.arrayValue,
      let key = mergeKey(of: field, in: parent)
    {
      let deleted = changes.filter { $0["$patch"] != .none }.map { $0[key] }
      elements.removeAll { deleted.contains($0[key]) }
      for change in changes where change["$patch"] == .none {
        if let index = elements.firstIndex(where: { $0[key] == change[key] }) {
          elements[index] = merging(change, into: elements[index], in: parent, field: field)
        } else {
          elements.append(change)
        }
      }
      return .array(elements)
    }
    guard let members = patch.objectValue else { return patch }
    var result = stored?.objectValue ?? [:]
    for (key, value) in members where !key.hasPrefix("$") {
      if value.isNull {
        result.removeValue(forKey: key)
      } else {
        result[key] = merging(value, into: result[key], in: field, field: key)
      }
    }
    return .object(result)
  }
}
