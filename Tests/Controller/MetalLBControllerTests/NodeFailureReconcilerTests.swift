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
  private func createPod(
    _ name: String, on node: String, controller: String? = "ReplicaSet",
    annotations: [String: String] = [:], volume: JSONValue? = nil, _ harness: ControllerHarness
  ) async throws -> EndpointSlice.Endpoint {
    var metadata = ObjectMeta(name: name, namespace: harness.cluster.namespace)
    metadata.annotations = annotations
    if let controller {
      var owner = OwnerReference(apiVersion: "apps/v1", kind: controller, name: name, uid: name)
      owner.controller = true
      metadata.ownerReferences = [owner]
    }
    var spec = PodSpec()
    spec.nodeName = node
    spec.containers = [Container(name: "web", image: "example.org/web:1")]
    var value = try Pod(metadata: metadata, spec: spec).jsonValue()
    value[path: ["spec", "volumes"]] = volume.map { [$0] }
    let pod = try await harness.client.create(value, Pod.resource).decode(Pod.self)
    try await markReady(name, harness)
    var endpoint = EndpointSlice.Endpoint(
      addresses: ["10.0.0.1"], conditions: .init(ready: true), nodeName: node)
    endpoint.targetRef = ObjectReference(
      kind: "Pod", namespace: pod.metadata.namespace, name: name, uid: pod.metadata.uid)
    return endpoint
  }

  private func markReady(_ name: String, _ harness: ControllerHarness) async throws {
    _ = try await harness.client.patch(
      Pod.resource, name, namespace: harness.cluster.namespace,
      .strategicMerge(["status": ["conditions": [["type": "Ready", "status": "True"]]]]),
      subresource: "status")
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

  /// Waits for a Pod to become not ready, and returns whether it did.
  private func becomesNotReady(
    _ name: String, withinSeconds seconds: Int, in harness: ControllerHarness
  ) async throws -> Bool {
    for _ in 0..<seconds * 10 {
      let pod = try await harness.client.get(Pod.self, name, namespace: harness.cluster.namespace)
      if !pod.isReady { return true }
      try await TimeSource.system.sleep(for: .milliseconds(100))
    }
    return false
  }

  @Test(.needsExclusiveCluster)
  func `A speaker with an undecodable report does not lower the majority`() async throws {
    let kind = ConfigurationState.resource
    let nodes = ["w1", "w2", "w3", "w4"]
    try await withHarness(loosening: ["status", "extensions", "deadNodes"], of: kind, nodes: nodes)
    { harness in
      let namespace = harness.cluster.namespace
      for node in nodes {
        let labels = [StatusLabel.componentType: "speaker"]
        _ = try await harness.client.create(
          ConfigurationState(
            metadata: ObjectMeta(name: "speaker-\(node)", namespace: namespace, labels: labels)))
      }
      _ = try await harness.client.patch(
        kind, "speaker-w4", namespace: namespace,
        .merge(["status": ["extensions": ["deadNodes": 7]]]), subresource: "status")
      let endpoints = [
        try await createPod("web-1", on: "w1", harness),
        try await createPod("web-2", on: "w2", harness),
      ]
      let metadata = ObjectMeta(
        name: "web", namespace: namespace, labels: [EndpointSlice.serviceNameLabel: "web"])
      _ = try await harness.client.create(
        EndpointSlice(metadata: metadata, addressType: "IPv4", endpoints: endpoints))
      try await harness.withController(harness.options { $0.podMarking = .allServices }) {
        try await harness.createPool("gold", ["203.0.113.1"])
        try await harness.createService("started")
        _ = try await harness.waitForEvent("IPAllocated", on: "started")
        try await reportDeadNodes(["w1"], by: ["w2", "w3"], in: harness)
        #expect(try await !becomesNotReady("web-1", withinSeconds: 3, in: harness))
        // Repeat the reports, because they are ignored if they were made before the reconciler had synced.
        try await reportDeadNodes([], by: ["w2", "w3"], in: harness)
        for _ in 0..<3 {
          try await reportDeadNodes(["w1"], by: ["w2", "w3", "w4"], in: harness)
          if try await becomesNotReady("web-1", withinSeconds: 10, in: harness) { return }
          try await reportDeadNodes([], by: ["w2", "w3", "w4"], in: harness)
        }
        Issue.record("three of four speakers are a majority")
      }
    }
  }

  @Test
  func `The automatic form marks only stateless Pods behind our Services with the policy Cluster`()
    async throws
  {
    try await withHarness(nodes: ["w1", "w2", "w3"]) { harness in
      let namespace = harness.cluster.namespace
      for node in ["w1", "w2", "w3"] {
        let labels = [StatusLabel.componentType: "speaker"]
        _ = try await harness.client.create(
          ConfigurationState(
            metadata: ObjectMeta(name: "speaker-\(node)", namespace: namespace, labels: labels)))
      }
      let healthy = try await createPod("healthy", on: "w2", harness)
      let volumes: [String: JSONValue] = [
        "claim": ["name": "data", "persistentVolumeClaim": ["claimName": "data"]],
        "host": ["name": "data", "hostPath": ["path": "/data"]],
        "web": ["name": "data", "emptyDir": [:]],
      ]
      let spared = ["claim", "host", "internal", "local", "other-class", "pending"]
      for name in spared + ["web", "dns"] {
        try await harness.createService(name) { service in
          if name == "local" { service.spec?.externalTrafficPolicy = .local }
          if name == "other-class" { service.spec?.loadBalancerClass = "example.org/other" }
          if name == "pending" { service.metadata.annotations["metallb.io/address-pool"] = "none" }
          if name == "internal" {
            service.spec?.type = "ClusterIP"
            service.spec?.loadBalancerClass = nil
          }
        }
        let endpoint = try await createPod(name, on: "w1", volume: volumes[name], harness)
        _ = try await harness.client.create(
          EndpointSlice(
            metadata: ObjectMeta(
              name: name, namespace: namespace, labels: [EndpointSlice.serviceNameLabel: name]),
            addressType: "IPv4", endpoints: [endpoint, healthy],
            ports: [.init(name: "", port: 53, protocol: name == "dns" ? "UDP" : "TCP")]))
      }
      try await harness.withController(harness.options { $0.podMarking = .automatic }) {
        try await harness.createPool("gold", ["203.0.113.0/28"])
        for name in ["claim", "host", "local", "web", "dns"] {
          _ = try await harness.waitForEvent("IPAllocated", on: name)
        }
        // Reports made before the reconciler has synced are ignored, so repeat them.
        var start = ContinuousClock.now
        for _ in 0..<3 {
          start = .now
          try await reportDeadNodes(["w1"], by: ["w2", "w3"], in: harness)
          if try await becomesNotReady("web", withinSeconds: 20, in: harness) { break }
          try await reportDeadNodes([], by: ["w2", "w3"], in: harness)
        }
        #expect(try await becomesNotReady("dns", withinSeconds: 30, in: harness))
        #expect(.now - start >= FailoverReport.patience)
        let pods = try await harness.client.list(Pod.self, namespace: namespace).items
        #expect(pods.filter { !$0.isReady }.map(\.metadata.name) == ["dns", "web"])
        let event = try await harness.waitForEvent("NodeFailure", on: "web")
        #expect(
          ["metallb.io/keep-ready", "Keep"].allSatisfy { event.message?.contains($0) == true })
      }
    }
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
      let exempt = [
        try await createPod("bare", on: "w1", controller: nil, harness),
        try await createPod("database", on: "w1", controller: "StatefulSet", harness),
        try await createPod(
          "opted-out", on: "w1", annotations: ["metallb.io/keep-ready": "true"], harness),
      ]
      var spares: [EndpointSlice.Endpoint] = []
      for index in 0..<3 {
        spares.append(
          try await createPod("spare-\(index)", on: "w1", controller: "DaemonSet", harness))
      }
      // A full slice places a healthy Pod and invented Pods on the dead node.
      var misplaced = try await createPod("healthy", on: "w2", harness)
      misplaced.nodeName = "w1"
      var forged = [endpoints[1], misplaced]
      while forged.count < 1000 {
        misplaced.targetRef?.name = "invented-\(forged.count)"
        misplaced.targetRef?.uid = "invented-\(forged.count)"
        forged.append(misplaced)
      }
      for (service, endpoints) in [
        ("web", endpoints + exempt), ("single", [endpoints[1]]), ("forged", forged),
      ] {
        _ = try await harness.client.create(
          EndpointSlice(
            metadata: ObjectMeta(
              name: service, namespace: namespace,
              labels: [EndpointSlice.serviceNameLabel: service]),
            addressType: "IPv4", endpoints: endpoints))
      }
      try await harness.withController(harness.options { $0.podMarking = .allServices }) {
        [spares] in
        try await harness.createPool("gold", ["203.0.113.1"])
        try await harness.createService("started")
        try await harness.waitForService("started", toHave: ["203.0.113.1"])
        // Reports made before the reconciler has synced are ignored, so repeat them. Allow each attempt enough time,
        // because retracting a report that has taken effect exempts the node.
        for _ in 0..<3 {
          try await reportDeadNodes(["w2"], by: invented, in: harness)
          try await reportDeadNodes(["w1"], by: ["w2", "w3"], in: harness)
          if try await becomesNotReady("web-1", withinSeconds: 20, in: harness) { break }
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
        #expect(try await harness.client.get(Pod.self, "healthy", namespace: namespace).isReady)

        for name in ["bare", "database", "opted-out"] {
          #expect(try await harness.client.get(Pod.self, name, namespace: namespace).isReady)
        }

        /// Replaces the endpoints on `w1`. Each call adds a spare Pod, which is marked while the node counts as dead.
        func publish(ready: [EndpointSlice.Endpoint], notReady: EndpointSlice.Endpoint) async throws
        {
          var slice = try await harness.client.get(EndpointSlice.self, "web", namespace: namespace)
          slice.endpoints = [notReady, endpoints[1]] + ready
          slice.endpoints?[0].conditions?.ready = false
          _ = try await harness.client.update(slice)
        }
        try await publish(ready: [spares[0]], notReady: endpoints[0])
        _ = try await harness.cluster.eventually(Pod.self, "spare-0", "is marked") {
          $0?.isReady == false
        }
        // A slice alone does not prove that the kubelet is alive, but the Pod's own status does.
        try await publish(ready: [endpoints[0], spares[1]], notReady: spares[0])
        _ = try await harness.cluster.eventually(Pod.self, "spare-1", "is marked") {
          $0?.isReady == false
        }
        try await markReady("spare-0", harness)
        try await publish(ready: [spares[0], spares[2]], notReady: spares[1])
        #expect(try await !becomesNotReady("spare-2", withinSeconds: 3, in: harness))
      }
    }
  }
}
