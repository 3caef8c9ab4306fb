import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import PrometheusMetrics
import Testing
import Timekeeping

@testable import MetalLBController

/// Uses a real API server to test that the Pods of a dead node are marked as not ready.
@Suite(.timeLimit(.minutes(3))) struct NodeFailureReconcilerTests {
  private func createPod(_ name: String, on node: String, _ harness: ControllerHarness) async throws
    -> EndpointSlice.Endpoint
  {
    var spec = PodSpec()
    spec.nodeName = node
    spec.containers = [Container(name: "web", image: "example.org/web:1")]
    let pod = try await harness.client.create(
      Pod(metadata: ObjectMeta(name: name, namespace: harness.cluster.namespace), spec: spec))
    _ = try await harness.client.patch(
      Pod.resource, name, namespace: harness.cluster.namespace,
      .strategicMerge(["status": ["conditions": [["type": "Ready", "status": "True"]]]]),
      subresource: "status")
    var endpoint = EndpointSlice.Endpoint(
      addresses: ["10.0.0.1"], conditions: .init(ready: true), nodeName: node)
    endpoint.targetRef = ObjectReference(
      kind: "Pod", namespace: pod.metadata.namespace, name: name, uid: pod.metadata.uid)
    return endpoint
  }

  /// Makes the given speakers report these nodes as dead.
  private func reportDeadNodes(
    _ nodes: [String], by speakers: [String], in harness: ControllerHarness
  )
    async throws
  {
    for speaker in speakers {
      _ = try await harness.client.patch(
        ConfigurationState.resource, "speaker-\(speaker)", namespace: harness.cluster.namespace,
        .merge(["status": ["extensions": ["deadNodes": .strings(nodes)]]]), subresource: "status")
    }
  }

  /// Waits up to a few seconds for a Pod to become not ready, and returns whether it did.
  private func becomesNotReady(_ name: String, in harness: ControllerHarness) async throws -> Bool {
    for _ in 0..<30 {
      let pod = try await harness.client.get(Pod.self, name, namespace: harness.cluster.namespace)
      if !pod.isReady { return true }
      try await TimeSource.system.sleep(for: .milliseconds(100))
    }
    return false
  }

  @Test func `Pods on a dead node become not ready, and their Services get events`() async throws {
    try await withHarness(nodes: ["w1", "w2", "w3"]) { harness in
      let namespace = harness.cluster.namespace
      // Speakers without a Node would outvote the others if they were counted.
      let invented = (1...4).map { "invented-\($0)" }
      for node in ["w1", "w2", "w3"] + invented {
        _ = try await harness.client.create(
          ConfigurationState(
            metadata: ObjectMeta(
              name: "speaker-\(node)", namespace: namespace,
              labels: [StatusLabel.componentType: "speaker"])))
      }
      let endpoints = [
        try await createPod("web-1", on: "w1", harness),
        try await createPod("web-2", on: "w2", harness),
      ]
      for (service, endpoints) in [("web", endpoints), ("single", [endpoints[1]])] {
        _ = try await harness.client.create(
          EndpointSlice(
            metadata: ObjectMeta(
              name: service, namespace: namespace,
              labels: [EndpointSlice.serviceNameLabel: service]),
            addressType: "IPv4", endpoints: endpoints))
      }
      try await harness.withController(harness.options { $0.marksDeadNodePods = true }) {
        // Reports made before the controller has synced are ignored, so repeat them.
        for _ in 0..<20 {
          try await reportDeadNodes(["w2"], by: invented, in: harness)
          try await reportDeadNodes(["w1"], by: ["w2", "w3"], in: harness)
          if try await becomesNotReady("web-1", in: harness) { break }
          try await reportDeadNodes([], by: ["w2", "w3"] + invented, in: harness)
        }
        let pod = try await harness.client.get(Pod.resource, "web-1", namespace: namespace)
        let condition = pod[path: ["status", "conditions"]]?[0]
        #expect(condition?["reason"] == "NodeFailure")
        #expect(condition?["message"]?.stringValue?.contains("w1") == true)
        let other = try await harness.client.get(Pod.self, "web-2", namespace: namespace)
        #expect(other.isReady)
        let events = try await TimeSource.system.withTimeout(.seconds(30)) {
          while true {
            let events = try await harness.events(on: "web")
            if !events.isEmpty { return events }
            try await TimeSource.system.sleep(for: .milliseconds(100))
          }
        }
        #expect(events?.map(\.message) == [NodeFailureEvent.message(node: "w1", pods: ["web-1"])])
        #expect(harness.metrics.render().contains("metallb_node_failure_pods_total 1"))
      }
    }
  }
}
