/// The path attributes that this module recognizes.
package enum AttributeType: UInt8, Sendable, Hashable, CaseIterable {
  case origin = 1
  case asPath = 2
  case nextHop = 3
  case multiExitDiscriminator = 4
  case localPref = 5
  case atomicAggregate = 6
  case aggregator = 7
  case communities = 8
  case originatorID = 9
  case clusterList = 10
  /// Multiprotocol Reachable NLRI (RFC 4760 §3).
  case mpReachNLRI = 14
  /// Multiprotocol Unreachable NLRI (RFC 4760 §4).
  case mpUnreachNLRI = 15
  case extendedCommunities = 16
  case as4Path = 17
  case as4Aggregator = 18
  case largeCommunities = 32
}

/// The error-handling approaches for a malformed UPDATE, from least to most severe (RFC 7606 §2). If an UPDATE has
/// several errors, the most severe approach applies.
///
/// "AFI/SAFI disable" is not implemented, because it cannot be signaled to the router and our sessions carry few
/// address families.
package enum ErrorHandling: Int, Sendable, Hashable, Comparable {
  /// The attribute is ignored.
  case attributeDiscard
  /// The routes in the message are treated as withdrawn.
  case treatAsWithdraw
  /// The session is closed with a NOTIFICATION.
  case sessionReset

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// The validation and error-handling rules for a path attribute. See RFC 7606 §7, RFC 6793 §6 for types 17 and 18,
/// and RFC 8092 §6 for type 32.
struct AttributeRule: Sendable, Hashable {
  enum Length: Sendable, Hashable {
    case any
    case exactly(Int)
    /// A nonzero multiple of the given length.
    case multiple(of: Int)

    func allows(_ length: Int) -> Bool {
      switch self {
      case .any: true
      case .exactly(let wanted): length == wanted
      case .multiple(let unit): length > 0 && length.isMultiple(of: unit)
      }
    }
  }

  /// The expected Optional (0x80) and Transitive (0x40) bits. A mismatch makes the route unusable (RFC 7606 §3 c).
  var flags: UInt8
  var length: Length
  /// How to handle an invalid length or value.
  var errorHandling: ErrorHandling
  /// Whether the attribute is valid only within an AS, and is therefore discarded on eBGP sessions.
  var isInternalOnly = false

  static func rule(for type: AttributeType, _ format: MessageFormat) -> AttributeRule {
    switch type {
    case .origin: Self(flags: 0x40, length: .exactly(1), errorHandling: .treatAsWithdraw)
    case .asPath: Self(flags: 0x40, length: .any, errorHandling: .treatAsWithdraw)
    case .nextHop: Self(flags: 0x40, length: .exactly(4), errorHandling: .treatAsWithdraw)
    case .multiExitDiscriminator:
      Self(flags: 0x80, length: .exactly(4), errorHandling: .treatAsWithdraw)
    case .localPref:
      Self(flags: 0x40, length: .exactly(4), errorHandling: .treatAsWithdraw, isInternalOnly: true)
    case .atomicAggregate: Self(flags: 0x40, length: .exactly(0), errorHandling: .attributeDiscard)
    case .aggregator:
      Self(
        flags: 0xc0, length: .exactly(format.hasFourOctetASNumbers ? 8 : 6),
        errorHandling: .attributeDiscard)
    case .communities: Self(flags: 0xc0, length: .multiple(of: 4), errorHandling: .treatAsWithdraw)
    case .originatorID:
      Self(flags: 0x80, length: .exactly(4), errorHandling: .treatAsWithdraw, isInternalOnly: true)
    case .clusterList:
      Self(
        flags: 0x80, length: .multiple(of: 4), errorHandling: .treatAsWithdraw, isInternalOnly: true
      )
    case .mpReachNLRI, .mpUnreachNLRI: Self(flags: 0x80, length: .any, errorHandling: .sessionReset)
    case .extendedCommunities:
      Self(flags: 0xc0, length: .multiple(of: 8), errorHandling: .treatAsWithdraw)
    case .as4Path: Self(flags: 0xc0, length: .any, errorHandling: .attributeDiscard)
    case .as4Aggregator: Self(flags: 0xc0, length: .exactly(8), errorHandling: .attributeDiscard)
    case .largeCommunities:
      Self(flags: 0xc0, length: .multiple(of: 12), errorHandling: .treatAsWithdraw)
    }
  }
}
