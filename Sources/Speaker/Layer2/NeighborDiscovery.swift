package import NetworkAddresses

/// The format shared by solicitations and advertisements, with sizes in bytes: type (1), code (1), checksum (2), flags
/// (4) and target (16), followed by options. Each option has a type (1), a length in units of 8 bytes (1) and a value.
enum NeighborDiscovery {
  /// The ICMPv6 type of a message.
  enum Kind: UInt8 {
    case solicitation = 135
    case advertisement = 136

    /// The type code of the message's link-layer address option (RFC 4861 §4.6.1). Solicitations use the source
    /// option, and advertisements use the target option.
    var linkLayerOption: UInt8 { self == .solicitation ? 1 : 2 }
  }

  struct Message {
    var header: ICMPv6Header
    var flags: UInt32
    var target: IPv6Address
    /// The first link-layer address option of the requested type.
    var linkLayerAddress: MACAddress?
  }

  /// Decodes an IPv6 packet and applies the checks common to both message types (RFC 4861 §7.1.1, §7.1.2).
  static func decode(_ packet: RawSpan, as kind: Kind) throws(NeighborDiscoveryError) -> Message {
    let (header, range) = try ICMPv6Header.decode(packet)
    let message = packet.extracting(range)
    guard let actualType = message.byte(at: 0), let code = message.byte(at: 1),
      let flags = message.bigEndianUInt32(at: 4), let target = message.ipv6Address(at: 8)
    else { throw .truncated(actual: packet.byteCount) }
    guard actualType == kind.rawValue else { throw .notNeighborDiscovery }
    guard header.hopLimit == 255 else { throw .hopLimit(header.hopLimit) }
    guard header.checksum(of: message) == 0 else { throw .checksum }
    guard code == 0 else { throw .code(code) }
    guard !target.isMulticast else { throw .multicastTarget }
    return Message(
      header: header, flags: flags, target: target,
      linkLayerAddress: try linkLayerAddress(message, option: kind.linkLayerOption))
  }

  /// Validates the length of every option and returns the first one of the requested type (RFC 4861 §4.6).
  private static func linkLayerAddress(
    _ message: RawSpan, option: UInt8
  ) throws(NeighborDiscoveryError) -> MACAddress? {
    var found: MACAddress?
    var offset = 24
    while offset < message.byteCount {
      guard let type = message.byte(at: offset), let units = message.byte(at: offset + 1),
        units > 0, offset + Int(units) * 8 <= message.byteCount
      else { throw .option }
      // On Ethernet the option is one unit long (RFC 2464 §6).
      if type == option, units == 1, found == nil { found = message.macAddress(at: offset + 2) }
      offset += Int(units) * 8
    }
    return found
  }

  static func encode(_ message: Message, as kind: Kind, into bytes: inout [UInt8]) {
    message.header.encode(into: &bytes) { bytes in
      bytes.append(bigEndian: UInt32(kind.rawValue) << 24)
      bytes.append(bigEndian: message.flags)
      bytes.append(message.target)
      if let address = message.linkLayerAddress {
        bytes.append(kind.linkLayerOption)
        bytes.append(1)
        bytes.append(address)
      }
    }
  }
}

/// A neighbor solicitation (RFC 4861 §4.3), which requests the link-layer address of `target`.
package struct NeighborSolicitation: Hashable, Sendable {
  /// The source address, which is the unspecified address during duplicate address detection (RFC 4862 §5.4.2).
  package var source: IPv6Address
  package var destination: IPv6Address
  package var target: IPv6Address
  package var sourceLinkLayerAddress: MACAddress?
}

extension NeighborSolicitation {
  /// Reads an IPv6 packet and validates it (RFC 4861 §7.1.1).
  package init(decoding packet: RawSpan) throws(NeighborDiscoveryError) {
    let message = try NeighborDiscovery.decode(packet, as: .solicitation)
    self.init(
      source: message.header.source, destination: message.header.destination,
      target: message.target, sourceLinkLayerAddress: message.linkLayerAddress)
    if source == .unspecified {
      // RFC 4861 §7.1.1: a solicitation from the unspecified address must go to a solicited-node group and have no
      // source link-layer address.
      guard destination == destination.solicitedNodeGroup, sourceLinkLayerAddress == nil else {
        throw .unspecifiedSource
      }
    }
  }

  /// Appends the IPv6 packet.
  package func encode(into bytes: inout [UInt8]) {
    NeighborDiscovery.encode(
      NeighborDiscovery.Message(
        header: ICMPv6Header(hopLimit: 255, source: source, destination: destination), flags: 0,
        target: target, linkLayerAddress: sourceLinkLayerAddress),
      as: .solicitation, into: &bytes)
  }
}

/// A neighbor advertisement (RFC 4861 §4.4), which provides the link-layer address of `target`.
package struct NeighborAdvertisement: Hashable, Sendable {
  package var source: IPv6Address
  package var destination: IPv6Address
  package var isRouter = false
  /// Whether the advertisement is a reply to a solicitation, which confirms that the sender is reachable.
  package var isSolicited: Bool
  /// Whether the advertisement overrides the receiver's existing cache entry.
  package var isOverride: Bool
  package var target: IPv6Address
  package var targetLinkLayerAddress: MACAddress?
}

extension NeighborAdvertisement {
  /// Reads an IPv6 packet and validates it (RFC 4861 §7.1.2).
  package init(decoding packet: RawSpan) throws(NeighborDiscoveryError) {
    let message = try NeighborDiscovery.decode(packet, as: .advertisement)
    self.init(
      source: message.header.source, destination: message.header.destination,
      isRouter: message.flags >> 31 & 1 == 1, isSolicited: message.flags >> 30 & 1 == 1,
      isOverride: message.flags >> 29 & 1 == 1, target: message.target,
      targetLinkLayerAddress: message.linkLayerAddress)
    guard !(isSolicited && destination.isMulticast) else { throw .solicitedMulticast }
  }

  /// Appends the IPv6 packet.
  package func encode(into bytes: inout [UInt8]) {
    let flags: UInt32 =
      (isRouter ? 1 << 31 : 0) | (isSolicited ? 1 << 30 : 0) | (isOverride ? 1 << 29 : 0)
    NeighborDiscovery.encode(
      NeighborDiscovery.Message(
        header: ICMPv6Header(hopLimit: 255, source: source, destination: destination),
        flags: flags, target: target, linkLayerAddress: targetLinkLayerAddress),
      as: .advertisement, into: &bytes)
  }

  /// Appends a complete Ethernet frame.
  package func encodeFrame(
    from source: MACAddress, to destination: MACAddress, into bytes: inout [UInt8]
  ) {
    EthernetHeader(destination: destination, source: source, etherType: EthernetHeader.ipv6)
      .encode(into: &bytes)
    encode(into: &bytes)
  }
}

/// A router solicitation (RFC 4861 §4.1) with a source link-layer address option.
struct RouterSolicitation {
  var source: IPv6Address
  var sourceLinkLayerAddress: MACAddress

  private static let type: UInt8 = 133
  /// ff02::2, all routers on the link (RFC 4291 §2.7.1).
  private static let allRouters = IPv6Address(rawValue: 0xff02 << 112 | 2)

  /// The complete Ethernet frame.
  var frame: [UInt8] {
    var frame: [UInt8] = []
    EthernetHeader(
      destination: Self.allRouters.multicastMACAddress, source: sourceLinkLayerAddress,
      etherType: EthernetHeader.ipv6
    ).encode(into: &frame)
    ICMPv6Header(hopLimit: 255, source: source, destination: Self.allRouters).encode(into: &frame) {
      bytes in
      // The type is followed by the code, the checksum and four reserved bytes.
      bytes.append(bigEndian: UInt64(Self.type) << 56)
      bytes += [NeighborDiscovery.Kind.solicitation.linkLayerOption, 1]
      bytes.append(sourceLinkLayerAddress)
    }
    return frame
  }
}
