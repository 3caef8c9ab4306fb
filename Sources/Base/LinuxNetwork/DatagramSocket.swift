import CLinuxNetwork
import NetworkAddresses

/// A UDP socket that never blocks, in the network namespace in which it was made. Packets leave with TTL 255 and as network
/// control.
package struct DatagramSocket: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  /// - Parameters:
  ///   - address: this end's. Port 0 leaves the port to the kernel, an unspecified address the address of each packet.
  ///   - device: an interface or a VRF, for both directions.
  ///   - others: the descriptors of sockets with the same port for other VRFs. The kernel allows that only while all of
  ///     them have `SO_REUSEADDR`. The option is set only during the call, so that no other program gets the port.
  package init(
    on address: TransportAddress, device: String? = nil, beside others: [Int32] = []
  ) throws(LinuxError) {
    let socket = try OwnedDescriptor(
      cln_udp_socket(address.address.family == .ipv6 ? 1 : 0), "open UDP socket")
    let descriptor = socket.rawValue
    _ = try LinuxError.check(cln_set_ipv6_only(descriptor), "set IPV6_V6ONLY")
    _ = try LinuxError.check(cln_receive_details(descriptor), "enable TTL and interface reporting")
    if let device {
      _ = try LinuxError.check(
        cln_bind_to_device(descriptor, device), "bind to interface \(device)")
    }
    _ = try LinuxError.check(cln_set_time_to_live(descriptor, 255), "set TTL")
    _ = try LinuxError.check(cln_set_network_control(descriptor), "set traffic class")
    var raw = address.raw
    let sharing = others.isEmpty ? [] : others + [descriptor]
    for descriptor in sharing { _ = cln_set_reuse_address(descriptor, 1) }
    let result = cln_bind(descriptor, &raw)
    for descriptor in sharing { _ = cln_set_reuse_address(descriptor, 0) }
    _ = try LinuxError.check(result, "bind to \(address)")
    self.socket = socket
  }

  /// Readable when datagrams are waiting.
  package var descriptor: Int32 { socket.rawValue }

  /// Reads as many waiting datagrams as fit into the batch; without any, the batch is empty.
  package func receive(into batch: inout ReceivedDatagrams) throws(LinuxError) {
    try batch.fill(from: descriptor)
  }

  package func send(_ bytes: [UInt8], to peer: TransportAddress) throws(LinuxError) {
    try Self.send(bytes, to: peer, from: descriptor)
  }
}

/// For sockets that another component reads, such as an event loop.
extension DatagramSocket {
  /// A bound UDP socket with the kernel's settings. The caller closes it.
  package static func open(on address: TransportAddress) throws(LinuxError) -> Int32 {
    let socket = try OwnedDescriptor(
      cln_udp_socket(address.address.family == .ipv6 ? 1 : 0), "open UDP socket")
    var raw = address.raw
    _ = try LinuxError.check(cln_bind(socket.rawValue, &raw), "bind to \(address)")
    return socket.release()
  }

  /// Sends a datagram now or not at all.
  package static func send(
    _ bytes: [UInt8], to peer: TransportAddress, from descriptor: Int32
  ) throws(LinuxError) {
    var raw = peer.raw
    _ = try LinuxError.check(
      cln_send_datagram(descriptor, &raw, bytes, UInt32(bytes.count)), "send to \(peer)")
  }
}
