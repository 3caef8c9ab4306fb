import Announcement
import AsyncHTTPClient
import NIOCore
import NIOHTTP1

/// A client for kube-proxy's HTTP endpoints on this node.
struct KubeProxy: Sendable {
  private static let timeout = TimeAmount.milliseconds(250)
  private static let limit = 4 << 20
  /// A dedicated client that does not retry. The shared client retries a refused connection until the timeout, which
  /// would delay new addresses on every node without kube-proxy.
  private static let http = {
    var options = HTTPClient.Configuration()
    options.connectionPool.retryConnectionEstablishment = false
    return HTTPClient(eventLoopGroupProvider: .singleton, configuration: options)
  }()

  /// `--metrics-bind-address` and `--healthz-bind-address`, at their defaults for nodes of either family.
  var pages = ["http://127.0.0.1:10249/metrics", "http://[::1]:10249/metrics"]
  var health = "http://127.0.0.1:10256/healthz"

  /// Returns kube-proxy's sync state, or nil if no endpoint returns a valid kube-proxy response.
  @Sendable func report() async -> ProxyReport? {
    for page in pages {
      if let report = await Self.get(page).flatMap({ ProxyReport(metrics: $0) }) { return report }
    }
    return await Self.get(health).flatMap {
      ProxyReport(health: String(decoding: $0, as: UTF8.self))
    }
  }

  static func get(_ url: String, timeout: TimeAmount = timeout) async -> [UInt8]? {
    guard
      let response = try? await http.execute(
        HTTPClientRequest(url: url), timeout: timeout), response.status == .ok,
      let body = try? await response.body.collect(upTo: limit)
    else { return nil }
    return Array(buffer: body)
  }
}
