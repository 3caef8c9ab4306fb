/// A YAML scalar and the rules for resolving its type.
package struct YAMLScalar: Sendable, Hashable {
  /// The resolved type and value of a scalar.
  package enum Value: Sendable, Hashable {
    case null
    case bool(Bool)
    case integer(Int64)
    case double(Double)
    case string
  }

  package var text: String
  /// Whether the scalar is in plain style, that is, neither quoted nor a block.
  package var isPlain: Bool
  /// The explicit tag, if any, in expanded form: `!!str` is `tag:yaml.org,2002:str`.
  package var tag: String?

  /// The resolved value. As in sigs.k8s.io/yaml, plain scalars follow the YAML 1.2 core schema plus the YAML 1.1
  /// booleans that Kubernetes manifests use. YAML 1.1 base-60 numbers are treated as strings. Otherwise, a BGP
  /// community such as `1234:1` would be parsed as a number.
  package var value: Value {
    switch tag {
    case nil: isPlain ? PlainScalar(text).value : .string
    case "tag:yaml.org,2002:int", "tag:yaml.org,2002:float", "tag:yaml.org,2002:bool",
      "tag:yaml.org,2002:null":
      PlainScalar(text).value
    default: .string
    }
  }

  /// Whether the scalar is the merge key, which inserts the members of other mappings.
  var isMergeKey: Bool { text == "<<" && (isPlain || tag == "tag:yaml.org,2002:merge") }

  /// Returns whether every parser, including YAML 1.1 parsers, reads the unquoted text as a string.
  static func isString(_ text: String) -> Bool { PlainScalar(text).isString }
}

/// Resolves the type of an unquoted scalar, based on the YAML 1.1 type definitions (yaml.org/type).
private struct PlainScalar {
  var value: YAMLScalar.Value = .string
  /// Whether the scalar is unambiguously a string. This is `false` for dates, base-60 numbers, `=` and `<<`. This
  /// parser reads them as strings, but YAML 1.1 parsers may not.
  var isString = false

  init(_ text: String) {
    switch text {
    case "", "~", "null", "Null", "NULL": value = .null
    case "true", "True", "TRUE", "y", "Y", "yes", "Yes", "YES", "on", "On", "ON":
      value = .bool(true)
    case "false", "False", "FALSE", "n", "N", "no", "No", "NO", "off", "Off", "OFF":
      value = .bool(false)
    case "=", "<<": break
    case ".nan", ".NaN", ".NAN": value = .double(.nan)
    default:
      let bytes = Array(text.utf8)
      // The first character is enough to classify most strings.
      guard let first = bytes.first, first.isDigit || "+-.".utf8.contains(first) else {
        isString = true
        return
      }
      if let number = Self.parseNumber(bytes) {
        value = number
      } else {
        isString = !Self.isSexagesimal(bytes) && !Self.isTimestamp(bytes)
      }
    }
  }

  /// Parses a number. An integer that overflows becomes a double if it is decimal, and else a string. Returns
  /// `nil` if the text is not a number.
  private static func parseNumber(_ bytes: [UInt8]) -> YAMLScalar.Value? {
    let isNegative = bytes.first == UInt8(ascii: "-")
    let unsigned = bytes.dropFirst(isNegative || bytes.first == UInt8(ascii: "+") ? 1 : 0)
    let text = String(decoding: unsigned, as: UTF8.self)
    if [".inf", ".Inf", ".INF"].contains(text) {
      return .double(isNegative ? -.infinity : .infinity)
    }
    guard let first = unsigned.first, first.isDigit || first == UInt8(ascii: ".") else {
      return nil
    }
    let digits = String(decoding: unsigned.filter { $0 != UInt8(ascii: "_") }, as: UTF8.self)
    for (prefix, radix) in [("0x", 16), ("0X", 16), ("0b", 2), ("0o", 8), ("0", 8), ("", 10)]
    where text.hasPrefix(prefix) && (radix != 10 || first > UInt8(ascii: "0")) {
      let rest = digits.utf8.dropFirst(prefix.utf8.count)
      if rest.isEmpty, prefix == "0", text == "0" { return .integer(0) }
      guard !rest.isEmpty, rest.allSatisfy({ $0.hexValue < radix }) else { continue }
      if let number = Int64((isNegative ? "-" : "") + String(Substring(rest)), radix: radix) {
        return .integer(number)
      }
      guard radix == 10 else { return .string }
    }
    // A decimal number with an optional fraction and exponent: `1.5`, `1e3`, `.5`, `08`
    guard digits.utf8.allSatisfy({ $0.isDigit || "+-.eE".utf8.contains($0) }),
      let number = Double(digits)
    else { return nil }
    return number.isFinite ? .double(isNegative ? -number : number) : .string
  }

  /// Returns whether the text is a base-60 number, such as `1:30` or `12:30:45.5`.
  private static func isSexagesimal(_ bytes: [UInt8]) -> Bool {
    let unsigned = bytes.dropFirst("+-".utf8.contains(bytes[0]) ? 1 : 0)
    var parts = unsigned.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
    guard parts.count > 1, let first = parts.first?.first, first.isDigit else { return false }
    let last = parts[parts.count - 1].split(
      separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
    if last.count == 2 {
      guard last[1].allSatisfy(\.isDigitOrUnderscore) else { return false }
      parts[parts.count - 1] = last[0]
    }
    return parts[0].allSatisfy(\.isDigitOrUnderscore)
      && parts.dropFirst().allSatisfy { part in
        (1...2).contains(part.count) && part.allSatisfy(\.isDigit)
          && (part.count == 1 || (part.first ?? 0) < UInt8(ascii: "6"))
      }
  }

  /// Returns whether the text is a date such as `2026-11-20`, optionally followed by a time.
  private static func isTimestamp(_ bytes: [UInt8]) -> Bool {
    let date = bytes.prefix { $0.isDigit || $0 == UInt8(ascii: "-") }
    let parts = date.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
    guard parts.count == 3, parts[0].count == 4, (1...2).contains(parts[1].count),
      (1...2).contains(parts[2].count)
    else { return false }
    guard let separator = bytes.dropFirst(date.count).first else { return true }
    return "Tt \t".utf8.contains(separator)
  }
}

extension UInt8 {
  fileprivate var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }

  fileprivate var isDigitOrUnderscore: Bool { isDigit || self == UInt8(ascii: "_") }

  /// The value of a hexadecimal digit, or 16 for any other byte.
  fileprivate var hexValue: Int { Character(Unicode.Scalar(self)).hexDigitValue ?? 16 }
}
