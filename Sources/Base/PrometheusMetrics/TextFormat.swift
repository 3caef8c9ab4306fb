/// The labels of a series, sorted by name. If a name is repeated, the last value is used.
struct LabelSet: Hashable, Sendable {
  private struct Label: Hashable, Comparable {
    var name: String
    var value: String

    static func < (left: Self, right: Self) -> Bool {
      (left.name, left.value) < (right.name, right.value)
    }
  }

  private var labels: [Label]

  init(_ dimensions: [(String, String)]) {
    labels = []
    labels.reserveCapacity(dimensions.count)
    for (name, value) in dimensions {
      let name = sanitized(name, allowingColons: false)
      labels.removeAll { $0.name == name }
      labels.append(Label(name: name, value: value))
    }
    labels.sort()
  }

  /// Returns a copy with one more label appended. Histograms use this to add the `le` label.
  func adding(_ name: String, _ value: String) -> LabelSet {
    var copy = self
    copy.labels.append(Label(name: name, value: value))
    return copy
  }
}

extension LabelSet: Comparable {
  static func < (left: Self, right: Self) -> Bool {
    left.labels.lexicographicallyPrecedes(right.labels)
  }
}

extension LabelSet: CustomStringConvertible {
  /// The labels as `{name="value",…}`, or an empty string if there are none.
  var description: String {
    guard !labels.isEmpty else { return "" }
    let pairs = labels.map { "\($0.name)=\"\(escaped($0.value, includingQuotes: true))\"" }
    return "{\(pairs.joined(separator: ","))}"
  }
}

/// Escapes backslashes and line feeds. For label values, `includingQuotes` also escapes double quotes.
func escaped(_ text: String, includingQuotes: Bool) -> String {
  var result = ""
  for scalar in text.unicodeScalars {
    switch scalar {
    case "\\": result += "\\\\"
    case "\n": result += "\\n"
    case "\"" where includingQuotes: result += "\\\""
    default: result.unicodeScalars.append(scalar)
    }
  }
  return result
}

/// Replaces each invalid character in a metric or label name with `_`. Valid names are returned unchanged.
func sanitized(_ name: String, allowingColons: Bool) -> String {
  func isAllowed(_ scalar: Unicode.Scalar, isFirst: Bool) -> Bool {
    switch scalar {
    case "a"..."z", "A"..."Z", "_": true
    case "0"..."9": !isFirst
    default: scalar == ":" && allowingColons
    }
  }
  // Return a valid name without copying it, so that thousands of series share its storage.
  var result = name
  let scalars = name.unicodeScalars.enumerated()
  if !scalars.allSatisfy({ isAllowed($1, isFirst: $0 == 0) }) {
    result = String(scalars.map { isAllowed($1, isFirst: $0 == 0) ? Character($1) : "_" })
  }
  return result.isEmpty ? "_" : result
}

/// Formats a sample value. Whole numbers have no fractional part, and special values become `NaN`, `+Inf` or `-Inf`.
func formatSampleValue(_ value: Double) -> String {
  if value.isNaN { return "NaN" }
  if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
  if let whole = Int64(exactly: value), whole.magnitude < 1 << 53 { return String(whole) }
  return String(value)
}
