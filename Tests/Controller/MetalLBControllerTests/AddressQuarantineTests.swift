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
  /// What a speaker writes.
  private func report(
    _ address: String, of service: String, announced: Bool, _ harness: ControllerHarness
  ) async throws {
    let namespace = harness.cluster.namespace
    var object = try await harness.client.create(
      ServiceL2Status(metadata: ObjectMeta(generateName: "l2-", namespace: namespace)))
    object.status = ServiceL2Status.Status(
      node: "node1", serviceName: service, serviceNamespace: namespace,
      extensions: .init(conflicts: [
        .init(
          address: address, hardwareAddress: "02:00:00:00:00:99", interface: "eth0",
          announced: announced)
      ]))
    _ = try await harness.client.updateStatus(object)
  }

  @Test func `A Service whose address another host has gets the next one`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.3"])
      try await harness.running {
        try await harness.createService("first")
        try await harness.service("first", has: ["203.0.113.1"])
        try await report("203.0.113.1", of: "first", announced: false, harness)
        try await harness.service("first", has: ["203.0.113.2"])
        // Nobody else gets it either.
        try await harness.createService("second")
        try await harness.service("second", has: ["203.0.113.3"])
        // Only this process knows it: the commands read it there.
        try await harness.cluster.eventually(ConfigurationState.resource, "controller") { state in
          let quarantined = state?[path: ["status", "extensions", "quarantined"]]?[0]
          return quarantined?["address"] == "203.0.113.1"
            && quarantined?["hardwareAddress"] == "02:00:00:00:00:99"
            && quarantined?["until"] != nil
        }
      }
      let events = try await harness.events(on: "first")
      let cleared = events.first { $0.reason == "ClearAssignment" }
      let cause = AllocationError.quarantined(try #require(IPAddress("203.0.113.1")))
      #expect(cleared?.message?.hasSuffix("\(cause)") == true)
    }
  }

  @Test
  func `An address that is announced all the same stays, and so does that of another Service`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.4"])
      try await harness.running {
        try await harness.createService("first")
        try await harness.service("first", has: ["203.0.113.1"])
        try await harness.createService("second")
        try await harness.service("second", has: ["203.0.113.2"])
        try await report("203.0.113.1", of: "first", announced: true, harness)
        // It does not hold this one.
        try await report("203.0.113.1", of: "second", announced: false, harness)
        try await report("203.0.113.2", of: "second", announced: false, harness)
        try await harness.service("second", has: ["203.0.113.3"])
        try await harness.service("first", has: ["203.0.113.1"])
      }
    }
  }

  /// The token of one speaker would otherwise be enough to move every Service.
  @Test func `An address that a speaker announced stays, whatever another one reports`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.4"])
      try await harness.running {
        try await harness.createService("first")
        try await harness.service("first", has: ["203.0.113.1"])
        try await report("203.0.113.1", of: "first", announced: true, harness)
        try await report("203.0.113.1", of: "first", announced: false, harness)
        // The controller reads reports in order.
        try await harness.createService("second")
        try await harness.service("second", has: ["203.0.113.2"])
        try await report("203.0.113.2", of: "second", announced: false, harness)
        try await harness.service("second", has: ["203.0.113.3"])
        try await harness.service("first", has: ["203.0.113.1"])
      }
      // Nor is anything taken back that another process gave out.
      try await harness.running {
        try await report("203.0.113.3", of: "second", announced: false, harness)
        try await harness.createService("third")
        try await harness.service("third", has: ["203.0.113.2"])
        try await report("203.0.113.2", of: "third", announced: false, harness)
        try await harness.service("third", has: ["203.0.113.4"])
        try await harness.service("second", has: ["203.0.113.3"])
      }
    }
  }

  @Test func `A Service for which there is no other address keeps the one that it has`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1"])
      try await harness.createPool("silver", ["203.0.113.9"])
      try await harness.running {
        let wish = ["metallb.io/address-pool": "gold"]
        try await harness.createService("first") { $0.metadata.annotations = wish }
        try await harness.service("first", has: ["203.0.113.1"])
        try await report("203.0.113.1", of: "first", announced: false, harness)
        try await harness.createService("second")
        try await harness.service("second", has: ["203.0.113.9"])
        try await harness.service("first", has: ["203.0.113.1"])
      }
    }
  }
}
