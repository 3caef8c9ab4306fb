import KubernetesAPI
import NetworkAddresses

/// Detects peers that cannot coexist on one node. Peers are checked in order of precedence.
///
/// | | native | FRR |
/// |---|---|---|
/// | one session per | VRF, peer address, port and source address | VRF and peer address |
/// | one router ID per | session | node |
/// | one local ASN per | session | VRF on a node |
///
/// A router keeps one session per node address. Each new connection closes the previous one, so two peers with the
/// same router and source address would keep resetting each other's sessions. A peer without a `sourceAddress` may
/// end up using the same address as the other peer.
struct PeerConflictChecker {
  enum Decision {
    /// Another peer already defines the session on all selected nodes, or the backend does not support the peer.
    case rejected(FieldError)
    /// The peer is accepted.
    ///
    /// - Parameters:
    ///   - excludedNodeSelectors: Selectors for the nodes where another peer already defines the session.
    ///   - error: The error to report for the excluded nodes, if any.
    case accepted(excludedNodeSelectors: [[LabelSelector]], FieldError?)
  }

  private let backend: ConfigurationSources.Backend
  private var peers: [ConfiguredPeer] = []
  /// The distinct router IDs of the accepted peers. There is usually only one, and only one local ASN per VRF.
  private var routerIDs: Set<IPv4Address?> = []
  private var localASNs: [String: Set<UInt32>] = [:]
  private var peersByRouter: [ConfiguredPeer.Router: [ConfiguredPeer]] = [:]

  init(backend: ConfigurationSources.Backend) {
    self.backend = backend
  }

  mutating func insert(_ peer: ConfiguredPeer) {
    peers.append(peer)
    routerIDs.insert(peer.routerID)
    localASNs[peer.vrf, default: []].insert(peer.myASN)
    peersByRouter[peer.router, default: []].append(peer)
  }

  func evaluate(_ peer: ConfiguredPeer, _ nodes: inout NodeSelection) -> Decision {
    var excludedNodeSelectors: [[LabelSelector]] = []
    var overlap: FieldError?
    for other in peersByRouter[peer.router] ?? [] where isSameSession(peer, other) {
      let sharesNodes = nodes.haveCommonNode(peer.nodeSelectors, other.nodeSelectors)
      guard sharesNodes != false else { continue }
      let error = duplicateSessionError(for: peer, existing: other)
      if nodes.selectsSuperset(other.nodeSelectors, of: peer.nodeSelectors) {
        return .rejected(error)
      }
      excludedNodeSelectors.append(other.nodeSelectors)
      if sharesNodes == true { overlap = overlap ?? error }
    }
    if backend.usesFRR,
      let error = frrConflict(for: peer, excluding: excludedNodeSelectors, nodes: &nodes)
    {
      return .rejected(error)
    }
    return .accepted(excludedNodeSelectors: excludedNodeSelectors, overlap)
  }

  private func isSameSession(_ left: ConfiguredPeer, _ right: ConfiguredPeer) -> Bool {
    guard backend == .native else { return true }
    guard left.port == right.port else { return false }
    guard let leftSource = left.sourceAddress, let rightSource = right.sourceAddress else {
      return true
    }
    return leftSource == rightSource
  }

  private func duplicateSessionError(
    for peer: ConfiguredPeer, existing other: ConfiguredPeer
  ) -> FieldError {
    var remedy = "remove one of the peers"
    if peer.families.count == 1, other.families.count == 1 {
      remedy +=
        " (to advertise both IP families, set dualStackAddressFamily to true on the remaining peer)"
    }
    if backend == .native, peer.sourceAddress != other.sourceAddress {
      remedy += ", or set a different sourceAddress on each peer"
    }
    let field = if case .address = peer.endpoint { "spec.peerAddress" } else { "spec.interface" }
    // The message starts with upstream's wording, because scripts and tests match on it.
    return FieldError(
      .conflictingPeers, field: field, rival: other.source,
      "peer \(peer.endpoint.text) already exists: \(other.source) connects to the same router and selects some of the same nodes, but a router accepts only one session per node: \(remedy)"
    )
  }

  private func frrConflict(
    for peer: ConfiguredPeer, excluding excludedNodeSelectors: [[LabelSelector]],
    nodes: inout NodeSelection
  ) -> FieldError? {
    guard
      !routerIDs.isSubset(of: [peer.routerID])
        || !localASNs[peer.vrf, default: []].isSubset(of: [peer.myASN])
    else { return nil }
    for other in peers where !excludedNodeSelectors.contains(other.nodeSelectors) {
      // If the nodes are unknown, assume that both peers select a common node.
      var sharesNodes: Bool {
        nodes.haveCommonNode(peer.nodeSelectors, other.nodeSelectors) ?? true
      }
      if other.routerID != peer.routerID, sharesNodes {
        return FieldError(
          .conflictingPeers, field: "spec.routerID", rival: other.source,
          "\(other.source) uses a different router ID and selects some of the same nodes, but FRR supports only one router ID per node: use the same routerID"
        )
      }
      if other.myASN != peer.myASN, other.vrf == peer.vrf, sharesNodes {
        return FieldError(
          .conflictingPeers, field: "spec.myASN", rival: other.source,
          "\(other.source) uses local ASN \(other.myASN) and selects some of the same nodes, but FRR supports only one ASN per VRF: use the same myASN, and set localASN to present a different ASN to a peer"
        )
      }
    }
    return nil
  }
}
