import Glibc
import Logging
import NIOCore
import NIOPosix
import PrometheusMetrics
import ServiceLifecycle
import Testing

@testable import HTTPServing

@Suite(.timeLimit(.minutes(2))) struct ConnectionLimitTests {
  private func port(of server: EndpointClient) throws -> Int {
    try #require(server.baseURL.split(separator: ":").last.flatMap { Int($0) })
  }

  /// Opens connections without sending anything.
  private func openIdleConnections(count: Int, port: Int) async throws -> [any Channel] {
    var channels: [any Channel] = []
    for _ in 0..<count {
      channels.append(
        try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
          .connect(host: "127.0.0.1", port: port).get())
    }
    return channels
  }

  @Test func `Idle connections do not block other requests`() async throws {
    let readiness = Readiness([])
    try await withService({ onListening in
      var endpoint = HealthEndpoint(
        address: .loopback(port: 0), readiness: readiness, logger: Logger(label: "test"),
        onListening: onListening)
      endpoint.limits = ConnectionLimits(total: 16, perClient: 8, idleTimeout: .seconds(60))
      return endpoint
    }) { server in
      let idle = try await openIdleConnections(count: 100, port: try port(of: server))
      for _ in 0..<10 { #expect(try await server.get("/healthz").status == 200) }
      // The server has closed the oldest connections to stay within its limit.
      for channel in idle.prefix(80) { try await channel.closeFuture.get() }
      for channel in idle { channel.close(promise: nil) }
    }
  }

  @Test func `A client that sends nothing or does not read is disconnected`() async throws {
    let page = String(repeating: "x", count: 32 << 20)
    let idleTime = Duration.milliseconds(300)
    try await withService({ onListening in
      var endpoint = MetricsEndpoint(
        address: .loopback(port: 0), security: .plain, authorizer: nil,
        logger: Logger(label: "test"), onListening: onListening
      ) { page }
      endpoint.limits = ConnectionLimits(total: 16, perClient: 8, idleTimeout: idleTime)
      return endpoint
    }) { server in
      let port = try port(of: server)
      let silentClients = try await openIdleConnections(count: 1, port: port)
      try await silentClients[0].closeFuture.get()
      let nonReadingClient = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .channelOption(.autoRead, value: false).connect(host: "127.0.0.1", port: port).get()
      // On a busy machine, the idle timeout may expire before the request is sent, so ignore write failures.
      nonReadingClient.writeAndFlush(
        ByteBuffer(string: "GET /metrics HTTP/1.1\r\nhost: x\r\n\r\n"), promise: nil)
      // The server's FIN is queued behind the unread response, so detect the close by sending data, which triggers a
      // reset.
      while nonReadingClient.isActive {
        try await Task.sleep(for: idleTime * 2)
        nonReadingClient.writeAndFlush(ByteBuffer(string: "\r\n"), promise: nil)
      }
    }
  }
}
