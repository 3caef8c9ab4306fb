package import ClusterConfiguration
package import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses

extension SessionReport {
  /// An expected BGP session between a node and a router.
  package struct Session: Sendable, Hashable {
    package let node: String
    /// The settings from the BGPPeer.
    package let settings: ConfiguredPeer
    /// The session state from the speaker's response. Falls back to the status object, and is nil if the state is
    /// unknown.
    package let reportedState: SpeakerResponse.Session?
    /// The time since the last state change, or nil if it is unknown.
    package let age: Duration?
    /// Whether the speaker rejects the BGPPeer, for example because of its password Secret.
    package let isRejected: Bool
    /// A description of the error, and what to do about it.
    package private(set) var lastError: String?
    package private(set) var nextStep: String?

    package var peer: String { settings.name }
    package var isEstablished: Bool { reportedState?.state == .established }

    /// The last error of a session that is not established, or else its state.
    package var failureText: String { lastError ?? reportedState?.state.rawValue ?? "down" }
    package var isBFDUp: Bool { reportedState?.bfd == .up }
  }
}

extension SessionReport.Session {
  /// The router's address, or the name of the interface on which it is discovered.
  package var address: String {
    switch settings.endpoint {
    case .address(let address): "\(address)"
    case .interface(let name): name
    }
  }

  package var localAS: UInt32 { settings.localASN ?? settings.myASN }

  /// - Parameters:
  ///   - status: The status of the session's BGPSessionState object.
  ///   - response: The speaker's response, or nil if the speaker was not queried or did not respond.
  ///   - staleReason: The reason why `status` may be outdated, or nil if the speaker keeps it up to date.
  ///   - rejection: The speaker's error for the BGPPeer, or nil if the speaker accepts it.
  package init(
    _ peer: ConfiguredPeer, on node: Node, status: BGPSessionState.Status?,
    response: SpeakerResponse.Session?, staleReason: String?, rejection: String?,
    advertisements: [ConfiguredBGPAdvertisement], now: Timestamp
  ) {
    self.node = node.metadata.name
    settings = peer
    isRejected = rejection != nil
    let isOutdated = response == nil && staleReason != nil
    reportedState =
      isOutdated ? nil : response ?? status.flatMap { SpeakerResponse.Session($0, of: peer.name) }
    age = reportedState?.since.map { now.duration(since: $0) }
    lastError = isOutdated ? staleReason : status?.extensions?.lastError
    if let rejection {
      lastError = rejection
      nextStep = "correct BGPPeer \(peer.name) or its password Secret"
      return
    }
    guard isEstablished else {
      recordFailureDiagnosis(on: node)
      return
    }
    // An earlier error no longer matters once the session is established. Show only the error that the speaker
    // currently reports.
    lastError = reportedState?.error?.message
    if reportedState?.bfd == .down, let error = reportedState?.bfdError {
      lastError = "BFD: \(error)"
    } else if reportedState?.bfd == .down {
      lastError = "BFD: no packets received from the router"
      // A router sends BFD packets from its own address, so they match no session with its virtual address.
      nextStep =
        "enable BFD for this neighbor on the router, and allow UDP ports 3784 and 4784; if \(address) is a virtual (VRRP) address, peer with each router's own address instead"
    }
    if lastError == nil, let setting = reportedState?.pendingSettings?.first {
      lastError = "the new \(setting) takes effect when the session is reestablished"
      nextStep = "set the same \(setting) on the router, which resets the session"
    }
    if reportedState?.routeCount == 0,
      !advertisements.contains(where: { $0.selectsPeer(peer.name) })
    {
      lastError = "no BGPAdvertisement selects this peer"
    }
  }

  /// The grace period for establishing a session before it is reported as down.
  private static let establishmentTimeout = Duration.seconds(5)

  /// Whether the session has failed to come up within ``establishmentTimeout``.
  package var isDown: Bool {
    isAwaitingEstablishment && age.map { $0 > Self.establishmentTimeout } ?? true
  }

  /// Whether the session is still coming up and is within its grace period.
  package var isStarting: Bool { isAwaitingEstablishment && !isDown }

  private var isAwaitingEstablishment: Bool {
    (reportedState != nil || isRejected) && !isEstablished && !isAdministrativelyDown
  }

  /// Whether the router's administrator closed the session deliberately (Cease with administrative shutdown or reset,
  /// RFC 8203).
  package var isAdministrativelyDown: Bool {
    reportedState?.error?.code == 6 && [2, 4].contains(reportedState?.error?.subcode)
  }

  /// Sets ``lastError`` and ``nextStep`` to explain why the session is down and which side must change a setting.
  private mutating func recordFailureDiagnosis(on node: Node) {
    guard let error = reportedState?.error else { return }
    let object = "BGPPeer \(peer)"
    let age = age.map { " (failing for \($0.ageText))" } ?? ""
    switch (error.code, error.subcode) {
    case (2?, 2?):
      lastError = "the router rejected local ASN \(localAS) (Bad Peer AS, 2/2)"
      nextStep =
        "make spec.myASN of \(object) match the remote AS configured on the router for this neighbor"
    case (2?, 3?):
      lastError = "the router rejected the router ID (Bad BGP Identifier, 2/3)"
      nextStep = "set spec.routerID of \(object) to a unique IPv4 address"
    case (2?, 6?):
      lastError = "the router rejected the hold time (Unacceptable Hold Time, 2/6)"
      nextStep = "set spec.holdTime of \(object) to a value that the router accepts"
    case (6?, 1?):
      lastError =
        error.prefixLimit.map { "the router's prefix limit of \($0) was exceeded" }
        ?? "the router's prefix limit was exceeded"
      nextStep =
        "raise the limit on the router, or aggregate routes with spec.aggregationLength of the BGPAdvertisement"
    case (6?, 2?), (6?, 4?):
      lastError =
        "the router shut down the session" + (error.message.isEmpty ? "" : ": \"\(error.message)\"")
      nextStep =
        "if this was not intended, check that the router still has this node configured as a neighbor"
    case (_?, _): lastError = "the router closed the session: \(error.message)"
    case (nil, _) where error.reason == .connectionRefused:
      lastError = error.message
      nextStep = "enable BGP on the router, and configure this node as a neighbor"
    case (nil, _) where error.reason != .noReply:
      lastError = error.message
    case (nil, _) where settings.passwordSecret != nil || settings.password != nil:
      lastError = "connection timed out (TCP MD5 authentication is enabled)"
      nextStep =
        "check that the router uses the same password; TCP MD5 silently drops packets if the passwords differ or only one side has a password"
    case (nil, _):
      lastError = "connection timed out\(age)"
      // A router that requires a password or TTL security silently drops packets that fail those checks.
      let required = settings.ttlSecurityHops == nil ? "a password or TTL security" : "a password"
      nextStep =
        "check that TCP port \(settings.port) of the router is reachable; if the router requires \(required), configure the same on \(object)"
        + (settings.mayNeedMultiHop(from: node)
          ? "; if the router is more than one hop away, set spec.ebgpMultiHop" : "")
    }
  }
}

extension ConfiguredPeer {
  /// Returns whether the session may need eBGP multihop. iBGP sessions can always span several hops, and routers in the
  /// node's subnet are one hop away.
  fileprivate func mayNeedMultiHop(from node: Node) -> Bool {
    guard !ebgpMultiHop, case .address(let router) = endpoint else { return false }
    switch peerASN {
    case .internal: return false
    case .number(let number) where number == localASN ?? myASN: return false
    case .number, .external: break
    }
    return !node.parsedAddresses.contains { $0.probablySharesSubnet(with: router) }
  }
}
