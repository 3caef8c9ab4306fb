import ClusterConfiguration
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import TestEnvironment
import Testing

@testable import MetalLBAPI

/// Waits until `count` Services have an address, and returns them.
private func waitForAssignedServices(count: Int, in harness: ControllerHarness) async throws
  -> [Service]
{
  try await harness.cluster.firstResult(listing: Service.self) { services in
    services.count(where: { !$0.ingressIPs.isEmpty }) == count ? services : nil
  }
}

private func addresses(of services: [Service]) -> [String: [String]] {
  Dictionary(uniqueKeysWithValues: services.map { ($0.metadata.name, $0.ingressIPs) })
}

private func createService(
  _ name: String, annotations: [String: String] = [:], in harness: ControllerHarness
) async throws {
  try await harness.createService(name) {
    $0.metadata.annotations = annotations
    $0.spec?.allocateLoadBalancerNodePorts = false
  }
}

private func createRetainingPool(_ range: String, _ harness: ControllerHarness) async throws {
  var pool = IPAddressPool(
    metadata: ObjectMeta(name: "gold", namespace: harness.cluster.namespace),
    spec: .init(addresses: [range]))
  pool.spec.extensions = .init(retainFor: "24h")
  _ = try await harness.client.create(pool)
}

/// Tests that Services keep their addresses when backup and GitOps tools delete and recreate objects.
@Suite(.timeLimit(.minutes(5)))
struct RestoreTests {
  /// Waits until a Service's entry in the retention ConfigMap satisfies the condition.
  private func waitForRetentionEntry(
    of name: String, in harness: ControllerHarness,
    where condition: @escaping @Sendable (RetainedAddresses?) -> Bool
  ) async throws {
    try await harness.cluster.eventually(ConfigMap.self, RetainedAddresses.configMapName) {
      condition(RetainedAddresses.entries(of: $0).first { $0.service.name == name })
    }
  }

  @Test func `A Service keeps its address while AddressPools exist without their ConfigMap`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("spare", ["198.51.100.1"])
      let pool = try await harness.client.create(
        AddressPool(
          metadata: ObjectMeta(name: "office", namespace: harness.cluster.namespace),
          spec: .init(protocol: "layer2", addresses: ["203.0.113.0/24"])))
      var web = try await harness.createService("web") {
        $0.metadata.annotations[ServiceAnnotation.allocatedFromPool.key] = "office"
      }
      web.status = Service.Status(loadBalancer: .init(ingress: [.init(ip: "203.0.113.7")]))
      _ = try await harness.client.updateStatus(web)
      try await harness.withController {
        try await createService("marker", in: harness)
        _ = try await harness.waitForEvent("IPAllocated", on: "marker")
        // The start of a grace period would have been reported by now.
        #expect(try await harness.events(on: "web").isEmpty)
        try await harness.client.delete(pool)
        _ = try await harness.waitForEvent("AddressExpiring", on: "web")
      }
    }
  }

  @Test
  func `An address is retained across a deletion that the controller missed, until it is released`()
    async throws
  {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      try await createRetainingPool("203.0.113.1-203.0.113.9", harness)
      try await harness.withController {
        try await createService("web", in: harness)
        try await waitForRetentionEntry(of: "web", in: harness) { $0 != nil }
      }
      try await harness.client.delete(Service.self, "web", namespace: namespace)
      try await createService("second", in: harness)
      try await harness.withController {
        try await harness.waitForService("second", toHave: ["203.0.113.2"])
        try await createService("web", in: harness)
        try await harness.client.delete(
          try await harness.waitForService("web", toHave: ["203.0.113.1"]))
        // Entries are written in order, so once the entry for `third` appears, the deletion has been recorded too.
        try await createService("third", in: harness)
        try await waitForRetentionEntry(of: "third", in: harness) { $0 != nil }
        try await waitForRetentionEntry(of: "web", in: harness) { $0?.retainedSince != nil }
        // The pool status is debounced, so it may still show the two addresses from before `third` was created.
        try await harness.cluster.eventually(IPAddressPool.self, "gold") {
          $0?.status?.assignedIPv4 == 3
        }
        _ = try await harness.client.patch(
          ConfigMap.self, RetainedAddresses.configMapName, namespace: namespace,
          .json([["op": "remove", "path": .string("/data/\(namespace).web")]]))
        try await harness.cluster.eventually(IPAddressPool.self, "gold") {
          $0?.status?.assignedIPv4 == 2
        }
        try await createService("fourth", in: harness)
        try await harness.waitForService("fourth", toHave: ["203.0.113.1"])
      }
    }
  }

  @Test func `Without retainFor, only a release and a shutdown cause a write`() async throws {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      @Sendable func create(_ name: String, expecting host: Int) async throws {
        try await createService(name, in: harness)
        try await harness.waitForService(name, toHave: ["203.0.113.\(host)"])
      }
      @Sendable func record() async throws -> ConfigMap? {
        try await harness.client.find(
          ConfigMap.self, RetainedAddresses.configMapName, namespace: namespace)
      }
      // The pool's status is written after a longer delay than the record.
      @Sendable func waitForPoolStatus(assigned: Int64) async throws {
        try await harness.cluster.eventually(IPAddressPool.self, "gold") {
          $0?.status?.assignedIPv4 == assigned
        }
      }
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.9"])
      try await harness.withController {
        try await create("a", expecting: 1)
        try await waitForPoolStatus(assigned: 1)
        #expect(try await record() == nil)
        try await harness.client.delete(Service.self, "a", namespace: namespace)
        try await waitForRetentionEntry(of: "a", in: harness) { $0?.kind == .preferred }
        let written = try await record()
        try await create("b", expecting: 2)
        try await create("a", expecting: 1)
        try await waitForPoolStatus(assigned: 2)
        #expect(try await record() == written)
      }
      try await harness.client.deleteAll(Service.self, namespace: namespace)
      try await harness.withController {
        for (name, host) in [("c", 3), ("b", 2), ("a", 1)] {
          try await create(name, expecting: host)
        }
      }
    }
  }

  @Test func `A running controller uses the record of a restored backup`() async throws {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      try await harness.withController {
        for name in ["new", "database", "dns"] { try await createService(name, in: harness) }
        _ = try await harness.waitForEvent("AllocationFailed", on: "dns")
        _ = try await harness.client.create(
          ConfigMap(
            metadata: ObjectMeta(name: RetainedAddresses.configMapName, namespace: namespace),
            data: ["\(namespace).dns": "203.0.113.1", "\(namespace).database": "203.0.113.2"]))
        try await harness.createPool("gold", ["203.0.113.1-203.0.113.9"])
        for (name, host) in [("dns", 1), ("database", 2), ("new", 3)] {
          try await harness.waitForService(name, toHave: ["203.0.113.\(host)"])
        }
      }
    }
  }

  @Suite struct Long {
    @Test func `Hundreds of Services that are restored before their pools get their old addresses`()
      async throws
    {
      // The Services need both pools.
      let (count, length) = TestEnvironment.runsAllCases ? (500, 24) : (125, 26)
      try await withHarness { harness in
        let namespace = harness.cluster.namespace
        let pools = [("gold", "203.0.113.0/\(length)"), ("silver", "198.51.100.0/\(length)")]
        for (name, range) in pools { try await harness.createPool(name, [range]) }
        let backup = try await harness.withController {
          for index in 0..<count { try await createService("web-\(index)", in: harness) }
          return try await waitForAssignedServices(count: count, in: harness).shuffled()
        }
        try await harness.client.deleteAll(Service.self, namespace: namespace)
        try await harness.client.deleteAll(IPAddressPool.self, namespace: namespace)
        let restore = { @Sendable (services: ArraySlice<Service>) in
          for service in services {
            try await createService(
              service.metadata.name, annotations: service.metadata.annotations, in: harness)
          }
        }
        try await harness.withController { try await restore(backup[..<(count / 2)]) }
        let restored = try await harness.withController {
          try await restore(backup[(count / 2)...])
          for (name, range) in pools.reversed() { try await harness.createPool(name, [range]) }
          return try await waitForAssignedServices(count: count, in: harness)
        }
        #expect(addresses(of: restored) == addresses(of: backup))
      }
    }

    @Test func `A Service that is recreated 50 times among 200 others keeps its address`()
      async throws
    {
      try await withHarness { harness in
        try await createRetainingPool("203.0.113.0/24", harness)
        try await harness.withController {
          for round in 0..<50 {
            try await createService("web", in: harness)
            try await harness.client.delete(
              try await harness.waitForService("web", toHave: ["203.0.113.0"]))
            for index in 0..<4 { try await createService("other-\(round)-\(index)", in: harness) }
          }
          _ = try await waitForAssignedServices(count: 200, in: harness)
        }
      }
    }
  }
}
