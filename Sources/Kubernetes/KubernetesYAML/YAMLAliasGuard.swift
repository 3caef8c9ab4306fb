/// Rejects YAML whose aliases could expand to an excessive number of values.
///
/// In a "billion laughs" attack, each anchor refers to the previous anchor several times. A small input can then
/// exhaust memory before the parser has counted its values. This type therefore counts anchors and aliases in the
/// raw text: `a` aliases spread over `l` levels of anchors expand to at most `(a / l)^l` values. The scan does not
/// skip comments or strings, so many `&name` and `*name` sequences there can cause a false positive.
struct YAMLAliasGuard {
  private var anchorCount = 0
  private var aliasCount = 0

  private static let maximumExpansion = 1e7

  init(_ text: String) {
    var previous = UInt8(ascii: " ")
    var indicator: UInt8 = 0
    for byte in text.utf8 {
      if indicator != 0, Self.isAnchorCharacter(byte) {
        if indicator == UInt8(ascii: "&") { anchorCount += 1 } else { aliasCount += 1 }
      }
      indicator =
        byte == UInt8(ascii: "&") || byte == UInt8(ascii: "*")
        ? Self.canPrecedeValue(previous) ? byte : 0 : 0
      previous = byte
    }
  }

  /// Whether the worst-case expansion is small enough for the text to be parsed safely.
  var isWithinLimit: Bool {
    // Check every nesting depth, because fewer levels with more aliases each can expand to more values.
    (1...max(1, min(anchorCount, aliasCount))).allSatisfy { levels in
      Self.power(Double(aliasCount) / Double(levels), min(levels, anchorCount))
        <= Self.maximumExpansion
    }
  }

  private static func power(_ base: Double, _ exponent: Int) -> Double {
    var result = 1.0
    var square = base
    var rest = exponent
    while rest > 0 {
      if rest & 1 == 1 { result *= square }
      square *= square
      rest >>= 1
    }
    return result
  }

  /// Returns whether a value can start after this byte: whitespace, an opening bracket, a comma or a colon.
  private static func canPrecedeValue(_ byte: UInt8) -> Bool {
    switch byte {
    case 0x09, 0x0A, 0x0D, 0x20, UInt8(ascii: "["), UInt8(ascii: "{"), UInt8(ascii: ","),
      UInt8(ascii: ":"):
      true
    default: false
    }
  }

  private static func isAnchorCharacter(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
      UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "-"), UInt8(ascii: "_"), 0x80...:
      true
    default: false
    }
  }
}
