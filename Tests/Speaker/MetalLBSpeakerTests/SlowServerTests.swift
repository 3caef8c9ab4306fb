import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite(.timeLimit(.minutes(3)), .faultInjection) struct SlowServerTests {
  @Test func `A backlog of status objects delays neither announcements nor newer statuses`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let web = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
      let others = (1...120).compactMap { IPAddress("203.0.113.\($0)") }.filter {
        $0 != fixture.address
      }
      for (index, address) in others.enumerated() {
        try await fixture.createService("other-\(index)", at: address)
      }
      try await fixture.setAddresses([], of: web)
      // With this latency, four workers need a minute to write all objects.
      let slowness = try fixture.cluster.inject(
        .latency(.seconds(2), afterProcessing: false), ["servicel2statuses"], verbs: ["create"])
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        try await speaker.waitUntilAnnouncing(others)
        _ = try await fixture.waitForL2Statuses { !$0.isEmpty }
        try await fixture.setAddresses(
          [fixture.address],
          of: fixture.client.get(Service.self, "web", namespace: fixture.namespace))
        let written = try await fixture.waitForL2Statuses {
          $0.contains { $0.service == fixture.service }
        }
        #expect(written.count < others.count)
        _ = slowness.remove()
        let all = try await fixture.waitForL2Statuses {
          $0.count { $0.status?.node != nil } > others.count
        }
        #expect(Set(all.map(\.service)).count == all.count)
      }
    }
  }
}
