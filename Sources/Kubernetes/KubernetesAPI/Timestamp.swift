/// A point in time as Kubernetes writes it: `metav1.Time` (RFC 3339 in UTC, whole seconds) or
/// `metav1.MicroTime` (six decimals).
package struct Timestamp: Sendable, Hashable, Comparable {
  /// Microseconds since 1970-01-01T00:00:00Z.
  package var microseconds: Int64

  package init(microseconds: Int64) { self.microseconds = microseconds }
  package init(seconds: Int64) { microseconds = seconds * 1_000_000 }

  /// Whole seconds since 1970-01-01T00:00:00Z, rounded down.
  package var seconds: Int64 { microseconds.flooredQuotientAndRemainder(dividingBy: 1_000_000).0 }

  package static func < (left: Timestamp, right: Timestamp) -> Bool {
    left.microseconds < right.microseconds
  }

  /// Returns this time plus `duration`, with microsecond precision.
  package func advanced(by duration: Duration) -> Timestamp {
    let (seconds, attoseconds) = duration.components
    return Timestamp(
      microseconds: microseconds + seconds * 1_000_000 + attoseconds / 1_000_000_000_000)
  }

  package func duration(since earlier: Timestamp) -> Duration {
    .microseconds(microseconds - earlier.microseconds)
  }

  /// The time in RFC 3339 format with whole seconds, such as `2026-01-31T23:59:59Z`.
  package var rfc3339: String { formatted(withMicroseconds: false) }

  /// The time in RFC 3339 format with microseconds, such as `2026-01-31T23:59:59.000000Z`.
  package var rfc3339Micro: String { formatted(withMicroseconds: true) }

  private func formatted(withMicroseconds: Bool) -> String {
    let (seconds, micros) = microseconds.flooredQuotientAndRemainder(dividingBy: 1_000_000)
    let (days, secondOfDay) = seconds.flooredQuotientAndRemainder(dividingBy: 86_400)
    let (year, month, day) = Self.civilDate(fromDays: days)
    var text: [UInt8] = []
    text.reserveCapacity(27)
    func appendNumber(_ value: Int64, digits: Int, followedBy separator: Unicode.Scalar) {
      // Clamp to zero, because RFC 3339 cannot represent negative years.
      var rest = max(0, value)
      let start = text.count
      while rest > 0 || text.count - start < digits {
        text.append(UInt8(ascii: "0") + UInt8(rest % 10))
        rest /= 10
      }
      text[start...].reverse()
      text.append(UInt8(ascii: separator))
    }
    appendNumber(year, digits: 4, followedBy: "-")
    appendNumber(month, digits: 2, followedBy: "-")
    appendNumber(day, digits: 2, followedBy: "T")
    appendNumber(secondOfDay / 3600, digits: 2, followedBy: ":")
    appendNumber(secondOfDay / 60 % 60, digits: 2, followedBy: ":")
    appendNumber(secondOfDay % 60, digits: 2, followedBy: withMicroseconds ? "." : "Z")
    if withMicroseconds { appendNumber(micros, digits: 6, followedBy: "Z") }
    return String(decoding: text, as: UTF8.self)
  }

  /// Parses an RFC 3339 timestamp with any UTC offset and any number of fractional digits. Digits past the sixth are
  /// dropped.
  package init?(_ text: some StringProtocol) {
    let bytes = Array(text.utf8)
    var offset = 0
    func readNumber(width: Int) -> Int64? {
      guard offset + width <= bytes.count else { return nil }
      var value: Int64 = 0
      for byte in bytes[offset..<offset + width] {
        guard UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte else { return nil }
        value = value * 10 + Int64(byte - UInt8(ascii: "0"))
      }
      offset += width
      return value
    }
    func skip(oneOf allowed: String) -> Bool {
      guard offset < bytes.count, allowed.utf8.contains(bytes[offset]) else { return false }
      offset += 1
      return true
    }
    guard let year = readNumber(width: 4), skip(oneOf: "-"), let month = readNumber(width: 2),
      skip(oneOf: "-"), let day = readNumber(width: 2),
      skip(oneOf: "Tt "), let hour = readNumber(width: 2), skip(oneOf: ":"),
      let minute = readNumber(width: 2), skip(oneOf: ":"),
      let second = readNumber(width: 2), 1...12 ~= month, 1...31 ~= day, hour < 24, minute < 60,
      second < 61
    else { return nil }
    var micros: Int64 = 0
    if skip(oneOf: ".") {
      var weight: Int64 = 100_000
      let start = offset
      while let digit = readNumber(width: 1) {
        micros += digit * weight
        weight /= 10
      }
      guard offset > start else { return nil }
    }
    var zone: Int64 = 0
    if !skip(oneOf: "Zz") {
      let negative = offset < bytes.count && bytes[offset] == UInt8(ascii: "-")
      guard skip(oneOf: "+-"), let hours = readNumber(width: 2), skip(oneOf: ":"),
        let minutes = readNumber(width: 2)
      else {
        return nil
      }
      zone = (hours * 3600 + minutes * 60) * (negative ? -1 : 1)
    }
    guard offset == bytes.count else { return nil }
    let days = Self.daysSinceEpoch(year: year, month: month, day: day)
    let seconds = days * 86_400 + hour * 3600 + minute * 60 + second - zone
    microseconds = seconds * 1_000_000 + micros
  }

  /// Returns the number of days from 1970-01-01 to a date in the proleptic Gregorian calendar. The calculation uses
  /// 400-year eras that begin on March 1, so that the leap day falls at the end of a year.
  private static func daysSinceEpoch(year: Int64, month: Int64, day: Int64) -> Int64 {
    let year = month <= 2 ? year - 1 : year
    let (era, yearOfEra) = year.flooredQuotientAndRemainder(dividingBy: 400)
    let dayOfYear = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1
    let dayOfEra = yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear
    return era * 146_097 + dayOfEra - 719_468
  }

  private static func civilDate(fromDays days: Int64) -> (year: Int64, month: Int64, day: Int64) {
    let (era, dayOfEra) = (days + 719_468).flooredQuotientAndRemainder(dividingBy: 146_097)
    let yearOfEra =
      (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
    let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
    let shifted = (5 * dayOfYear + 2) / 153
    let day = dayOfYear - (153 * shifted + 2) / 5 + 1
    let month = shifted < 10 ? shifted + 3 : shifted - 9
    return (yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, day)
  }
}

extension Int64 {
  fileprivate func flooredQuotientAndRemainder(dividingBy divisor: Int64) -> (Int64, Int64) {
    let (quotient, remainder) = quotientAndRemainder(dividingBy: divisor)
    return remainder < 0 ? (quotient - 1, remainder + divisor) : (quotient, remainder)
  }
}

/// Decoding accepts timestamps with or without fractional seconds. Encoding writes whole seconds; use `MicroTime` to
/// write microseconds.
extension Timestamp: Codable {
  package init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    let text = try container.decode(String.self)
    guard let time = Timestamp(text) ?? Timestamp(lenient: text) else {
      throw DecodingError.dataCorruptedError(
        in: container, debugDescription: "\"\(text)\" is not a valid RFC 3339 timestamp")
    }
    self = time
  }

  /// Parses the other strings that the API server accepts as a `date-time` in a custom resource. It allows any character
  /// before the fraction, which is dropped here, and ignores everything from a second `T` on.
  private init?(lenient text: String) {
    let parts = text.lowercased().utf8.split(separator: UInt8(ascii: "t"))
    guard parts.count >= 2 else { return nil }
    let time = parts[1]
    let zone = time.suffix(time.last == UInt8(ascii: "z") ? 1 : 6)
    let bytes = Array(parts[0]) + Array("t".utf8) + Array(time.prefix(8)) + Array(zone)
    self.init(String(decoding: bytes, as: UTF8.self))
  }

  package func encode(to encoder: any Encoder) throws { try rfc3339.encode(to: encoder) }
}

/// `metav1.MicroTime`, a timestamp with microsecond precision that is used by Leases and events.k8s.io.
package struct MicroTime: Sendable, Hashable, Codable {
  package var time: Timestamp

  package init(_ time: Timestamp) { self.time = time }
  package init(from decoder: any Decoder) throws { time = try Timestamp(from: decoder) }
  package func encode(to encoder: any Encoder) throws { try time.rfc3339Micro.encode(to: encoder) }
}
