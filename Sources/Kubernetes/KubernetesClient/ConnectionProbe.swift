internal import AsyncHTTPClient
internal import NIOCore
internal import NIOPosix
internal import NIOSOCKS
internal import NIOSSL
internal import NetworkAddresses
internal import Synchronization

/// Repeats a failed connection attempt to observe what AsyncHTTPClient does not report: the server's certificates, a
/// proxy's status code, or the step that stalls.
///
/// The probe rejects every certificate, so it never completes a handshake and sends no credentials to the server.
package struct ConnectionProbe: Sendable {
  enum Step: String {
    case dns = "DNS lookup"
    case tcp = "TCP handshake"
    case proxy = "proxy handshake"
    case tls = "TLS handshake"
  }

  enum Observation: Sendable {
    case stalled(Step)
    case proxyStatus(Int)
    /// The server's certificates, leaf first.
    case certificates([NIOSSLCertificate])
  }

  private static let timeout = Duration.seconds(3)

  let host: String
  let port: Int
  let usesTLS: Bool
  /// The name or address that the certificate must contain.
  private(set) var serverName: String
  private(set) var proxy: ProxyServer?

  /// Returns `nil` if the URL is invalid.
  package init?(url: String) {
    guard let request = try? HTTPClient.Request(url: url) else { return nil }
    host = request.host.filter { !"[]".contains($0) }
    port = request.port
    usesTLS = request.useTLS
    serverName = host
  }

  package init?(_ configuration: ClientConfiguration) {
    self.init(url: configuration.server)
    serverName = configuration.tls.serverName ?? host
    proxy = configuration.proxy
  }

  var authority: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// Connects once. Returns `nil` if there is nothing to observe, or if the task is canceled.
  func observe(within limit: Duration?) async -> Observation? {
    let timeout = min(Self.timeout, limit ?? Self.timeout)
    let loop = EventLoopTaskExecutor.shared.loop
    let progress = ProbeProgress(result: loop.makePromise())
    let timer = loop.scheduleTask(in: TimeAmount(timeout)) {
      progress.result.succeed(.stalled(progress.step.withLock { $0 }))
    }
    let connection = ClientBootstrap(group: loop)
      .channelInitializer { channel in
        // The bootstrap creates a channel only after it has resolved the name.
        progress.begin(.tcp)
        return channel.eventLoop.makeSucceededVoidFuture()
      }
      .connect(host: proxy?.settings.host ?? host, port: proxy?.settings.port ?? port)
    connection.flatMap { channel in
      loop.submit {
        try channel.pipeline.syncOperations.addHandler(
          ProbeHandler(probe: self, progress: progress))
      }
    }.cascadeFailure(to: progress.result)
    defer {
      timer.cancel()
      connection.whenSuccess { $0.close(promise: nil) }
    }
    return try? await withTaskCancellationHandler {
      try await progress.result.futureResult.get()
    } onCancel: {
      progress.result.succeed(nil)
    }
  }
}

private final class ProbeProgress: Sendable {
  let step = Mutex(ConnectionProbe.Step.dns)
  /// Only the first result counts.
  let result: EventLoopPromise<ConnectionProbe.Observation?>

  init(result: EventLoopPromise<ConnectionProbe.Observation?>) { self.result = result }

  func begin(_ next: ConnectionProbe.Step) { step.withLock { $0 = next } }
}

/// Opens the tunnel through a proxy, if there is one, and starts the TLS handshake.
private final class ProbeHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private static let maximumResponseSize = 16 * 1024

  private let probe: ConnectionProbe
  private let progress: ProbeProgress
  private var proxyResponse: [UInt8] = []

  init(probe: ConnectionProbe, progress: ProbeProgress) {
    self.probe = probe
    self.progress = progress
  }

  func handlerAdded(context: ChannelHandlerContext) {
    guard let proxy = probe.proxy else { return startTLS(context) }
    progress.begin(.proxy)
    if proxy.isSOCKS {
      let address = try? SocketAddress(ipAddress: probe.host, port: probe.port)
      let target = address.map(SOCKSAddress.address) ?? .domain(probe.host, port: probe.port)
      return insert(SOCKSClientHandler(targetAddress: target), context)
    }
    // RFC 9110 §9.3.6
    var request = "CONNECT \(probe.authority) HTTP/1.1\r\nHost: \(probe.authority)\r\n"
    if let authorization = proxy.settings.authorization {
      request += "Proxy-Authorization: \(authorization.headerValue)\r\n"
    }
    context.writeAndFlush(NIOAny(ByteBuffer(string: request + "\r\n")), promise: nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    proxyResponse += Self.unwrapInboundIn(data).readableBytesView
    guard proxyResponse.count <= Self.maximumResponseSize else {
      return progress.result.succeed(nil)
    }
    let text = String(decoding: proxyResponse, as: UTF8.self)
    guard text.contains("\r\n\r\n") else { return }
    switch Int(text.dropFirst("HTTP/1.1 ".count).prefix(3)) {
    case (200..<300)?: startTLS(context)
    case let code? where code >= 300: progress.result.succeed(.proxyStatus(code))
    default: progress.result.succeed(nil)
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is SOCKSProxyEstablishedEvent { startTLS(context) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { progress.result.fail(error) }

  func channelInactive(context: ChannelHandlerContext) { progress.result.succeed(nil) }

  private func startTLS(_ context: ChannelHandlerContext) {
    guard probe.usesTLS else { return progress.result.succeed(nil) }
    progress.begin(.tls)
    var tls = TLSConfiguration.client
    tls.trustRoots = .certificates([])
    tls.shutdownTimeout = .zero
    insert(
      try NIOSSLClientHandler(
        context: NIOSSLContext(configuration: tls),
        serverHostname: IPAddress(probe.serverName) == nil ? probe.serverName : nil,
        customVerificationCallback: { [progress] chain, verdict in
          verdict.succeed(.failed)
          progress.result.succeed(.certificates(chain))
        }), context)
  }

  private func insert(
    _ handler: @autoclosure () throws -> any ChannelHandler, _ context: ChannelHandlerContext
  ) {
    do {
      try context.pipeline.syncOperations.addHandler(handler(), position: .before(self))
    } catch {
      progress.result.fail(error)
    }
  }
}
