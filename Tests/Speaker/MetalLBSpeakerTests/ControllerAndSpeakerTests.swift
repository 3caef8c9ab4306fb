import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Layer2Transport
import LegacyConfiguration
import Logging
import MetalLBAPI
import MetalLBController
import NetworkAddresses
import PrometheusMetrics
import ServiceLifecycle
import Testing

@testable import MetalLBSpeaker

/// Tests a controller and a speaker running in the same cluster.
@Suite(.timeLimit(.minutes(2))) struct ControllerAndSpeakerTests {
  /// Whether the pool comes from a custom resource or from the legacy ConfigMap.
  enum PoolSource: CaseIterable { case current, legacy }

  private let log = LogRecorder()

  private func withController(_ fixture: SpeakerFixture, _ body: () async throws -> Void)
    async throws
  {
    var options = ControllerOptions(namespace: fixture.namespace)
    options.loadBalancerClass = fixture.loadBalancerClass
    options.webhookMode = .disabled
    let controller = MetalLBControllerService(
      options: options, client: fixture.client, metrics: PrometheusRegistry(),
      logger: Logger(label: "controller"))
    let group = ServiceGroup(
      configuration: ServiceGroupConfiguration(
        services: [controller], logger: Logger(label: "controller")))
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      try await body()
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
    }
  }

  @Test(arguments: PoolSource.allCases)
  func `Status entries from other controllers are kept and do not block announcements`(
    poolSource: PoolSource
  ) async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      if poolSource == .legacy {
        try await fixture.client.delete(IPAddressPool.self, "gold", namespace: fixture.namespace)
        _ = try await fixture.client.create(
          ConfigMap(
            metadata: ObjectMeta(name: "config", namespace: fixture.namespace),
            data: [
              "config":
                "address-pools: [{name: old, protocol: layer2, addresses: [203.0.113.0/24]}]"
            ]))
      }
      // Add the other controllers' status entries before the controller or the speaker starts.
      var service = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
      service.status = Service.Status(
        loadBalancer: .init(ingress: [
          .init(hostname: "lb.example.com"), .init(ip: "192.0.2.7"),
        ]))
      _ = try await fixture.client.updateStatus(service)
      try await withController(fixture) {
        let first = try await fixture.cluster.eventually(
          Service.self, "web", "the controller assigns"
        ) { $0?.status?.loadBalancer?.ingress?.count == 3 }
        let entries = first?.status?.loadBalancer?.ingress ?? []
        let address = try #require(entries.first?.ip.flatMap { IPAddress($0) })
        #expect(entries.map(\.hostname) == [nil, "lb.example.com", nil])
        #expect(entries.last?.ip == "192.0.2.7")
        try await fixture.withSpeaker(on: fixture.nodes[0], logger: log.logger) { speaker in
          try await speaker.waitUntilAnnouncing([address])
          let events = try await fixture.waitForEvents("ForeignIngress", count: 2)
          #expect(
            Set(events.map { $0.source?.component }) == ["metallb-controller", "metallb-speaker"])
          for event in events {
            #expect(event.type == "Warning")
            #expect(event.message?.contains("lb.example.com") == true)
            #expect(event.message?.contains("192.0.2.7") == true)
          }
          // A change to the announcement must not cause the ignored status entries to be reported again.
          if poolSource == .current {
            try await retryOnConflict {
              var advertisement = try await fixture.client.get(
                L2Advertisement.self, "gold", namespace: fixture.namespace)
              advertisement.spec?.interfaces = ["eth0"]
              _ = try await fixture.client.update(advertisement)
            }
            try await speaker.announcer.eventually {
              $0.announcedAddresses[address] == .named(["eth0"])
            }
          }
          try await fixture.setNode(fixture.nodes[0], ready: false)
          try await speaker.waitUntilAnnouncing([])
          #expect(
            log.lines.count { $0.metadata[LogKey.entries] != nil } == 1)
        }
        let left = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
        #expect(left.status?.loadBalancer?.ingress == entries)
      }
    }
  }
}

extension SpeakerFixture {
  /// Waits for at least `count` events with the given reason and returns them.
  fileprivate func waitForEvents(_ reason: String, count: Int) async throws -> [Event] {
    try await cluster.firstResult(listing: Event.self) { events in
      let found = events.filter { $0.reason == reason }
      return found.count >= count ? found : nil
    }
  }
}
