import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import MetalLBSpeaker

/// Tests two concurrent advertisers: layer 2 and a fake that records its calls.
@Suite(.timeLimit(.minutes(2))) struct AdvertiserTests {
  private func withAdvertiser(
    _ advertiser: RecordedAdvertiser, _ scene: Scene,
    _ body: (RunningSpeaker<RecordedAnnouncer>) async throws -> Void
  ) async throws {
    try await scene.withSpeaker(
      on: scene.nodes[0], announcer: RecordedAnnouncer(), and: [advertiser], body)
  }

  @Test func `Every advertiser reconciles every Service and is notified after the initial sync`()
    async throws
  {
    let advertiser = RecordedAdvertiser()
    try await Scene.with(nodes: 1) { scene in
      let other = try #require(IPAddress("203.0.113.200"))
      try await withAdvertiser(advertiser, scene) { speaker in
        await advertiser.wait(for: .completedInitialSync)
        let first = advertiser.all
        #expect(first.first == .started)
        let apply = try #require(first.firstIndex(of: .applied(members: Set(scene.nodes))))
        let reconcile = try #require(
          first.firstIndex(of: .reconciled(scene.service, ["\(scene.address)"])))
        #expect(apply < reconcile)
        #expect(reconcile < first.count - 1)

        let service = try await scene.client.get(Service.self, "web", namespace: scene.namespace)
        try await scene.setAddresses([other], of: service)
        await advertiser.wait(for: .reconciled(scene.service, ["\(other)"]))
        try await speaker.isAnnouncing([other])
        try await scene.setNode(scene.nodes[0], ready: false)
        await advertiser.wait(for: .applied(members: []))
        try await scene.client.delete(Service.self, "web", namespace: scene.namespace)
        await advertiser.wait(for: .reconciled(scene.service, nil))
      }
      #expect(advertiser.all.count { $0 == .completedInitialSync } == 1)
    }
  }

  @Test func `Services are counted by state and are reviewed by the advertisers`()
    async throws
  {
    let advertiser = RecordedAdvertiser()
    try await Scene.with(nodes: 1) { scene in
      try await withAdvertiser(advertiser, scene) { speaker in
        for await service in advertiser.reviews where service == scene.service { break }
        let page = speaker.registry.render()
        #expect(page.contains("metallb_speaker_services{state=\"announced\"} 1\n"))
        #expect(page.contains("metallb_speaker_services{state=\"waiting\"} 0\n"))
      }
    }
  }

  @Test func `A hung advertiser blocks neither other advertisers nor shutdown`() async throws {
    let advertiser = RecordedAdvertiser(hangs: true)
    try await Scene.with(nodes: 1) { scene in
      let other = try #require(IPAddress("203.0.113.200"))
      let announcer = RecordedAnnouncer()
      try await scene.withSpeaker(
        on: scene.nodes[0], announcer: announcer, and: [advertiser]
      ) { speaker in
        await advertiser.wait(for: .reconciled(scene.service, ["\(scene.address)"]))
        try await speaker.isAnnouncing([scene.address])
        let service = try await scene.client.get(Service.self, "web", namespace: scene.namespace)
        try await scene.setAddresses([other], of: service)
        try await speaker.isAnnouncing([other])
      }
      #expect(announcer.current.announced.isEmpty)
      #expect(announcer.current.isStopped)
      #expect(
        advertiser.own.suffix(3) == [.beganShutdown(within: .zero), .finishedShutdown, .stopped])
    }
  }

  @Test func `All advertisers hand over before any of them closes`() async throws {
    let advertiser = RecordedAdvertiser()
    try await Scene.with { scene in
      let announcer = RecordedAnnouncer(isAlone: false)
      try await scene.withSpeaker(
        on: scene.nodes[0], announcer: announcer, and: [advertiser]
      ) { speaker in
        try await speaker.isAnnouncing([scene.address])
        await advertiser.wait(for: .completedInitialSync)
      }
      #expect(
        advertiser.own.suffix(3) == [
          .beganShutdown(within: .seconds(2)), .finishedShutdown, .stopped,
        ])
      #expect(announcer.current.handovers == [scene.address: 1])
      #expect(announcer.current.isStopped)
    }
  }
}
