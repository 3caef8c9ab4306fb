/// The name of a container image: `[registry[:port]/]repository[:tag][@digest]`.
///
/// The original text is preserved, so a reference with both a tag and a digest reaches the Pod unchanged.
package struct ImageReference: Sendable, Hashable, CustomStringConvertible {
  /// The reference as it was written.
  package let description: String
  /// The registry and path, without the tag or digest.
  package let repository: String
  package let tag: String?
  /// The digest, written as `sha256:` followed by lowercase hexadecimal digits.
  package let digest: String?

  /// The last path component of the repository.
  var name: Substring { repository.split(separator: "/").last ?? "" }

  /// Parses a reference according to the grammar of the OCI distribution specification.
  package init(_ text: String) throws(ImageReferenceError) {
    guard !text.isEmpty else { throw .empty }
    var rest = text[...]
    digest = try Self.removeDigest(&rest)
    tag = try Self.removeTag(&rest)
    repository = String(rest)
    description = text
    try Self.validateRepository(repository)
  }

  /// Removes a trailing `@sha256:…` from `rest` and returns the digest.
  private static func removeDigest(
    _ rest: inout Substring
  ) throws(ImageReferenceError) -> String? {
    guard let at = rest.firstIndex(of: "@") else { return nil }
    let digest = rest[rest.index(after: at)...]
    rest = rest[..<at]
    let parts = digest.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2, !parts[0].isEmpty, parts[1].utf8.count >= 32,
      parts[1].utf8.allSatisfy({ "0123456789abcdef".utf8.contains($0) })
    else { throw .malformedDigest(String(digest)) }
    return String(digest)
  }

  /// Removes the tag from `rest` and returns it. The tag is the text after the last colon, unless that colon introduces
  /// a registry port.
  private static func removeTag(_ rest: inout Substring) throws(ImageReferenceError) -> String? {
    guard let colon = rest.lastIndex(of: ":"), !rest[colon...].contains("/") else { return nil }
    let tag = rest[rest.index(after: colon)...]
    rest = rest[..<colon]
    guard 1...128 ~= tag.utf8.count, let first = tag.first, isAlphanumeric(first) || first == "_",
      tag.allSatisfy({ isAlphanumeric($0) || "_.-".contains($0) })
    else { throw .malformedTag(String(tag)) }
    return String(tag)
  }

  private static func validateRepository(_ text: String) throws(ImageReferenceError) {
    let components = text.split(separator: "/", omittingEmptySubsequences: false)
    let path = components.count > 1 ? components.dropFirst() : components[...]
    let isPathValid = path.allSatisfy { component in
      guard let first = component.first, let last = component.last else { return false }
      return isAlphanumeric(first) && isAlphanumeric(last)
        && component.allSatisfy { (isAlphanumeric($0) && !$0.isUppercase) || "_.-".contains($0) }
    }
    // If there are several components, the first may be a registry host. A host can contain uppercase letters, a port
    // or a bracketed IPv6 address.
    let isHostValid =
      components.count == 1
      || components[0].allSatisfy { isAlphanumeric($0) || "_.-:[]".contains($0) }
        && !components[0].isEmpty
    guard isPathValid, isHostValid else { throw .malformedRepository(text) }
  }

  private static func isAlphanumeric(_ character: Character) -> Bool {
    character.isASCII && (character.isLetter || character.isNumber)
  }
}

/// The reason why a string is not a valid image reference.
package enum ImageReferenceError: Error, Hashable, CustomStringConvertible {
  case empty
  case malformedRepository(String)
  case malformedTag(String)
  case malformedDigest(String)

  package var description: String {
    switch self {
    case .empty: "the reference is empty"
    case .malformedRepository(let text): "invalid repository name \"\(text)\""
    case .malformedTag(let text): "invalid tag \"\(text)\""
    case .malformedDigest(let text): "invalid digest \"\(text)\"; expected sha256:<hex digits>"
    }
  }
}
