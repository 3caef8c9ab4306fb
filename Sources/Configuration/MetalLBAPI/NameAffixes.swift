/// The `namePrefix` and `nameSuffix` that kustomize has added to the names of an installation's objects. A process
/// derives them from the name of its service account.
package struct NameAffixes: Sendable, Hashable {
  package private(set) var prefix = ""
  package private(set) var suffix = ""

  /// Creates a value with no prefix or suffix.
  package init() {}

  /// Derives the prefix and suffix from the name of a service account.
  ///
  /// - Parameters:
  ///   - account: The name of this Pod's service account, or empty if it is unknown.
  ///   - original: The name of the service account without a prefix or suffix.
  package init(account: String, original: String) {
    guard let range = account.firstRange(of: original) else { return }
    prefix = String(account[..<range.lowerBound])
    suffix = String(account[range.upperBound...])
  }

  /// Returns `name` with the prefix and suffix applied.
  package func callAsFunction(_ name: String) -> String { prefix + name + suffix }
}

extension WebhookServerNames {
  /// Returns these names with the installation's prefix and suffix applied.
  package func renamed(_ names: NameAffixes) -> WebhookServerNames {
    var renamed = self
    renamed.configuration = names(configuration)
    renamed.service = names(service)
    renamed.secret = names(secret)
    return renamed
  }
}
