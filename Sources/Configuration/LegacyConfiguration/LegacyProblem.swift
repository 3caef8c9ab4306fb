/// An error that makes part of the ConfigMap's document unusable. The error never contains a password.
package struct LegacyProblem: Error, Hashable {
  package enum Reason: String, Sendable, Hashable, CaseIterable {
    case invalidYAML = "InvalidYAML"
    case unknownKey = "UnknownKey"
    case wrongType = "WrongType"
    case missingKey = "MissingKey"
    case invalidValue = "InvalidValue"
    /// Two keys are mutually exclusive.
    case conflictingKeys = "ConflictingKeys"
  }

  /// The part of the document that is left out because of the problem.
  package enum Entry: Sendable, Hashable {
    /// The document, or an entry whose name cannot be read.
    case document
    case pool(String)
    /// A peer, identified by its zero-based index.
    case peer(Int)
    case bfdProfile(String)
  }

  package var reason: Reason
  package var entry: Entry
  /// The key path, such as `address-pools[1].auto-assign`. Empty for the whole document.
  package var path: String
  /// The one-based line number in the document.
  package var line: Int?
  /// A description of the error and its fix.
  package var message: String

  package init(
    _ reason: Reason, entry: Entry = .document, path: String = "", line: Int? = nil, message: String
  ) {
    self.reason = reason
    self.entry = entry
    self.path = path
    self.line = line
    self.message = message
  }
}

extension LegacyProblem: CustomStringConvertible {
  /// The line and the path, such as `line 7, address-pools[1].autoAssign`. Empty if both are unknown.
  package var location: String {
    let parts = [line.map { "line \($0)" }, path.isEmpty ? nil : path]
    return parts.compactMap(\.self).joined(separator: ", ")
  }

  package var description: String { location.isEmpty ? message : "\(location): \(message)" }
}
