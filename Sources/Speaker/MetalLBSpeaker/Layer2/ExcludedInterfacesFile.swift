import FoundationEssentials
import KubernetesAPI
import KubernetesYAML

/// The file that lists the interfaces to ignore, mounted from the ConfigMap `metallb-excludel2`.
///
/// The key `announcedInterfacesToExclude` holds a list of regular expressions. The defaults are in the ConfigMap, so no
/// interface is excluded if the file is missing.
struct ExcludedInterfacesFile: Hashable {
  private static let key = "announcedInterfacesToExclude"

  /// The uncompiled regular expressions.
  var patterns: [String] = []
  /// Explains why no patterns were found, if the file exists but contains no list.
  var warning: String?

  init(path: String) throws(InvalidFileError) {
    guard FileManager.default.fileExists(atPath: path) else { return }
    self = try parseFile(at: path) { try Self(yaml: $0) }
  }

  init(yaml text: String) throws {
    let document = try JSONValue(yaml: text)
    if document.isNull {
      warning = "the file is empty"
      return
    }
    guard let members = document.objectValue else {
      throw InvalidFileError(reason: "expected a mapping with the key \(Self.key)")
    }
    guard let list = members[Self.key] else {
      warning = "the key \(Self.key) is missing"
      return
    }
    // An empty list in YAML is often written as a missing value.
    if list.isNull { return }
    guard let items = list.arrayValue else {
      throw InvalidFileError(reason: "\(Self.key) must be a list")
    }
    patterns = try items.map { item in
      guard let pattern = item.stringValue else {
        throw InvalidFileError(reason: "\(Self.key) must contain only strings")
      }
      return pattern
    }
  }
}
