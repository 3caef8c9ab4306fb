import Foundation
import GoldenFiles
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import Testing

@Suite struct ExtensionListTests {
  @Test func `The list of additional fields is up to date`() throws {
    let header = "| Kind | Fields under `spec.extensions` |\n|---|---|\n"
    let rows = try CustomResourceDefinitions.yaml.compactMap { try Self.row(forCRD: $0.text) }
    let path = "docs/reference/differences.md"
    var page = try String(contentsOf: SourceFile.repository.appending(path: path), encoding: .utf8)
    let start = try #require(page.firstRange(of: header)).upperBound
    let end = try #require(page[start...].firstRange(of: "\n\n")).lowerBound
    page.replaceSubrange(start..<end, with: rows.sorted().joined(separator: "\n"))
    try expectGenerated(page, at: path)
  }

  /// Returns the table row for a kind, or nil if its spec has no extensions.
  private static func row(forCRD text: String) throws -> String? {
    let spec = try #require(try JSONValue(yaml: text)["spec"])
    let kind = try #require(spec[path: ["names", "kind"]]?.stringValue)
    let stored = try #require(spec["versions"]?.arrayValue?.first { $0["storage"] == true })
    let path = ["schema", "openAPIV3Schema", "properties", "spec", "properties", "extensions"]
    return stored[path: path].map {
      "| [`\(kind)`](crds.md#\(kind.lowercased())-spec) | \(fieldNames(in: $0)) |"
    }
  }

  /// Lists the fields of an object schema, each followed by its own members in parentheses.
  private static func fieldNames(in schema: JSONValue) -> String {
    (schema["properties"]?.objectValue ?? [:]).map { name, member in
      let isExpanded =
        member["properties"] != nil && CRDReferenceTests.kubernetesType(of: member) == nil
      return isExpanded ? "`\(name)` (\(fieldNames(in: member)))" : "`\(name)`"
    }.joined(separator: ", ")
  }
}
