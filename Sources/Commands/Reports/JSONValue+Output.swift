package import KubernetesAPI
import KubernetesYAML

/// JSON and YAML that decode to the exact value, and contain nothing that controls a terminal.
extension JSONValue {
  /// The value as one line of JSON.
  package var escapedJSON: String {
    var text = ""
    for scalar in jsonText.unicodeScalars {
      guard scalar.affectsLayout else {
        text.unicodeScalars.append(scalar)
        continue
      }
      let digits = String(scalar.value, radix: 16)
      text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
    }
    return text
  }

  /// Returns the value as a YAML document in which every string takes one line.
  package func escapedYAML() throws -> String {
    // libyaml writes line breaks and bidirectional overrides as they are. It gets placeholders for such strings, which
    // are then replaced with JSON strings.
    let json = jsonText
    var delimiter = "placeholder"
    while json.contains(delimiter) { delimiter = "placeholder\(UInt64.random(in: 0 ... .max))x" }
    var strings: [String] = []
    let document = mappingStrings { text in
      guard text.unicodeScalars.contains(where: \.affectsLayout) else { return text }
      strings.append(JSONValue.string(text).escapedJSON)
      return "\(delimiter)\(strings.count - 1)\(delimiter)"
    }
    let parts = try document.yamlText().split(
      separator: delimiter, omittingEmptySubsequences: false)
    return parts.enumerated().map { index, part in
      index.isMultiple(of: 2) ? String(part) : Int(part).map { strings[$0] } ?? ""
    }.joined()
  }

  /// Returns the value with every string and key transformed.
  package func mappingStrings(_ transform: (String) -> String) -> JSONValue {
    switch self {
    case .string(let text): .string(transform(text))
    case .array(let items): .array(items.map { $0.mappingStrings(transform) })
    case .object(let object):
      .object(JSONObject(object.map { (transform($0.0), $0.1.mappingStrings(transform)) }))
    case .null, .bool, .integer, .double: self
    }
  }
}

extension Unicode.Scalar {
  /// Whether the scalar is a control character, a line break or a formatting character of the Basic Multilingual Plane.
  fileprivate var affectsLayout: Bool {
    guard !(0x20..<0x7F).contains(value), value <= 0xFFFF else { return false }
    return [.control, .format, .lineSeparator, .paragraphSeparator].contains(
      properties.generalCategory)
  }
}
