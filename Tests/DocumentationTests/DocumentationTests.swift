import Foundation
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import Testing

/// `README.md`, and the pages that it leads to.
@Suite struct DocumentationTests {
  private static let folder = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../..").standardizedFileURL

  private static func text(_ page: String) throws -> String {
    try String(contentsOf: folder.appending(path: page), encoding: .utf8)
  }

  private static func pages() throws -> [String] {
    try ["README.md", "CONTRIBUTING.md", "SECURITY.md"]
      + FileManager.default.contentsOfDirectory(atPath: folder.appending(path: "docs").path)
      .map { "docs/\($0)" }
  }

  /// A heading as forges name it in a link.
  private static func anchors(_ text: String) -> Set<String> {
    Set(
      text.split(separator: "\n").filter { $0.hasPrefix("#") }.map { line in
        line.drop { $0 == "#" || $0 == " " }.lowercased().replacing(" ", with: "-")
          .filter { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
      })
  }

  @Test func `The README can be read in a few minutes`() throws {
    #expect(
      try Self.text("README.md").split(separator: "\n", omittingEmptySubsequences: false).count
        <= 91)
  }

  @Test func `Every link leads to a page, and to a heading in it`() throws {
    var links = 0
    for page in try Self.pages() {
      let text = try Self.text(page)
      for match in text.matches(of: /\]\(([^)\s]+)\)/) where !match.output.1.hasPrefix("http") {
        links += 1
        let parts = match.output.1.split(separator: "#", omittingEmptySubsequences: false)
        let target =
          parts[0].isEmpty
          ? Self.folder.appending(path: page)
          : Self.folder.appending(path: page).deletingLastPathComponent()
            .appending(path: String(parts[0])).standardizedFileURL
        guard parts.count > 1 else {
          #expect(FileManager.default.fileExists(atPath: target.path), "\(page): \(match.output.1)")
          continue
        }
        let anchors = Self.anchors(try String(contentsOf: target, encoding: .utf8))
        #expect(anchors.contains(String(parts[1])), "\(page): \(match.output.1)")
      }
    }
    #expect(links > 20)
  }

  @Test func `Every field that upstream does not have is in an example, and its type reads it`()
    throws
  {
    var shown: [String: Set<String>] = [:]
    for match in try Self.text("docs/features.md").matches(of: /```yaml\n([^`]+)```/) {
      let document = try JSONValue(yaml: String(match.output.1))
      let name = try #require(document["kind"]?.stringValue)
      let kind = try #require(SamplesTests.kinds[name])
      #expect(try SamplesTests.decoded(document, as: kind)["spec"] == document["spec"], "\(name)")
      shown[name, default: []].formUnion(
        document[path: ["spec", "extensions"]]?.objectValue?.keys ?? [])
    }
    for definition in CustomResourceDefinitions.yaml {
      let definition = try JSONValue(yaml: definition.text)
      let kind = definition[path: ["spec", "names", "kind"]]?.stringValue ?? ""
      let path = ["schema", "openAPIV3Schema", "properties", "spec", "properties", "extensions"]
      for version in definition[path: ["spec", "versions"]]?.arrayValue ?? [] {
        let fields = version[path: path + ["properties"]]?.objectValue?.keys ?? []
        #expect(Set(fields).subtracting(shown[kind] ?? []) == [], "\(kind)")
      }
    }
  }
}
