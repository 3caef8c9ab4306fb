import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import NetworkAddresses
import ServiceLifecycle
import Testing
import Timekeeping

@testable import MetalLBSpeaker

/// Tests a speaker in a cluster in which most EndpointSlices do not belong to a load balancer.
@Suite(.timeLimit(.minutes(3))) struct LargeClusterTests {
  private func withManySlices(_ body: (SpeakerFixture) async throws -> Void) async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      for index in 0..<250 {
        let metadata = ObjectMeta(
          name: "other-\(index)", namespace: fixture.namespace,
          labels: [EndpointSlice.serviceNameLabel: "other-\(index)"])
        _ = try await fixture.client.create(
          EndpointSlice(metadata: metadata, addressType: "IPv4", endpoints: []))
      }
      try await body(fixture)
      try await fixture.client.deleteAll(EndpointSlice.self, namespace: fixture.namespace)
    }
  }

  @Test func `Only LoadBalancer Services and their EndpointSlices are cached`() async throws {
    try await withManySlices { fixture in
      let logger = Logger(label: "speaker")
      let informers = SpeakerInformers(
        client: fixture.client,
        options: SpeakerOptions(namespace: fixture.namespace, nodeName: fixture.nodes[0]),
        time: .system, logger: logger)
      try await withThrowingTaskGroup(of: Void.self) { group in
        for service in informers.backgroundServices { group.addTask { try await service.run() } }
        try await informers.waitForSync()
        group.cancelAll()
      }
      #expect(
        informers.endpointSlices.store.list().partial.filter {
          $0.metadata.namespace == fixture.namespace
        }
        .map(\.metadata.name)
          == [
            "web-1"
          ])
      #expect(informers.services.store.list().partial.allSatisfy { $0.info.isLoadBalancer })
    }
  }

  @Test func `New Services are announced one by one and in a burst, and no address is withdrawn`()
    async throws
  {
    try await withManySlices { fixture in
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        var expected = [fixture.address]
        try await speaker.waitUntilAnnouncing(expected)
        for index in 1...14 {
          let address = try #require(IPAddress("203.0.113.\(200 + index)"))
          try await fixture.createService("new-\(index)", at: address)
          expected.append(address)
          try await speaker.waitUntilAnnouncing(expected)
        }
        try await speaker.announcer.eventually { $0.withdrawalCounts.isEmpty }
      }
    }
  }
}
