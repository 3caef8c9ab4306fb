import NetworkAddresses

extension AddressRange {
  /// The range in pool notation, for example `192.0.2.0/28`, `192.0.2.7` or `192.0.2.6-192.0.2.14`.
  var notation: String {
    if first == last { return "\(first)" }
    return blocks.count == 1 ? blocks.map(\.description).joined() : description
  }

  /// Returns the subranges that remain after removing the addresses, in ascending order.
  func subtracting(_ addresses: some Sequence<IPAddress>) -> [AddressRange] {
    var rest: [AddressRange] = []
    var start: IPAddress? = first
    for address in addresses.sorted() where contains(address) {
      if let from = start, from < address,
        let end = IPAddress(family: family, number: address.number - 1),
        let range = AddressRange(from, end)
      {
        rest.append(range)
      }
      start = address.advanced(by: 1)
    }
    // Nil if the last address of the family is in use.
    guard let start, let range = AddressRange(start, last) else { return rest }
    return rest + [range]
  }
}
