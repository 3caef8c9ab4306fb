import BGP
import ErrorText
import Glibc
import LinuxNetwork
import NIOCore
import NIOPosix
import NetworkAddresses

/// The address to connect to, and the socket options to set before connecting.
struct ConnectionTarget: Sendable {
  let address: SocketAddress
  private let peer: IPAddress
  private let settings: PeerSettings.ConnectionSettings

  /// Resolves the address of a peer from its settings.
  ///
  /// - Parameter links: The router discovery state of each unnumbered link, keyed by interface name.
  init(
    _ settings: PeerSettings, links: [String: RouterDiscoveryDaemon.LinkState]
  ) throws(SessionFailure.ConnectionError) {
    let peer: IPAddress
    var scope = 0
    switch settings.endpoint {
    case .address(let address, nil): peer = address
    case .address(let address, let interface?):
      guard let index = NetworkInterface.index(of: interface) else { throw .noDevice(interface) }
      (peer, scope) = (address, Int(index))
    case .interface(let name):
      switch links[name] {
      case .found(let router, let index): (peer, scope) = (.v6(router), Int(index))
      case .noInterface: throw .noDevice(name)
      case .failed(let error): throw .system("\(error)")
      case .down, .searching, nil: throw .noNeighbor
      }
    }
    self.settings = settings.connection
    self.peer = peer
    do {
      address = try SocketAddress(peer, port: settings.port, scope: scope)
    } catch {
      throw .system(error.plainText)
    }
  }

  /// Sets the socket options and binds the source address. The socket is bound to the device first, because the
  /// source address may exist only in that device's VRF.
  func prepare(_ channel: any Channel) -> EventLoopFuture<Void> {
    do {
      try channel.withDescriptor { descriptor in
        try TCPOptions(settings).apply(to: descriptor)
        if let password = settings.password {
          try TCPMD5Signature.setKey(password.text, for: .init(CIDRBlock(peer)), on: descriptor)
        }
      }
      guard let source = settings.sourceAddress else {
        return channel.eventLoop.makeSucceededVoidFuture()
      }
      return channel.bind(to: try SocketAddress(source, port: 0))
    } catch {
      return channel.eventLoop.makeFailedFuture(error)
    }
  }
}

extension TCPOptions {
  init(_ settings: PeerSettings.ConnectionSettings) {
    self.init(
      device: settings.device, ttlSecurityHops: settings.ttlSecurityHops.map(UInt8.init(clamping:)))
  }
}

extension Channel {
  /// Calls `body` with the socket's file descriptor. Must be called on the event loop.
  func withDescriptor(_ body: (Int32) throws -> Void) throws {
    _ = try pipeline.syncOperations.withUnsafeTransportIfAvailable {
      (descriptor: NIOBSDSocket.Handle) in try body(descriptor)
    }
  }
}

extension SocketAddress {
  /// Creates a socket address from an IP address and a port.
  ///
  /// - Parameter scope: The interface index of a link-local address.
  init(_ address: IPAddress, port: UInt16, scope: Int = 0) throws {
    try self.init(packedIPAddress: ByteBuffer(bytes: address.bytes), port: Int(port))
    guard scope != 0, case .v6(let plain) = self else { return }
    var raw = plain.address
    withUnsafeMutableBytes(of: &raw) {
      // In `sockaddr_in6`, the scope ID follows the family, port, flow info and address.
      $0.storeBytes(of: UInt32(truncatingIfNeeded: scope), toByteOffset: 24, as: UInt32.self)
    }
    self.init(raw)
  }
}

extension SessionFailure.ConnectionError {
  /// Classifies the system error from a failed connection attempt.
  init(_ error: any Error, _ settings: PeerSettings) {
    let code: Int32
    switch error {
    case let error as IOError: code = error.errnoCode
    case let error as LinuxError: code = error.code
    default:
      self = .system(error.plainText)
      return
    }
    switch code {
    case ECONNREFUSED: self = .refused
    case ETIMEDOUT: self = .timedOut
    case EHOSTUNREACH, ENETUNREACH, ENETDOWN, EHOSTDOWN: self = .unreachable
    case EADDRNOTAVAIL:
      self = settings.connection.sourceAddress.map { .noSourceAddress($0) } ?? .unreachable
    case ENODEV: self = settings.connection.device.map { .noDevice($0) } ?? .unreachable
    default: self = .system(error.plainText)
    }
  }
}
