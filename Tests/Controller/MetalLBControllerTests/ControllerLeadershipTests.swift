import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import Synchronization
import Testing
import Timekeeping

@testable import MetalLBController

/// Tests leader election and recovery from writes by two leaders.
@Suite(.timeLimit(.minutes(3))) struct ControllerLeadershipTests {
  /// Writes an address to a Service's status, as a leader on the other side of a partition might.
  func overwriteStatus(
    of name: String, address: String, in harness: ControllerHarness
  ) async throws {
    _ = try await harness.client.patch(
      KubernetesAPI.Service.self, name, namespace: harness.cluster.namespace,
      .merge(["status": ["loadBalancer": ["ingress": [["ip": .string(address)]]]]]),
      subresource: "status", options: WriteOptions(fieldManager: "other-leader"))
  }

  @Test
  func `A duplicate address from another writer is resolved in favor of the current holder`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.4"])
      // Names break the tie between Services that are created in the same second.
      try await harness.createService("a-older")
      try await harness.withController {
        try await harness.waitForService("a-older", toHave: ["203.0.113.1"])
        try await harness.createService("b-younger")
        try await harness.waitForService("b-younger", toHave: ["203.0.113.2"])
        // The younger Service is given the older one's address, so it is reassigned.
        try await overwriteStatus(of: "b-younger", address: "203.0.113.1", in: harness)
        let moved = try await harness.cluster.eventually(
          KubernetesAPI.Service.self, "b-younger", "the younger has an address of its own"
        ) { service in
          let addresses = service?.ingressIPs ?? []
          return addresses.count == 1 && addresses != ["203.0.113.1"]
        }
        try await harness.waitForService("a-older", toHave: ["203.0.113.1"])
        // The current holder keeps an address regardless of age, so an older Service that is given a duplicate address
        // is also reassigned.
        let held = try #require(moved?.ingressIPs.first)
        try await overwriteStatus(of: "a-older", address: held, in: harness)
        try await harness.cluster.eventually(
          KubernetesAPI.Service.self, "a-older", "the older has an address of its own"
        ) { service in
          let addresses = service?.ingressIPs ?? []
          return addresses.count == 1 && addresses != [held]
        }
        try await harness.waitForService("b-younger", toHave: [held])
      }
    }
  }

  @Test func `A duplicate address that exists at startup is resolved`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.2"])
      for name in ["a-older", "b-younger"] {
        try await harness.createService(name)
        try await overwriteStatus(of: name, address: "203.0.113.1", in: harness)
      }
      try await harness.withController {
        try await harness.waitForService("b-younger", toHave: ["203.0.113.2"])
        try await harness.waitForService("a-older", toHave: ["203.0.113.1"])
      }
    }
  }

  /// Returns a client with the RBAC permissions of upstream's controller, which exclude Leases and ConfigurationStates.
  func createUpstreamAccount(in harness: ControllerHarness) async throws -> APIClient {
    let read = ["get", "list", "watch"]
    let rules = [
      PolicyRule(apiGroups: [""], resources: ["services", "namespaces"], verbs: read),
      PolicyRule(apiGroups: [""], resources: ["services/status"], verbs: ["update"]),
      PolicyRule(apiGroups: [""], resources: ["events"], verbs: ["create", "patch"]),
      PolicyRule(
        apiGroups: [""], resources: ["secrets"], verbs: read + ["create", "update", "patch"]),
      PolicyRule(apiGroups: ["apps"], resources: ["deployments"], verbs: ["get"]),
      PolicyRule(
        apiGroups: ["metallb.io"],
        resources: [
          "bfdprofiles", "bgpadvertisements", "communities", "ipaddresspools", "l2advertisements",
        ], verbs: read),
      PolicyRule(apiGroups: ["metallb.io"], resources: ["bgppeers"], verbs: ["get", "list"]),
      PolicyRule(
        apiGroups: ["metallb.io"],
        resources: ["configurationstates", "configurationstates/status"],
        verbs: ["*"]),
      PolicyRule(
        apiGroups: ["metallb.io"], resources: ["ipaddresspools/status"], verbs: ["update"]),
    ]
    return try await harness.cluster.createAccount("controller", rules)
  }

  @Test(.faultInjection, arguments: [500, 403])
  func `A leader that cannot renew its Lease stops, and its successor assigns no address twice`(
    status: Int
  )
    async throws
  {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      try await harness.createPool("gold", ["203.0.113.0/27"])
      let everything = PolicyRule(apiGroups: ["*"], resources: ["*"], verbs: ["*"])
      let user = try await harness.cluster.createAccount("first", [everything])
      // Requests time out after two fifths of the renew deadline, which must suffice on a busy machine.
      let timing = LeaseTiming(
        duration: .seconds(9), renewDeadline: .seconds(6), retryPeriod: .milliseconds(500))
      let options = harness.options { $0.podName = "first" }
      // This replica keeps running after it loses leadership.
      let first = Task {
        try await harness.withController(options, as: user, timing: timing) {
          try await TimeSource.system.sleep(for: .seconds(150))
        }
      }
      defer { first.cancel() }
      try await harness.createService("early")
      try await harness.waitForService("early", toHave: ["203.0.113.0"])
      let successor = harness.options { $0.podName = "second" }
      try await harness.withController(successor, timing: timing) {
        let partition = try harness.cluster.inject(
          .status(status), ["leases.coordination.k8s.io"],
          users: ["system:serviceaccount:\(namespace):first"])
        // Create Services both before and after the leader changes.
        let names = (0..<10).map { "late-\($0)" }
        for name in names.prefix(5) { try await harness.createService(name) }
        try await harness.cluster.eventually(
          Lease.self, "metallb-controller", "the second one leads"
        ) { $0?.spec?.holderIdentity?.hasPrefix("second") == true }
        for name in names.suffix(5) { try await harness.createService(name) }
        var addresses: Set<String> = ["203.0.113.0"]
        for name in names {
          let service = try await harness.cluster.eventually(
            KubernetesAPI.Service.self, name, "\(name) has an address", within: .seconds(60)
          ) { $0?.ingressIPs.count == 1 }
          addresses.formUnion(service?.ingressIPs ?? [])
        }
        #expect(addresses.count == 11)
        try await harness.waitForService("early", toHave: ["203.0.113.0"])
        #expect(partition.remove().affected > 0)
      }
      // The successor has released its lease, so the first replica leads again.
      try await harness.createService("latest")
      let latest = try await harness.cluster.eventually(
        KubernetesAPI.Service.self, "latest", "the first one leads again", within: .seconds(60)
      ) { $0?.ingressIPs.count == 1 }
      #expect(latest?.ingressIPs != ["203.0.113.0"])
      let lease = try await harness.client.get(
        Lease.self, "metallb-controller", namespace: namespace)
      #expect(lease.spec?.holderIdentity?.hasPrefix("first") == true)
    }
  }

  func createDeployment(replicas: Int, in harness: ControllerHarness) async throws {
    let labels = ["app": "metallb"]
    var pod = PodSpec()
    pod.containers = [Container(name: "controller", image: "example.org/metallb:v1")]
    var spec = Deployment.Spec(
      selector: LabelSelector(matchLabels: labels),
      template: PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: pod))
    spec.replicas = replicas
    _ = try await harness.client.create(
      Deployment(
        metadata: ObjectMeta(name: "controller", namespace: harness.cluster.namespace), spec: spec))
  }

  @Test func `A single replica works with upstream RBAC permissions, which exclude Leases`()
    async throws
  {
    try await withHarness { harness in
      let account = try await createUpstreamAccount(in: harness)
      try await createDeployment(replicas: 1, in: harness)
      try await harness.createPool("gold", ["203.0.113.1"])
      let options = harness.options {
        $0.deploymentName = "controller"
        $0.memberlistSecretName = "memberlist"
      }
      try await harness.withController(options, as: account) {
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: ["203.0.113.1"])
        try await harness.cluster.eventually(
          IPAddressPool.self, "gold", "the counters are written"
        ) { $0?.status?.assignedIPv4 == 1 }
        try await harness.cluster.eventually(Secret.self, "memberlist") { $0 != nil }
        let state = try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.conditions != nil
        }
        #expect(state?.status?.result == .valid)
        #expect(state?.problems.contains { $0.reason?.hasPrefix("Unreadable") == true } == false)
        // Neither the forbidden ConfigMaps nor the forbidden AddressPools keep an address alive.
        _ = try await harness.client.patch(
          IPAddressPool.self, "gold", namespace: harness.cluster.namespace,
          .merge(["spec": ["addresses": ["203.0.113.2/31"], "extensions": ["retainFor": "1h"]]]))
        _ = try await harness.waitForEvent("AddressExpiring", on: "web")
        try await harness.createService("next")
        _ = try await harness.waitForEvent("IPAllocated", on: "next")
      }
    }
  }

  @Test(arguments: [false, true])
  func `Multiple replicas exit with an error if Leases are forbidden`(marksDeadNodePods: Bool)
    async throws
  {
    try await withHarness { harness in
      let account = try await createUpstreamAccount(in: harness)
      try await createDeployment(replicas: 2, in: harness)
      let options = harness.options {
        $0.deploymentName = "controller"
        $0.podMarking = marksDeadNodePods ? .allServices : nil
      }
      await #expect(throws: LeaderElectionError.self) {
        try await harness.withController(options, as: account) {
          // The controller exits on its own before this sleep ends.
          try await TimeSource.system.sleep(for: .seconds(60))
        }
      }
    }
  }
}
