import ClusterConfiguration
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import TestEnvironment
import Testing

/// Restarts the operator while it cannot read some of its inputs.
@Suite(.timeLimit(.minutes(3)))
struct UnreadableInputTests {
  private func config(_ fixture: OperatorFixture) async throws -> String {
    try await fixture.client.get(ConfigMap.self, "config", namespace: fixture.namespace)
      .data?["config"] ?? ""
  }

  @Test(.faultInjection, arguments: [403, 404])
  func `AddressPools that cannot be listed stay in the ConfigMap`(code: Int) async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.installMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
      }
      let before = try await config(fixture)
      let fault = try fixture.cluster.inject(.status(code), ["addresspools"])
      try await fixture.withOperator {
        try await fixture.eventuallyCondition("Degraded", "True", reason: "UnreadableInput")
        #expect(try await config(fixture) == before)
        _ = fault.remove()
        try await fixture.eventuallyCondition("Degraded", "False")
        #expect(try await config(fixture) == before)
      }
    }
  }

  @Test(.faultInjection)
  func `An AddressPool does not win against an IPAddressPool that cannot be read`() async throws {
    try await withOperatorFixture { fixture in
      let winner: JSONValue = [
        "apiVersion": .string(IPAddressPool.resource.apiVersion), "kind": "IPAddressPool",
        "metadata": ["name": "winner", "namespace": .string(fixture.namespace)],
        "spec": ["addresses": ["192.0.2.0/28"]],
      ]
      _ = try await fixture.client.create(winner, IPAddressPool.resource)
      try await fixture.createPool("loser", ["192.0.2.0/29"])
      try await fixture.createMetalLB()
      _ = try await fixture.withOperator {
        try await fixture.eventuallyPool("loser", accepted: "False", reason: "OverlappingAddresses")
      }
      try fixture.cluster.inject(.status(403), ["ipaddresspools"])
      try await fixture.createPool("other", ["198.51.100.0/28"])
      try await fixture.withOperator {
        try await fixture.eventuallyPool("other", accepted: "True", reason: "Accepted")
        #expect(try await !config(fixture).contains("loser"))
      }
    }
  }

  @Test(.faultInjection)
  func `A conflict mark stays while its winner cannot be read`() async throws {
    try await withOperatorFixture { fixture in
      /// Creates a pool that has been edited since it lost a conflict, and is now ready.
      func createPool(_ name: String, lostTo winner: String) async throws {
        var metadata = ObjectMeta(name: name, namespace: fixture.namespace)
        metadata.annotations[LostConflictMark.annotation] = winner
        var pool = try await fixture.client.create(
          IPAddressPool(metadata: metadata, spec: .init(addresses: ["192.0.2.0/28"])))
        pool.spec.autoAssign = false
        _ = try await fixture.client.update(pool)
        let ready = Condition(
          type: "Ready", status: .true, observedGeneration: 2,
          lastTransitionTime: Timestamp(seconds: 1), reason: "Accepted", message: "")
        _ = try await fixture.client.patch(
          IPAddressPool.resource, name, namespace: fixture.namespace,
          .merge(["status": ["conditions": try JSONValue(encoding: [ready])]]),
          subresource: "status")
      }
      // Without a controller, the operator would replace the conditions.
      try await fixture.createMetalLB()
      try await createPool("loser", lostTo: "AddressPool/winner")
      try await createPool("other", lostTo: "IPAddressPool/deleted")
      let fault = try fixture.cluster.inject(.status(403), ["addresspools"])
      try await fixture.withOperator {
        try await fixture.cluster.eventually(IPAddressPool.self, "other") {
          $0?.metadata.conflictWinners == []
        }
        let loser = try await fixture.client.get(
          IPAddressPool.self, "loser", namespace: fixture.namespace)
        #expect(loser.metadata.conflictWinners == ["AddressPool/winner"])
        _ = fault.remove()
        try await fixture.cluster.eventually(IPAddressPool.self, "loser", within: .seconds(90)) {
          $0?.metadata.conflictWinners == []
        }
      }
    }
  }

  /// Gives a field the wrong type, under a CRD that accepts any spec.
  private func corrupt(
    _ kind: ResourceKind, _ name: String, field: String, _ fixture: OperatorFixture
  ) async throws {
    let crd = try await fixture.client.get(
      CustomResourceDefinitions.resource, "\(kind.plural).\(kind.group)")
    let schema: JSONValue = ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
    let operations = (crd[path: ["spec", "versions"]]?.arrayValue ?? []).indices.map {
      index -> JSONValue in
      let path = "/spec/versions/\(index)/schema/openAPIV3Schema/properties/spec"
      return ["op": "replace", "path": .string(path), "value": schema]
    }
    _ = try await fixture.client.patch(
      CustomResourceDefinitions.resource, crd.namespacedName.name, .json(.array(operations)))
    try await pollUntil("the API server uses the new schema") {
      let patch = Patch.merge(["spec": .object([field: 7])])
      return (try? await fixture.client.patch(kind, name, namespace: fixture.namespace, patch))
        != nil
    }
  }

  @Test func `Undecodable objects are reported, and neither deleted nor in the way of others`()
    async throws
  {
    try await withOperatorFixture(isExclusive: true) { fixture in
      try await fixture.withOperator {
        try await fixture.installMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
      }
      let speakers = try await fixture.eventuallyExists(DaemonSet.self, "speaker")
      try await corrupt(MetalLB.resource, "metallb", field: "nodeSelector", fixture)
      try await corrupt(AddressPool.resource, "gold", field: "addresses", fixture)
      try await fixture.withOperator {
        try await fixture.createPool("silver", ["198.51.100.0/28"])
        for (kind, name, field) in [
          (MetalLB.resource, "metallb", "spec.nodeSelector"),
          (AddressPool.resource, "gold", "spec.addresses"),
        ] {
          try await pollUntil("the status of \(name) names the field") {
            let object = try await fixture.client.get(kind, name, namespace: fixture.namespace)
            return object["status"]?.jsonText.contains(field) == true
          }
        }
        try await pollUntil("the new pool is rendered") {
          try await config(fixture).contains("silver")
        }
        #expect(try await config(fixture).contains("192.0.2.0/28"))
        #expect(try await fixture.eventuallyExists(DaemonSet.self, "speaker") == speakers)
      }
    }
  }
}
