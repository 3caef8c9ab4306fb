import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import MetalLBSpeaker

@Suite(.timeLimit(.minutes(2))) struct SpeakerLifecycleTests {
  @Test func `Services are counted by state`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        while !speaker.registry.render().contains(
          "metallb_speaker_services{state=\"announced\"} 1\n")
        {
          try await Task.sleep(for: .milliseconds(50))
        }
        #expect(
          speaker.registry.render().contains("metallb_speaker_services{state=\"waiting\"} 0\n"))
      }
    }
  }

  @Test func `A speaker transfers its addresses before it stops`() async throws {
    try await SpeakerFixture.with { fixture in
      let announcer = FakeLayer2Daemon(completesImmediately: false)
      try await fixture.withSpeaker(on: fixture.nodes[0], announcer: announcer) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
      }
      #expect(announcer.current.transferCounts == [fixture.address: 1])
      #expect(announcer.current.announcedAddresses.isEmpty)
      #expect(announcer.current.isStopped)
    }
  }
}
