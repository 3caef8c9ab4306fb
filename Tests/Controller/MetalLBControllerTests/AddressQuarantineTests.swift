import NetworkAddresses
import IPAllocation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import Testing

@testable import MetalLBController

@Suite(.timeLimit(.minutes(2)))
struct AddressQuarantineTests {
  /// Reports an address conflict as a speaker would.
  private func reportConflict(
    _ address: String, of service: String, announced: Bool, in harness: ControllerHarness
  ) async throws {
    let namespace = harness.cluster.namespace
    var object = try await harness.client.create(
      ServiceL2Status(metadata: ObjectMeta(generateName: "l2-", namespace: namespace)))
    object.status = ServiceL2Status.Status(
      node: "node1", serviceName: service, serviceNamespace: namespace,
      extensions: .init(conflicts: [
        .init(
          address: address, macAddress: "02:00:00:00:00:99", interface: "eth0",
          announced: announced)
      ]))
    _ = try await harness.client.updateStatus(object)
  }

  /// Waits until the controller is watching conflict reports and has handled all earlier reports.
  private func waitForReports(in harness: ControllerHarness) async throws {
    let pool = try await harness.client.create(
      IPAddressPool(
        metadata: ObjectMeta(name: "spare", namespace: harness.cluster.namespace),
        spec: .init(addresses: ["198.51.100.1-198.51.100.2"], autoAssign: false)))
    try await harness.createService("spare") {
      $0.metadata.annotations["metallb.io/address-pool"] = pool.metadata.name
    }
    try await harness.waitForService("spare", toHave: ["198.51.100.1"])
    try await reportConflict("198.51.100.1", of: "spare", announced: false, in: harness)
    try await harness.waitForService("spare", toHave: ["198.51.100.2"])
  }

  @Test func `A Service gets a new address if another host is using its address`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.3"])
      try await harness.withController {
        try await harness.createService("first")
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
        try await reportConflict("203.0.113.1", of: "first", announced: false, in: harness)
        try await harness.waitForService("first", toHave: ["203.0.113.2"])
        _ = try await harness.waitForEvent("ClearAssignment", on: "first")
        // No other Service gets the quarantined address either.
        try await harness.createService("second")
        try await harness.waitForService("second", toHave: ["203.0.113.3"])
        // The quarantine is held in this process's memory, so it is published in the status for CLI commands to read.
        try await harness.cluster.eventually(ConfigurationState.resource, "controller") { state in
          let quarantined = state?[path: ["status", "extensions", "quarantined"]]?[0]
          return quarantined?["address"] == "203.0.113.1"
            && quarantined?["macAddress"] == "02:00:00:00:00:99"
            && quarantined?["expirationTime"] != nil
        }
      }
      let events = try await harness.events(on: "first")
      let cleared = events.first { $0.reason == "ClearAssignment" }
      let cause = AllocationError.quarantined(try #require(IPAddress("203.0.113.1")))
      #expect(cleared?.message?.hasSuffix("\(cause)") == true)
    }
  }

  @Test
  func `Conflict reports do not move an announced address or the address of another Service`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.4"])
      try await harness.withController {
        try await harness.createService("first")
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
        try await harness.createService("second")
        try await harness.waitForService("second", toHave: ["203.0.113.2"])
        try await reportConflict("203.0.113.1", of: "first", announced: true, in: harness)
        // The second Service does not hold this address.
        try await reportConflict("203.0.113.1", of: "second", announced: false, in: harness)
        try await reportConflict("203.0.113.2", of: "second", announced: false, in: harness)
        try await harness.waitForService("second", toHave: ["203.0.113.3"])
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
      }
    }
  }

  /// If conflict reports could replace an announced address, an attacker with one speaker's token could change the
  /// address of every Service.
  @Test func `An announced address is kept regardless of later conflict reports`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.4"])
      try await harness.withController {
        try await harness.createService("first")
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
        try await reportConflict("203.0.113.1", of: "first", announced: true, in: harness)
        try await waitForReports(in: harness)
        try await reportConflict("203.0.113.1", of: "first", announced: false, in: harness)
        // The controller handles reports in order, so once `second` has moved, the reports above have been handled.
        try await harness.createService("second")
        try await harness.waitForService("second", toHave: ["203.0.113.2"])
        try await reportConflict("203.0.113.2", of: "second", announced: false, in: harness)
        try await harness.waitForService("second", toHave: ["203.0.113.3"])
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
      }
      // Addresses that an earlier controller process assigned are not replaced either.
      try await harness.withController {
        try await reportConflict("203.0.113.3", of: "second", announced: false, in: harness)
        try await harness.createService("third")
        try await harness.waitForService("third", toHave: ["203.0.113.4"])
        try await reportConflict("203.0.113.4", of: "third", announced: false, in: harness)
        try await harness.waitForService("third", toHave: ["203.0.113.2"])
        try await harness.waitForService("second", toHave: ["203.0.113.3"])
      }
    }
  }

  @Test func `An address that appears on a node is kept with a warning, and skipped afterward`()
    async throws
  {
    try await withHarness { harness in
      let (client, namespace) = (harness.client, harness.cluster.namespace)
      let node = harness.cluster.uniqueName("node")
      _ = try await client.create(Node(metadata: ObjectMeta(name: node)))
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.9"])
      try await harness.withController {
        try await harness.createService("first")
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
        _ = try await client.create(
          ConfigurationState(
            metadata: ObjectMeta(
              name: "speaker-\(node)", namespace: namespace,
              labels: [StatusLabel.componentType: "speaker"])))
        let addresses = ["203.0.113.1", "203.0.113.2"]
        _ = try await client.patch(
          ConfigurationState.resource, "speaker-\(node)", namespace: namespace,
          .merge(["status": ["extensions": ["nodeAddresses": .strings(addresses)]]]),
          subresource: "status")
        _ = try await harness.waitForEvent("AddressOfNode", on: "first")
        try await harness.createService("second")
        try await harness.waitForService("second", toHave: ["203.0.113.3"])
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
      }
      try await client.delete(Node.self, node)
    }
  }

  @Test func `A Service keeps a conflicting address if no other address is available`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1"])
      try await harness.createPool("silver", ["203.0.113.9"])
      try await harness.withController {
        let poolRequest = ["metallb.io/address-pool": "gold"]
        try await harness.createService("first") { $0.metadata.annotations = poolRequest }
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
        try await reportConflict("203.0.113.1", of: "first", announced: false, in: harness)
        try await harness.createService("second")
        try await harness.waitForService("second", toHave: ["203.0.113.9"])
        try await harness.waitForService("first", toHave: ["203.0.113.1"])
      }
    }
  }
}
