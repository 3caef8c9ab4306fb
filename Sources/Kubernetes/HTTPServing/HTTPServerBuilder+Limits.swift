import HummingbirdCore
import HummingbirdTLS
import NIOCore
import NIOSSL

extension HTTPServerBuilder {
  /// Returns a builder for HTTP/1.1 connections with idle timeouts.
  ///
  /// - Parameter tls: The TLS configuration, or `nil` for plain HTTP.
  static func limited(_ limits: ConnectionLimits, _ tls: TLSConfiguration? = nil) -> Self {
    HTTPServerBuilder { responder in
      let plain = HTTP1Channel(
        responder: responder,
        configuration: HTTP1Channel.Configuration(
          additionalChannelHandlers: StallGuard.handlers(limits.idleTime),
          idleTimeout: TimeAmount(limits.idleTime)))
      guard let tls else { return LastingConnection(plain) }
      return LastingConnection(try TLSChannel(plain, tlsConfiguration: tls))
    }
  }
}
