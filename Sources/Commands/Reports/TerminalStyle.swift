/// The display capabilities of an output stream.
package struct TerminalStyle: Sendable, Hashable {
  package var isTerminal: Bool
  package var hasColor: Bool
  /// The terminal width, in columns.
  package var width: Int
  /// The terminal height, in rows.
  package var height = 24

  package init(isTerminal: Bool, hasColor: Bool, width: Int = 80) {
    self.isTerminal = isTerminal
    self.hasColor = hasColor
    self.width = width
  }

  /// A style without color or wrapping, as used for pipes.
  package static let plain = TerminalStyle(isTerminal: false, hasColor: false)

  /// Returns text that overwrites the current line.
  package func progressLine(_ text: String) -> String {
    "\r\u{1B}[K" + faint(String(text.prefix(width - 1)))
  }

  package var clearLineSequence: String { isTerminal ? "\r\u{1B}[K" : "" }
  package func faint(_ text: String) -> String { colored("2", text) }
  package func bold(_ text: String) -> String { colored("1", text) }
  package func error(_ text: String) -> String { colored("31", text) }
  package func warning(_ text: String) -> String { colored("33", text) }

  private func colored(_ code: String, _ text: String) -> String {
    hasColor ? "\u{1B}[\(code)m\(text)\u{1B}[0m" : text
  }
}
