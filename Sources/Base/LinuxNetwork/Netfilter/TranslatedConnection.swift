import CLinuxNetwork
package import NetworkAddresses

/// The conntrack entry of an open TCP connection with destination NAT.
package struct TranslatedConnection: Hashable, Sendable {
  /// The status bits that an entry must have: destination NAT (IPS_DST_NAT) and a reply (IPS_SEEN_REPLY).
  static let requiredStatus: UInt32 = 1 << 5 | 1 << 1
  /// The states in which data can still flow: SYN_RECV, ESTABLISHED, FIN_WAIT and CLOSE_WAIT (`enum tcp_conntrack`).
  private static let openStates: ClosedRange<UInt8> = 2...5

  /// The client's address.
  package let source: IPAddress
  /// The address that the client connected to, before NAT.
  package let destination: IPAddress

  /// Decodes a conntrack entry. Returns nil unless it is an open TCP connection with destination NAT.
  init?(_ payload: RawSpan) {
    guard let status = payload.uint32(CTA_STATUS, from: 4),
      status & Self.requiredStatus == Self.requiredStatus,
      let state = payload.uint8(CTA_PROTOINFO, CTA_PROTOINFO_TCP, CTA_PROTOINFO_TCP_STATE, from: 4),
      Self.openStates.contains(state),
      let range = payload.attribute(CTA_TUPLE_ORIG, CTA_TUPLE_IP, from: 4)
    else { return nil }
    let tuple = payload.extracting(range)
    guard let from = tuple.value(CTA_IP_V4_SRC) ?? tuple.value(CTA_IP_V6_SRC),
      let to = tuple.value(CTA_IP_V4_DST) ?? tuple.value(CTA_IP_V6_DST),
      let source = IPAddress(bytes: from),
      let destination = IPAddress(bytes: to)
    else { return nil }
    self.source = source
    self.destination = destination
  }
}
