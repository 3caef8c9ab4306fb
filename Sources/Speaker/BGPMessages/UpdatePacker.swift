package import NetworkAddresses

/// Packs routes into as few UPDATE messages as possible, within the peer's maximum message length.
package struct UpdatePacker: Sendable {
  private let format: MessageFormat
  package private(set) var bytes: [UInt8] = []
  /// The number of UPDATEs in ``bytes``.
  package private(set) var messageCount = 0

  /// The length of an UPDATE with no routes or attributes.
  private static let emptyUpdateLength = MessageHeader.length + 4
  /// The length of an attribute header with a two-byte length field.
  private static let extendedHeaderLength = 4

  package init(_ format: MessageFormat) {
    self.format = format
  }

  /// Announces prefixes of one family.
  ///
  /// - Parameters:
  ///   - attributes: The path attributes, without a next hop.
  ///   - nextHop: The next hop. An IPv4 next hop selects the NLRI field, which can hold only IPv4 prefixes.
  /// - Returns: False if the attributes leave no room for a prefix, in which case nothing is written.
  package mutating func announce(
    _ prefixes: [CIDRBlock], of family: AddressFamily, attributes: PathAttributes, nextHop: NextHop
  ) -> Bool {
    var attributes = attributes
    var availableLength = format.maximumLength - Self.emptyUpdateLength
    let usesNLRIField: Bool
    switch nextHop {
    case .ipv4(let address):
      attributes.nextHop = address
      usesNLRIField = true
    case .ipv6:
      availableLength -= Self.extendedHeaderLength + 5 + nextHop.encodedLength
      usesNLRIField = false
    }
    var encoded: [UInt8] = []
    attributes.encode(format, into: &encoded)
    availableLength -= encoded.count
    guard availableLength > family.bitWidth / 8 else { return false }
    pack(prefixes, family, attributes: encoded, availableLength: availableLength) { message, list in
      if usesNLRIField {
        message.announced = list
      } else {
        message.reachable = UpdateMessage.Reachable(nextHop: nextHop, prefixes: list)
      }
    }
    return true
  }

  /// Withdraws prefixes of one family.
  ///
  /// - Parameter usesNLRIField: Whether to use the IPv4-only Withdrawn Routes field instead of MP_UNREACH_NLRI.
  package mutating func withdraw(
    _ prefixes: [CIDRBlock], of family: AddressFamily, usesNLRIField: Bool
  ) {
    let availableLength =
      format.maximumLength - Self.emptyUpdateLength
      - (usesNLRIField ? 0 : Self.extendedHeaderLength + 3)
    pack(prefixes, family, attributes: [], availableLength: availableLength) { message, list in
      if usesNLRIField { message.withdrawn = list } else { message.unreachable = list }
    }
  }

  package mutating func appendEndOfRIB(for family: AddressFamily) {
    write(.endOfRIB(family), attributes: [])
  }

  /// Splits the prefixes across as many messages as needed, all with the same encoded attributes.
  ///
  /// - Parameter fill: Puts the prefixes into a message.
  private mutating func pack(
    _ prefixes: [CIDRBlock], _ family: AddressFamily, attributes: [UInt8], availableLength: Int,
    _ fill: (inout UpdateMessage, PrefixList) -> Void
  ) {
    var list = PrefixList(family)
    func flush(_ packer: inout UpdatePacker) {
      var message = UpdateMessage()
      fill(&message, list)
      packer.write(message, attributes: attributes)
    }
    for prefix in prefixes {
      if list.bytes.count + PrefixList.encodedLength(of: prefix) > availableLength {
        flush(&self)
        list.removeAll()
      }
      list.append(prefix)
    }
    if !list.isEmpty { flush(&self) }
  }

  private mutating func write(_ message: UpdateMessage, attributes: [UInt8]) {
    message.encode(attributes: attributes, into: &bytes)
    messageCount += 1
  }
}
