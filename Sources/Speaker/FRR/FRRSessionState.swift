package import MetalLBAPI
import NetworkAddresses

/// The state of one FRR session, as reported by the reloader sidecar or by frr-k8s.
package struct FRRSessionState: Codable, Sendable, Hashable {
  /// The address, or the interface of an unnumbered session.
  package var neighbor: String
  /// The VRF, or an empty string for the default VRF.
  package var vrf: String
  package var state: BGPSessionState.BGPStatus
  /// The time when the session was established, in seconds since the Unix epoch. Nil if the session is down or
  /// the time is unknown.
  package var establishedAt: Int64?
  /// FRR's description of why the session is down or why it was last reset.
  package var lastReset: String?
  /// Whether BFD reports the path as up, or nil if BFD is not enabled.
  package var isPathUp: Bool?

  package init(neighbor: String, vrf: String = "", state: BGPSessionState.BGPStatus) {
    self.neighbor = neighbor
    self.vrf = vrf
    self.state = state
  }

  /// Converts an frr-k8s object. Returns nil if the object has no status.
  package init?(_ object: BGPSessionState) {
    guard let status = object.status, let peer = status.peer, let state = status.bgpStatus else {
      return nil
    }
    // frr-k8s formats an IPv6 address as a label value: fully expanded, with dashes instead of colons.
    let address = IPAddress(peer.replacing("-", with: ":"))
    self.init(neighbor: address.map { "\($0)" } ?? peer, vrf: status.vrf ?? "", state: state)
    switch status.bfdStatus.flatMap({ SpeakerResponse.Session.BFDState($0) }) {
    case .up?: isPathUp = true
    case .down?, .initializing?: isPathUp = false
    default: break
    }
  }
}

extension FRRSessions {
  /// The session states to report to a speaker, sorted by VRF and neighbor.
  package var states: [FRRSessionState] {
    let paths = Dictionary(bfd.map { ([$0.peer, $0.vrf], $0.isUp) }) { first, _ in first }
    return bgp.map { session in
      var state = FRRSessionState(
        neighbor: session.neighbor, vrf: session.vrf == "default" ? "" : session.vrf,
        state: session.state)
      state.establishedAt = session.isUp ? session.establishedAt : nil
      state.lastReset = session.lastResetReason
      state.isPathUp = paths[[session.address ?? session.neighbor, session.vrf]]
      return state
    }.sorted { ($0.vrf, $0.neighbor) < ($1.vrf, $1.neighbor) }
  }
}
