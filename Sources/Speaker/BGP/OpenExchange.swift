import BGPMessages
import NetworkAddresses

/// Builds the OPEN message and negotiates the session parameters.
extension PeerSettings {
  /// Returns the OPEN message to send.
  ///
  /// - Parameters:
  ///   - isRestarting: Sets the R bit, so that routers do not wait for our End-of-RIB before they use routes.
  ///   - isOverIPv6: Whether the connection uses IPv6, which is required for IPv4 routes with an IPv6 next hop.
  func openMessage(isRestarting: Bool, isOverIPv6: Bool) -> OpenMessage {
    let families = families.sorted { $0.bitWidth < $1.bitWidth }.map { RouteFamily($0) }
    var capabilities: [Capability] = families.map { .multiprotocol($0) }
    capabilities += [.routeRefresh, .extendedMessage]
    if isOverIPv6, self.families.contains(.ipv4) { capabilities.append(.extendedNextHop) }
    if let restartTime {
      // The node keeps forwarding while this process is down. Without the F bit, routers would drop our routes on
      // restart.
      capabilities.append(
        .gracefulRestart(
          Capability.GracefulRestart(
            isRestarting: isRestarting,
            restartTime: UInt16(clamping: restartTime.components.seconds),
            families: families.map { .init($0, preservesForwarding: true) })))
    }
    return OpenMessage(
      asNumber: localAS, holdTime: UInt16(clamping: holdTime.components.seconds),
      identifier: identifier, capabilities: capabilities)
  }

  /// Returns the session parameters negotiated with a peer that sent this OPEN.
  ///
  /// - Throws: ``SessionFailure/unexpectedAS(_:)`` and ``SessionFailure/duplicateRouterID(_:)``.
  func negotiate(
    with open: OpenMessage, isOverIPv6: Bool
  ) throws(SessionFailure) -> NegotiatedParameters {
    let isInternal = open.asNumber == localAS
    guard remoteAS.allows(open.asNumber, localAS: localAS) else {
      throw .unexpectedAS(open.asNumber)
    }
    // RFC 6286 §2.2: identifiers need to be unique only within an AS.
    guard !isInternal || open.identifier != identifier else {
      throw .duplicateRouterID(identifier)
    }
    let capabilities = open.capabilities
    let peerFamilies = Set(capabilities.compactMap(\.family))
    return NegotiatedParameters(
      peerAS: open.asNumber, peerIdentifier: open.identifier, isInternal: isInternal,
      holdTime: min(holdTime, .seconds(Int(open.holdTime))),
      // RFC 4760 §8: a peer that lists no family implicitly supports IPv4.
      families: families.intersection(
        peerFamilies.isEmpty ? [.ipv4] : Set(peerFamilies.compactMap(\.unicastFamily))),
      hasExtendedNextHop: isOverIPv6 && families.contains(.ipv4)
        && capabilities.contains(.extendedNextHop),
      retainsRoutes: restartTime != nil && capabilities.contains(where: \.isGracefulRestart),
      format: MessageFormat(
        hasFourOctetASNumbers: capabilities.contains(where: \.isFourOctetASNumber),
        hasExtendedMessages: capabilities.contains(.extendedMessage)),
      peerCapabilities: capabilities)
  }

  /// Returns the interval between KEEPALIVEs, with the jitter from RFC 4271 §10, or nil if none are sent.
  func keepaliveInterval(for holdTime: Duration) -> ClosedRange<Duration>? {
    let interval = min(keepaliveInterval ?? holdTime / 3, holdTime / 3)
    return interval > .zero ? interval * 3 / 4...interval : nil
  }
}

extension PeerSettings.RemoteAS {
  func allows(_ number: ASNumber, localAS: ASNumber) -> Bool {
    switch self {
    case .number(let expected): number == expected
    case .internal: number == localAS
    case .external: number != localAS
    }
  }
}

extension Capability {
  var isGracefulRestart: Bool { if case .gracefulRestart = self { true } else { false } }
  fileprivate var isFourOctetASNumber: Bool {
    if case .fourOctetASNumber = self { true } else { false }
  }
  fileprivate var family: RouteFamily? {
    if case .multiprotocol(let family) = self { family } else { nil }
  }
}
