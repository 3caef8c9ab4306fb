package import NetworkAddresses

/// The path attributes of an UPDATE (RFC 4271 §5), except MP_REACH_NLRI and MP_UNREACH_NLRI.
package struct PathAttributes: Sendable, Hashable {
  package enum Origin: UInt8, Sendable, Hashable, CaseIterable {
    case igp = 0
    case egp = 1
    case incomplete = 2
  }

  package struct Aggregator: Sendable, Hashable {
    package var asNumber: ASNumber
    package var address: IPv4Address
  }

  package var origin: Origin?
  package var asPath: ASPath?
  /// The NEXT_HOP attribute, which applies to the routes in the NLRI field.
  package var nextHop: IPv4Address?
  package var multiExitDiscriminator: UInt32?
  package var localPref: UInt32?
  package var isAtomicAggregate = false
  package var aggregator: Aggregator?
  /// Standard and large communities.
  package var communities: [BGPCommunity] = []
  package var extendedCommunities: [BGPExtendedCommunity] = []

  package init(
    origin: Origin? = .igp, asPath: ASPath? = ASPath(), nextHop: IPv4Address? = nil,
    multiExitDiscriminator: UInt32? = nil, localPref: UInt32? = nil,
    communities: [BGPCommunity] = [], extendedCommunities: [BGPExtendedCommunity] = []
  ) {
    self.origin = origin
    self.asPath = asPath
    self.nextHop = nextHop
    self.multiExitDiscriminator = multiExitDiscriminator
    self.localPref = localPref
    self.communities = communities
    self.extendedCommunities = extendedCommunities
  }

  /// An empty set of attributes, as in a message that contains only withdrawals.
  package static let none = PathAttributes(origin: nil, asPath: nil)
}

// MARK: - Encoding

extension PathAttributes {
  /// Encodes the attributes in ascending order of type, as RFC 4271 §5 recommends.
  func encode(_ format: MessageFormat, into bytes: inout [UInt8]) {
    if let origin {
      bytes.appendHeader(of: .origin, length: 1)
      bytes.append(origin.rawValue)
    }
    let hasFourOctets = format.hasFourOctetASNumbers
    if let asPath {
      bytes.appendHeader(of: .asPath, length: asPath.encodedLength(fourOctets: hasFourOctets))
      asPath.encode(fourOctets: hasFourOctets, into: &bytes)
    }
    bytes.append(.nextHop, nextHop?.rawValue)
    bytes.append(.multiExitDiscriminator, multiExitDiscriminator)
    bytes.append(.localPref, localPref)
    if isAtomicAggregate { bytes.appendHeader(of: .atomicAggregate, length: 0) }
    if let aggregator {
      bytes.appendHeader(of: .aggregator, length: hasFourOctets ? 8 : 6)
      bytes.append(aggregator, fourOctets: hasFourOctets)
    }
    encodeCommunities(into: &bytes)
    guard !hasFourOctets else { return encodeLargeCommunities(into: &bytes) }
    // RFC 6793 §4.2.2: AS numbers that do not fit in two octets go in AS4_PATH.
    if let asPath, asPath.needsFourOctets {
      bytes.appendHeader(of: .as4Path, length: asPath.encodedLength(fourOctets: true))
      asPath.encode(fourOctets: true, into: &bytes)
    }
    if let aggregator, aggregator.asNumber.rawValue > UInt16.max {
      bytes.appendHeader(of: .as4Aggregator, length: 8)
      bytes.append(aggregator, fourOctets: true)
    }
    encodeLargeCommunities(into: &bytes)
  }

  private func encodeCommunities(into bytes: inout [UInt8]) {
    let standard = communities.count { if case .standard = $0 { true } else { false } }
    if standard > 0 {
      bytes.appendHeader(of: .communities, length: 4 * standard)
      for case .standard(let first, let second) in communities {
        bytes.append(bigEndian: first)
        bytes.append(bigEndian: second)
      }
    }
    if !extendedCommunities.isEmpty {
      bytes.appendHeader(of: .extendedCommunities, length: 8 * extendedCommunities.count)
      for community in extendedCommunities { bytes.append(bigEndian: community.rawValue) }
    }
  }

  private func encodeLargeCommunities(into bytes: inout [UInt8]) {
    let large = communities.count { if case .large = $0 { true } else { false } }
    guard large > 0 else { return }
    bytes.appendHeader(of: .largeCommunities, length: 12 * large)
    for case .large(let administrator, let first, let second) in communities {
      bytes.append(bigEndian: administrator)
      bytes.append(bigEndian: first)
      bytes.append(bigEndian: second)
    }
  }
}

extension [UInt8] {
  /// Appends an attribute's flags, type and length, using the extended length if necessary (RFC 4271 §4.3).
  mutating func appendHeader(of type: AttributeType, length: Int) {
    let flags = AttributeRule.rule(for: type, MessageFormat()).flags
    if let short = UInt8(exactly: length) {
      append(contentsOf: [flags, type.rawValue, short])
    } else {
      append(contentsOf: [flags | 0x10, type.rawValue])
      append(bigEndian: UInt16(truncatingIfNeeded: length))
    }
  }

  fileprivate mutating func append(_ type: AttributeType, _ value: UInt32?) {
    guard let value else { return }
    appendHeader(of: type, length: 4)
    append(bigEndian: value)
  }

  fileprivate mutating func append(_ aggregator: PathAttributes.Aggregator, fourOctets: Bool) {
    if fourOctets {
      append(bigEndian: aggregator.asNumber.rawValue)
    } else {
      append(bigEndian: aggregator.asNumber.twoOctetValue)
    }
    append(bigEndian: aggregator.address.rawValue)
  }
}

// MARK: - Decoding

extension PathAttributes {
  /// Decodes and stores an attribute whose length has been validated. Returns false if the value is malformed.
  mutating func decodeAttribute(
    _ type: AttributeType, _ value: ArraySlice<UInt8>, _ format: MessageFormat
  ) -> Bool {
    var reader = ByteReader(value)
    switch type {
    case .origin:
      origin = reader.readUInt8().flatMap(Origin.init)
      return origin != nil
    case .asPath:
      asPath = ASPath(decoding: value, fourOctets: format.hasFourOctetASNumbers)
      return asPath != nil
    case .nextHop:
      nextHop = reader.readUInt32().map(IPv4Address.init)
      return nextHop?.isUsableNextHop == true
    case .multiExitDiscriminator: multiExitDiscriminator = reader.readUInt32()
    case .localPref: localPref = reader.readUInt32()
    case .atomicAggregate: isAtomicAggregate = true
    case .aggregator:
      let number =
        format.hasFourOctetASNumbers ? reader.readUInt32() : reader.readUInt16().map(UInt32.init)
      guard let number, number != 0, let address = reader.readUInt32() else { return false }
      aggregator = Aggregator(
        asNumber: ASNumber(number), address: IPv4Address(rawValue: address))
    case .communities:
      while let first = reader.readUInt16(), let second = reader.readUInt16() {
        communities.append(.standard(first, second))
      }
    case .extendedCommunities:
      while let value = reader.readUInt64() {
        extendedCommunities.append(BGPExtendedCommunity(rawValue: value))
      }
    case .largeCommunities:
      while let administrator = reader.readUInt32(), let first = reader.readUInt32(),
        let second = reader.readUInt32()
      {
        communities.append(.large(administrator, first, second))
      }
    case .as4Path: return ASPath(decoding: value, fourOctets: true) != nil
    case .originatorID, .clusterList, .as4Aggregator, .mpReachNLRI, .mpUnreachNLRI: break
    }
    return true
  }
}

extension IPv4Address {
  /// Whether this is a valid host address and can therefore be a next hop (RFC 4271 §6.3).
  fileprivate var isUsableNextHop: Bool { rawValue != 0 && !isLoopback && rawValue >> 29 != 7 }
}
