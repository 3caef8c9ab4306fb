import Announcement
import KubernetesAPI
import KubernetesClient
import NetworkAddresses
import Synchronization
import Testing
import Timekeeping

@testable import MetalLBSpeaker

/// A fake kube-proxy that has rules for existing Services, and applies later changes only when the test calls
/// `catchUp()`.
private final class SlowKubeProxy: Sendable {
  private let catchUpTime = Mutex<Duration?>(nil)
  let requests: AsyncStream<Void>
  private let requestContinuation: AsyncStream<Void>.Continuation

  init() { (requests, requestContinuation) = AsyncStream.makeStream() }

  func catchUp() { catchUpTime.withLock { $0 = TimeSource.systemTime() } }

  @Sendable func fetchSyncStatus(_: KubeProxySyncStatus.Request) async -> KubeProxySyncStatus? {
    let now = TimeSource.systemTime()
    let caughtUp = catchUpTime.withLock(\.self)
    let page = [
      ("last_queued_timestamp_seconds", caughtUp ?? now),
      ("last_timestamp_seconds", caughtUp ?? .seconds(1)),
      ("duration_seconds_count", .seconds(caughtUp == nil ? 1 : 2)),
    ]
    .map { "kubeproxy_sync_proxy_rules_\($0.0) \($0.1 / .seconds(1))\n" }.joined()
    requestContinuation.yield()
    return KubeProxySyncStatus(metrics: Array(page.utf8))
  }
}

@Suite(.timeLimit(.minutes(2))) struct SpeakerProxyTests {
  @Test func `Only newly assigned addresses wait for kube-proxy to install its rules`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let other = try #require(IPAddress("203.0.113.200"))
      let (announcer, proxy) = (FakeLayer2Daemon(), SlowKubeProxy())
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: announcer, proxyStatus: proxy.fetchSyncStatus, time: .slow
      ) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        let service = try await fixture.client.get(
          Service.self, "web", namespace: fixture.namespace)
        try await fixture.setAddresses([fixture.address, other], of: service)
        var requests = proxy.requests.makeAsyncIterator()
        for _ in 0..<3 { await requests.next() }
        #expect(Set(announcer.current.announcedAddresses.keys) == [fixture.address])
        proxy.catchUp()
        try await speaker.waitUntilAnnouncing([fixture.address, other])
      }
    }
  }
}
