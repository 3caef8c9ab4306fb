package import NetworkAddresses

extension AddressRange {
  /// The range in pool notation, for example `192.0.2.0/28`, `192.0.2.7` or `192.0.2.6-192.0.2.14`.
  package var notation: String {
    if first == last { return "\(first)" }
    return blocks.count == 1 ? blocks.map(\.description).joined() : description
  }

  /// Returns up to `limit` subranges that remain after removing the IPv4 addresses that end in `.0` or `.255`.
  package func withoutBuggyAddresses(limit: Int) -> [AddressRange] {
    guard family == .ipv4 else { return [self] }
    let subranges = (first.number >> 8...last.number >> 8).lazy.compactMap {
      block -> AddressRange? in
      let low = Swift.max(first.number, block << 8 + 1)
      let high = Swift.min(last.number, block << 8 + 254)
      guard low <= high, let from = IPAddress(family: .ipv4, number: low),
        let to = IPAddress(family: .ipv4, number: high)
      else { return nil }
      return AddressRange(from, to)
    }
    return Array(subranges.prefix(limit))
  }

  /// Returns the subranges that remain after removing the addresses, in ascending order.
  package func subtracting(_ addresses: some Sequence<IPAddress>) -> [AddressRange] {
    addresses.sorted().reduce(into: [self]) { ranges, address in
      guard let last = ranges.popLast() else { return }
      ranges += last.subtracting(AddressRange(CIDRBlock(address)))
    }
  }
}
