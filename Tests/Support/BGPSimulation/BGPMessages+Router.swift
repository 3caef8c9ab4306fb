package import BGPMessages
package import NetworkAddresses

// What only a router does with messages: it reads prefixes, and requests routes.

extension PrefixList {
  /// Creates a list from the prefixes that belong to `family`, ignoring all others.
  package init(_ family: AddressFamily, _ prefixes: some Sequence<CIDRBlock>) {
    self.init(family)
    for prefix in prefixes where prefix.family == family { append(prefix) }
  }
}

extension PrefixList: Sequence {
  package struct Iterator: IteratorProtocol {
    fileprivate let list: PrefixList
    fileprivate var position = 0

    package mutating func next() -> CIDRBlock? {
      guard position < list.bytes.count else { return nil }
      let width = list.family.bitWidth
      let length = Int(list.bytes[position])
      let octets = (length + 7) / 8
      // The length and address were validated when the list was created.
      let number = UInt128(bigEndianBytes: list.bytes[position + 1..<position + 1 + octets])
      position += 1 + octets
      return IPAddress(family: list.family, number: number << UInt128(width - 8 * octets))
        .flatMap { CIDRBlock($0, prefixLength: length) }
    }
  }

  package func makeIterator() -> Iterator { Iterator(list: self) }
  package var count: Int { Array(self).count }
}

extension RouteRefreshMessage {
  package func encode(into bytes: inout [UInt8]) {
    bytes += [UInt8](repeating: 0xff, count: 16) + [0, 23, MessageType.routeRefresh.rawValue]
    bytes += family.afi.bigEndianBytes + [subtype, family.safi]
  }
}
