extension StringProtocol {
  /// A hint that points out the first non-ASCII character, newline or tab, or an empty string if there is none.
  /// Append it to an invalid-address error. For example:
  /// `: "–" (U+2013) is not allowed in an address: use - instead`.
  ///
  /// These characters are easy to overlook. Word processors and web pages often replace hyphens with dashes and
  /// spaces with non-breaking spaces.
  package var strayCharacterHint: String {
    guard let character = first(where: { !$0.isASCII || $0.isNewline || $0 == "\t" }) else {
      return ""
    }
    let codes = character.unicodeScalars.map { scalar in
      let digits = String(scalar.value, radix: 16, uppercase: true)
      return "U+" + String(repeating: "0", count: Swift.max(0, 4 - digits.count)) + digits
    }.joined(separator: " ")
    let isVisible = !character.isWhitespace && !character.isNewline
    let name = isVisible ? "\"\(character)\" (\(codes))" : codes
    return ": \(name) is not allowed in an address: \(suggestedFix(for: character))"
  }
}

/// Returns a suggested fix, based on the character that was most likely intended.
private func suggestedFix(for character: Character) -> String {
  if character.unicodeScalars.first?.properties.generalCategory == .dashPunctuation
    || character == "\u{2212}"
  {
    return "use - instead"
  }
  if let digit = character.wholeNumberValue, digit < 10 { return "use \(digit) instead" }
  return "remove it"
}
