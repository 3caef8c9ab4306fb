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
private final class SlowProxy: Sendable {
  private let caughtUp = Mutex<Duration?>(nil)
  let asked: AsyncStream<Void>
  private let asking: AsyncStream<Void>.Continuation

  init() { (asked, asking) = AsyncStream.makeStream() }

  func catchUp() { caughtUp.withLock { $0 = TimeSource.systemTime() } }

  @Sendable func report() async -> ProxyReport? {
    let now = TimeSource.systemTime()
    let synced = caughtUp.withLock(\.self) ?? .seconds(1)
    let page = [
      ("last_queued_timestamp_seconds", synced == .seconds(1) ? now : synced),
      ("last_timestamp_seconds", synced), ("duration_seconds_count", .seconds(1)),
    ]
    .map { "kubeproxy_sync_proxy_rules_\($0.0) \($0.1 / .seconds(1))\n" }.joined()
    asking.yield()
    return ProxyReport(metrics: Array(page.utf8))
  }
}

@Suite(.timeLimit(.minutes(2))) struct SpeakerProxyTests {
  @Test func `A new address waits for the rules of kube-proxy, and an old one does not`()
    async throws
  {
    try await Scene.with(nodes: 1) { scene in
      let other = try #require(IPAddress("203.0.113.200"))
      let (announcer, proxy) = (RecordedAnnouncer(), SlowProxy())
      try await scene.withSpeaker(
        on: scene.nodes[0], announcer: announcer, askProxy: proxy.report
      ) { speaker in
        try await speaker.isAnnouncing([scene.address])
        let service = try await scene.client.get(Service.self, "web", namespace: scene.namespace)
        try await scene.setAddresses([scene.address, other], of: service)
        var questions = proxy.asked.makeAsyncIterator()
        for _ in 0..<3 { await questions.next() }
        #expect(Set(announcer.current.announced.keys) == [scene.address])
        proxy.catchUp()
        try await speaker.isAnnouncing([scene.address, other])
      }
    }
  }
}
