import ConfigurationWatch
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LegacyConfiguration
import MetalLBAPI
import PrometheusMetrics
import Synchronization
import Testing

@testable import MetalLBController

@Suite(.timeLimit(.minutes(2)))
struct MetalLBControllerServiceTests {
  @Test func `Every Service gets a unique address, the pool annotation and an event`() async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.2"])
      try await harness.withController {
        try await harness.createService("first")
        let first = try await harness.waitForService("first", toHave: ["203.0.113.1"])
        #expect(first.allocatedFromPool == "gold")
        try await harness.createService("second")
        try await harness.waitForService("second", toHave: ["203.0.113.2"])
        _ = try await harness.waitForEvent("IPAllocated", on: "first")
      }
      // The controller has shut down, so no more events can arrive.
      let events = try await harness.events(on: "first")
      #expect(events.map(\.reason) == ["IPAllocated"])
      #expect(events.first?.source?.component == "metallb-controller")
      #expect(events.first?.message == "Assigned IP [\"203.0.113.1\"]")
    }
  }

  @Test func `Long third-party annotations are not cached but survive every write`()
    async throws
  {
    let otherAnnotations = [
      "example.com/long": String(repeating: "x", count: 10_000), "short": "y",
    ]
    let poolRequest = otherAnnotations.merging(["metallb.io/address-pool": "gold"]) { $1 }
    try await withHarness { harness in
      let pool = try await harness.createPool("gold", ["203.0.113.1"])
      var kept = try await harness.createService("web") { $0.metadata.annotations = poolRequest }
      kept.dropUnusedFields()
      #expect(Set(kept.metadata.annotations.keys).isDisjoint(with: otherAnnotations.keys))
      await #expect(throws: KubernetesError.self) { try await harness.client.updateStatus(kept) }

      try await harness.withController {
        let served = try await harness.waitForService("web", toHave: ["203.0.113.1"])
        let remembered = poolRequest.merging(
          ["metallb.io/last-addresses": "\(served.namespacedName)=203.0.113.1"]) { $1 }
        #expect(
          served.metadata.annotations
            == remembered.merging(["metallb.io/ip-allocated-from-pool": "gold"]) { $1 })
        try await harness.createPool("silver", ["198.51.100.1"])
        try await harness.client.delete(pool)
        #expect(
          try await harness.waitForService("web", toHave: []).metadata.annotations == remembered)
      }
    }
  }

  @Test func `Existing addresses are adopted at startup before any are allocated`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.2"])
      try await harness.createService("waiting")
      var holder = try await harness.createService("holder")
      holder.status = KubernetesAPI.Service.Status(
        loadBalancer: .init(ingress: [.init(ip: "203.0.113.1")]))
      _ = try await harness.client.updateStatus(holder)
      try await harness.withController {
        try await harness.waitForService("waiting", toHave: ["203.0.113.2"])
        try await harness.waitForService("holder", toHave: ["203.0.113.1"])
      }
    }
  }

  @Test func `A pending Service gets the address of a deleted Service`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1"])
      try await harness.withController {
        let holder = try await harness.createService("holder")
        try await harness.waitForService("holder", toHave: ["203.0.113.1"])
        try await harness.createService("waiter")
        try await harness.client.delete(holder)
        try await harness.waitForService("waiter", toHave: ["203.0.113.1"])
        _ = try await harness.waitForEvent("IPAllocated", on: "waiter")
      }
      let reasons = try await harness.events(on: "waiter").compactMap(\.reason)
      #expect(reasons.last == "IPAllocated")
      #expect(Set(reasons).isSubset(of: ["AllocationFailed", "IPAllocated"]))
    }
  }

  @Test func `Services are reassigned when their pools change`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.0/29"])
      try await harness.withController {
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: ["203.0.113.0"])
        _ = try await retryOnConflict {
          var current = try await harness.client.get(
            IPAddressPool.self, "gold", namespace: harness.cluster.namespace)
          current.spec.addresses = ["198.51.100.7"]
          return try await harness.client.update(current)
        }
        try await harness.waitForService("web", toHave: ["198.51.100.7"])
        try await harness.createPool("silver", ["192.0.2.9"])
        try await harness.client.delete(
          IPAddressPool.self, "gold", namespace: harness.cluster.namespace)
        let web = try await harness.waitForService("web", toHave: ["192.0.2.9"])
        #expect(web.allocatedFromPool == "silver")
      }
    }
  }

  @Test func `Changes to the legacy ConfigMap take effect without a restart`() async throws {
    try await withHarness { harness in
      @Sendable func configMap(_ addresses: String) -> ConfigMap {
        ConfigMap(
          metadata: ObjectMeta(name: "config", namespace: harness.cluster.namespace),
          data: [
            "config":
              "address-pools:\n- {name: gold, protocol: layer2, addresses: [\(addresses)]}\n"
          ])
      }
      _ = try await harness.client.create(configMap("203.0.113.1"))
      try await harness.withController {
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: ["203.0.113.1"])
        try await harness.createService("late")
        _ = try await harness.client.update(configMap("203.0.113.1-203.0.113.2"))
        try await harness.waitForService("late", toHave: ["203.0.113.2"])
        _ = try await harness.client.update(configMap("nonsense"))
        try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == "Invalid"
        }
        try await harness.waitForService("late", toHave: ["203.0.113.2"])
      }
    }
  }

  @Test func `A ConfigMap named after a Helm release is read, but a backup copy is not`()
    async throws
  {
    try await withHarness { harness in
      for (name, address) in [("config-old", "203.0.113.1"), ("lb-metallb", "203.0.113.2")] {
        _ = try await harness.client.create(
          ConfigMap(
            metadata: ObjectMeta(name: name, namespace: harness.cluster.namespace),
            data: [
              "config":
                "address-pools:\n- {name: gold, protocol: layer2, addresses: [\(address)]}\n"
            ]))
      }
      try await harness.withController {
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: ["203.0.113.2"])
      }
    }
  }

  @Test func `An invalid pool is reported and does not affect other pools`() async throws {
    try await withHarness { harness in
      try await harness.createPool("bad", ["203.0.113.300"])
      try await harness.createPool("good", ["203.0.113.1"])
      try await harness.withController {
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: ["203.0.113.1"])
        let state = try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == "Invalid"
        }
        #expect(state?.metadata.labels["metallb.io/component-type"] == "controller")
        #expect(
          state?.status?.conditions?.map(\.type) == [
            "poolReconcilerValid", "poolReconcilerWarnings",
          ])
        #expect(
          state?.status?.conditions?.map(\.reason) == ["ConfigurationError", "LikelyMistakes"])
        #expect(state?.status?.errorSummary?.contains("/bad: spec.addresses[0]") == true)
        #expect(state?.problems.first?.source == .init(kind: "IPAddressPool", name: "bad"))
        #expect(harness.metrics.render().contains("metallb_k8s_client_config_stale_bool 1"))

        try await harness.client.delete(
          IPAddressPool.self, "bad", namespace: harness.cluster.namespace)
        let repaired = try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == "Valid"
        }
        #expect(repaired?.status?.errorSummary == nil)
        #expect(repaired?.problems.contains { $0.isError } == false)
        try await harness.client.delete(
          ConfigurationState.self, "controller", namespace: harness.cluster.namespace)
        try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == "Valid" && $0?.metadata.uid != repaired?.metadata.uid
        }
        #expect(harness.metrics.render().contains("metallb_k8s_client_config_stale_bool 0"))
        _ = try await harness.waitForEvent("InvalidAddress", on: "bad")
      }
      #expect(try await harness.events(on: "bad").map(\.reason) == ["InvalidAddress"])
    }
  }

  @Test func `Invalid BGPPeers and suspicious BGPAdvertisements are both reported`() async throws {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      try await harness.createPool("gold", ["203.0.113.1"])
      var advertisement = BGPAdvertisement(
        metadata: ObjectMeta(name: "x", namespace: namespace), spec: BGPAdvertisement.Spec())
      advertisement.spec?.peers = ["typo"]
      _ = try await harness.client.create(advertisement)
      _ = try await harness.client.create(
        BGPPeer(
          metadata: ObjectMeta(name: "router", namespace: namespace),
          spec: BGPPeer.Spec(myASN: 64_512, peerASN: 64_513, peerAddress: "router.lan")))
      try await harness.withController {
        let state = try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.conditions?.last?.reason == "LikelyMistakes"
        }
        // An invalid peer affects only speakers, so the controller reports it only in an event.
        #expect(state?.status?.result == "Valid")
        #expect(harness.metrics.render().contains("metallb_k8s_client_config_stale_bool 0"))
        #expect(
          state?.status?.conditions?.last?.message.contains("peer \"typo\"") == true)
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: ["203.0.113.1"])
        _ = try await harness.waitForEvent("InvalidPeerAddress", on: "router")
      }
      #expect(try await harness.events(on: "router").map(\.reason) == ["InvalidPeerAddress"])
    }
  }

  @Test func `An advertisement that selects no node is reported until a node is labeled`()
    async throws
  {
    try await withHarness { harness in
      let node = harness.cluster.uniqueName("node")
      _ = try await harness.client.create(Node(metadata: ObjectMeta(name: node)))
      try await harness.createPool("gold", ["203.0.113.1"])
      var spec = L2Advertisement.Spec()
      spec.nodeSelectors = [LabelSelector(matchLabels: ["rack": node])]
      _ = try await harness.client.create(
        L2Advertisement(
          metadata: ObjectMeta(name: "astray", namespace: harness.cluster.namespace), spec: spec))
      try await harness.withController {
        let warned = try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.conditions?.last?.reason == "LikelyMistakes"
        }
        #expect(warned?.status?.result == "Valid")
        #expect(
          warned?.status?.conditions?.last?.message.contains("spec.nodeSelectors") == true)
        _ = try await harness.client.patch(
          Node.resource, node, .merge(["metadata": ["labels": ["rack": .string(node)]]]))
        try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.conditions?.last?.reason == "NoWarnings"
        }
      }
      try await harness.client.delete(Node.self, node)
    }
  }

  @Test func `Pool address counts appear in the status and metrics`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.0/29", "2001:db8::/64"])
      try await harness.withController {
        let web = try await harness.createService("web")
        try await harness.cluster.eventually(IPAddressPool.self, "gold") {
          guard let status = $0?.status else { return false }
          return [
            status.assignedIPv4, status.assignedIPv6, status.availableIPv4, status.availableIPv6,
          ] == [1, 0, 7, .max]
        }
        let page = harness.metrics.render()
        #expect(page.contains("metallb_allocator_ipv4_addresses_total{pool=\"gold\"} 8"))
        #expect(page.contains("metallb_allocator_addresses_in_use_total{pool=\"gold\"} 1"))
        #expect(
          page.contains(
            "# HELP metallb_allocator_addresses_total Number of usable IP addresses, per pool\n"))
        let lines = page.split(separator: "\n")
        #expect(lines.count { $0.hasPrefix("# HELP ") } == lines.count { $0.hasPrefix("# TYPE ") })
        try await harness.client.delete(web)
        try await harness.cluster.eventually(IPAddressPool.self, "gold") {
          $0?.status?.assignedIPv4 == 0
        }
      }
    }
  }

  @Test func `Services are counted as waiting until they get an address or are deleted`()
    async throws
  {
    try await withHarness { harness in
      try await harness.withController {
        func waitForCount(_ count: Int) async throws {
          while !harness.metrics.render().contains("metallb_allocator_services_waiting \(count)\n")
          {
            try await Task.sleep(for: .milliseconds(20))
          }
        }
        let web = try await harness.createService("web")
        _ = try await harness.createService("mail")
        try await waitForCount(2)
        try await harness.client.delete(web)
        try await waitForCount(1)
        try await harness.createPool("gold", ["203.0.113.0/29"])
        try await waitForCount(0)
      }
    }
  }

  @Test func `The gossip Secret is created once and never changed`() async throws {
    try await withHarness { harness in
      let options = harness.options { $0.memberlistSecretName = "metallb-memberlist" }
      var first: Secret?
      for _ in 1...2 {
        let secret = try await harness.withController(options) {
          // The ConfigurationState is written after each startup, including the second.
          try await harness.cluster.eventually(ConfigurationState.self, "controller") {
            $0?.status?.result == "Valid"
          }
          return try await harness.cluster.eventually(Secret.self, "metallb-memberlist") {
            $0 != nil
          }
        }
        #expect(secret?.data?["secretkey"] != nil)
        first = first ?? secret
        #expect(secret?.data == first?.data)
        try await harness.client.deleteAll(
          ConfigurationState.self, namespace: harness.cluster.namespace)
      }
    }
    #expect(GossipSecret.generateKey().count == 22)
    #expect(GossipSecret.generateKey() != GossipSecret.generateKey())
  }

  private static let secretName = "metallb-memberlist"

  /// Creates the controller's Deployment, owned by `owner`.
  private func createDeployment(
    ownedBy owner: ConfigMap? = nil, in harness: ControllerHarness
  ) async throws -> Deployment {
    let labels = ["app": "metallb"]
    var spec = PodSpec()
    spec.containers = [Container(name: "controller", image: "example/controller:v1")]
    var metadata = ObjectMeta(name: "controller", namespace: harness.cluster.namespace)
    metadata.ownerReferences = [owner].compactMap {
      $0?.ownerReference(controller: true, blockOwnerDeletion: true)
    }
    return try await harness.client.create(
      Deployment(
        metadata: metadata,
        spec: .init(
          selector: LabelSelector(matchLabels: labels),
          template: PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: spec))))
  }

  private func waitForSecret(
    in harness: ControllerHarness, where condition: @escaping @Sendable (Secret) -> Bool
  ) async throws -> Secret {
    let secret = try await harness.cluster.eventually(Secret.self, Self.secretName) {
      $0.map(condition) ?? false
    }
    return try #require(secret)
  }

  @Test func `The gossip Secret outlives the Deployment and is deleted with the top-level owner`()
    async throws
  {
    try await withHarness { harness in
      let client = harness.client
      let owner = try await client.create(
        ConfigMap(metadata: ObjectMeta(name: "owner", namespace: harness.cluster.namespace)))
      let options = harness.options {
        $0.memberlistSecretName = Self.secretName
        $0.deploymentName = "controller"
      }
      let deployment = try await createDeployment(ownedBy: owner, in: harness)
      let created = try await harness.withController(options) {
        try await waitForSecret(in: harness) { _ in true }
      }
      #expect(
        created.metadata.ownerReferences.map(\.uid) == [
          deployment.metadata.uid ?? "", owner.metadata.uid ?? "",
        ])
      #expect(created.metadata.ownerReferences.allSatisfy { $0.controller != true })
      // Delete the Deployment manually. The operator would recreate it.
      try await client.delete(deployment)
      let left = try await waitForSecret(in: harness) { $0.metadata.ownerReferences.count == 1 }
      #expect(left.data == created.data)
      _ = try await createDeployment(ownedBy: owner, in: harness)
      // Delete the ConfigurationState so that the one awaited below comes from the second controller.
      try await client.deleteAll(
        ConfigurationState.self, namespace: harness.cluster.namespace)
      let kept = try await harness.withController(options) {
        try await harness.cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == "Valid"
        }
        return try await waitForSecret(in: harness) { _ in true }
      }
      #expect(kept.data == created.data)
      try await client.delete(owner)
      try await harness.cluster.waitForDeletion(Secret.self, Self.secretName)
    }
  }

  @Test func `A Secret owned only by the Deployment gains the Deployment's owner`() async throws {
    try await withHarness { harness in
      let client = harness.client
      let owner = try await client.create(
        ConfigMap(metadata: ObjectMeta(name: "owner", namespace: harness.cluster.namespace)))
      let deployment = try await createDeployment(ownedBy: owner, in: harness)
      var old = Secret(
        metadata: ObjectMeta(name: Self.secretName, namespace: harness.cluster.namespace))
      old.metadata.ownerReferences = [
        deployment.ownerReference(controller: false, blockOwnerDeletion: false)
      ]
      old.data = ["secretkey": "b2xk"]
      _ = try await client.create(old)
      let options = harness.options {
        $0.memberlistSecretName = Self.secretName
        $0.deploymentName = "controller"
      }
      let completed = try await harness.withController(options) {
        try await waitForSecret(in: harness) { $0.metadata.ownerReferences.count == 2 }
      }
      #expect(completed.data == ["secretkey": "b2xk"])
      #expect(completed.metadata.ownerReferences.last?.uid == owner.metadata.uid)
    }
  }

  @Test func `A deleted Secret is recreated unless the Deployment is gone`() async throws {
    try await withHarness { harness in
      let client = harness.client
      let deployment = try await createDeployment(in: harness)
      let options = harness.options {
        $0.memberlistSecretName = Self.secretName
        $0.deploymentName = "controller"
      }
      try await harness.withController(options) {
        let first = try await waitForSecret(in: harness) { _ in true }
        try await client.delete(first)
        let second = try await waitForSecret(in: harness) { $0.metadata.uid != first.metadata.uid }
        #expect(second.data != first.data)
        try await client.delete(deployment)
        try await harness.cluster.waitForDeletion(Secret.self, Self.secretName)
        // Waiting for an address assignment gives the controller time to see the deletion.
        try await harness.createPool("gold", ["203.0.113.1"])
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: ["203.0.113.1"])
      }
      let left = try await client.find(
        Secret.self, Self.secretName, namespace: harness.cluster.namespace)
      #expect(left == nil)
    }
  }

  @Test func `The Lease is owned by the Deployment`() async throws {
    try await withHarness { harness in
      let deployment = try await createDeployment(in: harness)
      let options = harness.options { $0.deploymentName = "controller" }
      try await harness.withController(options) {
        let lease = try await harness.cluster.eventually(Lease.self, options.lease.name) {
          $0 != nil
        }
        #expect(lease?.metadata.ownerReferences.map(\.uid) == [deployment.metadata.uid ?? ""])
      }
    }
  }

  @Test func `A second replica is ready while on standby and takes over`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.1-203.0.113.2"])
      let (firstLeads, firstLeadsContinuation) = AsyncStream.makeStream(of: Void.self)
      let (secondIsReady, secondIsReadyContinuation) = AsyncStream.makeStream(of: Void.self)
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          try await harness.withController {
            try await harness.createService("first")
            try await harness.waitForService("first", toHave: ["203.0.113.1"])
            firstLeadsContinuation.yield()
            for await _ in secondIsReady { break }
          }
          // The first replica has released the lease.
          try await harness.createService("second")
        }
        group.addTask {
          for await _ in firstLeads { break }
          try await harness.withController(
            readiness: { failure in if failure == nil { secondIsReadyContinuation.yield() } }
          ) {
            try await harness.waitForService("second", toHave: ["203.0.113.2"])
            try await harness.waitForService("first", toHave: ["203.0.113.1"])
          }
        }
        try await group.waitForAll()
      }
    }
  }

  @Test func `Each of many pending Services gets a unique address`() async throws {
    try await withHarness { harness in
      let count = 200
      try await harness.createPool("gold", ["198.51.100.0/24"])
      for index in 0..<count { try await harness.createService("web-\(index)") }
      try await harness.withController {
        for index in 0..<count {
          try await harness.cluster.eventually(KubernetesAPI.Service.self, "web-\(index)") {
            $0?.ingressIPs.count == 1
          }
        }
        let services = try await harness.client.list(
          KubernetesAPI.Service.self, namespace: harness.cluster.namespace
        ).items
        #expect(Set(services.flatMap(\.ingressIPs)).count == count)
      }
    }
  }
}
