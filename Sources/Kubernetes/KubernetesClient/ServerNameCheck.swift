package import AsyncHTTPClient
internal import ErrorText
internal import NIOCore
internal import NIOHTTP2
internal import NIOSSL
internal import NetworkAddresses

/// The server's certificate is trusted, but does not list the expected name.
struct ServerNameError: PlainTextError {
  var expected: String
  var names: CertificateNames

  var plainDescription: String {
    let list = (names.dnsNames + names.addresses.map(\.description)).joined(separator: ", ")
    let reason =
      list.isEmpty ? "it has no subject alternative names" : "it is valid for \(list.printable)"
    return """
      the server's certificate does not match \(expected): \(reason); use a listed name for the server, or add this \
      name to the certificate
      """
  }
}

/// Checks the name in the server's certificate after the TLS handshake, and before a connection gets any request.
package enum ServerNameCheck {
  private final class FrameDiscarder: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {}
  }

  private typealias Initializer = @Sendable (any Channel) -> EventLoopFuture<Void>

  /// Replaces NIOSSL's name check with this one. NIOSSL still verifies the chain.
  ///
  /// - Parameters:
  ///   - name: The expected name, or `nil` to leave the options unchanged.
  ///   - options: The finished options of a client. Their connection initializers run after the check.
  package static func require(_ name: String?, in options: inout HTTPClient.Configuration) {
    guard let name else { return }
    func checking(before next: Initializer?) -> Initializer {
      return { channel in
        check(name, on: channel).flatMap {
          next?(channel) ?? channel.eventLoop.makeSucceededVoidFuture()
        }
      }
    }
    options.tlsConfiguration?.certificateVerification = .noHostnameVerification
    options.http1_1ConnectionDebugInitializer = checking(
      before: options.http1_1ConnectionDebugInitializer)
    options.http2ConnectionDebugInitializer = checking(
      before: options.http2ConnectionDebugInitializer)
  }

  /// Closes the channel and fails unless the certificate lists the name. Call this on the channel's event loop.
  private static func check(_ name: String, on channel: any Channel) -> EventLoopFuture<Void> {
    let pipeline = channel.pipeline.syncOperations
    let certificate = try? pipeline.nioSSL_peerCertificate()
    let names = certificate.map { CertificateNames($0) } ?? CertificateNames()
    if names.matches(name) { return channel.eventLoop.makeSucceededVoidFuture() }
    // The pool never owns a rejected connection, so the connection must be silent and closed before the attempt ends.
    if let codec = try? pipeline.handler(type: NIOHTTP2Handler.self) {
      try? pipeline.addHandler(FrameDiscarder(), position: .after(codec))
    }
    channel.close(promise: nil)
    return channel.closeFuture.flatMapThrowing {
      throw ServerNameError(expected: name, names: names)
    }
  }
}
