import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
import Testing

/// Tests the upstream scenarios that no other suite covers. `Scenarios.md` lists where the remaining scenarios are
/// tested.
@Suite(.serialized, .timeLimit(.minutes(3))) struct ScenarioTests {
  @Test func `A MetalLB resource with every option set is applied as specified`() async throws {
    let file = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../../samples/metallb-advanced.yaml").standardized
    var object = try JSONValue(yaml: String(contentsOf: file, encoding: .utf8))
    let spec = try #require(try object["spec"]?.decode(MetalLB.Spec.self))
    try await withOperatorFixture { fixture in
      object[path: ["metadata", "namespace"]] = .string(fixture.namespace)
      _ = try await fixture.client.create(
        object, MetalLB.resource, options: WriteOptions(fieldValidation: "Strict"))
      try await fixture.withOperator {
        try await fixture.eventuallyExists(Deployment.self, "controller")
        try await fixture.eventuallyExists(DaemonSet.self, "speaker")
      }
      let deployment = try await fixture.client.get(
        Deployment.self, "controller", namespace: fixture.namespace)
      let daemonSet = try await fixture.client.get(
        DaemonSet.self, "speaker", namespace: fixture.namespace)
      let controller = try #require(deployment.spec?.template)
      let speaker = try #require(daemonSet.spec?.template)
      #expect(controller.spec.priorityClassName == spec.controllerConfig?.priorityClassName)
      #expect(controller.metadata.annotations == spec.controllerConfig?.annotations)
      #expect(
        controller.spec.tolerations == spec.controllerTolerations.map { $0 + [.unreachableNode] })
      #expect(controller.spec.nodeSelector?["kubernetes.io/arch"] == "amd64")
      #expect(
        controller.spec.containers?.first?.resources?["limits"]
          == spec.controllerConfig?.resources?["limits"])
      #expect(speaker.spec.priorityClassName == spec.speakerConfig?.priorityClassName)
      #expect(speaker.spec.affinity == spec.speakerConfig?.affinity)
      #expect(speaker.spec.nodeSelector?["node-role.kubernetes.io/worker"] == "")
      for template in [controller, speaker] {
        let arguments = template.spec.containers?.first?.args ?? []
        #expect(arguments.contains("--log-level=debug"))
        #expect(arguments.contains("--lb-class=example.com/metallb"))
      }
    }
  }

  @Test(.needsExclusiveCluster) func `The network policy allows the API server's actual ports`()
    async throws
  {
    try await withOperatorFixture(isExclusive: true) { fixture in
      let slice: JSONValue = [
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
        "metadata": [
          "name": "kubernetes", "namespace": "default",
          "labels": ["kubernetes.io/service-name": "kubernetes"],
        ],
        "addressType": "IPv4",
        "endpoints": [["addresses": ["192.0.2.1"]]],
        "ports": [["name": "https", "port": 16443, "protocol": "TCP"]],
      ]
      _ = try await fixture.client.apply(
        slice, EndpointSlice.resource, fieldManager: "test", force: true)
      try await fixture.createMetalLB()
      try await fixture.withOperator {
        let policy = try await fixture.eventuallyExists(NetworkPolicy.self, "controller")
        let ports = policy.spec?.egress?.flatMap { $0.ports ?? [] }.compactMap(\.port) ?? []
        #expect(ports.contains(.int(16443)), "\(ports)")
      }
      // An administrator can add a port. The discovered ports stay allowed even if the added port is wrong.
      try await fixture.withOperator(["KUBERNETES_API_PORT": "8443"]) {
        _ = try await fixture.cluster.eventually(NetworkPolicy.self, "controller") {
          $0?.spec?.egress?.first?.ports?.map(\.port) == [.int(443), .int(8443), .int(16443)]
        }
      }
    }
  }
}
