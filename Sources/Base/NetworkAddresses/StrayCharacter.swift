/// An invalid character in an address that is easily overlooked: word processors and web pages replace hyphens by
/// dashes, and spaces by non-breaking ones.
package struct StrayCharacter: Sendable, Hashable {
  package let character: Character

  /// The first one of a text; nil when there is none.
  package init?(in text: some StringProtocol) {
    guard let character = text.first(where: { !$0.isASCII || $0.isNewline || $0 == "\t" }) else {
      return nil
    }
    self.character = character
  }

  /// The character that was most likely meant.
  private var replacement: String {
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
  /// `"–" (U+2013) is no character of an address: write - instead`
  package var description: String {
    let codes = character.unicodeScalars.map { scalar in
      let digits = String(scalar.value, radix: 16, uppercase: true)
      return "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
    }
    let name = codes.joined(separator: " ")
    let isVisible = !character.isWhitespace && !character.isNewline
    return
      "\(isVisible ? "\"\(character)\" (\(name))" : name) is not allowed in an address: \(replacement)"
  }
}

extension StringProtocol {
  /// The end of a message about a text that is no address: its stray character, if it has one.
  package var strayCharacterHint: String { StrayCharacter(in: self).map { ": \($0)" } ?? "" }
}
