import Foundation
import KubernetesAPI
import KubernetesYAML

/// A YAML example from the documentation or from `samples/`.
struct Example {
  /// The file and the line at which the YAML starts, such as `README.md:12`.
  var location: String
  var text: String

  /// Returns the Kubernetes objects in the example. Fragments, such as Helm values, are left out.
  ///
  /// - Throws: An error if the text is not valid YAML.
  func objects() throws -> [JSONValue] {
    try JSONValue.documents(yaml: text).filter { $0["apiVersion"] != nil && $0["kind"] != nil }
  }
}

extension Example {
  private static let repository = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../..").standardizedFileURL

  /// Returns the sorted paths of the files below `directory`, relative to the repository root.
  static func files(in directory: String, suffix: String) throws -> [String] {
    try FileManager.default.subpathsOfDirectory(atPath: repository.appending(path: directory).path)
      .filter { $0.hasSuffix(suffix) }.map { "\(directory)/\($0)" }.sorted()
  }

  /// Returns the examples in a Markdown page or a YAML file.
  static func all(inFile path: String) throws -> [Example] {
    let text = try String(contentsOf: repository.appending(path: path), encoding: .utf8)
    return path.hasSuffix(".md")
      ? all(inMarkdown: text, path: path) : [Example(location: "\(path):1", text: text)]
  }

  /// Returns the fenced `yaml` blocks of a page, and the here-documents that contain Kubernetes
  /// objects. Here-documents in which the shell would expand a variable are left out.
  static func all(inMarkdown markdown: String, path: String) -> [Example] {
    var examples: [Example] = []
    var lines = markdown.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
      .makeIterator()

    /// Consumes lines up to the delimiter, and removes the indentation of the delimiter from them.
    func read(until delimiter: Substring) -> String {
      var body: [Substring] = []
      var indentation = 0
      while let line = lines.next()?.element {
        let content = line.drop { $0 == " " }
        if content == delimiter {
          indentation = line.count - content.count
          break
        }
        body.append(line)
      }
      return body.map { "\($0.dropFirst(indentation))\n" }.joined()
    }

    while let (index, line) = lines.next() {
      let location = "\(path):\(index + 2)"
      if line.drop(while: { $0 == " " }) == "```yaml" {
        examples.append(Example(location: location, text: read(until: "```")))
      } else if line.contains("<<"), let match = line.firstMatch(of: /<<-? ?(['"]?)([A-Z]+)/) {
        let text = read(until: match.output.2)
        let expandsVariables = match.output.1.isEmpty && text.contains("$")
        if text.contains("apiVersion:"), !expandsVariables {
          examples.append(Example(location: location, text: text))
        }
      }
    }
    return examples
  }
}
