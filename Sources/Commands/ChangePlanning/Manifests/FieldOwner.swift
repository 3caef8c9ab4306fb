import KubernetesAPI

/// An entry of an object's `metadata.managedFields`: a program, and the fields that it has set.
struct FieldOwner {
  enum Role {
    case serverSideApply
    case clientSideApply
    /// Helm without server-side apply. It removes the fields that only its previous release had.
    case helm
    /// A program that created the object, and whose way of updating it is unknown.
    case unknownTool
    /// A kubectl command other than `apply`, such as `edit` or `label`.
    case manualEdit
    /// A controller or a script that has updated some fields.
    case other
  }

  /// How the owned fields differ from a manifest.
  struct Comparison {
    /// The object without the omitted fields.
    var remainder: JSONValue = .null
    /// The paths of the fields that the manifest omits, unless they have their default value or another owner.
    var omitted: [String] = []
    /// The paths of the fields to which the manifest gives another value.
    var changed: [String] = []
    /// The number of owned fields that the manifest has.
    var overlap = 0
  }

  /// The defaults in the CRDs, of a Service, and of a Pod's placement. A program that creates an object owns the defaults
  /// too, and removing them has no effect.
  static let defaults: [String: JSONValue] = [
    "autoAssign": true, "avoidBuggyIPs": false, "aggregationLength": 32, "aggregationLengthV6": 128,
    "peerPort": 179, "disableMP": false, "dualStackAddressFamily": false,
    "allocateLoadBalancerNodePorts": true, "externalTrafficPolicy": "Cluster",
    "internalTrafficPolicy": "Cluster", "protocol": "TCP", "sessionAffinity": "None",
    "type": "ClusterIP", "schedulerName": "default-scheduler",
  ]
  /// The fields that normally belong to the program that created an object. `.` is the existence of a map or a list.
  private static let creatorPaths = [
    ["f:spec", "."], ["f:data", "."], ["f:spec", "f:ports", "."], ["f:spec", "f:selector"],
    ["f:metadata", "f:labels", "f:kubernetes.io/metadata.name"],
  ]

  let name: String
  let role: Role
  /// The time of the last change, in RFC 3339 format.
  let time: String
  /// The owned fields, in the format `FieldsV1`.
  private let fields: JSONValue

  /// Returns the owners of an object's fields, without MetalLB's own components and the writers of subresources.
  static func all(of object: JSONValue) -> [Self] {
    let entries = object[path: ["metadata", "managedFields"]]?.arrayValue ?? []
    return entries.filter { $0["subresource"] == .none }.map(Self.init).filter {
      !["metallb-controller", "metallb-operator", "MetalLB"].contains($0.name)
    }
  }

  private init(_ entry: JSONValue) {
    let name = entry["manager"]?.stringValue ?? ""
    let fields = entry["fieldsV1"] ?? [:]
    func ownsAnnotation(_ key: String) -> Bool {
      fields[path: ["f:metadata", "f:annotations", "f:\(key)"]] != .none
    }
    if entry["operation"] == "Apply" {
      role = .serverSideApply
    } else if name == ClientSideApply.manager || ownsAnnotation(ClientSideApply.annotation) {
      role = .clientSideApply
    } else if name.hasPrefix("helm") || ownsAnnotation("meta.helm.sh/release-name") {
      role = .helm
    } else if name.hasPrefix("kubectl") || name == "before-first-apply" {
      role = .manualEdit
    } else {
      role = Self.creatorPaths.contains { fields[path: $0] != .none } ? .unknownTool : .other
    }
    self.name = name
    self.fields = fields
    time = entry["time"]?.stringValue ?? ""
  }

  /// Whether the program owns more than metadata.
  var ownsContent: Bool { fields.objectValue?.keys.contains { $0 != "f:metadata" } == true }

  /// - Parameter others: The owners whose fields stay, even if this owner has set them too.
  func compare(_ object: JSONValue, with manifest: JSONValue, keepingFieldsOf others: [Self] = [])
    -> Comparison
  {
    var comparison = Comparison()
    let remainder = comparison.visit(
      object, wanted: manifest, owned: fields, shared: others.map(\.fields), at: [])
    comparison.remainder = remainder ?? object
    return comparison
  }
}

extension FieldOwner.Comparison {
  /// Returns what remains of a value, or nil if nothing does.
  fileprivate mutating func visit(
    _ value: JSONValue, wanted: JSONValue?, owned: JSONValue, shared: [JSONValue], at path: [String]
  ) -> JSONValue? {
    let isOmitted = wanted?.isNull ?? true
    let members = (owned.objectValue ?? [:]).filter { $0.key != "." }
    let isElement = path.last?.hasPrefix("[") == true
    guard !members.isEmpty, !(isOmitted && isElement) else {
      if isOmitted {
        guard shared.isEmpty, value != [:] else { return value }
        omitted.append(Self.text(of: path))
        return .none
      }
      overlap += 1
      // Without members, the owner has either the whole value or only the existence of a map.
      let isWhole = owned["."] == .none && shared.allSatisfy { $0 == [:] } && wanted != [:]
      guard isWhole, wanted != value else { return value }
      changed.append(Self.text(of: path))
      guard let entries = value.objectValue else { return value }
      for (key, entry) in entries where wanted?[key] == .none && entry != FieldOwner.defaults[key] {
        omitted.append(Self.text(of: path + [key]))
      }
      return wanted
    }
    var result = value
    for (key, nested) in members {
      let name = String(key.dropFirst(2))
      let shared = shared.compactMap { $0[key] }
      if key.hasPrefix("f:") {
        guard let member = value[name] else { continue }
        let defaultValue = name == "targetPort" ? value["port"] : FieldOwner.defaults[name]
        let isDefault = member == defaultValue && !path.contains("metadata")
        if isDefault, wanted?[name] == .none { continue }
        result[name] = visit(
          member, wanted: wanted?[name], owned: nested, shared: shared, at: path + [name])
      } else if var elements = result.arrayValue, let identity = try? JSONValue(parsing: name),
        let index = elements.firstIndex(where: { Self.matches($0, identity) })
      {
        let element = visit(
          elements[index], wanted: wanted?.arrayValue?.first { Self.matches($0, identity) },
          owned: nested, shared: shared, at: path + ["[\(index)]"])
        elements.replaceSubrange(index...index, with: element.map { [$0] } ?? [])
        result = .array(elements)
      }
    }
    return isOmitted && result != value && (result == [:] || result == []) ? .none : result
  }

  /// Returns whether the element of a list has the keys of a `k:` entry, or is the value of a `v:` entry.
  private static func matches(_ element: JSONValue, _ identity: JSONValue) -> Bool {
    identity.objectValue?.allSatisfy { key, value in
      let actual: JSONValue? = element[key] ?? FieldOwner.defaults[key]
      return actual == value
    } ?? (element == identity)
  }

  private static func text(of path: [String]) -> String {
    path.filter { !$0.hasPrefix("[") }.joined(separator: ".")
  }
}
