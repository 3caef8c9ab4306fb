import CLinuxNetwork
import NetworkAddresses

/// A conntrack entry that has seen packets only from the client and has no destination NAT.
///
/// The kernel makes the NAT decision on the first packet. If a client started sending before the NAT rule existed and
/// keeps using the same port, its packets are not translated until it pauses for at least 30 s.
package struct UnrepliedConnection: Hashable, Sendable {
  /// The status bits that an entry must not have: destination NAT (IPS_DST_NAT) and a reply (IPS_SEEN_REPLY).
  static let excludedStatus: UInt32 = 1 << 5 | 1 << 1
  /// TCP_CONNTRACK_SYN_SENT
  private static let synSentState: UInt8 = 1

  /// The address family: 2 for IPv4 or 10 for IPv6.
  let family: UInt8
  /// The value of CTA_TUPLE_ORIG, which the kernel uses to look up the entry.
  let tuple: [UInt8]
  /// The entry's ID, which distinguishes it from a later connection with the same tuple.
  let identifier: [UInt8]
  let zone: [UInt8]?

  /// The destination address in network byte order.
  package let destination: [UInt8]
  /// The IP protocol number.
  package let transportProtocol: UInt8
  /// The destination port, or nil if the protocol has no ports.
  package let destinationPort: UInt16?
  /// Whether this is an ICMP echo request (RFC 792, RFC 4443).
  package let isEchoRequest: Bool

  /// Decodes a conntrack entry. Returns nil unless it is unreplied and has no destination NAT. Also returns nil for
  /// a TCP connection that conntrack picked up midstream.
  init?(_ payload: RawSpan) {
    guard let status = payload.uint32(CTA_STATUS, from: 4), status & Self.excludedStatus == 0,
      let family = payload.byte(at: 0),
      let tuple = payload.value(CTA_TUPLE_ORIG, from: 4),
      let identifier = payload.value(CTA_ID, from: 4),
      let destination = payload.value(CTA_TUPLE_ORIG, CTA_TUPLE_IP, CTA_IP_V4_DST, from: 4)
        ?? payload.value(CTA_TUPLE_ORIG, CTA_TUPLE_IP, CTA_IP_V6_DST, from: 4),
      let transport = payload.attribute(CTA_TUPLE_ORIG, CTA_TUPLE_PROTO, from: 4)
    else { return nil }
    let details = payload.extracting(transport)
    guard let number = details.uint8(CTA_PROTO_NUM) else { return nil }
    if number == 6 {
      let state = payload.uint8(CTA_PROTOINFO, CTA_PROTOINFO_TCP, CTA_PROTOINFO_TCP_STATE, from: 4)
      guard state == Self.synSentState else { return nil }
    }
    self.family = family
    self.tuple = tuple
    self.identifier = identifier
    zone = payload.value(CTA_ZONE, from: 4)
    self.destination = destination
    transportProtocol = number
    destinationPort = details.attribute(CTA_PROTO_DST_PORT)
      .flatMap { details.extracting($0).hostUInt16(at: 0) }
      .map { UInt16(bigEndian: $0) }
    let type =
      details.attribute(CTA_PROTO_ICMP_TYPE) ?? details.attribute(CTA_PROTO_ICMPV6_TYPE)
    let echo: UInt8 = number == 1 ? 8 : 128
    isEchoRequest = type.flatMap { details.extracting($0).byte(at: 0) } == echo
  }
}
