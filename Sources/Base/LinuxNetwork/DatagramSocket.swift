import CLinuxNetwork
import Glibc
import NetworkAddresses

/// A non-blocking UDP socket that stays in the network namespace where it was created.
package struct DatagramSocket: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  /// Opens and binds a socket whose packets are sent with TTL 255 and marked as network control traffic.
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

  /// Opens and binds a socket with the kernel's default options, apart from the size of its receive buffer.
  ///
  /// - Parameter receiveBufferSize: The requested size in bytes. The kernel may grant less.
  package init(on address: TransportAddress, receiveBufferSize: Int32) throws(LinuxError) {
    let socket = try OwnedDescriptor(
      cln_udp_socket(address.address.family == .ipv6 ? 1 : 0), "open UDP socket")
    var size = receiveBufferSize
    setsockopt(socket.rawValue, SOL_SOCKET, SO_RCVBUF, &size, socklen_t(MemoryLayout<Int32>.size))
    var raw = address.cAddress
    try LinuxError.check(cln_bind(socket.rawValue, &raw), "bind to \(address)")
    self.socket = socket
  }

  /// The file descriptor, which is readable when datagrams are pending.
  package var descriptor: Int32 { socket.rawValue }

  /// Reads as many pending datagrams as fit in the batch. The batch is empty if none are pending.
  package func receive(into batch: inout ReceivedDatagrams) throws(LinuxError) {
    try batch.fill(from: descriptor)
  }

  /// Reads one datagram, truncated to the length of the buffer. Returns nil if none is pending.
  package func receive(using buffer: inout [UInt8]) throws(LinuxError) -> (
    bytes: [UInt8], source: TransportAddress
  )? {
    var datagram = cln_datagram()
    let result = cln_receive_datagrams(descriptor, &buffer, UInt32(buffer.count), &datagram, 1)
    if result == -EAGAIN { return nil }
    try LinuxError.check(result, "receive datagram")
    guard let source = TransportAddress(datagram.source) else { return nil }
    return (Array(buffer.prefix(Int(datagram.length))), source)
  }

  package func send(_ bytes: [UInt8], to peer: TransportAddress) throws(LinuxError) {
    try Self.send(bytes, to: peer, from: descriptor)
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
