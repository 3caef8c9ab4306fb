import NetworkAddresses
import NetworkLab

/// The BGP sessions between the nodes and a router, reconstructed from a packet capture on the router's link.
struct CapturedSessions: Sendable, Hashable {
  private static let bgpPort: UInt16 = 179

  /// The number of sessions that each node opened.
  private(set) var sessionCounts: [IPv4Address: Int] = [:]
  /// The nodes that opened a new session while the previous one was still open. An overlap indicates that two speakers
  /// were running on the node.
  private(set) var overlappingNodes: Set<IPv4Address> = []

  /// Reconstructs the sessions from captured frames.
  ///
  /// - Parameter router: The router's address. The other end of each session is a node.
  init(in frames: [CapturedFrame], with router: IPAddress) {
    var open: [IPv4Address: Set<UInt16>] = [:]
    for frame in frames {
      guard let segment = Segment(frame.bytes), segment.ports.contains(Self.bgpPort) else {
        continue
      }
      let isFromNode = IPAddress.v4(segment.source) != router
      let node = isFromNode ? segment.source : segment.destination
      // Either side may have initiated the connection, so identify it by its ephemeral port.
      let connection = segment.ports.first { $0 != Self.bgpPort } ?? Self.bgpPort
      if segment.isClosing {
        open[node]?.remove(connection)
      } else if isFromNode, segment.isOpenMessage,
        open[node, default: []].insert(connection).inserted
      {
        sessionCounts[node, default: 0] += 1
        if open[node, default: []].count > 1 { overlappingNodes.insert(node) }
      }
    }
  }

  /// A TCP segment over IPv4 (RFC 791 §3.1, RFC 9293 §3.1).
  private struct Segment {
    var source: IPv4Address
    var destination: IPv4Address
    var ports: [UInt16]
    /// Whether FIN or RST is set.
    var isClosing: Bool
    /// Whether the payload starts with an OPEN message (RFC 4271 §4.1).
    var isOpenMessage: Bool

    init?(_ frame: [UInt8]) {
      func word(_ offset: Int) -> UInt16 { UInt16(frame[offset]) << 8 | UInt16(frame[offset + 1]) }
      func address(_ offset: Int) -> IPv4Address {
        IPv4Address(rawValue: UInt32(word(offset)) << 16 | UInt32(word(offset + 2)))
      }
      let packet = 14
      guard frame.count >= packet + 20, word(12) == 0x0800, frame[packet + 9] == 6 else {
        return nil
      }
      let segment = packet + Int(frame[packet] & 0xf) * 4
      guard frame.count >= segment + 20 else { return nil }
      source = address(packet + 12)
      destination = address(packet + 16)
      ports = [word(segment), word(segment + 2)]
      isClosing = frame[segment + 13] & 0b101 != 0
      let message = frame.dropFirst(segment + Int(frame[segment + 12] >> 4) * 4).prefix(19)
      isOpenMessage =
        message.count == 19 && message.prefix(16).allSatisfy { $0 == 0xff } && message.last == 1
    }
  }
}
