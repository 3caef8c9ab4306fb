import ErrorText
import Glibc
import NIOCore

/// The address and port of an endpoint.
package struct ListenAddress: Sendable, Hashable {
  /// An address literal.
  package var host: String
  /// 0 lets the kernel choose.
  package var port: Int

  package init(host: String, port: Int) {
    self.host = host
    self.port = port
  }

  package static func loopback(port: Int) -> ListenAddress {
    ListenAddress(host: "127.0.0.1", port: port)
  }

  /// All addresses of the host, of both families where the kernel has IPv6.
  package static func everywhere(port: Int) -> ListenAddress {
    let hasIPv6 = access("/proc/net/if_inet6", R_OK) == 0
    return ListenAddress(host: hasIPv6 ? "::" : "0.0.0.0", port: port)
  }

  /// Runs a server that listens here.
  /// - Throws: ``ListenError`` when its socket cannot be opened.
  func serving(_ run: () async throws -> Void) async throws {
    do {
      try await run()
    } catch let error as IOError where ListenError.codes.contains(error.errnoCode) {
      throw ListenError(address: self, isTaken: error.errnoCode == EADDRINUSE, cause: error)
    }
  }
}

/// An address on which no socket can be opened.
package struct ListenError: Error, CustomStringConvertible {
  /// The kernel's answers when an address cannot be bound. No later operation of a server returns them.
  fileprivate static let codes = [EADDRINUSE, EADDRNOTAVAIL, EACCES]

  package var address: ListenAddress
  /// Whether another process listens there.
  package var isTaken: Bool
  package var cause: any Error

  package var description: String {
    isTaken
      ? "port \(address.port) is in use by another process: stop that process, or choose a different port"
      : "cannot listen on \(address.host) port \(address.port): \(cause.plainText)"
  }
}
