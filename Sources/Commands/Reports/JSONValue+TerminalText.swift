import Diagnosis
package import KubernetesAPI
import KubernetesYAML

extension JSONValue {
  /// Returns the value as YAML. Each line is escaped, except for its indentation.
  package func terminalYAML() throws -> TerminalText {
    let lines: [Substring] = try yamlText().split(separator: "\n", omittingEmptySubsequences: false)
    return lines.map { line -> TerminalText in
      let content = String(line.drop { $0 == " " })
      return .spaces(line.count - content.count) + "\(content)"
    }.joined(separator: "\n")
  }
}
