import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import Testing

/// Tests the controller against a server with injected faults.
@Suite(.timeLimit(.minutes(3)), .faultInjection)
struct FaultInjectionTests {
  /// Checks that every Service gets a unique address while the injected faults are active.
  private func expectUniqueAddresses(
    injecting inject: @Sendable (TestCluster) throws -> [InjectedFault]
  ) async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.0/28"])
      let faults = try inject(harness.cluster)
      let names = (0..<12).map { "web-\($0)" }
      try await harness.withController {
        for name in names { try await harness.createService(name) }
        var addresses: Set<String> = []
        for name in names {
          let service = try await harness.cluster.eventually(
            KubernetesAPI.Service.self, name, "\(name) has an address", within: .seconds(60)
          ) { $0?.ingressIPs.count == 1 }
          addresses.formUnion(service?.ingressIPs ?? [])
        }
        #expect(addresses.count == names.count)
      }
      #expect(faults.reduce(0) { $0 + $1.remove().affected } > 0)
    }
  }

  @Test func `All Services get addresses even if every other write conflicts`() async throws {
    try await expectUniqueAddresses {
      [try $0.inject(.conflict, ["services", "services/status"], .init(every: 2))]
    }
  }

  @Test func `Lost write responses do not cause duplicate assignments`() async throws {
    try await expectUniqueAddresses {
      [
        try $0.inject(
          .reset(afterProcessing: true), ["services", "services/status"],
          verbs: ["update", "patch"],
          .init(every: 3))
      ]
    }
  }

  @Test func `A Service that changes while a write is in flight is reconciled again`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.0/28"])
      let fault = try harness.cluster.inject(
        .latency(.milliseconds(1500), afterProcessing: true), ["services/status"],
        verbs: ["update"],
        .init(count: 1))
      try await harness.withController {
        try await harness.createService("web")
        var service = try await harness.cluster.eventually(
          KubernetesAPI.Service.self, "web", "web has an address", within: .seconds(20)
        ) { $0?.ingressIPs == ["203.0.113.0"] }
        // The response to the controller's write is still in flight.
        service?.metadata.annotations["metallb.io/loadBalancerIPs"] = "203.0.113.7"
        _ = try await harness.client.update(try #require(service))
        try await harness.waitForService("web", toHave: ["203.0.113.7"])
      }
      #expect(fault.remove().affected == 1)
    }
  }

  @Test func `An address is not reassigned while the write that releases it is rejected`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.2"])
      try await harness.withController {
        try await harness.createService("first")
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
        let fault = try harness.cluster.inject(.status(403), ["services/status"], verbs: ["update"])
        _ = try await harness.client.patch(
          Service.self, "first", namespace: harness.cluster.namespace,
          .merge(["spec": ["loadBalancerIP": "203.0.113.2"]]))
        _ = try await harness.waitForEvent("StatusUpdateFailed", on: "first")
        try await harness.createService("second")
        _ = try await harness.waitForEvent("AllocationFailed", on: "second")
        fault.remove()
        try await harness.waitForService("second", toHave: ["203.0.113.1"])
        try await harness.waitForService("first", toHave: ["203.0.113.2"])
      }
    }
  }

  @Test func `A status write that takes five seconds succeeds`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1"])
      let fault = try harness.cluster.inject(
        .latency(.seconds(5)), ["services/status"], verbs: ["update"])
      try await harness.withController {
        try await harness.createService("web")
        _ = try await harness.waitForEvent("IPAllocated", on: "web")
      }
      #expect(fault.remove().affected == 1)
    }
  }

  @Test(arguments: ["ipaddresspools", "configurationstates"])
  func `A status is written after a denied attempt`(resource: String) async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1"])
      let fault = try harness.cluster.inject(
        .status(403), ["\(resource)/status"], verbs: ["update", "patch"], .init(count: 1))
      _ = try await harness.withController {
        try await harness.cluster.eventually(IPAddressPool.self, "gold") {
          $0?.status?.conditions != nil
        }
        try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status != nil
        }
        return true
      }
      #expect(fault.remove().affected == 1)
    }
  }

  @Test func `Server errors, latency and dropped watches only delay assignment`() async throws {
    try await expectUniqueAddresses { cluster in
      let (status, writes) = (["services/status"], ["update", "patch"])
      return [
        try cluster.inject(.status(500), status, verbs: writes, .init(every: 3)),
        try cluster.inject(
          .status(429, retryAfter: 1), status, verbs: writes, .init(after: 2, count: 2)),
        try cluster.inject(.closeWatch(afterEvents: 5), ["services"], .init(every: 2)),
        try cluster.inject(.latency(.milliseconds(20)), status),
      ]
    }
  }
}
