import CLinuxNetwork
import NetworkAddresses

/// A non-blocking UDP socket that stays in the network namespace where it was created. Packets are sent with TTL 255
/// and marked as network control traffic.
package struct DatagramSocket: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  /// Opens and binds a socket.
  ///
  /// - Parameters:
  ///   - address: The local address. If the port is 0, the kernel chooses a port. If the IP address is
  ///     unspecified, the kernel chooses the source address for each packet.
  ///   - device: The interface or VRF to use for both sending and receiving.
  ///   - others: The descriptors of sockets bound to the same port in other VRFs. Sharing the port requires
  ///     `SO_REUSEADDR` on every socket. The option is cleared after binding, so that no other process can bind
  ///     the port.
  package init(
    on address: TransportAddress, device: String? = nil, sharingPortWith others: [Int32] = []
  ) throws(LinuxError) {
    let socket = try OwnedDescriptor(
      cln_udp_socket(address.address.family == .ipv6 ? 1 : 0), "open UDP socket")
    let descriptor = socket.rawValue
    try LinuxError.check(cln_set_ipv6_only(descriptor), "set IPV6_V6ONLY")
    try LinuxError.check(cln_receive_details(descriptor), "enable TTL and interface reporting")
    if let device {
      try LinuxError.check(cln_bind_to_device(descriptor, device), "bind to interface \(device)")
    }
    try LinuxError.check(cln_set_time_to_live(descriptor, 255), "set TTL")
    try LinuxError.check(cln_set_network_control(descriptor), "set traffic class")
    var raw = address.cAddress
    let sharing = others.isEmpty ? [] : others + [descriptor]
    for descriptor in sharing { _ = cln_set_reuse_address(descriptor, 1) }
    let result = cln_bind(descriptor, &raw)
    for descriptor in sharing { _ = cln_set_reuse_address(descriptor, 0) }
    try LinuxError.check(result, "bind to \(address)")
    self.socket = socket
  }

  /// The file descriptor, which is readable when datagrams are pending.
  package var descriptor: Int32 { socket.rawValue }

  /// Reads as many pending datagrams as fit in the batch. The batch is empty if none are pending.
  package func receive(into batch: inout ReceivedDatagrams) throws(LinuxError) {
    try batch.fill(from: descriptor)
  }

  package func send(_ bytes: [UInt8], to peer: TransportAddress) throws(LinuxError) {
    try Self.send(bytes, to: peer, from: descriptor)
  }
}

/// Operations on raw file descriptors. Another component, such as an event loop, owns and reads the socket.
extension DatagramSocket {
  /// Opens and binds a UDP socket with the kernel's default options. The caller must close it.
  package static func open(on address: TransportAddress) throws(LinuxError) -> Int32 {
    let socket = try OwnedDescriptor(
      cln_udp_socket(address.address.family == .ipv6 ? 1 : 0), "open UDP socket")
    var raw = address.cAddress
    try LinuxError.check(cln_bind(socket.rawValue, &raw), "bind to \(address)")
    return socket.release()
  }

  /// Sends a datagram without blocking or retrying.
  package static func send(
    _ bytes: [UInt8], to peer: TransportAddress, from descriptor: Int32
  ) throws(LinuxError) {
    var raw = peer.cAddress
    try LinuxError.check(
      cln_send_datagram(descriptor, &raw, bytes, UInt32(bytes.count)), "send to \(peer)")
  }
}
