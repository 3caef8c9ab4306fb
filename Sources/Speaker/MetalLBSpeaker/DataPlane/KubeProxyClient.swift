import Announcement
import AsyncHTTPClient
import KubernetesClient
import LinuxNetwork
import NIOCore
import NIOHTTP1
import NetworkAddresses

/// A client for kube-proxy's HTTP endpoints on this node.
struct KubeProxyClient: Sendable {
  typealias StatusReader = @Sendable (KubeProxySyncStatus.Request) async -> KubeProxySyncStatus?

  static let timeout = TimeAmount(KubeProxySyncGate.pageTimeout)
  /// A metrics page that exceeds these limits is not requested again for a long time, so they allow for a busy node.
  private static let metricsTimeout = TimeAmount.seconds(1)
  private static let maximumBodySize = 1 << 20
  /// A dedicated client that does not retry. The shared client retries a refused connection until the timeout, which
  /// would delay new addresses on every node without kube-proxy.
  private static let httpClient = {
    var options = HTTPClient.Configuration()
    options.connectionPool.retryConnectionEstablishment = false
    options.tracing.tracer = nil
    return HTTPClient(eventLoopGroup: EventLoopTaskExecutor.shared.loop, configuration: options)
  }()

  /// Returns the node's own addresses. Some monitoring setups bind the metrics port to one of them.
  let nodeAddresses: @Sendable () -> [IPAddress]
  private let healthURL = "http://127.0.0.1:10256/healthz"

  /// Returns kube-proxy's sync state from the preferred page or else from the other one, or nil if no kube-proxy responds.
  @Sendable func fetchSyncStatus(_ request: KubeProxySyncStatus.Request) async
    -> KubeProxySyncStatus?
  {
    let health = request.page == .health ? await fetchHealth() : nil
    let needsMetrics = request.allowsMetrics && health?.statusByFamily.isEmpty != false
    let server = needsMetrics || request.includesConfiguration ? await fetch("/configz") : nil
    var page: [UInt8]? = []
    if needsMetrics, let server {
      page = await Self.get(server.origin + "/metrics", timeout: Self.metricsTimeout)
    }
    var status = page.flatMap(KubeProxySyncStatus.init(metrics:)) ?? health
    if status == nil, request.page == .metrics { status = await fetchHealth() }
    guard let server else { return status }
    status = status ?? KubeProxySyncStatus()
    status?.setMinSyncPeriod(fromConfiguration: server.body)
    status?.hasUnusableMetrics = page == nil
    return status
  }

  private func fetchHealth() async -> KubeProxySyncStatus? {
    await Self.get(healthURL).flatMap {
      KubeProxySyncStatus(health: String(decoding: $0, as: UTF8.self))
    }
  }

  /// Returns a small page of the metrics port, from the first address of this node that serves it.
  private func fetch(_ path: String, timeout: TimeAmount = timeout) async -> (
    origin: String, body: String
  )? {
    for host in [.v4(IPv4Address(rawValue: 0x7f00_0001)), .v6(IPv6Address(rawValue: 1))]
      + nodeAddresses()
    {
      // A Node can also report an address that only NAT connects to it.
      if !host.isLoopback {
        let isLocal = try? await NetworkThread.run(name: "route") {
          try RouteLookup(to: host).isLocal
        }
        guard isLocal == true else { continue }
      }
      let origin = host.family == .ipv4 ? "http://\(host):10249" : "http://[\(host)]:10249"
      if let body = await Self.get(origin + path, timeout: timeout) {
        return (origin, String(decoding: body, as: UTF8.self))
      }
    }
    return nil
  }

  /// Returns kube-proxy's mode, such as `nftables`, and its `/configz` page. Each is nil if kube-proxy does not respond.
  func modeAndConfiguration(timeout: Duration) async -> (mode: String?, configuration: String?) {
    guard let server = await fetch("/proxyMode", timeout: TimeAmount(timeout)) else {
      return (nil, nil)
    }
    let page = await Self.get(server.origin + "/configz", timeout: Self.metricsTimeout)
    return (server.body, page.map { String(decoding: $0, as: UTF8.self) })
  }

  static func get(_ url: String, timeout: TimeAmount = timeout) async -> [UInt8]? {
    guard let request = try? HTTPClient.Request(url: url) else { return nil }
    let accumulator = ResponseAccumulator(request: request, maxBodySize: maximumBodySize)
    let task = httpClient.execute(
      request: request, delegate: accumulator, deadline: .now() + timeout)
    guard let response = try? await task.futureResult.get(), response.status == .ok else {
      return nil
    }
    return response.body.map { Array(buffer: $0) } ?? []
  }
}
