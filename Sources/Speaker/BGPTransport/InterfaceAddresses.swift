import BGP
import LinuxNetwork
import NIOCore
import NetworkAddresses

extension [NetworkInterface] {
  /// Returns the first interface that has an address.
  func first(with address: IPAddress) -> NetworkInterface? {
    first { $0.addresses.contains { $0.address == address } }
  }
}

extension LocalAddress {
  /// The addresses of all interfaces.
  static func all(of interfaces: [NetworkInterface]) -> [LocalAddress] {
    interfaces.flatMap { interface in
      interface.addresses.map { address in
        LocalAddress(
          address.address, prefixLength: address.prefixLength, interface: interface.name,
          isUsable: address.isUsable && !address.flags.contains(.deprecated),
          isSecondary: address.flags.contains(.secondary),
          isLeased: !address.flags.contains(.permanent))
      }
    }
  }
}

extension PeerLink {
  /// Looks up the route to the peer in the calling thread's network namespace.
  ///
  /// - Parameter device: The VRF or interface that the connection has to use.
  init(
    from local: IPAddress, to remote: IPAddress, device: String?, _ interfaces: [NetworkInterface]
  ) {
    let own = interfaces.first(with: local)
    let deviceIndex = interfaces.first { $0.name == device }?.index
    // A link-local peer is always on the same link as the session's local address.
    if !remote.isLinkLocal,
      let route = try? RouteLookup(to: remote, from: local, device: deviceIndex),
      let interface = interfaces.first(where: { $0.index == route.interfaceIndex })
    {
      self.init(
        interface: interface.name,
        distance: route.isLocal ? .sameNode : route.hasGateway ? .remote : .onLink)
    } else {
      self.init(interface: own?.name ?? "", distance: remote.isLinkLocal ? .onLink : .remote)
    }
  }
}

extension SocketAddress {
  /// The IP address. An IPv4-mapped address (RFC 4291 §2.5.5.2) is converted to IPv4.
  var ip: IPAddress? {
    // sockaddr_in: family, port, address; sockaddr_in6: family, port, flow, address.
    let range: Range<Int>
    switch self {
    case .v4: range = 4..<8
    case .v6: range = 8..<24
    case .unixDomainSocket: return nil
    }
    return withSockAddr { pointer, size in
      IPAddress(bytes: UnsafeRawBufferPointer(start: pointer, count: size)[range])?.unmapped
    }
  }
}
