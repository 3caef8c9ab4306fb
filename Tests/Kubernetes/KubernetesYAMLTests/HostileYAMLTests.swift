import KubernetesAPI
import KubernetesYAML
import Testing

/// Tests small inputs that would exhaust the stack or memory without limits.
@Suite(.timeLimit(.minutes(3))) struct HostileYAMLTests {
  /// Builds a "billion laughs" document in which each level is a list of `width` aliases of the previous level.
  private static func billionLaughs(levels: Int, width: Int) -> String {
    var text = "a0: &a0 x\n"
    for level in 1...levels {
      let aliases = Array(repeating: "*a\(level - 1)", count: width).joined(separator: ", ")
      text += "a\(level): &a\(level) [\(aliases)]\n"
    }
    return text
  }

  @Test(arguments: [(12, 10), (100, 2), (2, 1000)])
  func `Aliases that expand excessively are rejected`(levels: Int, width: Int) {
    let error = #expect(throws: YAMLError.self) {
      try JSONValue(yaml: Self.billionLaughs(levels: levels, width: width))
    }
    #expect(error?.message.contains("aliases") == true)
  }

  @Test func `The limit on aliases counts all documents, and the length of strings`() throws {
    let document = Self.billionLaughs(levels: 5, width: 10)
    let longString = "- &a \(String(repeating: "x", count: 64_000))\n"
    #expect(try YAMLNode.documents(in: Array(document.utf8)).count == 1)
    for text in [
      String(repeating: "---\n" + document, count: 5),
      longString + String(repeating: "- *a\n", count: 500),
    ] {
      #expect(throws: YAMLError.self) { try YAMLNode.documents(in: Array(text.utf8)) }
    }
  }

  @Test func `Many anchors with a few uses each are accepted`() throws {
    let text = (1...1000).map { "- [&a\($0) {rack: r\($0)}, *a\($0), *a\($0), *a\($0)]\n" }.joined()
    #expect(try JSONValue(yaml: text)[999]?[3] == ["rack": "r1000"])
  }

  @Test func `Moderate use of aliases is accepted`() throws {
    let text = Self.billionLaughs(levels: 2, width: 2)
    #expect(try JSONValue(yaml: text)["a2"] == [["x", "x"], ["x", "x"]])
    let prose = "text: |\n" + String(repeating: "  *very* &much\n", count: 4)
    #expect(try JSONValue(yaml: prose)["text"]?.stringValue?.count == 4 * 13)
  }

  @Test(arguments: ["[", "{a: ", "- ", "? ", "a:\n  "])
  func `Deep nesting is rejected`(_ opening: String) {
    #expect(throws: YAMLError.self) {
      try JSONValue(yaml: String(repeating: opening, count: 100_000))
    }
  }
}
