import Announcement
import AsyncHTTPClient
import NIOCore
import NIOHTTP1

/// A client for kube-proxy's HTTP endpoints on this node.
struct KubeProxyClient: Sendable {
  typealias StatusReader = @Sendable (KubeProxySyncStatus.Request) async -> KubeProxySyncStatus?

  static let timeout = TimeAmount(KubeProxySyncGate.pageTimeout)
  private static let maximumBodySize = 4 << 20
  /// A dedicated client that does not retry. The shared client retries a refused connection until the timeout, which
  /// would delay new addresses on every node without kube-proxy.
  private static let httpClient = {
    var options = HTTPClient.Configuration()
    options.connectionPool.retryConnectionEstablishment = false
    return HTTPClient(eventLoopGroupProvider: .singleton, configuration: options)
  }()

  /// The URLs for kube-proxy's default `--metrics-bind-address` and `--healthz-bind-address`, on IPv4 and IPv6 nodes.
  private let metricsOrigins = ["http://127.0.0.1:10249", "http://[::1]:10249"]
  private let healthURL = "http://127.0.0.1:10256/healthz"

  /// Returns kube-proxy's sync state from the preferred page or else from the other one, or nil if neither has it.
  @Sendable func fetchSyncStatus(_ request: KubeProxySyncStatus.Request) async
    -> KubeProxySyncStatus?
  {
    if request.page == .health, let status = await fetchHealth() { return status }
    if let status = await fetchMetrics(includingPause: request.includesPause) { return status }
    return request.page == .health ? nil : await fetchHealth()
  }

  private func fetchHealth() async -> KubeProxySyncStatus? {
    await Self.get(healthURL).flatMap {
      KubeProxySyncStatus(health: String(decoding: $0, as: UTF8.self))
    }
  }

  private func fetchMetrics(includingPause: Bool) async -> KubeProxySyncStatus? {
    for origin in metricsOrigins {
      guard let page = await Self.get(origin + "/metrics"),
        var status = KubeProxySyncStatus(metrics: page)
      else { continue }
      if includingPause, status.pausesBetweenSyncs,
        let settings = await Self.get(origin + "/configz")
      {
        status.setPause(fromConfiguration: String(decoding: settings, as: UTF8.self))
      }
      return status
    }
    return nil
  }

  /// Returns `nftables`, `iptables` or `ipvs`, or nil if no kube-proxy responds.
  func mode(timeout: TimeAmount) async -> String? {
    for origin in metricsOrigins {
      if let body = await Self.get(origin + "/proxyMode", timeout: timeout) {
        return String(decoding: body, as: UTF8.self)
      }
    }
    return nil
  }

  static func get(_ url: String, timeout: TimeAmount = timeout) async -> [UInt8]? {
    guard let request = try? HTTPClient.Request(url: url) else { return nil }
    // Collecting the body on the event loop wakes this task only once.
    let accumulator = ResponseAccumulator(request: request, maxBodySize: maximumBodySize)
    let task = httpClient.execute(
      request: request, delegate: accumulator, deadline: .now() + timeout)
    guard let response = try? await task.futureResult.get(), response.status == .ok else {
      return nil
    }
    return response.body.map { Array(buffer: $0) } ?? []
  }
}
