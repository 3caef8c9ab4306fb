package import Diagnosis

/// Line wrapping for terminals. Piped or redirected output is not wrapped, so line-oriented tools can process it.
extension TerminalStyle {
  /// The minimum width of wrapped text, in columns. If the line has less room left, the text starts on the next line.
  static let minimumWidth = 28

  /// Returns whether the text can be wrapped to fit between `column` and the right margin.
  func hasRoom(for text: TerminalText, at column: Int) -> Bool {
    let longest =
      text.description.words(maximumWidth: width - column).map(\.visibleWidth).max() ?? 0
    return width - column >= max(Self.minimumWidth, longest)
  }

  /// Wraps text at word boundaries and aligns all lines at the same column. If the text does not fit there, it starts
  /// on the next line with less indentation.
  func wrapped(_ text: TerminalText, at column: Int = 0) -> TerminalText {
    guard isTerminal else { return text }
    guard column <= 2 || hasRoom(for: text, at: column) else {
      let left = hasRoom(for: text, at: 10) ? 10 : 2
      return "\n" + .spaces(left) + wrapped(text, at: left)
    }
    var lines: [String] = []
    var length = 0
    for word in text.description.words(maximumWidth: width - column) {
      let count = word.visibleWidth
      if let last = lines.last, length + 1 + count <= width - column || last.isEmpty {
        lines[lines.count - 1] += last.isEmpty ? word : " \(word)"
        length += count + 1
      } else {
        lines.append(word)
        length = count
      }
    }
    return lines.map(TerminalText.init(verbatim:)).joined(separator: "\n" + .spaces(column))
  }

  /// Returns text that replaces the contents of the screen. Lines that do not fit are omitted, so that the first line
  /// stays visible.
  package func screen(_ text: String) -> String {
    var lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    while lines.last == "" { lines.removeLast() }
    let rows = { (line: String) in max(1, (line.visibleWidth + width - 1) / width) }
    // The cursor occupies the last row.
    if lines.map(rows).reduce(0, +) >= height {
      let notice = faint("… run the command without --watch to see the full report").description
      var freeRows = height - 1 - rows(notice)
      let visible = lines.prefix { line in
        freeRows -= rows(line)
        return freeRows >= 0
      }
      lines = visible + [notice]
    }
    return "\u{1B}[H\u{1B}[J" + lines.joined(separator: "\n") + "\n"
  }

  /// Wraps text at word boundaries and appends a newline.
  package func paragraph(_ text: TerminalText) -> TerminalText { wrapped(text) + "\n" }

  /// Formats a sentence followed by a command. The command is never wrapped, so that it can be copied.
  package func sentence(_ sentence: TerminalText, followedBy command: ShellCommand) -> TerminalText
  {
    isTerminal ? "\(wrapped(sentence))\n  \(command)\n" : "\(sentence) \(command)\n"
  }
}

extension String {
  /// Splits the text into words. Long lists without spaces are also split after their commas.
  fileprivate func words(maximumWidth width: Int) -> [String] {
    split(separator: " ", omittingEmptySubsequences: false).flatMap { word -> [String] in
      guard word.count > width, word.contains(",") else { return [String(word)] }
      let components = word.split(separator: ",", omittingEmptySubsequences: false)
      return components.dropLast().map { "\($0)," } + components.suffix(1).map { String($0) }
    }
  }

  /// The number of characters, excluding color escape sequences.
  fileprivate var visibleWidth: Int {
    contains("\u{1B}") ? replacing(/\u{1B}\[[0-9]*m/, with: "").count : count
  }
}
