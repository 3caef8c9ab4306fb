import CLinuxNetwork

/// Settings of a TCP socket that another component owns, such as SwiftNIO, whose channels provide their descriptor with
/// `pipeline.syncOperations.withUnsafeTransportIfAvailable`: in an initializer before they connect or listen. An accepted
/// connection inherits those of its listener.
package struct TCPOptions: Hashable, Sendable {
  /// The interface or VRF of the connection; only before the socket connects or listens.
  package var device: String?
  /// The largest accepted distance to the peer in hops, 1 for the same link (GTSM, RFC 5082). Packets leave with TTL 255,
  /// and the kernel drops packets that passed more routers. Nil is the kernel's default without a check.
  package var ttlSecurityHops: UInt8?
  /// The time that sent data may stay without an acknowledgement before the connection fails. Nil waits for minutes.
  package var userTimeout: Duration?

  package init(
    device: String? = nil, ttlSecurityHops: UInt8? = nil, userTimeout: Duration? = nil
  ) {
    self.device = device
    self.ttlSecurityHops = ttlSecurityHops
    self.userTimeout = userTimeout
  }

  /// The interface or VRF that a socket is bound to; nil for none. An accepted connection has that of its listener, or else
  /// the VRF in which it arrived.
  package static func device(of descriptor: Int32) throws(LinuxError) -> String? {
    var name = [UInt8](repeating: 0, count: Int(CLN_INTERFACE_NAME_SIZE))
    _ = try LinuxError.check(cln_get_bound_device(descriptor, &name), "read socket interface")
    let text = String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)
    return text.isEmpty ? nil : text
  }

  package func apply(to descriptor: Int32) throws(LinuxError) {
    if let device {
      _ = try LinuxError.check(
        cln_bind_to_device(descriptor, device), "bind to interface \(device)")
    }
    if let ttlSecurityHops {
      // 0 hops would refuse all peers.
      let least = 255 - (max(1, ttlSecurityHops) - 1)
      _ = try LinuxError.check(cln_set_time_to_live(descriptor, 255), "set TTL")
      _ = try LinuxError.check(
        cln_set_minimum_time_to_live(descriptor, least), "set minimum TTL")
    }
    if let userTimeout {
      let milliseconds = UInt32(Poller.milliseconds(max(.milliseconds(1), userTimeout)))
      _ = try LinuxError.check(
        cln_set_user_timeout(descriptor, milliseconds), "set TCP user timeout")
    }
  }
}
