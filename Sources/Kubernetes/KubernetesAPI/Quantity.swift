/// `resource.Quantity`: a decimal number with a suffix.
///
/// Quantities are compared by value, so `0.1` equals `100m` and `1024Mi` equals `1Gi`. As in the API, values are
/// rounded up to a precision of 10⁻⁹ (nano).
package struct Quantity: Sendable, Hashable {
  /// The value in units of 10⁻⁹.
  package let nanos: Int128

  private static let decimalSuffixes = [
    "n": -9, "u": -6, "m": -3, "": 0, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18,
  ]
  private static let binarySuffixes = ["Ki": 10, "Mi": 20, "Gi": 30, "Ti": 40, "Pi": 50, "Ei": 60]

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
    guard let digits = Int128(String(whole + fraction)),
      let scale = Self.scale(forSuffix: String(rest)),
      let nanos = Self.nanos(digits: digits, exponent: -fraction.count, scale: scale)
    else { return nil }
    self.nanos = isNegative ? -nanos : nanos
  }

  private enum Scale { case powerOfTen(Int), powerOfTwo(Int) }

  private static func scale(forSuffix suffix: String) -> Scale? {
    if let power = decimalSuffixes[suffix] { return .powerOfTen(power) }
    if let power = binarySuffixes[suffix] { return .powerOfTwo(power) }
    guard suffix.first == "e" || suffix.first == "E", let power = Int(suffix.dropFirst()),
      power.magnitude <= 24
    else { return nil }
    return .powerOfTen(power)
  }

  /// Returns `digits` × 10^`exponent` × `scale` in nanos, rounded up, or `nil` on overflow.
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
