package import NetworkAddresses

/// The settings for a BGP peer.
///
/// Settings can change at any time. A change that affects the OPEN message or the TCP connection resets the session
/// immediately. With graceful restart, the peer retains the routes during the reset. Other changes keep the session
/// up. A new hold time takes effect with the next session.
package struct PeerSettings: Sendable, Hashable {
  /// The AS that the peer is expected to be in.
  package enum RemoteAS: Sendable, Hashable {
    case number(ASNumber)
    /// The peer is in the same AS as this node (iBGP).
    case `internal`
    /// The peer is in any AS other than this node's (eBGP).
    case external
  }

  package enum Endpoint: Sendable, Hashable {
    /// - Parameter interface: Needed for a link-local address.
    case address(IPAddress, interface: String? = nil)
    /// An unnumbered peer at the other end of this link. The peer's address is learned from its router
    /// advertisements.
    case interface(String)
  }

  /// The unique name that identifies the peer in calls, reports and metrics.
  package var name: String
  package var endpoint: Endpoint
  package var port: UInt16 = 179
  /// The local AS number that this node presents to the peer.
  package var localAS: ASNumber
  package var remoteAS: RemoteAS
  /// The BGP identifier (router ID). It must be nonzero and is normally the same for all peers.
  package var identifier: IPv4Address
  /// The families whose routes may be advertised over the session.
  package var families: Set<AddressFamily>
  /// The proposed hold time: 3 s to 65535 s, or 0 to disable the hold timer. The lower of the two proposals is used.
  package var holdTime = Duration.seconds(90)
  /// The interval between KEEPALIVEs. It defaults to a third of the hold time, which is also the maximum.
  package var keepaliveInterval: Duration?
  /// The delay between connection attempts. The default is 0.5 s to 1 s.
  package var connectRetryTime: Duration?
  /// How long the peer should retain the routes while this speaker restarts (RFC 4724). Nil disables graceful
  /// restart.
  package var restartTime: Duration? = .seconds(15)
  /// Whether the peer may also initiate the connection. If false, only this speaker does.
  package var acceptsConnections = false
  package var connection = ConnectionSettings()

  /// The settings of the TCP connection.
  package struct ConnectionSettings: Sendable, Hashable {
    /// The local address to connect from. If nil, the kernel chooses it.
    package var sourceAddress: IPAddress?
    /// The VRF or interface to bind the connection to.
    package var device: String?
    /// The key for TCP MD5 signatures (RFC 2385), at most 80 bytes.
    package var password: BGPPassword?
    /// The maximum distance to the peer in hops, 1 to 254 (GTSM, RFC 5082). Nil disables the check.
    package var ttlSecurityHops: Int?
  }

  package init(
    name: String, endpoint: Endpoint, localAS: ASNumber, remoteAS: RemoteAS,
    identifier: IPv4Address, families: Set<AddressFamily>
  ) {
    self.name = name
    self.endpoint = endpoint
    self.localAS = localAS
    self.remoteAS = remoteAS
    self.identifier = identifier
    self.families = families
  }
}
