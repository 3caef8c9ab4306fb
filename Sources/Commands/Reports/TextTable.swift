import Diagnosis

/// A kubectl-style text table whose columns are separated by two spaces.
package struct TextTable: Sendable {
  private struct Row {
    var cells: [TerminalText]
    /// Extra lines to print below the row. They do not affect column widths.
    var trailingLines: TerminalText?
  }

  private var rows: [Row]

  package init(header: [String]) { rows = [Row(cells: header.map { "\($0)" })] }

  /// - Parameter below: The lines to show below the row, without a trailing newline.
  package mutating func add(_ row: [String], below: TerminalText? = nil) {
    rows.append(Row(cells: row.map { "\($0)" }, trailingLines: below))
  }

  package var isEmpty: Bool { rows.count == 1 }

  /// Formats the table. Every row ends with a newline and has no trailing spaces. Words that indicate a problem are
  /// colored if the style supports color. On a terminal the last column may wrap, and it moves below its row if it does
  /// not fit. If the header does not fit either, the rightmost columns become labeled values below each row.
  package func text(_ style: TerminalStyle) -> TerminalText {
    let columns = rows.map(\.cells.count).max() ?? 0
    let widths = (0..<columns).map { column in
      rows.map { column < $0.cells.count ? $0.cells[column].width : 0 }.max() ?? 0
    }
    let start = widths.dropLast().reduce(0) { $0 + $1 + 2 }
    let headerWidth = start + (rows[0].cells.last?.width ?? 0)
    if style.isTerminal, columns > 1, headerWidth > style.width {
      let fittingColumns = (1..<columns).last {
        widths[..<$0].reduce(-2) { $0 + $1 + 2 } <= style.width
      }
      return folded(after: fittingColumns ?? 1, style).text(style)
    }
    return rows.map { row -> TerminalText in
      var below: TerminalText = row.trailingLines.map { "\($0)\n" } ?? ""
      let cells = row.cells.enumerated().map { index, cell -> TerminalText in
        let isTooWide = style.isTerminal && index == columns - 1 && start + cell.width > style.width
        guard !isTooWide else {
          if style.hasRoom(for: cell, at: start) { return style.wrapped(cell, at: start) }
          below = "  \(style.wrapped(cell, at: 2))\n" + below
          return ""
        }
        let word =
          CheckState.allCases.first { $0.label == cell.description }?.text(style, width: 0) ?? cell
        return word + .spaces(widths[index] - cell.width)
      }
      return cells.joined(separator: "  ").trimmingTrailingSpaces + "\n" + below
    }.joined()
  }

  /// Returns a table with the first `count` columns. The other cells appear below their rows, unless they are empty.
  private func folded(after count: Int, _ style: TerminalStyle) -> TextTable {
    let header = rows[0].cells
    var table = TextTable(header: header.prefix(count).map(\.description))
    for row in rows.dropFirst() {
      var lines: [TerminalText] = []
      for (label, cell) in zip(header, row.cells).dropFirst(count) where !["", "-"].contains(cell) {
        let entry = "  " + style.wrapped("\(label.description.lowercased()): \(cell)", at: 2)
        if let last = lines.last, last.width + entry.width <= style.width {
          lines[lines.count - 1] += entry
        } else {
          lines.append(entry)
        }
      }
      if let trailingLines = row.trailingLines { lines.append(trailingLines) }
      let below = lines.isEmpty ? nil : lines.joined(separator: "\n")
      table.rows.append(Row(cells: Array(row.cells.prefix(count)), trailingLines: below))
    }
    return table
  }
}

extension [String] {
  /// The values as a comma-separated table cell, or `-` if there are none.
  package var cell: String { isEmpty ? "-" : joined(separator: ",") }
}
