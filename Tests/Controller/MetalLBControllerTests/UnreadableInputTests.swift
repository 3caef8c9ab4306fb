import ClusterConfiguration
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import Testing

@testable import MetalLBAPI
@testable import MetalLBController

/// Tests that the controller does not treat what it cannot read as deleted.
@Suite(.timeLimit(.minutes(3))) struct UnreadableInputTests {
  private func createAssignedService(
    _ name: String, address: String, pool: String, in harness: ControllerHarness
  ) async throws {
    var service = try await harness.createService(name) {
      $0.metadata.annotations[ServiceAnnotation.allocatedFromPool.key] = pool
    }
    service.status = Service.Status(loadBalancer: .init(ingress: [.init(ip: address)]))
    _ = try await harness.client.updateStatus(service)
  }

  @Test(.faultInjection, arguments: [403, 404])
  func `Unreadable ConfigMaps cost neither a Service nor a retention its address`(code: Int)
    async throws
  {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      var pool = IPAddressPool(
        metadata: ObjectMeta(name: "gold", namespace: namespace),
        spec: .init(addresses: ["203.0.113.1-203.0.113.3"]))
      pool.spec.extensions = .init(retainFor: "24h")
      _ = try await harness.client.create(pool)
      let legacy =
        "address-pools: [{name: office, protocol: layer2, auto-assign: false, addresses: [198.51.100.0/24]}]"
      let retained = "\(namespace).old"
      for (name, data) in [
        ("config", ["config": legacy]),
        (RetainedAddresses.configMapName, [retained: "203.0.113.1"]),
      ] {
        _ = try await harness.client.create(
          ConfigMap(metadata: ObjectMeta(name: name, namespace: namespace), data: data))
      }
      try await createAssignedService("web", address: "198.51.100.7", pool: "office", in: harness)
      let deleted = try await harness.createService("deleted")
      let fault = try harness.cluster.inject(
        .status(code), ["configmaps"], verbs: ["list", "watch"])
      try await harness.withController {
        _ = try await harness.waitForEvent("AllocationFailed", on: "deleted")
        try await harness.client.delete(deleted)
        try await harness.createService("new")
        _ = try await harness.waitForEvent("AllocationFailed", on: "new")
        try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          Set(($0?.problems ?? []).map(\.reason)).isSuperset(of: ["Unreadable", "UnreadableInput"])
        }
        fault.remove()
        try await harness.waitForService("new", toHave: ["203.0.113.2"])
        try await harness.cluster.eventually(ConfigMap.self, RetainedAddresses.configMapName) {
          $0?.data?.keys.sorted() == ["\(namespace).new", retained]
        }
        try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == .valid
        }
        #expect(try await harness.events(on: "web").isEmpty)
      }
    }
  }

  @Test(.needsExclusiveCluster)
  func `An undecodable pool is reported, keeps its addresses and blocks no other pool`()
    async throws
  {
    try await withHarness(loosening: ["spec", "avoidBuggyIPs"], of: IPAddressPool.resource) {
      harness in
      let cluster = harness.cluster
      @Sendable func setField(_ value: JSONValue) async throws {
        _ = try await cluster.client.patch(
          IPAddressPool.resource, "gold", namespace: cluster.namespace,
          .merge(["spec": ["avoidBuggyIPs": value]]))
      }
      try await harness.createPool("gold", ["203.0.113.1"])
      try await harness.createPool("spare", ["198.51.100.1"])
      try await setField("Later")
      try await createAssignedService("web", address: "203.0.113.1", pool: "gold", in: harness)
      let admitted = try await harness.webhooks().reader.sources(
        beforeChangeTo: IPAddressPool.resource)
      #expect(admitted.ipAddressPools.map(\.metadata.name) == ["spare"])
      try await harness.withController {
        try await harness.createService("new")
        try await harness.waitForService("new", toHave: ["198.51.100.1"])
        _ = try await harness.waitForEvent("Unreadable", on: "gold")
        let state = try await cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == .invalid
        }
        #expect(state?.problems.filter(\.isError).map(\.field) == ["spec.avoidBuggyIPs"])
        try await cluster.eventually(IPAddressPool.self, "spare") { $0?.status?.assignedIPv4 == 1 }
        let stored = try await cluster.firstResult(listing: PoolStatus.self) { pools in
          pools.first { $0.status?.conditions?.first?.reason == "Unreadable" }
        }
        #expect(stored.metadata.name == "gold")
        try await setField(.null)
        try await cluster.eventually(PoolStatus.self, "gold") { $0?.status?.assignedIPv4 == 1 }
        #expect(try await harness.events(on: "web").isEmpty)
      }
    }
  }
}

private struct PoolStatus: KubernetesResource {
  static let resource = IPAddressPool.resource

  var metadata: ObjectMeta
  var status: IPAddressPool.Status?
}
