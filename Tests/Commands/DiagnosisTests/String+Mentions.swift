extension String {
  /// Returns whether a message contains all of the given names and values, regardless of its wording.
  func mentions(_ values: String...) -> Bool { values.allSatisfy { contains($0) } }
}
