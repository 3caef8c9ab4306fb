/// `resource.Quantity`: a decimal number with a suffix.
///
/// The canonical form is the shortest text with an integer mantissa: `0.1` becomes `100m`, `1000m` becomes `1`, and
/// `1024Mi` becomes `1Gi`. As in the API, values are rounded up to a precision of 10⁻⁹ (nano).
package struct Quantity: Sendable, Hashable, Comparable {
  package enum Format: Sendable, Hashable { case decimalSI, binarySI, decimalExponent }

  /// The value in units of 10⁻⁹.
  package private(set) var nanos: Int128
  package var format: Format

  package static func == (left: Quantity, right: Quantity) -> Bool { left.nanos == right.nanos }
  package func hash(into hasher: inout Hasher) { hasher.combine(nanos) }
  package static func < (left: Quantity, right: Quantity) -> Bool { left.nanos < right.nanos }

  private static let decimalSuffixes: [(String, Int)] = [
    ("n", -9), ("u", -6), ("m", -3), ("", 0), ("k", 3), ("M", 6), ("G", 9), ("T", 12), ("P", 15),
    ("E", 18),
  ]
  private static let binarySuffixes: [(String, Int)] = [
    ("Ki", 10), ("Mi", 20), ("Gi", 30), ("Ti", 40), ("Pi", 50), ("Ei", 60),
  ]

  package init?(_ text: some StringProtocol) {
    var rest = Substring(text)
    let isNegative = rest.first == "-"
    if rest.first == "-" || rest.first == "+" { rest.removeFirst() }
    let mantissa = rest.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
    rest = rest[mantissa.endIndex...]
    let parts = mantissa.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count <= 2, parts.contains(where: { !$0.isEmpty }), mantissa.count <= 24 else {
      return nil
    }
    let whole = parts[0]
    let fraction = parts.count == 2 ? parts[1] : ""
    guard let digits = Int128(String(whole + fraction)) else { return nil }
    guard let (scale, format) = Self.scaleAndFormat(forSuffix: String(rest)) else { return nil }
    self.format = format
    guard let nanos = Self.nanos(digits: digits, exponent: -fraction.count, scale: scale) else {
      return nil
    }
    self.nanos = isNegative ? -nanos : nanos
  }

  private enum Scale { case powerOfTen(Int), powerOfTwo(Int) }

  private static func scaleAndFormat(forSuffix suffix: String) -> (Scale, Format)? {
    if let (_, power) = decimalSuffixes.first(where: { $0.0 == suffix }) {
      return (.powerOfTen(power), .decimalSI)
    }
    if let (_, power) = binarySuffixes.first(where: { $0.0 == suffix }) {
      return (.powerOfTwo(power), .binarySI)
    }
    guard suffix.first == "e" || suffix.first == "E", let power = Int(suffix.dropFirst()),
      abs(power) <= 24
    else { return nil }
    return (.powerOfTen(power), .decimalExponent)
  }

  /// Returns `digits` × 10^`exponent` × `scaleAndFormat` in nanos, rounded up, or `nil` on overflow.
  private static func nanos(digits: Int128, exponent: Int, scale: Scale) -> Int128? {
    var value = digits
    var power = exponent + 9
    switch scale {
    case .powerOfTen(let more): power += more
    case .powerOfTwo(let bits):
      let (product, overflow) = value.multipliedReportingOverflow(by: Int128(1) << Int128(bits))
      if overflow { return nil }
      value = product
    }
    while power > 0 {
      let (product, overflow) = value.multipliedReportingOverflow(by: 10)
      if overflow { return nil }
      value = product
      power -= 1
    }
    while power < 0 {
      let (quotient, remainder) = value.quotientAndRemainder(dividingBy: 10)
      value = remainder == 0 ? quotient : quotient + 1
      power += 1
    }
    return value
  }
}

extension Quantity: CustomStringConvertible {
  package var description: String {
    if nanos == 0 { return "0" }
    switch format {
    case .binarySI where nanos % 1_000_000_000 == 0 && abs(nanos) >= 1024 * 1_000_000_000:
      var value = nanos / 1_000_000_000
      var suffix = ""
      for (name, _) in Self.binarySuffixes where value % 1024 == 0 {
        // Use a larger suffix only if it divides evenly: 1536Ki is unchanged, and 2048Ki becomes 2Mi.
        value /= 1024
        suffix = name
      }
      return "\(value)\(suffix)"
    case .binarySI, .decimalSI, .decimalExponent:
      var value = nanos
      var index = 0
      while value % 1000 == 0, index < Self.decimalSuffixes.count - 1 {
        value /= 1000
        index += 1
      }
      let (suffix, power) = Self.decimalSuffixes[index]
      if format == .decimalExponent { return power == 0 ? "\(value)" : "\(value)e\(power)" }
      return "\(value)\(suffix)"
    }
  }
}
