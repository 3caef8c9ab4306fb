import TestEnvironment
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import Testing

/// Tests that the operator keeps a document that a user writes after the operator has decided to write the ConfigMap.
@Suite(.serialized, .faultInjection, .timeLimit(.minutes(3))) struct ConfigMapRaceTests {
  /// The operator's write, which the user's write overtakes.
  enum Write: CaseIterable {
    case creation
    case adoption
    /// The apply that follows the transfer of field ownership.
    case cleanupAfterAdoption
    case additionOfPool
    case removalOfLastPool
  }

  private static let document =
    "address-pools: [{name: own, protocol: layer2, addresses: [192.0.2.32/28]}]"

  @Test(arguments: Write.allCases)
  func `A user's document survives a delayed write of the operator`(write: Write) async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        let fault = try await delay(write, fixture)
        let configMap = ConfigMap(
          metadata: ObjectMeta(name: "config", namespace: fixture.namespace),
          data: ["config": Self.document])
        if write == .creation {
          _ = try await fixture.client.create(configMap)
        } else {
          _ = try await fixture.client.update(configMap)
        }
        fault.remove()
        try await fixture.createPool("last", ["192.0.2.64/28"])
        try await fixture.eventuallyPool("last", accepted: "False", reason: "ConfigMapNotOwned")
        try await fixture.eventuallyConfig(Self.document)
      }
    }
  }

  @Test func `Another application's data survives a delayed creation`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        let fault = try await delay(.creation, fixture)
        let metadata = ObjectMeta(name: "config", namespace: fixture.namespace)
        _ = try await fixture.client.create(
          ConfigMap(metadata: metadata, data: ["color": "blue"]),
          options: WriteOptions(fieldManager: "helm"))
        fault.remove()
        try await fixture.cluster.eventually(AddressPool.self, "gold", "the pool has a status") {
          $0?.status?.conditions?.isEmpty == false
        }
        let configMap = try await fixture.client.get(
          ConfigMap.self, "config", namespace: fixture.namespace)
        #expect(configMap.data?["color"] == "blue")
      }
    }
  }

  /// Causes a write, which the operator's client retries until the returned fault is removed.
  private func delay(_ write: Write, _ fixture: OperatorFixture) async throws -> InjectedFault {
    try await fixture.createMetalLB()
    try await fixture.eventuallyCondition("Progressing", "True")
    switch write {
    case .creation: break
    case .adoption, .cleanupAfterAdoption:
      let metadata = ObjectMeta(
        name: "config", namespace: fixture.namespace, annotations: ["metallb.io/adopt": "true"])
      let text = "address-pools: [{name: gold, protocol: layer2, addresses: [192.0.2.0/28]}]"
      _ = try await fixture.client.create(
        ConfigMap(metadata: metadata, data: ["config": text]),
        options: WriteOptions(fieldManager: "kubectl-client-side-apply"))
      try await fixture.createPool("silver", ["192.0.2.16/28"])
      try await fixture.eventuallyPool("silver", accepted: "False", reason: "ConfigMapNotOwned")
    case .additionOfPool, .removalOfLastPool:
      try await fixture.createPool("silver", ["192.0.2.16/28"])
      try await fixture.eventuallyExists(ConfigMap.self, "config")
    }
    let fault = try fixture.cluster.inject(
      .status(429, retryAfter: 1), ["configmaps"], verbs: ["patch"],
      .init(after: write == .cleanupAfterAdoption ? 2 : 0))
    if write == .removalOfLastPool {
      try await fixture.client.delete(AddressPool.self, "silver", namespace: fixture.namespace)
    } else {
      try await fixture.createPool("gold", ["192.0.2.0/28"])
    }
    try await pollUntil("the operator has tried to write") { fault.counts.affected > 0 }
    return fault
  }
}
