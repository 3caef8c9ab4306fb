import KubernetesAPI

extension JSONValue {
  /// Merges values as Helm does: objects are merged key by key, and all other values are replaced.
  func merging(_ other: JSONValue) -> JSONValue {
    guard !other.isNull else { return self }
    guard var members = objectValue, let changes = other.objectValue else { return other }
    for (key, value) in changes {
      members[key] = value.isNull ? JSONValue.null : members[key]?.merging(value) ?? value
    }
    return .object(members)
  }

  /// Parses a string into a value in the same way as `helm --set`.
  static func scalar(_ text: String) -> JSONValue {
    switch text {
    case "true": .bool(true)
    case "false": .bool(false)
    case "null": .null
    default: Int64(text).map { "\($0)" == text ? .integer($0) : .string(text) } ?? .string(text)
    }
  }
}

extension String {
  /// The keys of a path such as `speaker.nodeSelector.kubernetes\.io/os`.
  var helmKeys: [String] {
    var keys = [""]
    var isEscaped = false
    for character in self {
      if character == "\\", !isEscaped {
        isEscaped = true
      } else if character == ".", !isEscaped {
        keys.append("")
      } else {
        keys[keys.count - 1].append(character)
        isEscaped = false
      }
    }
    return keys
  }
}
