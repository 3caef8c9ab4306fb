import LegacyConfiguration

extension LegacyDocument {
  /// Reads a document that must be entirely valid.
  /// - Throws: The first error.
  init(parsing text: String) throws(LegacyProblem) {
    let result = Self.read(text)
    if let problem = result.problems.first { throw problem }
    self = result.document
  }
}
