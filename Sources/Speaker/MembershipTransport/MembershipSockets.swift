import Glibc
import LinuxNetwork
import Membership
import NIOCore
import NIOPosix
import NetworkAddresses

/// The UDP and TCP sockets that a member listens on, which use the same port.
struct MembershipSockets: Sendable {
  let tcpListener: any Channel
  let udpSocket: GossipSocket
  /// The address that is advertised to other members.
  let advertisedMemberAddress: MemberAddress

  /// The listen backlog. When it is full, the kernel stops responding, so other members would mistake a stalled process
  /// for a dead node.
  private static let backlog: CInt = 4096
  /// The `TCP_DEFER_ACCEPT` timeout in seconds (tcp(7)). A `KernelProbe` sends no data, so this option keeps it out
  /// of the accept queue.
  private static let deferAcceptSeconds = 1
  /// The number of attempts to find a free port. The port chosen for TCP may be in use for UDP.
  private static let maximumBindAttempts = 10

  /// Binds the TCP socket.
  static func listen(
    _ configuration: MembershipConfiguration, on eventLoop: any EventLoop,
    acceptStream: @escaping @Sendable (any Channel) -> EventLoopFuture<Void>
  ) async throws -> any Channel {
    try await ServerBootstrap(group: eventLoop)
      .serverChannelOption(.backlog, value: backlog)
      .serverChannelOption(.tcpOption(.init(rawValue: TCP_DEFER_ACCEPT)), value: deferAcceptSeconds)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      // Pause accepting when the process runs out of file descriptors.
      .serverChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler())
        }
      }
      .childChannelInitializer(acceptStream)
      .bind(
        to: SocketAddress(ipAddress: "\(configuration.bindAddress)", port: Int(configuration.port))
      )
      .get()
  }

  /// Binds both sockets.
  ///
  /// - Parameter acceptStream: Called on the event loop for each inbound connection.
  static func bind(
    _ configuration: MembershipConfiguration, on eventLoop: any EventLoop,
    acceptStream: @escaping @Sendable (any Channel) -> EventLoopFuture<Void>
  ) async throws(MembershipError) -> MembershipSockets {
    let address = configuration.bindAddress
    var attempt = 1
    while true {
      do {
        let listener = try await listen(configuration, on: eventLoop, acceptStream: acceptStream)
        do {
          let port = listener.localAddress?.port ?? Int(configuration.port)
          let udpSocket = try GossipSocket(
            on: TransportAddress(address, port: UInt16(truncatingIfNeeded: port)))
          guard let host = try await advertisedAddress(configuration, on: eventLoop),
            let advertised = MemberAddress(
              bytes: host.bytes, port: UInt16(truncatingIfNeeded: port))
          else {
            throw MembershipError.noAddressToAdvertise
          }
          return MembershipSockets(
            tcpListener: listener, udpSocket: udpSocket, advertisedMemberAddress: advertised)
        } catch {
          listener.close(promise: nil)
          throw error
        }
      } catch let error as MembershipError {
        throw error
      } catch {
        attempt += 1
        guard configuration.port == 0, attempt <= maximumBindAttempts else {
          throw .bindFailed(address: address, port: configuration.port, cause: error)
        }
      }
    }
  }

  private static func advertisedAddress(
    _ configuration: MembershipConfiguration, on eventLoop: any EventLoop
  ) async throws -> IPAddress? {
    if let address = configuration.advertisedAddress { return address }
    guard configuration.bindAddress.isUnspecified else { return configuration.bindAddress }
    let addresses = try System.enumerateDevices()
      .compactMap { $0.address?.ipAddress }.compactMap { IPAddress($0) }
    var sourceAddresses: [AddressFamily: IPAddress] = [:]
    for family in AddressFamily.allCases {
      sourceAddresses[family] = await defaultSourceAddress(family, on: eventLoop)
    }
    return IPAddress.advertisedAddress(
      boundTo: configuration.bindAddress.family, among: addresses, defaultSources: sourceAddresses)
  }

  /// Returns the source address that this host uses for remote destinations, or nil if there is no route. No packet is
  /// sent.
  private static func defaultSourceAddress(
    _ family: AddressFamily, on eventLoop: any EventLoop
  ) async -> IPAddress? {
    // These addresses are reserved for documentation (RFC 5737, RFC 3849).
    let remoteAddress = family == .ipv4 ? "192.0.2.1" : "2001:db8::1"
    guard
      let channel = try? await DatagramBootstrap(group: eventLoop)
        .connect(to: SocketAddress(ipAddress: remoteAddress, port: 9)).get()
    else { return nil }
    defer { channel.close(promise: nil) }
    return channel.localAddress?.ipAddress.flatMap { IPAddress($0) }
  }
}

extension IPAddress {
  /// Returns the address to advertise for a member that is bound to the unspecified address.
  ///
  /// The source address of a route is preferred, because other addresses may belong to container bridges, which have
  /// the same address on every host.
  ///
  /// - Parameters:
  ///   - family: The family of the bind address. An IPv6 socket is also reachable over IPv4.
  ///   - addresses: All addresses of this host.
  ///   - sourceAddresses: The source addresses of its routes to remote destinations.
  static func advertisedAddress(
    boundTo family: AddressFamily, among addresses: [IPAddress],
    defaultSources sourceAddresses: [AddressFamily: IPAddress]
  ) -> IPAddress? {
    let families: [AddressFamily] = family == .ipv6 ? [.ipv6, .ipv4] : [.ipv4]
    for family in families {
      let candidates = addresses.filter { $0.family == family && $0.isRoutable }.sorted()
      if let address = sourceAddresses[family], candidates.contains(address) { return address }
      if let address = candidates.first(where: \.isPrivate) ?? candidates.first { return address }
    }
    return nil
  }

  /// Whether other hosts can reach the address. This is false for loopback and link-local addresses.
  private var isRoutable: Bool { !isLoopback && !isLinkLocal }

  private static let privateBlocks = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"]
    .compactMap { CIDRBlock($0) }

  /// Whether the address is private (RFC 1918, RFC 4193).
  private var isPrivate: Bool {
    Self.privateBlocks.contains { $0.contains(self) }
  }
}

extension MemberAddress {
  /// The socket address. It is never nil in practice, because a member's address has 4 or 16 bytes.
  var socketAddress: SocketAddress? {
    try? SocketAddress(packedIPAddress: ByteBuffer(bytes: unmappedBytes), port: Int(port))
  }
}
