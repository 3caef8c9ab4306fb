/// The path attributes that this module sends.
enum AttributeType: UInt8, Sendable {
  case origin = 1
  case asPath = 2
  case nextHop = 3
  case multiExitDiscriminator = 4
  case localPref = 5
  case communities = 8
  /// Multiprotocol Reachable NLRI (RFC 4760 §3).
  case mpReachNLRI = 14
  /// Multiprotocol Unreachable NLRI (RFC 4760 §4).
  case mpUnreachNLRI = 15
  case extendedCommunities = 16
  case as4Path = 17
  case largeCommunities = 32

  /// The Optional (0x80) and Transitive (0x40) bits (RFC 4271 §4.3).
  var flags: UInt8 {
    switch self {
    case .origin, .asPath, .nextHop, .localPref: 0x40
    case .multiExitDiscriminator, .mpReachNLRI, .mpUnreachNLRI: 0x80
    case .communities, .extendedCommunities, .as4Path, .largeCommunities: 0xc0
    }
  }
}
