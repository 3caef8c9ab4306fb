package import NetworkAddresses

/// The path attributes of an UPDATE (RFC 4271 §5), except MP_REACH_NLRI and MP_UNREACH_NLRI.
package struct PathAttributes: Sendable, Hashable {
  package enum Origin: UInt8, Sendable, Hashable, CaseIterable {
    case igp = 0
    case egp = 1
    case incomplete = 2
  }

  package var origin: Origin?
  package var asPath: ASPath?
  /// The NEXT_HOP attribute, which applies to the routes in the NLRI field.
  package var nextHop: IPv4Address?
  package var multiExitDiscriminator: UInt32?
  package var localPref: UInt32?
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
    encodeCommunities(into: &bytes)
    // RFC 6793 §4.2.2: AS numbers that do not fit in two octets go in AS4_PATH.
    if !hasFourOctets, let asPath, asPath.needsFourOctets {
      bytes.appendHeader(of: .as4Path, length: asPath.encodedLength(fourOctets: true))
      asPath.encode(fourOctets: true, into: &bytes)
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
    let flags = type.flags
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
}
