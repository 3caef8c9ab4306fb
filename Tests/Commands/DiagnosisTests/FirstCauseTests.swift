import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests that `status` and `explain` name the same first cause, and report nothing for similar setups that work.
struct FirstCauseTests {
  struct Setup: CustomTestStringConvertible, Sendable {
    var testDescription: String
    /// The only expected problem, or nil if the setup is healthy.
    var reason: FindingReason?
    var mention: String
    var changeObjects: @Sendable (inout ShopCluster) -> Void
    var changeSnapshot: @Sendable (inout ClusterSnapshot) -> Void

    init(
      _ description: String, _ reason: FindingReason? = nil, _ mention: String = "",
      objects: @escaping @Sendable (inout ShopCluster) -> Void,
      snapshot: @escaping @Sendable (inout ClusterSnapshot) -> Void = { _ in }
    ) {
      testDescription = description
      self.reason = reason
      self.mention = mention
      changeObjects = objects
      changeSnapshot = snapshot
    }
  }

  /// Each unmet prerequisite, both on a new cluster and with a pool and an address left from an earlier installation.
  static let prerequisites: [Setup] = [true, false].flatMap { isNew -> [Setup] in
    let objects: @Sendable (inout ShopCluster) -> Void = { shop in
      shop.speakers = []
      shop.layer2Owners = []
      guard isNew else { return }
      shop.pools = []
      shop.service.status = nil
    }
    let suffix = isNew ? "on a new cluster" : "with existing pools"
    let pullErrors = ContainerStatus.pullErrorReasons.sorted().map { reason in
      Setup("\(reason) \(suffix)", .imageNotPulled, "worker-1", objects: objects) { cluster in
        var deployment = ShopCluster.deployment("operator")
        deployment.status = nil
        cluster.components = InstalledComponents(deployments: [deployment], daemonSets: [])
        cluster.pods = ["operator", "webhook-server"].map {
          ShopCluster.pod(
            "\($0)-1", on: "worker-1", labels: ["app": "metallb", "component": $0], isReady: false,
            waiting: reason)
        }
      }
    }
    return pullErrors + [
      Setup("nothing installed \(suffix)", .notInstalled, "not installed", objects: objects) {
        $0.components = InstalledComponents(deployments: [], daemonSets: [])
      },
      Setup("no resource \(suffix)", .componentNotReady, "MetalLB resource", objects: objects) {
        $0.components = InstalledComponents(
          deployments: [ShopCluster.deployment("operator")], daemonSets: [])
      },
    ]
  }

  static let misspellings: [Setup] = [
    "metallb.io/adress-pool", "metallb.io/pool", "metallb.universe.tf/addresspool",
    "metallb.org/address-pool", "metalb.io/address-pool", "metal-lb.io/address-pool",
    "metlalb.io/address-pool", "MetalLB.io/address-pool", "metalb.universe.tf/address-pool",
    "metallb/address-pool",
  ].map { key in
    Setup(key, .unknownAnnotation, "metallb.io/address-pool") {
      $0.service.metadata.annotations[key] = "gold"
    }
  }

  static let mistakes: [Setup] = [
    Setup("no speaker has the image", .imageNotPulled, "worker-3") { shop in
      shop.layer2Owners = []
      shop.speakers = shop.nodes.map {
        ShopCluster.speaker(on: $0.metadata.name, isReady: false, waiting: "ImagePullBackOff")
      }
    },
    Setup("another subnet", .outsideSubnet, "(10.1.0.0/24)") {
      $0.attachNodes(to: "10.1.0", "10.244.0")
    },
    Setup("node addresses", .likelyMistake, "of node worker-1") { $0.attachNodes(to: "192.0.2") },
    Setup("a misspelled request for a manual pool", .unknownAnnotation, "adress-pool") {
      $0.pools[0].spec.autoAssign = false
      $0.service.metadata.annotations["metallb.io/adress-pool"] = "gold"
      $0.service.status = nil
    },
    Setup("an unknown class", .otherClass, "example.com/lb") {
      $0.service.spec?.loadBalancerClass = "example.com/lb"
      $0.service.status = nil
    },
    Setup("a missing class", .otherClass, "example.com/lb") {
      $0.loadBalancerClass = "example.com/lb"
      $0.service.status = nil
    },
  ]

  static let healthySetups: [Setup] = [
    Setup("a secondary interface") { $0.attachNodes(to: "203.0.113", "192.0.2") },
    Setup("a speaker without a report") {
      $0.attachNodes(to: "203.0.113")
      $0.configurationStates.removeLast()
    },
    Setup("unknown subnets") { $0.assignNodeAddresses("203.0.113") },
    Setup("nodes with host routes") {
      $0.attachNodes(to: "10.244.0")
      $0.assignNodeAddresses("203.0.113")
    },
    Setup("an interface without an address") {
      $0.attachNodes(to: "203.0.113")
      $0.l2Advertisements[0].spec?.interfaces = ["vlan7"]
    },
    Setup("a pool that is also routed") { shop in
      shop.attachNodes(to: "203.0.113")
      shop.configureBGP()
      shop.sessions = shop.nodes.map { ShopCluster.session(.established, on: $0.metadata.name) }
      shop.l2Advertisements = ShopCluster().l2Advertisements
      shop.layer2Owners = ShopCluster().layer2Owners
    },
    Setup("the annotations of other vendors") { shop in
      for prefix in [
        "metal3.io", "metal.equinix.com", "metal-stack.io", "purelb.io", "loxilb.io", "kube-vip.io",
      ] {
        for annotation in ServiceAnnotation.allCases {
          shop.service.metadata.annotations["\(prefix)/\(annotation.rawValue)"] = "a"
        }
      }
    },
    Setup("valid and unrelated annotations") {
      $0.service.metadata.annotations = [
        "metallb.universe.tf/address-pool": "gold", "metallb.example.com/pool": "a",
      ]
    },
  ]

  @Test(arguments: prerequisites + misspellings + mistakes + healthySetups)
  func `Both commands report the cause and none of its consequences`(setup: Setup) {
    let shop = ShopCluster(setup.changeObjects)
    var cluster = shop.snapshot
    setup.changeSnapshot(&cluster)
    let problems = StatusReport(cluster, inventory: ServiceInventory([shop.service], in: cluster))
      .problems
    let checks = ServiceExplanation(shop.serviceObjects, in: cluster).checks.filter {
      [.failed, .warning].contains($0.state)
    }
    let expected = setup.reason.map { [$0] } ?? []
    #expect(problems.map(\.reason) == expected)
    #expect(checks.compactMap(\.reason) == expected)
    #expect(problems.map(\.advice) == checks.map(\.advice))
    for message in problems.map(\.message) + checks.map(\.message) {
      #expect(message.contains(setup.mention))
    }
  }

  @Test(arguments: prerequisites)
  func `The explanations of pools, nodes and addresses report an unmet prerequisite`(setup: Setup)
    throws
  {
    var cluster = ShopCluster(setup.changeObjects).snapshot
    setup.changeSnapshot(&cluster)
    let report = StatusReport(cluster, inventory: nil)
    let address = try #require(IPAddress("192.0.2.1"))
    let unused = report.explanation(ofUnusedAddress: address, commands: CommandBuilder())
    #expect(
      OutputSchema.ValueType.object(.addressExplanation).violations(in: unused.json, at: "address")
        == [])
    for explanation in [
      unused,
      try report.explanation(ofPool: "gold", commands: CommandBuilder()),
      try report.explanation(ofNode: "worker-2", commands: CommandBuilder()),
    ] {
      #expect(explanation.result == .broken)
      #expect(explanation.text.description.contains(setup.mention))
    }
  }

  @Test func `A missing image on one node does not hide a working Service`() {
    let shop = ShopCluster {
      $0.speakers[2] = ShopCluster.speaker(on: "worker-3", isReady: false, waiting: "ErrImagePull")
    }
    #expect(StatusReport(shop.snapshot, inventory: nil).problems.map(\.reason) == [.imageNotPulled])
    #expect(shop.explain().result == .looksHealthy)
  }

  @Test func `A Service of another class is listed only if no controller has claimed it`() {
    var services = [
      ShopCluster.service("unclaimed", []), ShopCluster.service("served", ["10.7.0.1"]),
      ShopCluster.service("provisioning", []) { $0.metadata.finalizers = ["example.com/cleanup"] },
    ]
    for index in services.indices { services[index].spec?.loadBalancerClass = "example.com/lb" }
    let cluster = ShopCluster().snapshot
    let report = StatusReport(cluster, inventory: ServiceInventory(services, in: cluster))
    #expect(report.json(.services).arrayValue?.map { $0["name"]?.stringValue } == ["unclaimed"])
  }

  @Test(arguments: [
    (["192.0.2.8"], false), (["192.0.2.8", "2001:db8::8"], false),
    (["192.0.2.8", "192.0.2.9"], true),
  ])
  func `A full pool is reported only if it has several addresses of a family`(
    addresses: [String], isReported: Bool
  ) {
    let cluster = ShopCluster { $0.pools = [ShopCluster.pool("gold", addresses)] }.snapshot
    let services = addresses.enumerated().map { index, address in
      ShopCluster.service("web-\(index)", [address]) { service in
        guard address.contains(":") else { return }
        service.spec?.clusterIP = "fd00::1"
        service.spec?.clusterIPs = ["fd00::1"]
      }
    }
    let report = StatusReport(cluster, inventory: ServiceInventory(services, in: cluster))
    #expect(report.pools.map(\.availableCount) == [0])
    #expect(report.problems.map(\.reason).contains(.poolNearlyFull) == isReported)
  }

  @Test func `An annotation value with control characters is not printed`() {
    let shop = ShopCluster { $0.service.metadata.annotations["metallb.io/pool"] = "a\nb" }
    #expect(shop.explain().cause?.advice.map(\.command) == ["kubectl -n shop edit service web"])
  }

  @Test(arguments: [(512, 128, false), (513, 0, true), (1, 129, true)])
  func `Ping is not promised for an address that exceeds the limits`(
    ports: Int, ranges: Int, exceeds: Bool
  ) {
    let shop = ShopCluster { shop in
      shop.metalLB = ShopCluster.metalLB()
      shop.metalLB?.spec = .init()
      shop.metalLB?.spec?.extensions = .init()
      shop.metalLB?.spec?.extensions?.icmpReplies = .enabled
      shop.service.metadata.annotations["metallb.io/allow-shared-ip"] = "key"
      shop.service.spec?.ports = (1...ports).map { Service.Port(port: $0) }
      shop.service.spec?.loadBalancerSourceRanges = (0..<ranges).map { "10.0.\($0).0/24" }
      var other = shop.service
      other.metadata.name = "other"
      other.spec?.ports = (1...ports).map { Service.Port(port: 1000 + $0) }
      shop.otherServices = [other]
    }
    #expect(
      shop.explain().checks.first { $0.step == .ping }?.state == (exceeds ? .warning : .skipped))
  }
}

extension ShopCluster {
  /// Makes the speakers report the subnets `PREFIX.0/24`. The nodes get addresses from the first subnet.
  fileprivate mutating func attachNodes(to prefixes: String...) {
    assignNodeAddresses(prefixes[0])
    configurationStates = nodes.map(\.metadata.name).map { node in
      var state = ConfigurationState(
        metadata: ObjectMeta(name: "speaker-\(node)", labels: [StatusLabel.nodeName: node]),
        status: .init())
      state.status?.extensions = .init()
      state.status?.extensions?.nodeAddresses = []
      state.status?.extensions?.nodeSubnets = prefixes.map { "\($0).0/24" }
      return state
    }
  }
}
