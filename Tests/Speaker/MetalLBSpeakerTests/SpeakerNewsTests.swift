import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Logging
import MetalLBAPI
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import MetalLBSpeaker

/// Tests the events and log messages that users see.
@Suite(.timeLimit(.minutes(2))) struct SpeakerNewsTests {
  private let log = RecordedLog()

  private func withdrawals(_ scene: Scene) async throws -> [Event] {
    try await scene.client.list(Event.self, namespace: scene.namespace).items
      .filter { $0.reason == "serviceWithdrawn" }
  }

  @Test func `The last owner reports why it stops announcing`() async throws {
    try await Scene.with { scene in
      let node = scene.nodes[0]
      try await scene.withSpeaker(on: node, logger: log.logger) { speaker in
        try await speaker.isAnnouncing([scene.address])
        let announced = try await log.line { $0.event == "serviceAnnounced" }
        #expect(announced.level == .info)
        #expect(announced.metadata["service"] == "\(scene.service)")
        #expect(announced.metadata["ips"] == "[\(scene.address)]")
        #expect(announced.metadata["pool"] == "gold")
        #expect(announced.metadata["protocol"] == "layer2")

        try await scene.client.delete(EndpointSlice.self, "web-1", namespace: scene.namespace)
        try await speaker.isAnnouncing([])
        let event = try await scene.event("serviceWithdrawn")
        #expect(event.type == "Warning")
        #expect(
          event.message?.hasSuffix(
            "node \"\(node)\": \(WithholdReason.noUsableEndpoint.row.sentence)") == true)
        let line = try await log.line { $0.isWithdrawal(of: scene.service) }
        #expect(line.level == .info)
        #expect(line.metadata["reason"] == "noUsableEndpoint")
        #expect(line.metadata["ips"] == "[\(scene.address)]")
      }
    }
  }

  @Test func `No withdrawal event is emitted when another node takes over`() async throws {
    var spec = L2Advertisement.Spec()
    spec.nodeSelectors = [LabelSelector(matchLabels: ["may": "announce"])]
    try await Scene.with(advertisement: spec) { scene in
      for node in scene.nodes { try await scene.label(node, ["may": "announce"]) }
      try await scene.withSpeaker(on: scene.nodes[1]) { second in
        try await scene.withSpeaker(on: scene.nodes[0], logger: log.logger) { first in
          try await first.isAnnouncing([scene.address])
          try await scene.setNode(scene.nodes[0], ready: false)
          try await second.isAnnouncing([scene.address])
          try await first.isAnnouncing([])
          try await log.line { $0.metadata["reason"] == "notOwner" }
          try await scene.setNode(scene.nodes[0], ready: true)
          try await first.isAnnouncing([scene.address])
          try await scene.label(scene.nodes[0], ["may": "not"])
          try await second.isAnnouncing([scene.address])
          try await log.line { $0.metadata["reason"] == "noMatchingAdvertisement" }
          // Removing the last eligible node causes the first withdrawal event.
          try await scene.label(scene.nodes[1], ["may": "not"])
          try await second.isAnnouncing([])
          let event = try await scene.event("serviceWithdrawn")
          #expect(event.message?.contains("\"\(scene.nodes[1])\": no L2Advertisement") == true)
          #expect(try await withdrawals(scene).count == 1)
        }
      }
    }
  }

  @Test(.needsClusterOfItsOwn)
  func `A Service whose nodes are all excluded gets an event naming the label`() async throws {
    try await Scene.with(nodes: 1, isAlone: true) { scene in
      let label = NodeFacts.exclusionLabel
      try await scene.label(scene.nodes[0], [label: ""])
      try await scene.withSpeaker(on: scene.nodes[0]) { _ in
        let event = try await scene.event("notAnnounced")
        #expect(event.type == "Warning")
        #expect(event.message?.contains(scene.nodes[0]) == true)
        #expect(event.message?.contains(label) == true)
      }
    }
  }

  @Test func `A speaker that stops with no successor emits an event`() async throws {
    try await Scene.with(nodes: 1) { scene in
      try await scene.withSpeaker(on: scene.nodes[0]) { speaker in
        try await speaker.isAnnouncing([scene.address])
      }
      let event = try await scene.event("serviceWithdrawn")
      #expect(event.message?.contains("shutting down") == true)
    }
  }

  @Test func `An address change is logged as a withdrawal with that reason`() async throws {
    try await Scene.with(nodes: 1) { scene in
      let other = try #require(IPAddress("203.0.113.200"))
      try await scene.withSpeaker(on: scene.nodes[0], logger: log.logger) { speaker in
        try await speaker.isAnnouncing([scene.address])
        let service = try await scene.client.get(Service.self, "web", namespace: scene.namespace)
        try await scene.setAddresses([other], of: service)
        try await speaker.isAnnouncing([other])
        let line = try await log.line { $0.isWithdrawal(of: scene.service) }
        #expect(line.metadata["reason"] == "loadBalancerIPChanged")
        #expect(line.metadata["ips"] == "[\(scene.address)]")
        // Events are written in their order.
        _ = try await scene.object(Event.self) { $0.reason == "nodeAssigned" && $0.count == 2 }
        #expect(try await withdrawals(scene) == [])
      }
    }
  }

  @Test func `The would-be leader reports why a shared address is not announced`() async throws {
    var spec = L2Advertisement.Spec()
    spec.serviceSelectors = [LabelSelector(matchLabels: ["app": "web"])]
    try await Scene.with(advertisement: spec) { scene in
      var service = try await scene.client.get(Service.self, "web", namespace: scene.namespace)
      service.metadata.labels = ["app": "web"]
      service.metadata.annotations["metallb.io/allow-shared-ip"] = "key"
      _ = try await scene.client.update(service)
      let silent = RecordedLog()
      try await scene.withSpeaker(on: scene.nodes[1], logger: silent.logger) { second in
        try await scene.withSpeaker(on: scene.nodes[0], logger: log.logger) { first in
          let event = try await scene.event("announceFailed")
          #expect(event.type == "Warning")
          #expect(event.message?.contains("from node \"\(scene.nodes[0])\"") == true)
          #expect(
            event.message?.contains(
              WithholdReason.sharedIPWithServiceSelector(leader: nil).row.sentence) == true)
          let line = try await log.line {
            $0.metadata["reason"]?.contains("serviceSelectors") == true
          }
          #expect(line.level == .warning)
          let other = try await silent.line { $0.isWithdrawal(of: scene.service) }
          #expect(other.metadata["reason"] == "sharedIPWithServiceSelector")
          #expect(!silent.lines.contains { $0.message == line.message })
          #expect(first.announcer.current.announced.isEmpty)
          #expect(second.announcer.current.announced.isEmpty)
        }
      }
    }
  }

  @Test(.needsClusterOfItsOwn)
  func `A rejected configuration is counted and logged with the documented message`()
    async throws
  {
    // Use a dedicated cluster, because every Node from another test would cause the configuration to be validated and
    // counted again.
    try await Scene.with(nodes: 1, isAlone: true) { scene in
      try await scene.withSpeaker(on: scene.nodes[0], logger: log.logger) { speaker in
        try await speaker.isAnnouncing([scene.address])
        let good = speaker.registry.render()
        #expect(good.contains("\nmetallb_k8s_client_config_loaded_bool 1\n"))
        #expect(good.contains("\nmetallb_k8s_client_config_stale_bool 0\n"))
        #expect(good.contains("\nmetallb_k8s_client_update_errors_total 0\n"))
        #expect(good.contains(/\nmetallb_k8s_client_updates_total [1-9]/))

        let pool = try await scene.client.create(
          IPAddressPool(
            metadata: ObjectMeta(name: "bad", namespace: scene.namespace),
            spec: IPAddressPool.Spec(addresses: ["no address"])))
        let line = try await log.line { $0.message == "failed to parse the configuration" }
        #expect(line.level == .error)
        #expect(line.metadata["problem"]?.contains("/bad: spec.addresses[0]") == true)
        let bad = speaker.registry.render()
        #expect(bad.contains("\nmetallb_k8s_client_config_loaded_bool 1\n"))
        #expect(bad.contains("\nmetallb_k8s_client_config_stale_bool 1\n"))
        #expect(bad.contains("\nmetallb_k8s_client_update_errors_total 1\n"))

        _ = try await scene.state(of: speaker.node) { $0?.status?.result == "Invalid" }
        try await scene.client.delete(pool)
        _ = try await scene.state(of: speaker.node) { $0?.status?.result == "Valid" }
        #expect(
          speaker.registry.render().contains("\nmetallb_k8s_client_config_stale_bool 0\n"))
      }
    }
  }

  @Test func `Every metric family has a help text`() async throws {
    try await Scene.with(nodes: 1) { scene in
      try await scene.withSpeaker(on: scene.nodes[0]) { speaker in
        try await speaker.isAnnouncing([scene.address])
        _ = try await scene.event("nodeAssigned")
        let page = speaker.registry.render()
        #expect(
          page.contains("# HELP metallb_speaker_announced Services announced from this node."))
        let lines = page.split(separator: "\n")
        #expect(lines.count { $0.hasPrefix("# HELP ") } == lines.count { $0.hasPrefix("# TYPE ") })
      }
    }
  }
}
