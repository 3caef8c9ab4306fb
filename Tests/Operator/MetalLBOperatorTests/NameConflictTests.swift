import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import TestEnvironment
import Testing

@testable import MetalLBOperator
@testable import OperatorPlanning

/// Tests that the operator leaves other applications' objects alone, even if they have the names of its own objects.
@Suite(.serialized, .timeLimit(.minutes(3)), .needsExclusiveCluster) struct NameConflictTests {
  /// Returns another application's object with the same kind and name.
  private static func foreignObject(like object: RenderedObject) -> JSONValue {
    let labels: JSONValue = ["app": "other"]
    var value = object.value
    value["metadata"] = ["name": .string(object.name.name), "labels": labels]
    value[path: ["metadata", "namespace"]] = object.value[path: ["metadata", "namespace"]]
    switch object.resource {
    case DaemonSet.resource, Deployment.resource:
      value[path: ["spec", "selector"]] = ["matchLabels": labels]
      value[path: ["spec", "template", "metadata"]] = ["labels": labels]
    case ConfigMap.resource, Secret.resource:
      value["data"] = ["config": "b3RoZXI="]
      value["type"] = nil
    case Service.resource: value[path: ["spec", "selector"]] = labels
    case SecurityContextConstraints.resource: value["allowedCapabilities"] = []
    case FRRK8sWebhook.resource:
      var webhook = value["webhooks"]?[0] ?? [:]
      webhook[path: ["clientConfig", "service", "namespace"]] = "other"
      value["webhooks"] = [webhook]
    default: break
    }
    return value
  }

  @Test(
    arguments: RenderingVariant.selected,
    TestEnvironment.runsAllCases
      ? ["DEPLOY_PODMONITORS", "DEPLOY_SERVICEMONITORS"] : ["DEPLOY_PODMONITORS"])
  func `Foreign objects survive installation and removal, and a condition names them`(
    variant: RenderingVariant, monitors: String
  ) async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      var fixture = fixture
      fixture.podDiagnosisInterval = .milliseconds(200)
      let (client, namespace) = (fixture.client, fixture.namespace)
      try await variant.prepare(fixture)
      for kind in Monitors.kinds {
        try await fixture.cluster.installCRDs(yaml: OperatorFixture.schemalessCRD(for: kind))
      }
      var spec = variant.spec
      spec.extensions = .init(failover: .init(failedNodePods: .markNotReady))
      let variables = [monitors: "true", "DEPLOY_PROMETHEUSRULES": "true"]
      let pools = try RenderedObject(
        ConfigMap(metadata: ObjectMeta(name: "config", namespace: namespace)))
      var foreign: [ObjectKey: JSONValue] = [:]
      for object in try variant.render(spec, variables: variables, fixture) + [pools] {
        // Many operators, including upstream's, use this field manager.
        foreign[ObjectKey(object)] = try await client.create(
          Self.foreignObject(like: object), object.resource,
          options: WriteOptions(fieldManager: "manager"))
      }
      let pull = ObjectKey(DaemonSet.resource, ComponentName.speakerImage, namespace: namespace)
      // Without its own permission, the controller only marks no Pods. `PodMarkingPlanTests` checks that condition.
      let always = foreign.keys.filter {
        $0 != pull && $0 != ObjectKey(pools) && $0.name.name != NodeFailure.name
      }

      func expectUnchanged() async throws {
        for (key, original) in foreign {
          let live = try await client.get(
            key.resource, key.name.name, namespace: key.name.namespace)
          #expect(live["metadata"] == original["metadata"], "\(key)")
        }
      }
      func waitForConflict(_ keys: [ObjectKey], isStalled: Bool) async throws {
        try await fixture.cluster.eventually(MetalLB.self, "metallb", "the condition names \(keys)")
        {
          guard let degraded = $0?.condition(.degraded) else { return false }
          return degraded.metalLBReason == .nameConflict
            && keys.allSatisfy { degraded.message.contains($0.description) }
            && $0?.condition(.stalled)?.status == ConditionStatus(isStalled)
        }
        try await expectUnchanged()
      }

      let account = try await fixture.operatorClient()
      try await fixture.withOperator(variables, as: account) {
        try await fixture.createMetalLB { $0 = spec }
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await waitForConflict(always, isStalled: true)
        let pool = try await fixture.eventuallyPool(
          "gold", accepted: "False", reason: "ConfigMapNotOwned")
        #expect(pool.message.contains("another application"))

        for key in always where !key.isOptional {
          try await client.delete(key.resource, key.name.name, namespace: key.name.namespace)
          foreign[key] = nil
        }
        try await waitForConflict(always.filter(\.isOptional), isStalled: false)
        try await fixture.reportPods(of: ComponentName.speaker, created: 2, updated: 2)
      }
      let upgrade = variables.merging(["SPEAKER_IMAGE": "example.org/metallb:v2"]) { $1 }
      try await fixture.withOperator(upgrade, as: account) {
        try await waitForConflict([pull], isStalled: true)
        try await client.delete(MetalLB.self, "metallb", namespace: namespace)
        // The operator deletes the ConfigMaps after the workloads and the Services.
        try await fixture.cluster.waitForDeletion(
          ConfigMap.self, ObjectName.excludedInterfacesConfigMap)
        try await expectUnchanged()
      }
    }
  }
}
