package import Layer2
import MetalLBAPI
package import NetworkAddresses

/// Follows test connections to a Service through one node, using the packets that the node receives and sends.
///
/// ```
///            SYN ─▶ arrival ─▶ forwardedTo ─▶ endpoint
/// client                    (node)
///        SYN-ACK ◀─ departure ◀─ hasEndpointReplied
/// ```
///
/// The trace shows what the kernel really does, whichever service proxy, firewall and routing rules the node has.
/// Packets are matched by the sequence number of the SYN. The connections of real clients are ignored.
package struct HandshakeTrace: Sendable {
  package struct Connection: Sendable, Hashable {
    package var source: IPAddress
    /// The Service's address.
    package var address: IPAddress
    /// Whether the querying machine opened the connection. Otherwise, it is the link probe of another speaker.
    package var isFromClient: Bool
    /// The interface on which the SYN arrived.
    package var arrival: String
    /// The destination of the SYN when it left the node.
    var forwardedTo: IPAddress?
    var hasEndpointReplied = false
    /// The interface on which the SYN-ACK left.
    var departure: String?
    var isReset = false
    var rejection: Rejection?

    /// Whether an endpoint accepted or refused the connection.
    var isAnswered: Bool { hasEndpointReplied || departure != nil || isReset && forwardedTo != nil }
  }

  /// An ICMP Destination Unreachable message.
  struct Rejection: Sendable, Hashable {
    var code: UInt8
    /// The host that sent the message, or nil if this node did.
    var sender: IPAddress?
  }

  /// The maximum number of connections from clients, and also from speakers.
  private static let maximumConnections = 128

  private let addresses: [IPAddress]
  private var connectionsBySequenceNumber: [UInt32: Connection] = [:]
  private var counts = (clients: 0, speakers: 0)
  /// The endpoints for which no SYN has left the node, not even one of the node's own.
  private(set) var unsentEndpoints: Set<IPAddress>
  /// Whether to follow new connections. Turn this off shortly before the trace ends, so that a connection is not
  /// mistaken for a dropped one.
  package var acceptsNewConnections = true

  package init(addresses: [IPAddress], endpoints: some Sequence<IPAddress>) {
    self.addresses = addresses
    unsentEndpoints = Set(endpoints)
  }

  /// The traced connections, with those of the querying machine first.
  package var connections: [Connection] {
    connectionsBySequenceNumber.values.sorted {
      ($0.isFromClient ? 0 : 1, $0.source) < ($1.isFromClient ? 0 : 1, $1.source)
    }
  }

  /// Records a packet that the node received. A packet passes lower interfaces, such as the parent of a VLAN, first.
  ///
  /// - Parameter isForOtherHost: Whether the frame is addressed to another MAC address.
  package mutating func recordIncoming(
    _ packet: HandshakePacket, on interface: String, isForOtherHost: Bool = false
  ) {
    let key = packet.initialSequenceNumber
    switch packet.kind {
    case .syn(let segmentSize):
      guard !isForOtherHost, addresses.contains(packet.destination) else { return }
      if let known = connectionsBySequenceNumber[key] {
        if known.forwardedTo == nil { connectionsBySequenceNumber[key]?.arrival = interface }
        return
      }
      // The SYN of a link probe has no options. No node forwards a packet from a link-local address.
      let isFromClient = segmentSize == SpeakerQuery.markedSegmentSize
      guard acceptsNewConnections, !packet.source.isLinkLocal, isFromClient || segmentSize == nil,
        (isFromClient ? counts.clients : counts.speakers) < Self.maximumConnections
      else { return }
      if isFromClient { counts.clients += 1 } else { counts.speakers += 1 }
      connectionsBySequenceNumber[key] = Connection(
        source: packet.source, address: packet.destination, isFromClient: isFromClient,
        arrival: interface)
    case .synAck: connectionsBySequenceNumber[key]?.hasEndpointReplied = true
    case .reset: break
    case .unreachable(let code):
      connectionsBySequenceNumber[key]?.rejection = Rejection(code: code, sender: packet.source)
    }
  }

  /// Records a packet that the node sent. A packet passes upper interfaces, such as a VLAN, first.
  package mutating func recordOutgoing(_ packet: HandshakePacket, on interface: String) {
    if case .syn = packet.kind { unsentEndpoints.remove(packet.destination) }
    guard var connection = connectionsBySequenceNumber[packet.initialSequenceNumber] else { return }
    switch packet.kind {
    case .syn: connection.forwardedTo = connection.forwardedTo ?? packet.destination
    case .synAck: connection.departure = connection.departure ?? interface
    case .reset: connection.isReset = true
    case .unreachable(let code):
      connection.rejection = connection.rejection ?? Rejection(code: code)
    }
    connectionsBySequenceNumber[packet.initialSequenceNumber] = connection
  }
}
