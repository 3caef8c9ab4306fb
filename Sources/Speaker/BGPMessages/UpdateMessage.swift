package import NetworkAddresses

/// An UPDATE message, which announces and withdraws routes (RFC 4271 §4.3).
///
/// IPv4 routes use the dedicated fields `withdrawn` and `announced`, with the next hop in an attribute. All other
/// routes, including IPv4 routes with an IPv6 next hop, use the multiprotocol attributes (RFC 4760) `unreachable` and
/// `reachable`.
package struct UpdateMessage: Sendable, Hashable {
  package var withdrawn = PrefixList(.ipv4)
  package var unreachable: PrefixList?
  package var attributes = PathAttributes.none
  package var reachable: Reachable?
  package var announced = PrefixList(.ipv4)

  /// The contents of the MP_REACH_NLRI attribute.
  package struct Reachable: Sendable, Hashable {
    package var nextHop: NextHop
    package var prefixes: PrefixList

    package init(nextHop: NextHop, prefixes: PrefixList) {
      self.nextHop = nextHop
      self.prefixes = prefixes
    }
  }

  package init() {}

  /// Returns the End-of-RIB marker, which signals that all routes of a family have been sent (RFC 4724 §2).
  package static func endOfRIB(_ family: AddressFamily) -> UpdateMessage {
    var message = UpdateMessage()
    if family != .ipv4 { message.unreachable = PrefixList(family) }
    return message
  }
}

/// The next hop of a route.
package enum NextHop: Sendable, Hashable {
  case ipv4(IPv4Address)
  /// An IPv6 next hop. A link-local address follows the global address if the peer is on the same link
  /// (RFC 2545 §3).
  case ipv6(IPv6Address, linkLocal: IPv6Address? = nil)
}

// MARK: - Encoding

extension UpdateMessage {
  /// Encodes the message. The caller must keep it within the maximum length, as ``UpdatePacker`` does.
  ///
  /// - Parameter encoded: The wire format of ``attributes``.
  func encode(attributes encoded: [UInt8], into bytes: inout [UInt8]) {
    let start = bytes.count
    MessageHeader.encode(.update, bodyLength: 0, into: &bytes)
    bytes.append(bigEndian: UInt16(truncatingIfNeeded: withdrawn.bytes.count))
    bytes.append(contentsOf: withdrawn.bytes)
    let attributesStart = bytes.count
    bytes.append(bigEndian: 0 as UInt16)
    // The routes come first, so that a receiver finds them even if other attributes are damaged (RFC 7606 §5.1).
    if let reachable {
      bytes.appendHeader(of: .mpReachNLRI, length: reachable.encodedLength)
      reachable.encode(into: &bytes)
    }
    if let unreachable {
      bytes.appendHeader(of: .mpUnreachNLRI, length: 3 + unreachable.bytes.count)
      bytes.append(RouteFamily(unreachable.family))
      bytes.append(contentsOf: unreachable.bytes)
    }
    bytes.append(contentsOf: encoded)
    let attributesLength = bytes.count - attributesStart - 2
    bytes.set(UInt16(truncatingIfNeeded: attributesLength), at: attributesStart)
    bytes.append(contentsOf: announced.bytes)
    bytes.set(UInt16(truncatingIfNeeded: bytes.count - start), at: start + 16)
  }
}

extension UpdateMessage.Reachable {
  var encodedLength: Int { 5 + nextHop.encodedLength + prefixes.bytes.count }

  /// Encodes the AFI, the SAFI, the next hop's length, the next hop, a reserved byte and the prefixes.
  func encode(into bytes: inout [UInt8]) {
    bytes.append(RouteFamily(prefixes.family))
    bytes.append(UInt8(nextHop.encodedLength))
    nextHop.encode(into: &bytes)
    bytes.append(0)
    bytes.append(contentsOf: prefixes.bytes)
  }
}

extension NextHop {
  var encodedLength: Int {
    switch self {
    case .ipv4: 4
    case .ipv6(_, linkLocal: nil): 16
    case .ipv6: 32
    }
  }

  func encode(into bytes: inout [UInt8]) {
    switch self {
    case .ipv4(let address): bytes.append(bigEndian: address.rawValue)
    case .ipv6(let address, let linkLocal):
      bytes.append(bigEndian: address.rawValue)
      if let linkLocal { bytes.append(bigEndian: linkLocal.rawValue) }
    }
  }
}
