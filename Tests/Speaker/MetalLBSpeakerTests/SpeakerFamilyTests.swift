import KubernetesAPI
import KubernetesClient
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import MetalLBSpeaker

/// Tests speakers whose Pod addresses are in different IP families, so that they cannot gossip with each other.
@Suite(.timeLimit(.minutes(2))) struct SpeakerFamilyTests {
  private let hosts = GossipHosts()

  @Test func `Speakers unreachable by gossip are members while they are ready`() async throws {
    try await Scene.with { scene in
      try await hosts.placePods(scene)
      var options = try (0..<2).map { try hosts.options($0) }
      options[1].bindAddress = try #require(IPAddress("::1"))
      var pod = try await scene.client.get(
        Pod.self, "speaker-\(scene.nodes[1])", namespace: scene.namespace)
      pod.status?.podIP = "::1"
      _ = try await scene.client.updateStatus(pod)
      try await scene.withSpeaker(on: scene.nodes[1], change: { $0.gossip = options[1] }) {
        second in
        await second.checks.wait(for: .configuration)
        try await scene.withSpeaker(on: scene.nodes[0], change: { $0.gossip = options[0] }) {
          first in
          try await first.isAnnouncing([scene.address])
          #expect(second.announcer.current.isUntouched)
          for speaker in [first, second] {
            #expect(
              speaker.registry.render().contains("\nmetallb_memberlist_peers_out_of_reach 1\n"))
          }
          try await scene.setSpeaker(on: scene.nodes[0], ready: false)
          try await second.isAnnouncing([scene.address])
          try await scene.setSpeaker(on: scene.nodes[0], ready: true)
          try await second.isAnnouncing([])
        }
      }
    }
  }
}
