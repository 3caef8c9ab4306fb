extension String {
  /// The maximum length of one message, table cell or command argument, in Unicode scalars.
  package static let displayLimit = 1500

  /// The labels that introduce a command for the user to paste.
  private static let adviceLabels = ["fix", "next step"]

  /// The text in a form that cannot control a terminal or imitate other output. Ordinary text is unchanged.
  ///
  /// Only printable ASCII remains, which also rules out invisible and lookalike characters. Repeated spaces and the
  /// labels of advice are escaped too, because wrapping can move any word to the start of a line. Long text loses its
  /// middle.
  package var escapedForDisplay: String {
    var scalars: [Unicode.Scalar] = []
    var previous: Unicode.Scalar?
    for scalar in unicodeScalars {
      switch scalar {
      case "\n": scalars += #"\n"#.unicodeScalars
      case ":" where Self.endsWithAdviceLabel(scalars): scalars += #"\:"#.unicodeScalars
      case " " where previous != " ", "!"..."~", "…": scalars.append(scalar)
      default: scalars += "\\u{\(String(scalar.value, radix: 16, uppercase: true))}".unicodeScalars
      }
      previous = scalar
    }
    guard scalars.count > Self.displayLimit else { return String(UnicodeScalarView(scalars)) }
    let half = (Self.displayLimit - 1) / 2
    return String(UnicodeScalarView(scalars.prefix(half))) + "…"
      + String(UnicodeScalarView(scalars.suffix(half)))
  }

  private static func endsWithAdviceLabel(_ scalars: [Unicode.Scalar]) -> Bool {
    adviceLabels.contains { label in
      let end = String(UnicodeScalarView(scalars.suffix(label.count + 3))).lowercased()
      return end.hasSuffix(label) && end != "prefix"
    }
  }
}
