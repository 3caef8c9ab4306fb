import LegacyConfiguration
import NetworkAddresses

/// The validation rules for the `bgpAdvertisements` field of an `AddressPool`.
enum AddressPoolAdvertisements {
  /// - Parameter ranges: The pool's addresses.
  /// - Throws: The first error, in field order.
  static func check(
    _ advertisements: LegacyPool.Advertisements, ranges: [AddressRange]
  ) throws(FieldError) {
    guard case .listed(let entries) = advertisements else { return }
    // An aggregate that is larger than the pool's largest block would include addresses outside the pool.
    let blocks = ranges.flatMap(\.blocks)
    let shortest = AddressFamily.allCases.map { family in
      (family, blocks.lazy.filter { $0.family == family }.map(\.prefixLength).min())
    }
    for (index, entry) in entries.enumerated() {
      let field = "spec.bgpAdvertisements[\(index)]"
      if let first = entries[..<index].firstIndex(where: { $0.withDefaults == entry.withDefaults })
      {
        throw FieldError(
          .invalidAdvertisement, field: field,
          "duplicates spec.bgpAdvertisements[\(first)]: remove one of them")
      }
      for (family, shortest) in shortest {
        try checkAggregationLength(
          entry.effectiveAggregationLength(for: family), family, minimum: shortest, field: field)
      }
      try check(communities: entry.communities, field: "\(field).communities")
    }
  }

  private static func checkAggregationLength(
    _ length: Int, _ family: AddressFamily, minimum: Int?, field: String
  ) throws(FieldError) {
    let field = field + (family == .ipv4 ? ".aggregationLength" : ".aggregationLengthV6")
    guard 0...family.bitWidth ~= length else {
      throw FieldError(
        .invalidAdvertisement, field: field,
        "\(length) is not a valid \(family) prefix length: must be at most \(family.bitWidth)")
    }
    if let minimum, length < minimum {
      throw FieldError(
        .invalidAdvertisement, field: field,
        "a prefix of length \(length) includes addresses outside the pool: must be at least \(minimum)"
      )
    }
  }

  /// Checks that each community consists of two 16-bit numbers (RFC 1997).
  private static func check(
    communities: [String], field: String
  ) throws(FieldError) {
    for (index, text) in communities.enumerated() {
      let parts = text.split(separator: ":", omittingEmptySubsequences: false)
      guard parts.count == 2, parts.allSatisfy({ UInt16($0) != nil }) else {
        throw FieldError(
          .invalidAdvertisement, field: "\(field)[\(index)]",
          "\"\(text)\" is not a valid community: use two numbers from 0 to 65535, such as 64512:7")
      }
      guard !communities[..<index].contains(text) else {
        throw FieldError(
          .invalidAdvertisement, field: "\(field)[\(index)]",
          "\"\(text)\" is listed twice: remove the duplicate")
      }
    }
  }
}
