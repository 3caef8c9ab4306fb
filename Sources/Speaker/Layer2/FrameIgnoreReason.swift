/// The reason why a frame gets no reply.
package enum FrameIgnoreReason: String, Error, Hashable, Sendable, CaseIterable {
  /// The frame arrived on an interface that the responder does not use, or does not use for this address family.
  case unusedInterface
  /// The frame is too short for its type.
  case truncated
  /// The frame is neither ARP nor IPv6.
  case otherEtherType
  /// The ARP packet is for another hardware type or protocol.
  case notEthernetIPv4
  /// An ARP packet other than a request. Its sender is still checked for address conflicts.
  case notRequest
  /// An IPv6 packet other than a neighbor solicitation. An advertisement is still checked for address conflicts.
  case notSolicitation
  /// The Ethernet destination is another host.
  case otherDestination
  /// The frame comes from one of this node's own MAC addresses.
  case ownFrame
  /// The sender's MAC address is zero, broadcast or multicast.
  case invalidSender
  /// A solicitation that was forwarded by a router (RFC 4861 §7.1.1).
  case hopLimit
  case checksum
  /// A solicitation that breaks another rule of RFC 4861 §7.1.1.
  case malformedSolicitation
  /// A multicast solicitation lacks the source link-layer address option, which the reply needs.
  case noSourceLinkLayerAddress
  /// The requested address is not announced by this node.
  case notAnnounced
  /// The address is announced, but not on this interface.
  case otherInterface
  /// The address is not announced yet, because this node is still probing it or another host is using it.
  case probedAddress
  /// The requester exceeded its rate limit.
  case rateLimited
}

extension FrameIgnoreReason {
  init(_ error: ARPPacket.DecodingError) {
    switch error {
    case .truncated: self = .truncated
    case .notEthernetIPv4: self = .notEthernetIPv4
    }
  }

  init(_ error: NeighborDiscoveryError) {
    switch error {
    case .truncated: self = .truncated
    case .notNeighborDiscovery: self = .notSolicitation
    case .hopLimit: self = .hopLimit
    case .checksum: self = .checksum
    case .code, .multicastTarget, .option, .unspecifiedSource, .solicitedMulticast:
      self = .malformedSolicitation
    }
  }
}
