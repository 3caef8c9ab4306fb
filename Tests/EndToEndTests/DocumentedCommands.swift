import Foundation

/// The shell scripts in a Markdown page: the contents of its fenced `sh` blocks, grouped by heading.
///
/// Each block is one script, so it can contain here-documents, comments and continuation lines.
/// Blocks in other languages, such as `text` and `yaml`, are ignored.
struct DocumentedCommands {
  struct Section: Equatable {
    /// The text of the nearest heading above the blocks, at any level.
    var heading: String
    /// One script per block, in page order, without the fences and the final newline.
    var commands: [String]
  }

  /// The sections that contain at least one `sh` block, in page order.
  private(set) var sections: [Section] = []

  /// - Parameter page: The path of the page, relative to the root of the checkout.
  init(page: String) throws {
    self.init(
      markdown: try String(
        contentsOf: MetalLBBinary.checkout.appending(path: page), encoding: .utf8))
  }

  init(markdown: String) {
    var current = Section(heading: "", commands: [])
    var lines = markdown.split(separator: "\n", omittingEmptySubsequences: false)[...]
    while let line = lines.popFirst() {
      // A block inside a list item is indented, and so are its contents.
      let indentation = line.prefix { $0 == " " }
      let text = line.dropFirst(indentation.count)
      if text.hasPrefix("```") {
        let fence = text.prefix { $0 == "`" }
        let body = lines.prefix { $0.trimmingCharacters(in: .whitespaces) != fence }
        lines = lines.dropFirst(body.count + 1)
        if text.dropFirst(fence.count) == "sh" {
          current.commands.append(
            body.map { $0.trimmingPrefix(indentation) }.joined(separator: "\n"))
        }
      } else if line.hasPrefix("#") {
        sections.append(current)
        current = Section(heading: String(line.drop { $0 == "#" || $0 == " " }), commands: [])
      }
    }
    sections.append(current)
    sections.removeAll(where: \.commands.isEmpty)
  }
}
