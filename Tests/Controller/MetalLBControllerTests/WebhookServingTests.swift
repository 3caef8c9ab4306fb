import ConfigurationWatch
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import Synchronization
import Testing
import WebhookServer
import WebhookTesting

@testable import MetalLBController

/// Tests the conversion webhook, and a process that only serves webhooks.
@Suite(.timeLimit(.minutes(3))) struct WebhookServingTests: WebhookSuite {
  @Test(.needsExclusiveCluster)
  func `Peers are converted between API versions without data loss`() async throws {
    try await withWebhooks(registersConversion: true) { harness in
      let namespace = harness.cluster.namespace
      var old = ValidatingWebhookDescriptor.bgpPeer.resource
      old.version = "v1beta1"
      _ = try await harness.client.create(
        [
          "apiVersion": "metallb.io/v1beta1", "kind": "BGPPeer",
          "metadata": ["name": "tor", "namespace": .string(namespace)],
          "spec": ["myASN": 64512, "peerASN": 64513, "peerAddress": "10.0.0.1"],
        ], old)
      let stored = try await harness.client.get(BGPPeer.resource, "tor", namespace: namespace)
      #expect(stored["apiVersion"] == "metallb.io/v1beta2")
      #expect(stored[path: ["spec", "peerAddress"]] == "10.0.0.1")
      _ = try await harness.client.patch(
        BGPPeer.resource, "tor", namespace: namespace,
        .merge(["spec": ["vrf": "red", "connectTime": "5s"]]))
      // A client of the old API version reads the peer, changes a field and writes it back.
      var seen = try await harness.client.get(old, "tor", namespace: namespace)
      #expect(seen["apiVersion"] == "metallb.io/v1beta1")
      #expect(seen[path: ["spec", "vrf"]] == nil)
      seen[path: ["spec", "myASN"]] = 64999
      _ = try await harness.client.update(seen, old)
      let after = try await harness.client.get(BGPPeer.resource, "tor", namespace: namespace)
      #expect(after[path: ["spec", "vrf"]] == "red")
      #expect(after[path: ["spec", "connectTime"]] == "5s")
      #expect(after[path: ["spec", "myASN"]] == 64999)
      // The old API version is validated by the same rules as the new one.
      let rejection = await #expect(throws: KubernetesError.self) {
        try await harness.client.create(
          [
            "apiVersion": "metallb.io/v1beta1", "kind": "BGPPeer",
            "metadata": ["name": "bad", "namespace": .string(namespace)],
            "spec": ["myASN": 64512, "peerASN": 64513, "peerAddress": "router"],
          ], old)
      }
      #expect(rejection?.message.contains("invalid BGPPeer address") == true)
    }
  }

  @Test func `A webhook-only process is ready immediately and assigns no addresses`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1"])
      let reports = Mutex<[String?]>([])
      let options = harness.options { $0.webhookMode = .onlyWebhook }
      try await harness.withController(
        options, readiness: { failure in reports.withLock { $0.append(failure) } }
      ) {
        _ = try await harness.createService("web")
      }
      #expect(reports.withLock(\.self) == [nil])
      let lease = try await harness.client.find(
        Lease.self, "metallb-controller", namespace: harness.cluster.namespace)
      #expect(lease == nil)
      // Only the leader, which assigns addresses, writes the ConfigurationState.
      let states = try await harness.client.list(
        ConfigurationState.self, namespace: harness.cluster.namespace)
      #expect(states.items.isEmpty)
      let service = try await harness.client.get(
        KubernetesAPI.Service.self, "web", namespace: harness.cluster.namespace)
      #expect(service.ingressIPs == [])
    }
  }
}
