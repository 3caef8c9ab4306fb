import Foundation
import Testing

/// Checks the Markdown files as GitHub renders them. `hack/docs build` checks the built site, which contains only `docs/`.
@Suite struct DocumentationTests {
  private static let repositoryRoot = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../..").standardizedFileURL

  private static func contents(of page: String) throws -> String {
    try String(contentsOf: repositoryRoot.appending(path: page), encoding: .utf8)
  }

  /// Returns the paths of all published Markdown files, relative to the root of the checkout.
  private static func pages() throws -> [String] {
    try ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"]
      + ["docs", "bundle", "samples"].flatMap { directory in
        try FileManager.default.subpathsOfDirectory(
          atPath: Self.repositoryRoot.appending(path: directory).path
        )
        .filter { $0.hasSuffix(".md") }.map { "\(directory)/\($0)" }
      }
  }

  /// Returns the lines outside fenced code blocks. Inside a block, `#` starts a comment instead of a heading.
  private static func linesOutsideCodeBlocks(in text: String) -> [Substring] {
    var isInBlock = false
    return text.split(separator: "\n").filter { line in
      guard line.drop(while: \.isWhitespace).hasPrefix("```") else { return !isInBlock }
      isInBlock.toggle()
      return false
    }
  }

  /// Returns the anchors that GitHub generates for the headings of a page.
  private static func headingAnchors(in text: String) -> Set<String> {
    Set(
      linesOutsideCodeBlocks(in: text).filter { $0.hasPrefix("#") }.map { line in
        line.drop { $0 == "#" || $0 == " " }.lowercased().replacing(" ", with: "-")
          .filter { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
      })
  }

  @Test func `The README has at most 120 lines`() throws {
    #expect(try Self.contents(of: "README.md").count(where: \.isNewline) <= 120)
  }

  @Test func `Every relative link points to an existing file and heading`() throws {
    var links = 0
    for page in try Self.pages() {
      let text = Self.linesOutsideCodeBlocks(in: try Self.contents(of: page)).joined(
        separator: "\n")
      for match in text.matches(of: /\]\(([^)\s]+)\)/) where !match.output.1.hasPrefix("http") {
        links += 1
        let parts = match.output.1.split(separator: "#", omittingEmptySubsequences: false)
        let target =
          parts[0].isEmpty
          ? Self.repositoryRoot.appending(path: page)
          : Self.repositoryRoot.appending(path: page).deletingLastPathComponent()
            .appending(path: String(parts[0])).standardizedFileURL
        guard parts.count > 1 else {
          #expect(FileManager.default.fileExists(atPath: target.path), "\(page): \(match.output.1)")
          continue
        }
        let anchors = Self.headingAnchors(in: try String(contentsOf: target, encoding: .utf8))
        #expect(anchors.contains(String(parts[1])), "\(page): \(match.output.1)")
      }
    }
    #expect(links > 20)
  }
}
