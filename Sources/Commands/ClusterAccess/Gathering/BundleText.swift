import KubernetesAPI
import Reports

/// Makes free text, such as a message or a line of a log, safe to share and to print.
///
/// ``FieldFilter`` decides which fields are collected. Free text has no fields, and can quote a URL or a password.
enum BundleText {
  static let replacement = "(removed)"

  /// Returns the text as a single line, without control characters, passwords, or the parts of a URL that can be secret.
  static func line(_ text: String) -> String {
    var line = escapingControlCharacters(text)
    if line.hasBytes("://") { line = shorteningURLs(line) }
    if line.hasBytes("assword") { line = removingPasswords(line) }
    return line
  }

  /// Applies ``line(_:)`` to each line of a file.
  static func lines(_ text: String) -> String {
    text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map { line(String(decoding: $0, as: UTF8.self)) }
      .joined(separator: "\n")
  }

  /// Applies ``line(_:)`` to each string and each key, so that none of them spans lines in YAML.
  static func strings(in value: JSONValue) -> JSONValue { value.mappingStrings(line) }

  /// Returns the scheme and the host of a URL. The user information, the path and the query can each contain a token.
  static func origin(ofURL url: String) -> String {
    guard let match = url.wholeMatch(of: #/(\w+://)(?:[^/?\#]*@)?([\w.:\[\]-]*)([/?\#][^@]*)?/#)
    else { return replacement }
    let (_, scheme, host, rest) = match.output
    return "\(scheme)\(host)\(rest == nil ? "" : "/\(replacement)")"
  }

  private static func escapingControlCharacters(_ text: String) -> String {
    if text.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return text }
    var escaped = ""
    for scalar in text.unicodeScalars {
      switch scalar.properties.generalCategory {
      case .control, .format, .lineSeparator, .paragraphSeparator:
        escaped += scalar == "\n" ? "\\n" : "\\u{\(String(scalar.value, radix: 16))}"
      default: escaped.unicodeScalars.append(scalar)
      }
    }
    return escaped
  }

  /// A URL ends at a space or a double quote, which is escaped in a JSON log.
  private static func shorteningURLs(_ line: String) -> String {
    line.replacing(#/\w{1,16}://(?:[^\s"\\]|\\[^"])+/#) { origin(ofURL: String($0.output)) }
  }

  /// Removes `password: x` in YAML and JSON, including JSON embedded in a string, and FRR's `neighbor 192.0.2.1
  /// password x`. An unquoted value after a colon is removed to the end of the line. An error about the field
  /// `spec.password` is kept.
  private static func removingPasswords(_ line: String) -> String {
    line
      .replacing(
        #/
        ((?:^p|[^.]p|P)assword\\*["']?\s*:\s*)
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

extension String {
  /// Like `contains`, but fast enough for every line of a log.
  fileprivate func hasBytes(_ text: String) -> Bool {
    let first = text.utf8.first
    return utf8.indices.contains { utf8[$0] == first && utf8[$0...].starts(with: text.utf8) }
  }
}
