package import Diagnosis

/// Text for a person to read.
///
/// Literal text is kept, including its line breaks. Each interpolated value is escaped and bounded, because it may come
/// from the cluster, where tenants can write any text. A `String` cannot be appended in another way.
package struct TerminalText: Sendable, Hashable, CustomStringConvertible {
  package private(set) var description: String

  /// Creates text without escaping. Never pass a value from the cluster.
  package init(verbatim text: String) { description = text }

  package var isEmpty: Bool { description.isEmpty }
  var lineCount: Int { description.count { $0 == "\n" } }

  package static func + (left: Self, right: Self) -> Self {
    Self(verbatim: left.description + right.description)
  }

  package static func += (left: inout Self, right: Self) { left.description += right.description }

  /// The number of characters in one line without color.
  var width: Int { description.count }

  var trimmingTrailingSpaces: Self {
    var text = self
    while text.description.last == " " { text.description.removeLast() }
    return text
  }

  var trimmingTrailingNewline: Self {
    var text = self
    if text.description.last == "\n" { text.description.removeLast() }
    return text
  }

  func padded(to width: Int) -> Self { self + .spaces(width - self.width) }

  static func spaces(_ count: Int) -> Self {
    Self(verbatim: String(repeating: " ", count: max(0, count)))
  }
}

extension TerminalText: ExpressibleByStringInterpolation {
  package struct StringInterpolation: StringInterpolationProtocol {
    fileprivate var text = ""

    package init(literalCapacity: Int, interpolationCount: Int) {}

    package mutating func appendLiteral(_ literal: StaticString) { text += "\(literal)" }

    package mutating func appendInterpolation(_ value: some CustomStringConvertible) {
      text += value.description.escapedForDisplay
    }

    package mutating func appendInterpolation(_ part: TerminalText) { text += part.description }

    package mutating func appendInterpolation(_ command: ShellCommand) {
      text += command.description
    }
  }

  package init(stringLiteral literal: StaticString) { description = "\(literal)" }

  package init(stringInterpolation: StringInterpolation) { description = stringInterpolation.text }
}

extension [TerminalText] {
  package func joined(separator: TerminalText = "") -> TerminalText {
    TerminalText(verbatim: map(\.description).joined(separator: separator.description))
  }
}
