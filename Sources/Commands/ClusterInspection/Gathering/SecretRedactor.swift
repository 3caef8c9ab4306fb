import KubernetesAPI

/// Redacts sensitive data from objects and text. Secrets are never read, but a BGPPeer, a legacy ConfigMap or the FRR
/// configuration may contain a password.
enum SecretRedactor {
  static let replacement = "(removed)"

  /// Returns the object without passwords, and without the last-applied-configuration annotation, in which
  /// `kubectl apply` stores a copy of the object.
  static func redact(_ object: JSONValue) -> JSONValue {
    var object = object
    let metadata = ["metadata", "annotations"]
    if let annotations = object[path: metadata]?.objectValue,
      annotations["kubectl.kubernetes.io/last-applied-configuration"] != nil
    {
      object[path: metadata + ["kubectl.kubernetes.io/last-applied-configuration"]] = nil
    }
    return withoutPasswords(object)
  }

  private static func withoutPasswords(_ value: JSONValue) -> JSONValue {
    switch value {
    case .object(let members):
      .object(
        JSONObject(
          members.map { name, member in
            let isPassword = name.lowercased() == "password" && member.stringValue?.isEmpty == false
            return (name, isPassword ? .string(replacement) : withoutPasswords(member))
          }))
    case .array(let items): .array(items.map(withoutPasswords))
    case .string(let text): .string(redact(text: text))
    case .null, .bool, .integer, .double: value
    }
  }

  /// Redacts `password: x` in YAML and JSON, including JSON embedded in a string, and FRR's `neighbor 192.0.2.1
  /// password x`.
  static func redact(text: String) -> String {
    guard text.contains("assword") else { return text }
    return
      text
      .replacing(/([Pp]assword\\?["']?\s*:\s*)(\\?"[^"]*"|'[^']*'|[^\s,}]+)/) {
        "\($0.output.1)\(replacement)"
      }
      .replacing(/(neighbor \S+ password )\S+/) { "\($0.output.1)\(replacement)" }
  }
}
