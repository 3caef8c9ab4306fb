import CLinuxNetwork
import NetworkAddresses

/// A conntrack entry that can be deleted without resetting a connection: it has seen no reply, or it is a UDP flow with
/// destination NAT.
///
/// The kernel makes the NAT decision on the first packet. A client that keeps using the same port is bound to that
/// decision until it pauses for at least 30 s, or until the entry is deleted.
package struct RestartableConnection: Hashable, Sendable {
  /// The status bits IPS_DST_NAT and IPS_SEEN_REPLY.
  static let (translatedStatus, repliedStatus): (UInt32, UInt32) = (1 << 5, 1 << 1)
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
  /// The destination address after NAT, or nil if the entry has no destination NAT.
  package let translatedDestination: [UInt8]?
  /// The IP protocol number.
  package let transportProtocol: UInt8
  /// The destination port, or nil if the protocol has no ports.
  package let destinationPort: UInt16?
  /// Whether this is an ICMP echo request (RFC 792, RFC 4443).
  package let isEchoRequest: Bool

  /// Decodes a conntrack entry. Returns nil if it is not restartable, which includes a TCP connection that conntrack
  /// picked up midstream.
  init?(_ payload: RawSpan) {
    guard let status = payload.uint32(CTA_STATUS, from: 4),
      let family = payload.byte(at: 0),
      let tuple = payload.value(CTA_TUPLE_ORIG, from: 4),
      let identifier = payload.value(CTA_ID, from: 4),
      let destination = payload.value(CTA_TUPLE_ORIG, CTA_TUPLE_IP, CTA_IP_V4_DST, from: 4)
        ?? payload.value(CTA_TUPLE_ORIG, CTA_TUPLE_IP, CTA_IP_V6_DST, from: 4),
      let transport = payload.attribute(CTA_TUPLE_ORIG, CTA_TUPLE_PROTO, from: 4)
    else { return nil }
    let details = payload.extracting(transport)
    let replySource =
      payload.value(CTA_TUPLE_REPLY, CTA_TUPLE_IP, CTA_IP_V4_SRC, from: 4)
      ?? payload.value(CTA_TUPLE_REPLY, CTA_TUPLE_IP, CTA_IP_V6_SRC, from: 4)
    // IPVS changes the reply's source without setting the status bit.
    let isTranslated =
      status & Self.translatedStatus != 0 || replySource ?? destination != destination
    guard let number = details.uint8(CTA_PROTO_NUM),
      status & Self.repliedStatus == 0 || isTranslated && number == 17
    else { return nil }
    if number == 6 {
      let state = payload.uint8(CTA_PROTOINFO, CTA_PROTOINFO_TCP, CTA_PROTOINFO_TCP_STATE, from: 4)
      guard state == Self.synSentState else { return nil }
    }
    self.family = family
    self.tuple = tuple
    self.identifier = identifier
    zone = payload.value(CTA_ZONE, from: 4)
    self.destination = destination
    translatedDestination = isTranslated ? replySource : nil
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
