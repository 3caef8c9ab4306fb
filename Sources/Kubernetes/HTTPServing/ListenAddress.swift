import ErrorText
import Glibc
import NIOCore

/// The IP address and port on which a server listens.
package struct ListenAddress: Sendable, Hashable {
  /// The IP address in text form.
  package var host: String
  /// The port, or 0 to let the kernel choose one.
  package var port: Int

  package init(host: String, port: Int) {
    self.host = host
    self.port = port
  }

  package static func loopback(port: Int) -> ListenAddress {
    ListenAddress(host: "127.0.0.1", port: port)
  }

  /// Returns the wildcard address, which is dual-stack if this host uses IPv6.
  package static func wildcard(port: Int) -> ListenAddress {
    ListenAddress(host: "::", port: port)
  }

  /// The host to pass to the server. The IPv6 wildcard becomes the IPv4 wildcard if the server could not use it.
  ///
  /// That happens if the kernel has no IPv6, and also if the host has no IPv6 address other than `::1`: Hummingbird
  /// passes the host to getaddrinfo(3), whose default flag `AI_ADDRCONFIG` then rejects even a literal.
  var usableHost: String {
    guard host == "::" else { return host }
    let hasIPv6 = access("/proc/net/if_inet6", R_OK) == 0
    let isResolvable = (try? SocketAddress.makeAddressResolvingHost(host, port: port)) != nil
    return hasIPv6 && isResolvable ? host : "0.0.0.0"
  }

  /// Calls `run` to start a server on this address, and converts `bind` failures to ``ListenError``.
  /// - Throws: ``ListenError`` if the socket cannot be opened, or any other error that `run` throws.
  func mappingBindErrors(_ run: () async throws -> Void) async throws {
    do {
      try await run()
    } catch let error as IOError where ListenError.bindErrorCodes.contains(error.errnoCode) {
      throw ListenError(address: self, isAddressInUse: error.errnoCode == EADDRINUSE, cause: error)
    }
  }
}

/// A failure to listen on an address.
package struct ListenError: Error, CustomStringConvertible {
  /// The `errno` values that indicate a failed `bind`. The server's other system calls do not return these values.
  fileprivate static let bindErrorCodes = [EADDRINUSE, EADDRNOTAVAIL, EACCES]

  package var address: ListenAddress
  /// Whether another process is already listening on the address.
  package var isAddressInUse: Bool
  package var cause: any Error

  package var description: String {
    isAddressInUse
      ? "port \(address.port) is in use by another process: stop that process, or choose a different port"
      : "cannot listen on \(address.host) port \(address.port): \(cause.plainText)"
  }
}
