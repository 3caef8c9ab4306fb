internal import HTTPServing
internal import HTTPTypes
internal import HummingbirdCore
package import Logging
internal import NIOCore
internal import NetworkAddresses
internal import ServiceLifecycle

/// The backend of the lab's Services. It responds to every request with one line that names the Pod, the node and the
/// client. `/stream` sends a line every 250 ms until the client disconnects, `/stream?slow` sends a line every 2 s, and
/// `/large` returns a million bytes.
package struct EchoServer: ServiceLifecycle.Service {
  private let host: String
  private let port: Int
  private let node: String?
  private let pod: String
  private let logger: Logger

  package init(host: String, port: Int, node: String?, pod: String, logger: Logger) {
    self.host = host
    self.port = port
    self.node = node
    self.pod = pod
    self.logger = logger
  }

  package func run() async throws {
    let (node, pod) = (node, pod)
    let server = RequestServer(
      address: ListenAddress(host: host, port: port), serverBuilder: .http1(),
      limits: ConnectionLimits(total: 10_000, perClient: 10_000, idleTimeout: .seconds(600)),
      logger: logger
    ) { request, client in
      guard request.uri.path != "/stream" else {
        return Self.stream(every: .milliseconds(request.uri.query == "slow" ? 2000 : 250))
      }
      guard request.uri.path != "/large" else {
        return .text(.ok, String(repeating: "x", count: 1_000_000), type: "text/plain")
      }
      // A dual-stack socket reports an IPv4 client as an IPv4-mapped IPv6 address.
      let address = client?.ipAddress.flatMap { IPAddress($0) }?.unmapped
      let echo = EchoResponse(pod: pod, node: node, client: address?.description ?? "unknown")
      var response = Response.text(.ok, "\(echo)\n", type: "text/plain")
      // Use one connection per request, so that every request is load balanced.
      response.headers[.connection] = "close"
      return response
    }
    try await server.run()
  }

  private static func stream(every interval: Duration) -> Response {
    Response(
      status: .ok,
      body: ResponseBody { writer in
        while true {
          try await writer.write(ByteBuffer(string: "keepalive\n"))
          try await Task.sleep(for: interval)
        }
      })
  }
}

/// A response of the echo server, such as `pod echo-x on node-2, client 172.29.0.2`.
package struct EchoResponse: Sendable, Hashable, CustomStringConvertible {
  package var pod: String
  /// The name of the node, if the Pod's spec passes it to the server.
  package var node: String?
  package var client: String
}

extension EchoResponse {
  package init?(_ text: String) {
    guard let match = text.wholeMatch(of: /pod (\S+)(?: on (\S+))?, client (\S+)\n?/) else {
      return nil
    }
    self.init(pod: String(match.1), node: match.2.map(String.init), client: String(match.3))
  }

  package var description: String {
    "pod \(pod)\(node.map { " on \($0)" } ?? ""), client \(client)"
  }
}
