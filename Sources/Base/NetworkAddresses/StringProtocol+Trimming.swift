extension StringProtocol {
  /// The text without leading and trailing Unicode whitespace, which includes line breaks and no-break spaces. The
  /// result is the same as that of Go's `strings.TrimSpace`.
  package var trimmingSpaces: String {
    var scalars = Substring(self).unicodeScalars.drop(while: \.properties.isWhitespace)
    while scalars.last?.properties.isWhitespace == true { scalars.removeLast() }
    return String(scalars)
  }
}
