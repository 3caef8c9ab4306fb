import KubernetesAPI
import KubernetesYAML

/// Redacts sensitive data from objects and text. Secrets are never read, but a BGPPeer, a legacy ConfigMap or the FRR
/// configuration may contain a password.
enum SecretRedactor {
  static let replacement = "(removed)"

  /// Returns the object with its passwords redacted. Also removes the last-applied-configuration annotation, because
  /// `kubectl apply` stores a copy of the object there.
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

  /// - Parameter containsDocuments: Whether the strings in the value may be YAML or JSON documents.
  private static func withoutPasswords(_ value: JSONValue, containsDocuments: Bool = false)
    -> JSONValue
  {
    switch value {
    case .object(let members):
      var redacted = JSONObject()
      for (name, member) in members {
        let isPassword = name.lowercased().hasSuffix("password") && !member.isNull && member != ""
        // Without a space after the colon, YAML parses `{password:x}` as a key.
        redacted[redact(text: name)] =
          isPassword
          ? .string(replacement)
          : withoutPasswords(
            member, containsDocuments: name == "data" || name == "annotations" || containsDocuments)
      }
      return .object(redacted)
    case .array(let items): return .array(items.map { withoutPasswords($0) })
    case .string(let text):
      return .string(containsDocuments ? redact(document: text) : redact(text: text))
    case .null, .bool, .integer, .double: return value
    }
  }

  /// Redacts a YAML or JSON document.
  ///
  /// Only a parser can determine where a password ends, so a document with a password is parsed and re-encoded. This
  /// drops its comments. If parsing fails, the whole document is removed.
  private static func redact(document text: String) -> String {
    guard text.contains("assword"), text.contains(/assword\\*["']?\s*:/) else {
      return redact(text: text)
    }
    let documents = try? JSONValue.documents(yaml: text).map { try redact($0).yamlText() }
    return documents?.joined(separator: "---\n")
      ?? "(removed: invalid YAML that may contain a password)"
  }

  /// Redacts `password: x` in YAML and JSON, including JSON embedded in a string, and FRR's `neighbor 192.0.2.1
  /// password x`. An unquoted value after a colon is redacted to the end of the line.
  static func redact(text: String) -> String {
    guard text.contains("assword") else { return text }
    return
      text
      .replacing(
        #/
        ([Pp]assword\\*["']?\s*:\s*)
        (?: "(?:\\.|[^"\\])*"                       # Double quotes
          | \\"(?:\\\\\\.|\\[^"]|[^"\\])*+\\"       # Double quotes inside a JSON string
          | '(?:''|[^'])*'                          # Single quotes
          | .+ )
        /#
      ) {
        "\($0.output.1)\(replacement)"
      }
      .replacing(/(neighbor \S+ password )\S+/) { "\($0.output.1)\(replacement)" }
  }
}
