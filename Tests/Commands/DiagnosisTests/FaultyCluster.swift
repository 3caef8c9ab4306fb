import Announcement
import KubernetesAPI
import MetalLBAPI
import SeededRandomness

@testable import ClusterModel
@testable import Diagnosis
@testable import OperatorRendering

/// A generated cluster with two pools and several Services. It is healthy until a fault is injected.
struct FaultyCluster {
  /// A Service, and the nodes that report announcing it.
  struct Tenant {
    var service: Service
    var layer2Owners: [String] = []
    var routingNodes: [String] = []
  }

  static let nodeNames = ["worker-1", "worker-2", "worker-3"]
  static let protocolChoices: [[AnnouncementProtocol]] = [[.layer2], [.bgp], [.layer2, .bgp]]
  static let prefixes = ["gold": "192.0.2", "silver": "198.51.100"]

  var shop = ShopCluster()
  var tenants: [Tenant] = []
  var responses: [String: SpeakerResponse] = [:]
  var unresponsiveNodes: Set<String> = []
  var snapshotChanges: [(inout ClusterSnapshot) -> Void] = []
  /// The tenant, pool and node that the next fault hits.
  var target = (tenant: 0, pool: 0, node: 0)

  /// - Parameter protocols: The protocols that advertise the pools `gold` and `silver`.
  init(_ protocols: [[AnnouncementProtocol]], localServices: Set<String> = []) {
    shop.configureBGP()
    shop.metalLB = ShopCluster.metalLB()
    shop.pools = []
    shop.bgpAdvertisements = []
    shop.sessions = Self.nodeNames.map { ShopCluster.session(.established, on: $0) }
    let pools = [("gold", ["web", "api"]), ("silver", ["db"])]
    for (index, (pool, services)) in pools.enumerated() {
      let prefix = Self.prefixes[pool, default: ""]
      shop.pools.append(ShopCluster.pool(pool, ["\(prefix).8/30"]))
      if protocols[index].contains(.layer2) {
        shop.l2Advertisements.append(
          ShopCluster.l2Advertisement("local-\(index)") { $0.ipAddressPools = [pool] })
      }
      if protocols[index].contains(.bgp) {
        var advertisement = BGPAdvertisement(
          metadata: ObjectMeta(name: "routed-\(index)", namespace: ShopCluster.namespace))
        advertisement.spec = .init()
        advertisement.spec?.ipAddressPools = [pool]
        shop.bgpAdvertisements.append(advertisement)
      }
      for (offset, name) in services.enumerated() {
        var tenant = Tenant(service: ShopCluster.service(name, ["\(prefix).\(8 + offset)"]))
        let isLocal = localServices.contains(name)
        if isLocal { tenant.service.spec?.externalTrafficPolicy = .local }
        if protocols[index].contains(.layer2) { tenant.layer2Owners = [Self.nodeNames[offset]] }
        if protocols[index].contains(.bgp) {
          tenant.routingNodes = Array(Self.nodeNames.prefix(isLocal ? 2 : 3))
        }
        tenants.append(tenant)
      }
    }
    guard shop.bgpAdvertisements.isEmpty else { return }
    shop.peers = []
    shop.sessions = []
  }

  init(using generator: inout SeededGenerator) {
    let protocols = (0..<2).map { _ in Self.protocolChoices.shuffled(using: &generator)[0] }
    let local = ["web", "api", "db"].filter { _ in Bool.random(using: &generator) }
    self.init(protocols, localServices: Set(local))
  }

  mutating func inject(_ fault: Fault, using generator: inout SeededGenerator) {
    target.tenant = Int.random(in: 0..<3, using: &generator)
    target.pool = Int.random(in: 0..<2, using: &generator)
    target.node = Int.random(in: 0..<3, using: &generator)
    fault.inject(into: &self)
  }

  var tenant: Tenant {
    get { tenants[target.tenant] }
    set { tenants[target.tenant] = newValue }
  }
  var node: String { Self.nodeNames[target.node] }

  // MARK: The commands

  var snapshot: ClusterSnapshot {
    var cluster = shop.snapshot
    cluster.layer2Statuses = .found(
      tenants.flatMap { tenant in
        var own = shop
        own.service = tenant.service
        own.layer2Owners = tenant.layer2Owners.map { ($0, 3) }
        own.conflicts = shop.conflicts.filter { tenant.service.ingressIPs.contains($0.address) }
        return own.layer2Statuses ?? []
      })
    cluster.bgpStatuses = .found(
      tenants.flatMap { tenant in
        tenant.routingNodes.map {
          ServiceBGPStatus(
            metadata: ObjectMeta(name: $0),
            status: .init(
              node: $0, serviceName: tenant.service.metadata.name, serviceNamespace: "shop",
              peers: ["router-a"]))
        }
      })
    for change in snapshotChanges { change(&cluster) }
    return cluster
  }

  private func objects(of service: Service) -> ServiceObjects {
    var own = shop
    own.service = service
    own.otherServices = tenants.map(\.service)
    return own.serviceObjects
  }

  /// Runs `status`, and `explain` for each tenant.
  func run() -> (status: StatusReport, explanations: [ServiceExplanation]) {
    let cluster = snapshot
    let all = tenants.map { objects(of: $0.service) }
    var inventory = ServiceInventory(all.map(\.service), in: cluster)
    let endpoints = all.map { ($0.name, $0.usableEndpoints ?? .none) }
    inventory.applyEndpoints(Dictionary(endpoints) { first, _ in first }, in: cluster)
    let failures = unresponsiveNodes.map { ($0, ProbeReport.QueryFailure.timedOut) }
    let status = StatusReport(
      cluster, inventory: inventory, responses: responses,
      queryFailures: Dictionary(uniqueKeysWithValues: failures))
    return (status, all.map { ServiceExplanation($0, in: cluster) })
  }
}

extension FaultyCluster {
  /// The ways to make a rule of `status` fail.
  enum Fault: CaseIterable {
    case duplicateAddress, lostReports, twoOwners, otherHost, overwrittenStatus
    case unassigned, misspelledAnnotation, unknownRequestedPool, fullPool, quarantine
    case poolTypo, noPools, noAdvertisements, invalidAdvertisement, invalidPeer, uncarriedFamily
    case sessionDown, allSessionsDown, rejectedSecret, rejectedByFRR
    case deadNode, crashedSpeaker, allSpeakersCrashed, missingImage, excludedNodes, brokenProxy
    case partition, lostSpeaker
    case uninstalled, noOperator, degraded, competingController, secondInstallation
    case deletedObject, recreatedAccount, webhookDown, webhookUnreachable, forwardingOff

    func inject(into cluster: inout FaultyCluster) {
      let node = cluster.node
      let target = cluster.target
      let address = cluster.tenant.service.ingressIPs.first ?? "192.0.2.8"
      func addService(_ addresses: [String], _ annotations: [String: String] = [:]) {
        let service = ShopCluster.service("new-\(cluster.tenants.count)", addresses) {
          $0.metadata.annotations = annotations
        }
        cluster.tenants.append(Tenant(service: service))
      }
      func changePool(_ change: (inout IPAddressPool.Spec) -> Void) {
        if !cluster.shop.pools.isEmpty { change(&cluster.shop.pools[target.pool].spec) }
      }
      func changeSnapshot(_ change: @escaping (inout ClusterSnapshot) -> Void) {
        cluster.snapshotChanges.append(change)
      }
      func cutOffNode() {
        for other in nodeNames where other != node {
          var response = SpeakerResponse(id: "1")
          response.state = .init(outcome: nil, reason: nil, links: [], members: 2)
          response.state?.missingNodes = [node]
          cluster.responses[other] = response
        }
      }
      func breakWebhook(isUnreachable: Bool) {
        var webhook = UnavailableWebhook(service: NamespacedName(namespace: "a", name: "webhook"))
        webhook.rejectedKinds = ["bgppeers"]
        webhook.isUnreachable = isUnreachable
        webhook.nodes = isUnreachable ? [node] : []
        changeSnapshot { $0.unavailableWebhooks = [webhook] }
      }
      switch self {
      case .duplicateAddress:
        var copy = cluster.tenant
        copy.service.metadata.name = "copy-\(cluster.tenants.count)"
        cluster.tenants.append(copy)
      case .lostReports: cluster.tenant = Tenant(service: cluster.tenant.service)
      case .twoOwners: cluster.tenant.layer2Owners = ["worker-1", "worker-2"]
      case .otherHost:
        cluster.shop.conflicts.append(
          .init(
            address: address, macAddress: "02:00:5e:10:00:01", interface: "eth0", announced: false))
      case .overwrittenStatus:
        var state = ConfigurationState(metadata: ObjectMeta(name: "controller"), status: .init())
        state.status?.extensions = .init()
        state.status?.extensions?.contestedServices = [
          .init(service: "\(cluster.tenant.service.namespacedName)", manager: "other")
        ]
        cluster.shop.configurationStates.append(state)
      case .unassigned: addService([])
      case .misspelledAnnotation:
        cluster.tenant.service.metadata.annotations["metallb.io/adress-pool"] = "a"
        addService([], ["metallb.io/adress-pool": "a"])
      case .unknownRequestedPool: addService([], ["metallb.io/address-pool": "bronze"])
      case .fullPool:
        guard !cluster.shop.pools.isEmpty else { return }
        cluster.shop.pools[0].spec.addresses = ["192.0.2.8/31"]
        cluster.shop.pools[1].spec.autoAssign = false
        addService([])
      case .quarantine:
        guard !cluster.shop.pools.isEmpty else { return }
        cluster.shop.pools[0].spec.addresses = ["192.0.2.8-192.0.2.10"]
        cluster.shop.pools[1].spec.autoAssign = false
        cluster.shop.configurationStates.append(
          ExplainCase.quarantineState("192.0.2.10", seconds: 480))
        addService([])
      case .poolTypo: changePool { $0.addresses = ["192.0.2.300/28"] }
      case .noPools: cluster.shop.pools = []
      case .noAdvertisements:
        cluster.shop.l2Advertisements = []
        cluster.shop.bgpAdvertisements = []
        for index in cluster.tenants.indices where index != target.tenant {
          cluster.tenants[index] = Tenant(service: cluster.tenants[index].service)
        }
      case .invalidAdvertisement:
        guard !cluster.shop.l2Advertisements.isEmpty else { return }
        cluster.shop.l2Advertisements[0].spec?.interfaces = ["eth0", "eth0"]
      case .invalidPeer:
        if !cluster.shop.peers.isEmpty { cluster.shop.peers[0].spec.peerAddress = "router" }
      case .uncarriedFamily:
        changePool { $0.addresses.append("2001:db8:\(target.pool)::/120") }
        addService(["2001:db8:\(target.pool)::8"])
        cluster.tenants[cluster.tenants.count - 1].routingNodes = nodeNames
        cluster.tenants[cluster.tenants.count - 1].service.spec?.clusterIP = "fd00::1"
        cluster.tenants[cluster.tenants.count - 1].service.spec?.clusterIPs = ["fd00::1"]
      case .sessionDown:
        guard !cluster.shop.sessions.isEmpty else { return }
        cluster.shop.sessions[target.node] = ShopCluster.session(.active, on: node)
      case .allSessionsDown:
        cluster.shop.sessions = nodeNames.map { ShopCluster.session(.active, on: $0) }
      case .rejectedSecret:
        cluster.shop.configurationStates.append(
          ShopCluster.invalidConfigurationState(on: node, error: "the password is too long"))
      case .rejectedByFRR:
        let rejection = Condition(
          type: ConfigurationState.rejectedByFRRCondition, status: .true,
          lastTransitionTime: ShopCluster.now, reason: "RejectedByFRR", message: "line 7")
        cluster.shop.configurationStates.append(
          ConfigurationState(
            metadata: ObjectMeta(name: "speaker-\(node)"), status: .init(conditions: [rejection])))
      case .deadNode:
        cluster.shop.nodes[target.node].status?.conditions = []
        cluster.shop.speakers[target.node] = ShopCluster.speaker(on: node, isReady: false)
      case .crashedSpeaker:
        cluster.shop.speakers[target.node] = ShopCluster.crashedSpeaker(on: node)
      case .allSpeakersCrashed:
        cluster.shop.speakers = nodeNames.map { ShopCluster.crashedSpeaker(on: $0) }
      case .missingImage:
        cluster.shop.speakers[target.node] = ShopCluster.speaker(
          on: node, isReady: false, waiting: "ErrImagePull")
      case .excludedNodes:
        for index in nodeNames.indices {
          cluster.shop.nodes[index].metadata.labels[NodeState.exclusionLabel] = ""
        }
      case .brokenProxy:
        let pods = nodeNames.map {
          ShopCluster.pod("kube-proxy-\($0)", in: "kube-system", on: $0, isReady: $0 != node)
        }
        changeSnapshot { $0.kubeProxyPods = pods }
      case .partition: cutOffNode()
      case .lostSpeaker:
        cutOffNode()
        cluster.unresponsiveNodes.insert(node)
      case .uninstalled:
        changeSnapshot { $0.components = InstalledComponents(deployments: [], daemonSets: []) }
      case .noOperator:
        changeSnapshot {
          $0.components = InstalledComponents(
            deployments: [ShopCluster.deployment("controller")],
            daemonSets: [ShopCluster.speakerDaemonSet(ready: 3, of: 3)])
        }
      case .degraded:
        cluster.shop.metalLB = ShopCluster.metalLB(("Stalled", "True", "PodsRejected", "quota"))
      case .competingController:
        cluster.shop.metalLB = ShopCluster.metalLB(
          ("PlatformSupported", "False", "ServiceLBPresent", "K3s"))
      case .secondInstallation:
        changeSnapshot { $0.sharedObjectNamespaces = ["ClusterRoleBinding shared": ["second"]] }
      case .deletedObject:
        let difference = ExpectedInstallation.Difference(
          kind: ServiceAccount.resource, name: "speaker", lack: nil, isFailure: true)
        changeSnapshot {
          $0.drift = .init(differences: [difference], otherVersion: nil, isFromManifest: true)
        }
      case .recreatedAccount:
        cluster.shop.speakers[target.node].spec?.serviceAccountName = "speaker"
        cluster.shop.speakers[target.node].metadata.creationTimestamp = Timestamp(seconds: 1)
        let account = ObjectMeta(name: "speaker", creationTimestamp: ShopCluster.now)
        changeSnapshot { $0.serviceAccounts = [ServiceAccount(metadata: account)] }
      case .webhookDown: breakWebhook(isUnreachable: false)
      case .webhookUnreachable: breakWebhook(isUnreachable: true)
      case .forwardingOff:
        breakWebhook(isUnreachable: true)
        let finding = SpeakerResponse.Finding(.forwarding, .forwardingDisabled, "forwarding is off")
        cluster.responses[node, default: SpeakerResponse(id: "1")].path = .init(findings: [finding])
      }
    }
  }
}
