import HummingbirdCore
import HummingbirdTLS
import NIOCore
import NIOSSL

extension HTTPServerBuilder {
  /// Returns a builder for HTTP/1.1 connections with idle timeouts.
  ///
  /// - Parameter tls: The TLS configuration, or `nil` for plain HTTP.
  static func http1(limits: ConnectionLimits, tls: TLSConfiguration? = nil) -> Self {
    HTTPServerBuilder { responder in
      let plain = HTTP1Channel(
        responder: responder,
        configuration: HTTP1Channel.Configuration(
          additionalChannelHandlers: IdleTimeoutHandler.makeHandlers(
            idleTimeout: limits.idleTimeout),
          idleTimeout: TimeAmount(limits.idleTimeout)))
      guard let tls else { return RetainingChildChannel(plain) }
      return RetainingChildChannel(try TLSChannel(plain, tlsConfiguration: tls))
    }
  }
}
