package import NetworkAddresses

/// Whether the peer is directly connected or reached through routers. The two kinds use different ports.
package enum SessionKind: Hashable, Sendable, CaseIterable {
  /// Single-hop BFD (RFC 5881), which accepts only packets that no router has forwarded.
  case singleHop
  /// Multihop BFD (RFC 5883).
  case multihop

  /// The UDP destination port for Control packets.
  package var port: UInt16 {
    switch self {
    case .singleHop: 3784
    case .multihop: 4784
    }
  }
}

/// The identity of a session.
package struct SessionKey: Hashable, Sendable {
  package var peer: IPAddress
  /// The local address. If nil, the kernel chooses it.
  package var local: IPAddress?
  /// The outgoing interface for the peer. Required for a link-local address.
  package var interface: String?
  package var vrf: String?

  package init(
    peer: IPAddress, local: IPAddress? = nil, interface: String? = nil, vrf: String? = nil
  ) {
    self.peer = peer
    self.local = local
    self.interface = interface
    self.vrf = vrf
  }
}

/// The settings of a session. Every setting except the key and the kind can change without taking the session down.
package struct SessionSettings: Hashable, Sendable {
  static let defaultEchoInterval = Duration.milliseconds(50)

  package var key: SessionKey
  /// Whether the session starts as single-hop or multihop. While it is down, it adopts the kind that the peer uses.
  package var kind: SessionKind
  /// The minimum interval at which this end is willing to receive Control packets.
  package var receiveInterval: Duration = .milliseconds(300)
  /// The desired interval between sent packets.
  package var transmitInterval: Duration = .milliseconds(300)
  /// The number of consecutive missed packets after which the peer takes the session down.
  package var detectMultiplier: UInt8 = 3
  /// Whether to send echo packets (single-hop only).
  package var isEchoEnabled = false
  /// The minimum interval between echo packets. It applies to both sent and looped-back packets.
  package var echoInterval = Self.defaultEchoInterval
  /// Whether this host loops back the peer's echo packets, which the kernel does if IP forwarding is enabled.
  package var loopsBackEchoes = true
  /// Whether to wait for the peer to send the first packet.
  package var isPassive = false
  /// The minimum TTL of received multihop packets. A value of 255 allows only directly connected peers. The default
  /// is nil, which accepts any TTL, because BIRD sends with TTL 64.
  package var minimumTimeToLive: UInt8?

  package init(_ key: SessionKey, kind: SessionKind = .singleHop) {
    self.key = key
    self.kind = kind
  }
}
