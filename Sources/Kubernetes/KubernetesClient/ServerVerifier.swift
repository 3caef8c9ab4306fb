internal import AsyncHTTPClient
internal import ErrorText
internal import NIOCore
internal import NIOHTTP2
internal import NIOSSL
internal import NetworkAddresses
internal import Synchronization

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

/// Verifies the server's certificate after the TLS handshake, and before a connection gets any request.
///
/// The verifier always checks the name. It also checks the chain if NIOSSL cannot, as with an intermediate CA or a renewed root.
final class ServerVerifier: Sendable {
  private final class FrameDiscarder: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {}
  }

  private typealias Initializer = @Sendable (any Channel) -> EventLoopFuture<Void>

  /// The time for which a successful verification is cached. Each verification takes milliseconds.
  private static let cacheLifetime = Duration.seconds(60)
  private static let maximumIntermediates = 10

  private let probe: ConnectionProbe
  /// The trusted certificates, or `nil` if NIOSSL verifies the chain.
  private let trustStore: TrustStore?
  /// The untrusted certificates that the servers at this address send in addition to their own, newest first.
  private let intermediates = Mutex<[NIOSSLCertificate]>([])
  private let lastVerified = Mutex<(leaf: NIOSSLCertificate, time: ContinuousClock.Instant)?>(nil)

  /// Adds a verifier to the options of a client for one server. Returns `nil` if the options request no verification.
  ///
  /// - Parameter options: The finished options. Their connection initializers run after the verification.
  init?(for probe: ConnectionProbe?, in options: inout HTTPClient.Configuration) {
    guard let probe, probe.usesTLS, let tls = options.tlsConfiguration,
      tls.certificateVerification == .fullVerification
    else { return nil }
    let store = TrustStore(tls)
    self.probe = probe
    trustStore = store.suitsNIOSSL ? nil : store
    options.tlsConfiguration?.certificateVerification =
      trustStore == nil ? .noHostnameVerification : .none
    options.http1_1ConnectionDebugInitializer = verifying(
      before: options.http1_1ConnectionDebugInitializer)
    options.http2ConnectionDebugInitializer = verifying(
      before: options.http2ConnectionDebugInitializer)
  }

  private func verifying(before next: Initializer?) -> Initializer {
    return { channel in
      let pipeline = channel.pipeline.syncOperations
      do {
        try self.verify(pipeline.nioSSL_peerCertificate())
        return next?(channel) ?? channel.eventLoop.makeSucceededVoidFuture()
      } catch {
        // The pool never owns a rejected connection, so the connection must be silent and closed before the attempt ends.
        if let codec = try? pipeline.handler(type: NIOHTTP2Handler.self) {
          try? pipeline.addHandler(FrameDiscarder(), position: .after(codec))
        }
        channel.close(promise: nil)
        return channel.closeFuture.flatMapThrowing { throw error }
      }
    }
  }

  private func verify(_ leaf: NIOSSLCertificate?) throws {
    guard let leaf else { throw NIOSSLError.noCertificateToValidate }
    let now = ContinuousClock.now
    let isRecent = lastVerified.withLock {
      $0.map { $0.leaf == leaf && now < $0.time + Self.cacheLifetime } ?? false
    }
    if isRecent { return }
    try trustStore?.verify([leaf] + intermediates.withLock { $0 })
    let names = CertificateNames(leaf)
    guard names.matches(probe.serverName) else {
      throw ServerNameError(expected: probe.serverName, names: names)
    }
    lastVerified.withLock { $0 = (leaf, now) }
  }

  /// Sends a request with the client. AsyncHTTPClient exposes only the server's own certificate, so if that has no
  /// valid chain, this fetches the current intermediate certificates and tries again. Nothing was sent at that point.
  ///
  /// A rejected connection fails all waiting requests when it closes, including those that have tried again since its
  /// verification. A request is therefore repeated once for each connection, provided that the whole chain is valid.
  func completingChain<Response>(_ send: () async throws -> Response) async throws
    -> Response
  {
    for _ in 0..<Transport.maximumConnections {
      do {
        return try await send()
      } catch let error as UntrustedServerError {
        guard case .certificates(let chain) = await probe.observe(within: nil), chain.count > 1
        else { throw error }
        try trustStore?.verify(chain)
        intermediates.withLock { known in
          let all = chain.dropFirst() + known.filter { !chain.contains($0) }
          known = Array(all.prefix(Self.maximumIntermediates))
        }
      }
    }
    return try await send()
  }
}
