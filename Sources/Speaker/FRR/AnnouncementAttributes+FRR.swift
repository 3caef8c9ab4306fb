import BGP
import NetworkAddresses

extension AnnouncementAttributes {
  /// Returns the `set` lines of a route map entry for one neighbor.
  ///
  /// - Parameters:
  ///   - asn: The local ASN, as the neighbor sees it.
  ///   - isInternal: Whether the session is iBGP. Local preference is set only for iBGP, and prepending only for eBGP.
  func frrLines(asn: UInt32, isInternal: Bool) -> [String] {
    var lines: [String] = []
    if isInternal, let localPref = isDraining ? 0 : localPref {
      lines.append(" set local-preference \(localPref)")
    }
    if let metric = multiExitDiscriminator { lines.append(" set metric \(metric)") }
    let copies = isInternal ? 0 : asPathPrepend + (isDraining ? 1 : 0)
    if copies > 0 {
      // The path is still empty at this point, because FRR prepends the local ASN later.
      let path = Array(repeating: "\(asn)", count: copies).joined(separator: " ")
      lines.append(" set as-path prepend \(path)")
    }
    let announced = announcedCommunities
    let (standard, large) = (
      announced.compactMap(\.frrStandardText), announced.compactMap(\.frrLargeText)
    )
    if !standard.isEmpty {
      lines.append(" set community \(standard.joined(separator: " ")) additive")
    }
    if !large.isEmpty {
      lines.append(" set large-community \(large.joined(separator: " ")) additive")
    }
    for kind in ["rt", "soo"] {
      let texts = extendedCommunities.compactMap(\.frrText).filter { $0.kind == kind }.map(\.value)
      if !texts.isEmpty {
        lines.append(" set extcommunity \(kind) \(texts.joined(separator: " "))")
      }
    }
    // The unit is Mbit/s, and each endpoint counts as 1 Mbit/s.
    if let linkBandwidth {
      lines.append(" set extcommunity bandwidth \(min(linkBandwidth, 25_600))")
    }
    return lines
  }

  /// The sorted communities, including GRACEFUL_SHUTDOWN (RFC 8326) while draining.
  var announcedCommunities: [BGPCommunity] {
    guard isDraining else { return communities }
    return Set(communities + [.standard(65_535, 0)]).sorted()
  }
}

extension BGPCommunity {
  /// The standard community as FRR prints it. FRR's reload tool would treat any other spelling as a change.
  fileprivate var frrStandardText: String? {
    guard case .standard(let first, let second) = self else { return nil }
    let name = first == 65_535 ? Self.frrNames[second] : nil
    return name ?? "\(first):\(second)"
  }

  fileprivate var frrLargeText: String? {
    guard case .large(let first, let second, let third) = self else { return nil }
    return "\(first):\(second):\(third)"
  }

  /// FRR's names for well-known communities, keyed by the low 16 bits.
  private static let frrNames: [UInt16: String] = [
    0: "graceful-shutdown", 1: "accept-own", 6: "llgr-stale", 7: "no-llgr", 666: "blackhole",
    65_281: "no-export", 65_282: "no-advertise", 65_283: "local-AS", 65_284: "no-peer",
  ]
}

extension BGPExtendedCommunity {
  /// The keyword (`rt` or `soo`) and value that FRR uses for the community, or nil for other community types.
  fileprivate var frrText: (kind: String, value: String)? {
    let kind: String
    switch rawValue >> 48 & 0xFF {
    case 0x02: kind = "rt"
    case 0x03: kind = "soo"
    default: return nil
    }
    let value = rawValue & 0xFFFF_FFFF_FFFF
    switch rawValue >> 56 {
    case 0x00: return (kind, "\(value >> 32):\(value & 0xFFFF_FFFF)")
    case 0x01: return (kind, "\(IPv4Address(rawValue: UInt32(value >> 16))):\(value & 0xFFFF)")
    case 0x02: return (kind, "\(value >> 16):\(value & 0xFFFF)")
    default: return nil
    }
  }
}
