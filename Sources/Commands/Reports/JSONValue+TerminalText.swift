import Diagnosis
package import KubernetesAPI
import KubernetesYAML

extension JSONValue {
  /// Returns the value as YAML. Each line is escaped, except for its indentation.
  package func terminalYAML() throws -> TerminalText {
    try yamlText().split(separator: "\n", omittingEmptySubsequences: false).map {
      line -> TerminalText in
      let content = line.drop { $0 == " " }
      return .spaces(line.count - content.count) + "\(content)"
    }.joined(separator: "\n")
  }
}
