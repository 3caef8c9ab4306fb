import HummingbirdCore
import HummingbirdTLS
import NIOCore
import NIOSSL

extension HTTPServerBuilder {
  /// Returns a builder for HTTP/1.1 connections with idle timeouts.
  ///
  /// - Parameter tls: Returns the TLS configuration, or `nil` for plain HTTP. Called each time the server starts.
  static func http1(
    limits: ConnectionLimits, tls: @escaping @Sendable () throws -> TLSConfiguration? = { nil }
  ) -> Self {
    HTTPServerBuilder { responder in
      let plain = HTTP1Channel(
        responder: responder,
        configuration: HTTP1Channel.Configuration(
          additionalChannelHandlers: IdleTimeoutHandler.makeHandlers(
            idleTimeout: limits.idleTimeout),
          idleTimeout: TimeAmount(limits.idleTimeout)))
      guard let tls = try tls() else { return RetainingChildChannel(plain) }
      return RetainingChildChannel(try TLSChannel(plain, tlsConfiguration: tls))
    }
  }
}
