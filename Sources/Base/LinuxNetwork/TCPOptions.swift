import CLinuxNetwork
import Glibc

/// Options for a TCP socket owned by another component, such as SwiftNIO.
///
/// A SwiftNIO channel exposes its descriptor through `pipeline.syncOperations.withUnsafeTransportIfAvailable`. Apply
/// the options in the channel initializer, before the socket connects or listens. An accepted connection inherits the
/// options of its listener.
///
/// The options always include TCP keepalives, so that a peer that has lost an idle connection gets to reset it.
package struct TCPOptions: Hashable, Sendable {
  /// The interface or VRF to bind to. It must be set before the socket connects or listens.
  package var device: String?
  /// The maximum distance to the peer in hops, where 1 means the same link (GTSM, RFC 5082). Packets are sent with TTL
  /// 255, and the kernel drops packets that have traveled farther. Nil keeps the kernel's defaults and disables the
  /// check.
  package var ttlSecurityHops: UInt8?

  package init(device: String? = nil, ttlSecurityHops: UInt8? = nil) {
    self.device = device
    self.ttlSecurityHops = ttlSecurityHops
  }

  /// Returns the interface or VRF that a socket is bound to, if any. An accepted connection inherits its listener's
  /// device. If the listener has no device, the connection is bound to the ingress VRF.
  package static func device(of descriptor: Int32) throws(LinuxError) -> String? {
    var name = [UInt8](repeating: 0, count: Int(CLN_INTERFACE_NAME_SIZE))
    try LinuxError.check(cln_get_bound_device(descriptor, &name), "read socket interface")
    let text = String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)
    return text.isEmpty ? nil : text
  }

  /// Sends a probe every 15 s, with the highest count that Linux allows. If this side gave up during a network outage,
  /// a peer without a timer of its own would keep the old connection and reject new ones.
  private static let keepaliveOptions: [(level: Int32, name: Int32, value: Int32)] = [
    (SOL_SOCKET, SO_KEEPALIVE, 1), (SOL_TCP, TCP_KEEPIDLE, 15), (SOL_TCP, TCP_KEEPINTVL, 15),
    (SOL_TCP, TCP_KEEPCNT, 127),
  ]

  package func apply(to descriptor: Int32) throws(LinuxError) {
    for option in Self.keepaliveOptions {
      var value = option.value
      guard setsockopt(descriptor, option.level, option.name, &value, 4) == 0 else {
        throw LinuxError("enable TCP keepalives", code: errno)
      }
    }
    if let device {
      try LinuxError.check(cln_bind_to_device(descriptor, device), "bind to interface \(device)")
    }
    if let ttlSecurityHops {
      // Treat 0 hops as 1, because 0 would reject all peers.
      let minimumTTL = 255 - (max(1, ttlSecurityHops) - 1)
      try LinuxError.check(cln_set_time_to_live(descriptor, 255), "set TTL")
      try LinuxError.check(cln_set_minimum_time_to_live(descriptor, minimumTTL), "set minimum TTL")
    }
  }
}
