package import BGPMessages
package import NetworkAddresses

extension UpdateMessage {
  /// Decodes an UPDATE that a speaker has sent, as a router would. Returns nil for other messages, and traps if the
  /// UPDATE is malformed. AS4_PATH is skipped.
  package init?(decoding message: RawMessage, format: MessageFormat) {
    guard message.type == .update else { return nil }
    self.init()
    var body = message.body
    withdrawn = PrefixList(.ipv4, decoding: body.takeField(lengthSize: 2))
    var list = body.takeField(lengthSize: 2)
    announced = PrefixList(.ipv4, decoding: body)
    while !list.isEmpty {
      let (flags, type): (UInt8, UInt8) = (list.takeNumber(), list.takeNumber())
      decodeAttribute(type, list.takeField(lengthSize: flags & 0x10 == 0 ? 1 : 2), format)
    }
  }

  /// The address family if this message is an End-of-RIB marker.
  package var endOfRIB: AddressFamily? { AddressFamily.allCases.first { self == .endOfRIB($0) } }

  private mutating func decodeAttribute(
    _ type: UInt8, _ value: ArraySlice<UInt8>, _ format: MessageFormat
  ) {
    var value = value
    switch type {
    case 1: attributes.origin = PathAttributes.Origin(rawValue: value.takeNumber())
    case 2:
      var numbers: [ASNumber] = []
      value = value.dropFirst(2)
      while !value.isEmpty {
        numbers.append(
          ASNumber(value.takeNumber(size: format.hasFourOctetASNumbers ? 4 : 2) as UInt32))
      }
      attributes.asPath = ASPath(sequence: numbers)
    case 3: attributes.nextHop = IPv4Address(rawValue: value.takeNumber())
    case 4: attributes.multiExitDiscriminator = value.takeNumber() as UInt32
    case 5: attributes.localPref = value.takeNumber() as UInt32
    case 8:
      while !value.isEmpty {
        attributes.communities.append(.standard(value.takeNumber(), value.takeNumber()))
      }
    case 14:
      let family = value.takeFamily()
      let nextHop = NextHop(decoding: value.takeField(lengthSize: 1))
      reachable = Reachable(
        nextHop: nextHop, prefixes: PrefixList(family, decoding: value.dropFirst()))
    case 15:
      let family = value.takeFamily()
      unreachable = PrefixList(family, decoding: value)
    case 16:
      while !value.isEmpty {
        attributes.extendedCommunities.append(BGPExtendedCommunity(rawValue: value.takeNumber()))
      }
    case 32:
      while !value.isEmpty {
        attributes.communities.append(
          .large(value.takeNumber(), value.takeNumber(), value.takeNumber()))
      }
    default: break
    }
  }
}

extension NextHop {
  fileprivate init(decoding bytes: ArraySlice<UInt8>) {
    var bytes = bytes
    if bytes.count == 4 {
      self = .ipv4(IPv4Address(rawValue: bytes.takeNumber()))
    } else {
      let global = IPv6Address(rawValue: bytes.takeNumber())
      self = .ipv6(
        global, linkLocal: bytes.isEmpty ? nil : IPv6Address(rawValue: bytes.takeNumber()))
    }
  }
}

extension PrefixList {
  fileprivate init(_ family: AddressFamily, decoding bytes: ArraySlice<UInt8>) {
    var (bytes, prefixes) = (bytes, [CIDRBlock?]())
    while let length = bytes.popFirst().map(Int.init) {
      let size = (length + 7) / 8
      let number: UInt128 = bytes.takeNumber(size: size)
      let address = IPAddress(family: family, number: number << UInt128(family.bitWidth - 8 * size))
      prefixes.append(address.flatMap { CIDRBlock($0, prefixLength: length) })
    }
    self.init(family, prefixes.compactMap(\.self))
  }
}

extension ArraySlice<UInt8> {
  fileprivate mutating func takeNumber<Number: FixedWidthInteger>(size: Int? = nil) -> Number {
    let size = size ?? Number.bitWidth / 8
    defer { removeFirst(size) }
    return prefix(size).reduce(0) { $0 << 8 | Number($1) }
  }

  /// Removes a length and as many bytes, and returns those bytes.
  fileprivate mutating func takeField(lengthSize: Int) -> Self {
    let length: Int = takeNumber(size: lengthSize)
    defer { removeFirst(length) }
    return prefix(length)
  }

  /// Removes an AFI and a SAFI.
  fileprivate mutating func takeFamily() -> AddressFamily {
    let number: Int = takeNumber(size: 3)
    precondition(number == 0x101 || number == 0x201, "not IPv4 or IPv6 unicast")
    return number == 0x101 ? .ipv4 : .ipv6
  }
}
