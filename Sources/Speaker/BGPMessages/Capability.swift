package import NetworkAddresses

/// A capability in an OPEN message (RFC 5492), encoded as a code, a length and a value.
package enum Capability: Sendable, Hashable {
  /// Support for the given address family (RFC 4760 §8).
  case multiprotocol(RouteFamily)
  /// Support for ROUTE-REFRESH messages (RFC 2918).
  case routeRefresh
  /// IPv4 unicast routes with IPv6 next hops (RFC 8950 §4). Other combinations of families are ignored.
  case extendedNextHop
  /// Support for messages longer than 4096 bytes (RFC 8654).
  case extendedMessage
  case gracefulRestart(GracefulRestart)
  /// Support for four-octet AS numbers, with the sender's AS number (RFC 6793).
  case fourOctetASNumber(ASNumber)
  /// Path identifiers (RFC 7911 §4).
  case additionalPaths([AdditionalPaths])
  /// An unknown or malformed capability. It does not cause the session to be rejected.
  case other(code: UInt8, value: [UInt8])

  /// An ADD-PATH entry (RFC 7911 §4): AFI, SAFI, and a direction of 1 (receive), 2 (send) or 3 (both).
  package struct AdditionalPaths: Sendable, Hashable {
    package var family: RouteFamily
    package var direction: UInt8
  }

  /// The Graceful Restart capability (RFC 4724 §3): 4 flag bits, a 12-bit restart time in seconds, and a list of
  /// families.
  package struct GracefulRestart: Sendable, Hashable {
    /// The R bit: the speaker has just restarted, so peers need not wait for its End-of-RIB.
    package var isRestarting: Bool
    /// The N bit: routes are also kept after a NOTIFICATION (RFC 8538 §2).
    package var supportsNotification: Bool
    /// The restart time in seconds, at most 4095.
    package var restartTime: UInt16
    package var families: [Family]

    package struct Family: Sendable, Hashable {
      package var family: RouteFamily
      /// The F bit: forwarding state was preserved during the restart.
      package var preservesForwarding: Bool

      package init(_ family: RouteFamily, preservesForwarding: Bool) {
        self.family = family
        self.preservesForwarding = preservesForwarding
      }
    }

    package init(
      isRestarting: Bool, supportsNotification: Bool = false, restartTime: UInt16,
      families: [Family]
    ) {
      self.isRestarting = isRestarting
      self.supportsNotification = supportsNotification
      self.restartTime = min(restartTime, 4095)
      self.families = families
    }
  }

  private enum Code {
    static let multiprotocol: UInt8 = 1
    static let routeRefresh: UInt8 = 2
    static let extendedNextHop: UInt8 = 5
    static let extendedMessage: UInt8 = 6
    static let gracefulRestart: UInt8 = 64
    static let fourOctetASNumber: UInt8 = 65
    static let additionalPaths: UInt8 = 69
  }

  /// The extended next hop entry for IPv4 over IPv6: NLRI AFI 1, SAFI 1 and next hop AFI 2, in two bytes each.
  private static let ipv4OverIPv6: [UInt8] = [0, 1, 0, 1, 0, 2]
}

// MARK: - Decoding

extension Capability {
  /// Reads one capability. Returns nil if it is truncated.
  init?(reading reader: inout ArraySlice<UInt8>) {
    guard let code = reader.popFirst(), let length = reader.popFirst(),
      let value = reader.popFirst(Int(length))
    else { return nil }
    self =
      Self.decodeKnownCapability(code: code, value: value)
      ?? .other(code: code, value: Array(value))
  }

  private static func decodeKnownCapability(code: UInt8, value: ArraySlice<UInt8>) -> Capability? {
    var reader = value
    switch code {
    case Code.multiprotocol where value.count == 4:
      // The value consists of the AFI, a reserved byte and the SAFI.
      guard let afi = reader.popInteger(UInt16.self), reader.popFirst() != nil,
        let safi = reader.popFirst()
      else {
        return nil
      }
      return .multiprotocol(RouteFamily(afi: afi, safi: safi))
    case Code.routeRefresh where value.isEmpty: return .routeRefresh
    case Code.extendedNextHop where value.count.isMultiple(of: 6):
      while let pair = reader.popFirst(6) {
        if pair.elementsEqual(ipv4OverIPv6) { return .extendedNextHop }
      }
      return nil
    case Code.extendedMessage where value.isEmpty: return .extendedMessage
    case Code.gracefulRestart: return decodeGracefulRestart(from: &reader)
    case Code.fourOctetASNumber where value.count == 4:
      return reader.popInteger(UInt32.self).map { .fourOctetASNumber(ASNumber($0)) }
    case Code.additionalPaths where value.count.isMultiple(of: 4):
      var paths: [AdditionalPaths] = []
      while let family = reader.popRouteFamily(), let direction = reader.popFirst() {
        paths.append(AdditionalPaths(family: family, direction: direction))
      }
      return .additionalPaths(paths)
    default: return nil
    }
  }

  private static func decodeGracefulRestart(from reader: inout ArraySlice<UInt8>) -> Capability? {
    guard let first = reader.popInteger(UInt16.self), reader.count.isMultiple(of: 4) else {
      return nil
    }
    var families: [GracefulRestart.Family] = []
    while let family = reader.popRouteFamily(), let flags = reader.popFirst() {
      families.append(.init(family, preservesForwarding: flags & 0x80 != 0))
    }
    return .gracefulRestart(
      GracefulRestart(
        isRestarting: first & 0x8000 != 0, supportsNotification: first & 0x4000 != 0,
        restartTime: first & 0x0fff, families: families))
  }
}

// MARK: - Encoding

extension Capability {
  func encode(into bytes: inout [UInt8]) {
    switch self {
    case .multiprotocol(let family):
      bytes.append(contentsOf: [Code.multiprotocol, 4])
      bytes.append(bigEndian: family.afi)
      bytes.append(contentsOf: [0, family.safi])
    case .routeRefresh: bytes.append(contentsOf: [Code.routeRefresh, 0])
    case .extendedNextHop:
      bytes.append(contentsOf: [Code.extendedNextHop, 6] + Self.ipv4OverIPv6)
    case .extendedMessage: bytes.append(contentsOf: [Code.extendedMessage, 0])
    case .gracefulRestart(let restart): encode(restart, into: &bytes)
    case .fourOctetASNumber(let number):
      bytes.append(contentsOf: [Code.fourOctetASNumber, 4])
      bytes.append(bigEndian: number.rawValue)
    case .additionalPaths(let paths):
      let paths = paths.prefix(63)
      bytes.append(contentsOf: [Code.additionalPaths, UInt8(4 * paths.count)])
      for path in paths {
        bytes.append(path.family)
        bytes.append(path.direction)
      }
    case .other(let code, let value):
      let value = value.prefix(255)
      bytes.append(contentsOf: [code, UInt8(value.count)] + value)
    }
  }

  private func encode(_ restart: GracefulRestart, into bytes: inout [UInt8]) {
    let families = restart.families.prefix(63)
    bytes.append(contentsOf: [Code.gracefulRestart, UInt8(2 + 4 * families.count)])
    let flags: UInt16 =
      (restart.isRestarting ? 0x8000 : 0) | (restart.supportsNotification ? 0x4000 : 0)
    bytes.append(bigEndian: flags | restart.restartTime)
    for family in families {
      bytes.append(family.family)
      bytes.append(family.preservesForwarding ? 0x80 : 0)
    }
  }
}
