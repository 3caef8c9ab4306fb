import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite(.timeLimit(.minutes(3)), .faultsOnRequest) struct SlowServerTests {
  @Test func `A backlog of status objects delays neither announcements nor a later status`()
    async throws
  {
    try await Scene.with(nodes: 1) { scene in
      let web = try await scene.client.get(Service.self, "web", namespace: scene.namespace)
      let others = (1...120).compactMap { IPAddress("203.0.113.\($0)") }.filter {
        $0 != scene.address
      }
      for (index, address) in others.enumerated() {
        try await scene.createService("other-\(index)", at: address)
      }
      try await scene.setAddresses([], of: web)
      // With this latency, four workers need a minute to write all objects.
      let slowness = try scene.cluster.inject(
        .latency(.seconds(2), afterwards: false), ["servicel2statuses"], verbs: ["create"])
      try await scene.withSpeaker(on: scene.nodes[0]) { speaker in
        try await speaker.isAnnouncing(others)
        _ = try await scene.statuses("the first") { !$0.isEmpty }
        try await scene.setAddresses(
          [scene.address], of: scene.client.get(Service.self, "web", namespace: scene.namespace))
        let written = try await scene.statuses("the later one") {
          $0.contains { $0.service == scene.service }
        }
        #expect(written.count < others.count)
        _ = slowness.end()
        let all = try await scene.statuses("all") {
          $0.count { $0.status?.node != nil } > others.count
        }
        #expect(Set(all.map(\.service)).count == all.count)
      }
    }
  }
}
