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
  package func progressLine(_ text: String) -> TerminalText {
    "\r\u{1B}[K" + faint("\(text.prefix(width - 1))")
  }

  package var clearLineSequence: TerminalText { isTerminal ? "\r\u{1B}[K" : "" }
  package func faint(_ text: TerminalText) -> TerminalText { colored(2, text) }
  package func bold(_ text: TerminalText) -> TerminalText { colored(1, text) }
  package func error(_ text: TerminalText) -> TerminalText { colored(31, text) }
  package func warning(_ text: TerminalText) -> TerminalText { colored(33, text) }

  private func colored(_ code: Int, _ text: TerminalText) -> TerminalText {
    hasColor ? "\u{1B}[\(code)m\(text)\u{1B}[0m" : text
  }
}
