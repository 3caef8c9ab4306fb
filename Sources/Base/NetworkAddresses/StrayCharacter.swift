/// An invalid character in an address that is easy to overlook. Word processors and web pages often replace hyphens
/// with dashes and spaces with non-breaking spaces.
package struct StrayCharacter: Sendable, Hashable {
  package let character: Character

  /// Finds the first stray character in a string. Returns nil if there is none.
  package init?(in text: some StringProtocol) {
    guard let character = text.first(where: { !$0.isASCII || $0.isNewline || $0 == "\t" }) else {
      return nil
    }
    self.character = character
  }

  /// A suggested fix, based on the character that was most likely intended.
  private var suggestedFix: String {
    if character.unicodeScalars.first?.properties.generalCategory == .dashPunctuation
      || character == "\u{2212}"
    {
      return "use - instead"
    }
    if let digit = character.wholeNumberValue, digit < 10 { return "use \(digit) instead" }
    return "remove it"
  }
}

extension StrayCharacter: CustomStringConvertible {
  /// For example, `"–" (U+2013) is not allowed in an address: use - instead`.
  package var description: String {
    let codes = character.unicodeScalars.map { scalar in
      let digits = String(scalar.value, radix: 16, uppercase: true)
      return "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
    }
    let name = codes.joined(separator: " ")
    let isVisible = !character.isWhitespace && !character.isNewline
    return
      "\(isVisible ? "\"\(character)\" (\(name))" : name) is not allowed in an address: \(suggestedFix)"
  }
}

extension StringProtocol {
  /// A suffix for an invalid-address error that describes the stray character, or an empty string if there is none.
  package var strayCharacterHint: String { StrayCharacter(in: self).map { ": \($0)" } ?? "" }
}
