import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import Layer2
import Layer2Transport
import Logging
import MetalLBAPI
import NamespaceTesting
import NetworkAddresses
import PrometheusMetrics
import Testing
import Timekeeping

@testable import MetalLBSpeaker

@Suite(.timeLimit(.minutes(2))) struct SpeakerTests {
  @Test func `The leader's announcement appears in a status, an event and a metric`() async throws {
    try await SpeakerFixture.with { fixture in
      let node = fixture.nodes[0]
      try await fixture.withSpeaker(on: node) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        #expect(speaker.announcer.current.announcedAddresses[fixture.address] == .all)

        let statuses = try await fixture.waitForL2Statuses { $0.first?.status != nil }
        let status = try #require(statuses.first)
        #expect(statuses.count == 1)
        #expect(status.metadata.name.hasPrefix("l2-"))
        #expect(
          status.metadata.labels == ServiceL2Status.labels(for: fixture.service, node: node))
        #expect(
          status.status
            == ServiceL2Status.Status(
              node: node, serviceName: "web", serviceNamespace: fixture.namespace))
        let pod = try await fixture.client.get(
          Pod.self, "speaker-\(node)", namespace: fixture.namespace)
        let state = try await fixture.client.get(
          ConfigurationState.self, "speaker-\(node)", namespace: fixture.namespace)
        #expect(
          status.metadata.ownerReferences
            == [state.ownerReference(controller: false, blockOwnerDeletion: false)])
        #expect(
          state.metadata.ownerReferences
            == [pod.ownerReference(controller: false, blockOwnerDeletion: false)])

        let event = try await fixture.waitForEvent("nodeAssigned")
        #expect(event.message == "announcing from node \"\(node)\" with protocol \"layer2\"")
        #expect(event.type == "Normal")
        #expect(event.source?.component == "metallb-speaker")
        #expect(
          speaker.registry.render().contains(
            "metallb_speaker_announced{ip=\"\(fixture.address)\",node=\"\(node)\",protocol=\"layer2\",service=\"\(fixture.service)\"} 1\n"
          ))
        await speaker.readinessChecks.wait(for: .sockets)
        #expect(
          Set(speaker.readinessChecks.all) == Set(MetalLBSpeakerService.ReadinessCheck.allCases))
      }
    }
  }

  @Test func `Reports the subnets of its interfaces`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        var interface = ResponderInterface(index: 1, name: "eth0", macAddress: .zero)
        interface.ipv4Subnets = [try #require(CIDRBlock("203.0.113.0/24"))]
        speaker.announcer.setInterfaces([
          InterfaceStatus(index: 1, name: "eth0", usability: .usable(interface))
        ])
        _ = try await fixture.waitForConfigurationState(of: fixture.nodes[0]) {
          $0?.status?.extensions?.nodeSubnets == ["203.0.113.0/24"]
        }
      }
    }
  }

  @Test func `Reports whether the current configuration is valid`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let node = fixture.nodes[0]
      try await fixture.withSpeaker(on: node) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        let good = try await fixture.waitForConfigurationState(of: node) {
          $0?.status?.result == "Valid"
        }
        #expect(good?.metadata.labels["metallb.io/component-type"] == "speaker")
        #expect(good?.metadata.labels["metallb.io/node-name"] == node)
        #expect(good?.metadata.ownerReferences.map(\.name) == ["speaker-\(node)"])
        #expect(
          good?.status?.conditions?.map(\.type) == [
            "configReconcilerValid", "AcceptsQueries", "configReconcilerWarnings",
          ])
        #expect(good?.status?.conditions?.map(\.status) == ["True", "True", "False"])
        _ = try await fixture.client.create(
          IPAddressPool(
            metadata: ObjectMeta(name: "bad", namespace: fixture.namespace),
            spec: IPAddressPool.Spec(addresses: ["no address"])))
        let bad = try await fixture.waitForConfigurationState(of: node) {
          $0?.status?.result == "Invalid"
        }
        #expect(bad?.status?.errorSummary?.contains("bad") == true)
        #expect(bad?.metadata.annotations == [:])
        #expect(speaker.announcer.current.announcedAddresses[fixture.address] == .all)
      }
    }
  }

  @Test func `Reports advertised interfaces that its node lacks`() async throws {
    var spec = L2Advertisement.Spec()
    spec.interfaces = ["eth0", "eht1"]
    try await SpeakerFixture.with(nodes: 1, advertisement: spec) { fixture in
      let node = fixture.nodes[0]
      try await fixture.withSpeaker(on: node) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        let warned = try await fixture.waitForConfigurationState(of: node) {
          $0?.status?.conditions?.last?.reason == "LikelyMistakes"
        }
        #expect(warned?.status?.result == "Valid")
        #expect(
          warned?.status?.conditions?.last?.message.contains("no interface \"eht1\"") == true)
        // The missing interface appears.
        speaker.announcer.setInterfaces(["eth0", "eht1"])
        _ = try await fixture.waitForConfigurationState(of: node) {
          $0?.status?.conditions?.last?.reason == "NoWarnings"
        }
      }
    }
  }

  @Test func `One of two speakers announces, and the other takes over after a node failure`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await fixture.withSpeaker(on: fixture.nodes[1]) { second in
        try await fixture.withSpeaker(on: fixture.nodes[0]) { first in
          try await first.waitUntilAnnouncing([fixture.address])
          #expect(second.announcer.current.isUntouched)

          try await fixture.setNode(fixture.nodes[0], ready: false)
          try await second.waitUntilAnnouncing([fixture.address])
          try await first.waitUntilAnnouncing([])
          let statuses = try await fixture.waitForL2Statuses {
            $0.count == 1 && $0.first?.status?.node == fixture.nodes[1]
          }
          #expect(statuses.count == 1)
          try await TestProcess.waitUntil("the first speaker to remove its metric") {
            !first.registry.render().contains("metallb_speaker_announced")
          }

          try await fixture.setNode(fixture.nodes[0], ready: true)
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.waitUntilAnnouncing([])
        }
        // The first speaker has withdrawn and stopped, but its Pod is still marked as ready.
        try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
        try await second.waitUntilAnnouncing([fixture.address])
      }
    }
  }

  @Test func `On shutdown, withdraws its addresses, deletes its status and stops`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let announcer = FakeLayer2Daemon()
      try await fixture.withSpeaker(on: fixture.nodes[0], announcer: announcer, time: .slow) {
        speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        _ = try await fixture.waitForL2Statuses { $0.first?.status != nil }
        #expect(!announcer.current.isStopped)
      }
      #expect(announcer.current.announcedAddresses.isEmpty)
      #expect(announcer.current.withdrawalCounts == [fixture.address: 1])
      #expect(announcer.current.isStopped)
      let left = try await fixture.client.list(ServiceL2Status.self, namespace: fixture.namespace)
      #expect(left.items.isEmpty)
    }
  }

  @Test func `Announces nothing while its own Pod is not ready`() async throws {
    let log = LogRecorder()
    try await SpeakerFixture.with(nodes: 1) { fixture in
      try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
      try await fixture.withSpeaker(on: fixture.nodes[0], logger: log.logger) { speaker in
        let decision = try await log.waitForLine { $0.isWithdrawal(of: fixture.service) }
        #expect(decision.metadata["reason"] == "noCandidate")
        #expect(speaker.announcer.current.isUntouched)
        try await fixture.setSpeaker(on: fixture.nodes[0], ready: true)
        try await speaker.waitUntilAnnouncing([fixture.address])
      }
    }
  }

  /// Each of these resources affects the announcement decision. Each test case delays the initial list of one resource.
  @Test(
    .faultInjection,
    arguments: [
      "services", "endpointslices", "nodes", "pods", "ipaddresspools", "l2advertisements",
    ])
  func `Makes no decision until all required resources have been read`(
    resource: String
  ) async throws {
    let log = LogRecorder()
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let client = try await fixture.cluster.createAccount(
        "speaker", [PolicyRule(apiGroups: ["*"], resources: ["*"], verbs: ["*"])])
      let fault = try fixture.cluster.inject(
        .status(500), [resource], verbs: ["list", "watch"],
        users: ["system:serviceaccount:\(fixture.namespace):speaker"], .init(count: 2))
      try await fixture.withSpeaker(on: fixture.nodes[0], client: client, logger: log.logger) {
        speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        #expect(!log.lines.contains { $0.isWithdrawal(of: fixture.service) })
      }
      #expect(fault.remove().affected == 2)
    }
  }

  @Test func `Updates its announcements throughout a Service's lifecycle`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let other = try #require(IPAddress("203.0.113.200"))
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        let service = try await fixture.client.get(
          Service.self, "web", namespace: fixture.namespace)
        try await fixture.setAddresses([other], of: service)
        try await speaker.waitUntilAnnouncing([other])
        #expect(speaker.announcer.current.withdrawalCounts == [fixture.address: 1])

        // The Service no longer has a usable endpoint.
        try await fixture.client.delete(
          EndpointSlice.self, "web-1", namespace: fixture.namespace)
        try await speaker.waitUntilAnnouncing([])
        _ = try await fixture.waitForL2Statuses { $0.isEmpty }

        try await fixture.client.delete(Service.self, "web", namespace: fixture.namespace)
        try await fixture.createService()
        try await speaker.waitUntilAnnouncing([fixture.address])
        _ = try await fixture.waitForL2Statuses { $0.first?.status != nil }
        try await fixture.client.delete(
          IPAddressPool.self, "gold", namespace: fixture.namespace)
        try await speaker.waitUntilAnnouncing([])
        _ = try await fixture.waitForL2Statuses { $0.isEmpty }
      }
    }
  }

  @Test func `Reads pools from the legacy ConfigMap`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let legacy = """
        address-pools:
        - name: old
          protocol: layer2
          addresses: [198.51.100.0/24]
        """
      let address = try #require(IPAddress("198.51.100.7"))
      let service = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
      try await fixture.setAddresses([address], of: service)
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        await speaker.readinessChecks.wait(for: .configuration)
        _ = try await fixture.client.create(
          ConfigMap(
            metadata: ObjectMeta(name: "config", namespace: fixture.namespace),
            data: ["config": legacy]))
        try await speaker.waitUntilAnnouncing([address])
      }
    }
  }

  @Test func `Reports that all listed interfaces are missing and announces when one appears`()
    async throws
  {
    var advertisement = L2Advertisement.Spec()
    advertisement.interfaces = ["eth9", "eth8"]
    try await SpeakerFixture.with(nodes: 1, advertisement: advertisement) { fixture in
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        let event = try await fixture.waitForEvent("announceFailed")
        for name in ["\(fixture.address)", "node \"\(fixture.nodes[0])\"", "layer2", "eth8, eth9"] {
          #expect(event.message?.contains(name) == true)
        }
        #expect(event.type == "Warning")
        #expect(speaker.announcer.current.isUntouched)

        speaker.announcer.setInterfaces(["eth0", "eth9"])
        try await speaker.waitUntilAnnouncing([fixture.address])
        #expect(
          speaker.announcer.current.announcedAddresses[fixture.address] == .named(["eth8", "eth9"]))
        let statuses = try await fixture.waitForL2Statuses { $0.first?.status != nil }
        #expect(statuses.first?.status?.interfaces?.map(\.name) == ["eth9"])

        speaker.announcer.setInterfaces(["eth0", "eth8", "eth9"])
        _ = try await fixture.waitForL2Statuses {
          $0.first?.status?.interfaces?.map(\.name) == ["eth8", "eth9"]
        }
        speaker.announcer.setInterfaces(["eth0"])
        try await speaker.waitUntilAnnouncing([])
        _ = try await fixture.waitForL2Statuses { $0.isEmpty }
      }
    }
  }

  @Test func `A bridge port is skipped and reported in an event and the ConfigurationState`()
    async throws
  {
    var spec = L2Advertisement.Spec()
    spec.interfaces = ["eth0"]
    try await SpeakerFixture.with(nodes: 1, advertisement: spec) { fixture in
      let node = fixture.nodes[0]
      let announcer = FakeLayer2Daemon()
      announcer.setInterfaces([
        InterfaceStatus(
          index: 1, name: "eth0", masterName: "br0", usability: .unusable(.hasMaster)),
        InterfaceStatus(
          index: 2, name: "br0",
          usability: .usable(ResponderInterface(index: 2, name: "br0", macAddress: .zero))),
      ])
      try await fixture.withSpeaker(on: node, announcer: announcer) { speaker in
        let event = try await fixture.waitForEvent("announceFailed")
        let cause = InterfaceProblem.unusable("eth0", .hasMaster, master: "br0").description
        for name in ["\(fixture.address)", "node \"\(node)\"", "layer2", cause] {
          #expect(event.message?.contains(name) == true)
        }
        let warned = try await fixture.waitForConfigurationState(of: node) {
          $0?.status?.conditions?.last?.reason == "LikelyMistakes"
        }
        #expect(
          warned?.status?.conditions?.last?.message.contains(
            cause) == true)
        #expect(announcer.current.isUntouched)
        #expect(!speaker.registry.render().contains("metallb_speaker_announced{"))
        announcer.setInterfaces(["eth0"])
        try await speaker.waitUntilAnnouncing([fixture.address])
        let statuses = try await fixture.waitForL2Statuses { $0.first?.status != nil }
        #expect(statuses.first?.status?.interfaces?.map(\.name) == ["eth0"])
      }
    }
  }

  @Test func `IPv6 is not announced without a link-local address, and an event is emitted`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      _ = try await fixture.client.create(
        IPAddressPool(
          metadata: ObjectMeta(name: "both", namespace: fixture.namespace),
          spec: IPAddressPool.Spec(addresses: ["198.51.100.0/24", "fd98::/112"])))
      let addresses = ["198.51.100.7", "fd98::7"].compactMap { IPAddress($0) }
      let service = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
      try await fixture.setAddresses(addresses, of: service)
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        let event = try await fixture.waitForEvent("announceFailed")
        for name in ["fd98::7", "node \"\(fixture.nodes[0])\"", "layer2", "link-local"] {
          #expect(event.message?.contains(name) == true)
        }
        try await speaker.waitUntilAnnouncing([addresses[0]])
        let interface = ResponderInterface(
          index: 1, name: "eth0", macAddress: .zero, linkLocalAddress: IPv6Address("fe80::1"))
        speaker.announcer.setInterfaces([
          InterfaceStatus(index: 1, name: "eth0", usability: .usable(interface))
        ])
        try await speaker.waitUntilAnnouncing(addresses)
        speaker.announcer.setInterfaces(["eth0"])
        try await speaker.waitUntilAnnouncing([addresses[0]])
      }
    }
  }

  @Test func `Reports once that the node's kernel answers ARP requests for a Service address`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      // Use the node that does not announce the Service.
      let node = fixture.nodes[1]
      let announcer = FakeLayer2Daemon()
      guard case .v4(let address) = fixture.address else {
        Issue.record("\(fixture.address)")
        return
      }
      announcer.kernelAddresses = KernelAddresses(
        interfaceNamesByAddress: [address: "kube-ipvs0"], arpIgnoreByLink: ["eth0": 0])
      try await fixture.withSpeaker(on: node, announcer: announcer) { _ in
        let event = try await fixture.waitForEvent(
          "KernelAnswersARP", namespace: "default", about: node)
        #expect(event.involvedObject.kind == "Node")
        #expect(event.type == "Warning")
        for name in [node, "\(address)", "eth0", "kube-ipvs0", "arp_ignore is 0"] {
          #expect(event.message?.contains(name) == true)
        }
        #expect(event.message?.contains("\(fixture.service)") == false)
        #expect(announcer.current.isUntouched)
      }
    }
  }

  @Test func `Reconciling an announced Service again changes nothing`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        let before = try await fixture.waitForL2Statuses { $0.first?.status != nil }
        _ = try await fixture.waitForEvent("nodeAssigned")
        // A configuration change reconciles every Service. Add a second pool with a Service, whose announcement shows
        // that the reconcile has run.
        let address = try #require(IPAddress("198.51.100.7"))
        _ = try await fixture.client.create(
          IPAddressPool(
            metadata: ObjectMeta(name: "silver", namespace: fixture.namespace),
            spec: IPAddressPool.Spec(addresses: ["198.51.100.0/24"])))
        var spec = Service.Spec(type: "LoadBalancer")
        spec.ports = [Service.Port(port: 80)]
        spec.loadBalancerClass = fixture.loadBalancerClass
        let second = try await fixture.client.create(
          Service(metadata: ObjectMeta(name: "zz", namespace: fixture.namespace), spec: spec))
        try await fixture.setAddresses([address], of: second)
        _ = try await fixture.client.create(
          EndpointSlice(
            metadata: ObjectMeta(
              name: "zz-1", namespace: fixture.namespace,
              labels: [EndpointSlice.serviceNameLabel: "zz"]), addressType: "IPv4",
            endpoints: [.init(addresses: ["10.1.0.2"])]))
        try await speaker.waitUntilAnnouncing([fixture.address, address])
        let after = try await fixture.waitForL2Statuses {
          $0.count { $0.status != nil } == 2
        }
        #expect(after.contains { $0.metadata == before.first?.metadata })
        let events = try await fixture.client.list(Event.self, namespace: fixture.namespace).items
          .filter { $0.reason == "nodeAssigned" && $0.involvedObject.name == "web" }
        #expect(events.map(\.count) == [1])
        #expect(speaker.announcer.current.withdrawalCounts.isEmpty)
      }
    }
  }

  @Test func `Replaces duplicate status objects and those of other nodes or Pods`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let unrelatedOwner = OwnerReference(
        apiVersion: "v1", kind: "Pod", name: "speaker-old", uid: "00000000-gone")
      let make = { (node: String, owner: OwnerReference?) in
        ServiceL2Status(
          metadata: ObjectMeta(
            generateName: "l2-", namespace: fixture.namespace,
            labels: ServiceL2Status.labels(for: fixture.service, node: node),
            ownerReferences: owner.map { [$0] } ?? []))
      }
      for object in [
        make("elsewhere", nil), make(fixture.nodes[0], nil), make(fixture.nodes[0], unrelatedOwner),
      ] { _ = try await fixture.client.create(object) }
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        let left = try await fixture.waitForL2Statuses {
          $0.count == 1 && $0.first?.status?.node == fixture.nodes[0]
        }
        #expect(left.first?.metadata.ownerReferences.first?.name == "speaker-\(fixture.nodes[0])")
      }
    }
  }

  @Test func `Removes its status object for a Service that it does not announce`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let labels = ServiceL2Status.labels(for: fixture.service, node: fixture.nodes[0])
      _ = try await fixture.client.create(
        ServiceL2Status(
          metadata: ObjectMeta(generateName: "l2-", namespace: fixture.namespace, labels: labels)))
      try await fixture.withSpeaker(
        on: fixture.nodes[0], change: { $0.loadBalancerClass = "example.com/other" }
      ) { _ in
        _ = try await fixture.waitForL2Statuses { $0.isEmpty }
      }
    }
  }

  @Test func `Handles only Services of its class`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      try await fixture.withSpeaker(
        on: fixture.nodes[0], change: { $0.loadBalancerClass = "example.com/ours" }
      ) { speaker in
        await speaker.readinessChecks.wait(for: .configuration)
        try await fixture.client.delete(Service.self, "web", namespace: fixture.namespace)
        var spec = Service.Spec(type: "LoadBalancer")
        spec.ports = [Service.Port(port: 80)]
        spec.loadBalancerClass = "example.com/ours"
        let created = try await fixture.client.create(
          Service(metadata: ObjectMeta(name: "web", namespace: fixture.namespace), spec: spec))
        try await fixture.setAddresses([fixture.address], of: created)
        try await speaker.waitUntilAnnouncing([fixture.address])
      }
    }
  }
}

extension SpeakerFixture {
  /// Waits until the `ConfigurationState` of a Node's speaker satisfies the condition and returns it.
  func waitForConfigurationState(
    of node: String, _ condition: (ConfigurationState?) -> Bool
  ) async throws -> ConfigurationState? {
    while true {
      let list = try await client.list(ConfigurationState.self, namespace: namespace)
      let state = list.items.first { $0.metadata.name == "speaker-\(node)" }
      if condition(state) { return state }
      let events = try await client.watch(
        ConfigurationState.resource, namespace: namespace,
        options: WatchOptions(resourceVersion: list.metadata.resourceVersion))
      for try await event in events {
        if case .bookmark = event { continue }
        break
      }
    }
  }

  /// Waits for the first event with the given reason, optionally restricted to the object called `name`.
  func waitForEvent(
    _ reason: String, namespace: String? = nil, about name: String? = nil
  ) async throws -> Event {
    let namespace = namespace ?? self.namespace
    while true {
      let list = try await client.list(Event.self, namespace: namespace)
      let event = list.items.first {
        $0.reason == reason && (name == nil || $0.involvedObject.name == name)
      }
      if let event { return event }
      let events = try await client.watch(
        Event.resource, namespace: namespace,
        options: WatchOptions(resourceVersion: list.metadata.resourceVersion))
      for try await event in events {
        if case .bookmark = event { continue }
        break
      }
    }
  }
}
