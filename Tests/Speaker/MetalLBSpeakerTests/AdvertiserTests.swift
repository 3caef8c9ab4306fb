import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import MetalLBSpeaker

/// Tests two concurrent advertisers: the layer 2 advertiser and a fake that records its calls.
@Suite(.timeLimit(.minutes(2))) struct AdvertiserTests {
  private func withAdvertiser(
    _ advertiser: RecordingAdvertiser, _ fixture: SpeakerFixture,
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    try await fixture.withSpeaker(
      on: fixture.nodes[0], announcer: FakeLayer2Daemon(), and: [advertiser], body)
  }

  @Test func `Every advertiser reconciles every Service and is notified after the initial sync`()
    async throws
  {
    let advertiser = RecordingAdvertiser()
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let other = try #require(IPAddress("203.0.113.200"))
      try await withAdvertiser(advertiser, fixture) { speaker in
        await advertiser.wait(for: .completedInitialSync)
        let first = advertiser.allCalls
        #expect(first.first == .started)
        let apply = try #require(first.firstIndex(of: .applied(members: Set(fixture.nodes))))
        let reconcile = try #require(
          first.firstIndex(of: .reconciled(fixture.service, ["\(fixture.address)"])))
        #expect(apply < reconcile)
        #expect(reconcile < first.count - 1)

        let service = try await fixture.client.get(
          Service.self, "web", namespace: fixture.namespace)
        try await fixture.setAddresses([other], of: service)
        await advertiser.wait(for: .reconciled(fixture.service, ["\(other)"]))
        try await speaker.waitUntilAnnouncing([other])
        try await fixture.setNode(fixture.nodes[0], ready: false)
        await advertiser.wait(for: .applied(members: []))
        try await fixture.client.delete(Service.self, "web", namespace: fixture.namespace)
        await advertiser.wait(for: .reconciled(fixture.service, nil))
      }
      #expect(advertiser.allCalls.count { $0 == .completedInitialSync } == 1)
    }
  }

  @Test func `Services are counted by state, and advertisers run their deferred checks`()
    async throws
  {
    let advertiser = RecordingAdvertiser()
    try await SpeakerFixture.with(nodes: 1) { fixture in
      try await withAdvertiser(advertiser, fixture) { speaker in
        for await service in advertiser.deferredCheckStream where service == fixture.service {
          break
        }
        let page = speaker.registry.render()
        #expect(page.contains("metallb_speaker_services{state=\"announced\"} 1\n"))
        #expect(page.contains("metallb_speaker_services{state=\"waiting\"} 0\n"))
      }
    }
  }

  @Test func `A hung advertiser blocks neither other advertisers nor shutdown`() async throws {
    let advertiser = RecordingAdvertiser(hangsAfterInitialSync: true)
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let other = try #require(IPAddress("203.0.113.200"))
      let announcer = FakeLayer2Daemon()
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: announcer, and: [advertiser]
      ) { speaker in
        await advertiser.wait(for: .reconciled(fixture.service, ["\(fixture.address)"]))
        try await speaker.waitUntilAnnouncing([fixture.address])
        let service = try await fixture.client.get(
          Service.self, "web", namespace: fixture.namespace)
        try await fixture.setAddresses([other], of: service)
        try await speaker.waitUntilAnnouncing([other])
      }
      #expect(announcer.current.announcedAddresses.isEmpty)
      #expect(announcer.current.isStopped)
      #expect(
        advertiser.callsExcludingViewUpdates.suffix(3) == [
          .beganShutdown(within: .zero), .finishedShutdown, .stopped,
        ])
    }
  }

  @Test func `All advertisers hand over before any of them stops`() async throws {
    let advertiser = RecordingAdvertiser()
    try await SpeakerFixture.with { fixture in
      let announcer = FakeLayer2Daemon(completesImmediately: false)
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: announcer, and: [advertiser]
      ) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        await advertiser.wait(for: .completedInitialSync)
      }
      #expect(
        advertiser.callsExcludingViewUpdates.suffix(3) == [
          .beganShutdown(within: .seconds(2)), .finishedShutdown, .stopped,
        ])
      #expect(announcer.current.handoverCounts == [fixture.address: 1])
      #expect(announcer.current.isStopped)
    }
  }
}
