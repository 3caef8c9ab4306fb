private import Glibc

/// Reserves TCP ports on loopback for servers that tests start as separate processes.
package enum ReservedPort {
  /// Returns a port that stays reserved until this process exits.
  ///
  /// The reservation is a bound socket that never listens. The kernel does not assign its port to any other socket, but a server
  /// that sets `SO_REUSEADDR`, as Go and SwiftNIO servers do, can still bind it explicitly (socket(7)).
  package static func next() throws -> Int {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    var isEnabled: Int32 = 1
    let isBound = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, length) == 0 && getsockname(descriptor, $0, &length) == 0
      }
    }
    guard isBound, setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isEnabled, 4) == 0 else {
      throw ControlPlaneError(description: "cannot reserve a TCP port: errno \(errno)")
    }
    return Int(UInt16(bigEndian: address.sin_port))
  }
}
