import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import LegacyConfiguration
import Logging
import MetalLBAPI
import NetworkAddresses
import Testing
import Timekeeping

@testable import MetalLBSpeaker

@Suite(.timeLimit(.minutes(2))) struct SpeakerUninstallTests {
  @Test
  func `A speaker keeps announcing and logs no error while it is being uninstalled`()
    async throws
  {
    let log = LogRecorder()
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let address = try #require(IPAddress("198.51.100.7"))
      let service = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
      try await fixture.setAddresses([address], of: service)
      let rendered = try await fixture.client.create(
        ConfigMap(
          metadata: ObjectMeta(
            name: "config", namespace: fixture.namespace,
            labels: [LegacyDocument.renderedByLabel: LegacyDocument.renderedByOperator]),
          data: [
            "config":
              "address-pools: [{name: old, protocol: layer2, addresses: [198.51.100.0/24]}]"
          ]))
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: FakeLayer2Daemon(), logger: log.logger, time: .slow
      ) { speaker in
        try await speaker.waitUntilAnnouncing([address])
        try await fixture.client.delete(rendered)
        // The `Invalid` result shows that the speaker has seen the deletion.
        _ = try await fixture.waitForConfigurationState(of: speaker.node) {
          $0?.status?.result == "Invalid"
        }
        #expect(speaker.announcer.current.announcedAddresses == [address: .all])
        #expect(speaker.announcer.current.withdrawalCounts.isEmpty)
        #expect(log.lines.filter { $0.level >= .error }.isEmpty)
      }
      #expect(log.lines.filter { $0.level >= .error }.isEmpty)
    }
  }
}
