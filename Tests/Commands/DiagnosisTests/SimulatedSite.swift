import BGP
import ClusterConfiguration
import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses

@testable import Announcement
@testable import ClusterModel
@testable import Diagnosis

/// Runs the speakers' real state machines for a ``ShopCluster``, on a network with clients and two routers.
struct SimulatedSite {
  /// The properties of a node that no Kubernetes object shows.
  struct Host {
    /// The interfaces and the prefixes of their subnets. The clients are on ``SimulatedSite/clientNetwork``.
    var networks: [String: String]
    var isAlive = true
    var forwards = true
    /// The addresses of the routers that accept a session from the node.
    var routers: Set<String>
  }

  static let clientNetwork = "192.0.2"

  private(set) var shop: ShopCluster
  private var cluster: ClusterSnapshot
  private var hosts: [String: Host]
  private var speakers: [String: SpeakerStateMachine] = [:]
  private var routes: [String: [RouteAnnouncement]] = [:]
  private var layer2Statuses: [String: ServiceL2Status] = [:]
  private var now = ContinuousClock.now

  private var service: NamespacedName { shop.service.namespacedName }
  var endpoints: UsableEndpoints { UsableEndpoints(shop.serviceObjects.endpointSlices ?? []) }

  /// - Parameter cluster: The objects of `shop`, possibly after a change.
  init(_ shop: ShopCluster, _ cluster: ClusterSnapshot, hosts: [String: Host]) {
    self.shop = shop
    self.cluster = cluster
    self.hosts = hosts
    let spec = cluster.metalLB?.spec
    let selector = LabelSelector(matchLabels: spec?.nodeSelector ?? [:])
    let isInstalled = cluster.metalLB != nil && !cluster.areSpeakersDisabled
    let nodes = shop.nodes.filter { isInstalled && selector.matches($0.metadata.labels) }
    let names = nodes.map(\.metadata.name)
    self.shop.speakers = names.map { ShopCluster.speaker(on: $0) }
    for (index, node) in names.enumerated() {
      speakers[node] = SpeakerStateMachine(.init(policy: Layer2Policy(node: node)))
      let excluded = spec?.extensions?.excludedInterfaces ?? []
      let networks = hosts[node]?.networks.filter { !excluded.contains($0.key) } ?? [:]
      var interfaces = LocalInterfaces(networks.mapValues { _ in .usable([.ipv4]) })
      interfaces.published = networks.sorted { $0.key < $1.key }.map { name, prefix in
        let link = IPAddress("\(prefix).\(100 + index)").flatMap {
          LinkAddress($0, prefixLength: 24)
        }
        return .init(name: name, families: [.ipv4], links: [link].compactMap(\.self))
      }
      interfaces.subnets = interfaces.published.flatMap(\.links).map(\.subnet)
      send(.interfaces(interfaces), to: node)
    }
    broadcast(.configuration(cluster.configuration))
    broadcast(.nodes(shop.nodes))
    broadcast(.speakerPods(Dictionary(uniqueKeysWithValues: names.map { ($0, true) })))
    gossip()
    broadcast(.service(service, ServiceInfo(shop.service), endpoints))
    broadcast(.start)
    settle()
    for node in names where hosts[node]?.isAlive == false { stop(node, .dead) }
  }

  /// Returns the site after its objects have changed. A change of the MetalLB resource restarts the speakers.
  func applying(_ changed: ClusterSnapshot) -> Self {
    guard changed.metalLB == cluster.metalLB else { return Self(shop, changed, hosts: hosts) }
    var site = self
    site.cluster = changed
    site.broadcast(.configuration(changed.configuration))
    site.settle()
    return site
  }

  /// Stops a speaker. Its Node and its Pod remain ready, as they do at first after a crash.
  mutating func stop(_ node: String, _ status: GossipMember.Status) {
    speakers[node] = nil
    layer2Statuses[node] = nil
    broadcast(.members([node: GossipMember(status)]))
    settle()
  }

  mutating func shutDown(_ node: String) {
    shop.speakers.removeAll { $0.spec?.nodeName == node }
    broadcast(.speakerPods([node: nil]))
    stop(node, .departed)
  }

  // MARK: What clients see

  /// Whether the node that answers ARP requests does so on the clients' network, and forwards their traffic.
  var servesLayer2Clients: Bool {
    speakers.contains { node, speaker in
      guard let selection = speaker.layer2[service]?.announcement?.settings.interfaces,
        let host = hosts[node], host.forwards
      else { return false }
      return speaker.cluster.nodes[node]?.metadata?.interfaces.contains {
        selection.contains($0.name) && host.networks[$0.name] == Self.clientNetwork
      } == true
    }
  }

  /// Whether a router has a route through a node that forwards traffic. The routers accept only host routes.
  var servesRoutedClients: Bool {
    speakers.keys.contains { node in
      hosts[node]?.forwards == true
        && !advertisedPeers(of: node) { $0.prefix.prefixLength == 32 }.isEmpty
    }
  }

  private func isEstablished(_ peer: ConfiguredPeer, on node: String) -> Bool {
    guard case .address(let address) = peer.endpoint else { return false }
    let hasExpectedSettings =
      peer.peerASN == .number(64_512) && peer.password == nil && peer.port == 179
      && peer.bfdProfile?.passiveMode != true
    return hasExpectedSettings && hosts[node]?.routers.contains("\(address)") == true
  }

  private func peers(of node: String) -> [ConfiguredPeer] {
    let labels = shop.nodes.first { $0.metadata.name == node }?.metadata.labels ?? [:]
    return cluster.configuration.peers.filter { $0.selectsNode(labels: labels) }
  }

  private func advertisedPeers(of node: String, where isIncluded: (RouteAnnouncement) -> Bool)
    -> [String]
  {
    peers(of: node).filter { peer in
      isEstablished(peer, on: node)
        && routes[node, default: []].contains { $0.peers.contains(peer.name) && isIncluded($0) }
    }.map(\.name)
  }

  // MARK: What the commands see

  /// The objects, including the status objects. Those of a dead node's BGP sessions remain.
  var snapshot: ClusterSnapshot {
    var shop = shop
    let nodes = shop.speakers.compactMap(\.spec?.nodeName)
    shop.sessions = nodes.flatMap { node in
      peers(of: node).map { peer in
        var session = ShopCluster.session(
          isEstablished(peer, on: node) ? .established : .active, on: node)
        session.status?.peer = peer.name
        session.status?.vrf = peer.vrf
        return session
      }
    }
    shop.bgpStatuses = nodes.map { node in
      let peers = advertisedPeers(of: node) { _ in true }
      return ServiceBGPStatus(
        metadata: ObjectMeta(name: node),
        status: .init(
          node: node, serviceName: service.name, serviceNamespace: service.namespace, peers: peers))
    }
    var snapshot = shop.snapshot
    snapshot.metalLB = cluster.metalLB
    snapshot.sources = cluster.sources
    snapshot.assessment = cluster.assessment
    snapshot.layer2Statuses = .found(Array(layer2Statuses.values))
    return snapshot
  }

  /// The responses of the live speakers to the topics `nodes` and `path`.
  var responses: [String: SpeakerResponse] {
    Dictionary(
      uniqueKeysWithValues: speakers.map { node, speaker in
        var response = SpeakerResponse(id: "1")
        response.nodes = speaker.cluster.response
        let fault = SpeakerResponse.Finding(
          .forwarding, .forwardingDisabled, "IP forwarding is off")
        response.path = .init(findings: hosts[node]?.forwards == true ? [] : [fault])
        return (node, response)
      })
  }

  /// The queries that time out.
  var queryFailures: [String: ProbeReport.QueryFailure] {
    hosts.filter { !$0.value.isAlive }.mapValues { _ in .timedOut }
  }

  var explanation: ServiceExplanation {
    var snapshot = snapshot
    snapshot.updateNodes(from: responses)
    return ServiceExplanation(shop.serviceObjects, in: snapshot)
  }

  // MARK: The speakers

  private mutating func send(_ input: SpeakerStateMachine.Input, to node: String) {
    for effect in speakers[node]?.handle(input, now: now) ?? [] {
      switch effect {
      case .setRoutes(_, let new): routes[node] = new
      case .readProxyStatus: send(.proxyStatus(nil, wallTime: .zero), to: node)
      case .probe(let probe): send(.probeResult(probe, .success), to: node)
      case .layer2(.announce(let address, _, let options)) where options.probesFirst:
        send(.address(.announcedAfterProbing(address)), to: node)
      default: break
      }
    }
  }

  private mutating func broadcast(_ input: SpeakerStateMachine.Input) {
    for node in speakers.keys.sorted() { send(input, to: node) }
  }

  private mutating func gossip() {
    broadcast(.members(speakers.mapValues { GossipMember(.alive, metadata: $0.encodedMetadata) }))
  }

  /// Lets all timers and grace periods expire, while the speakers exchange their metadata and status objects.
  private mutating func settle() {
    for _ in 0..<5 {
      now += .seconds(20)
      broadcast(.timer)
      gossip()
      for node in speakers.keys { updateStatus(of: node) }
      broadcast(.statuses(service, Array(layer2Statuses.values), writer: nil))
    }
  }

  private mutating func updateStatus(of node: String) {
    let status: ServiceL2Status.Status
    switch speakers[node]?.layer2.desiredStatus(of: service, exists: true, now: now) {
    case .announced(let announcement, let terms):
      status = ServiceL2Status.makeStatus(
        of: announcement, for: service, node: node,
        usableInterfaces: Set((hosts[node]?.networks ?? [:]).keys), terms: terms)
    case .standby(let terms):
      status = ServiceL2Status.makeStandbyStatus(for: service, node: node, terms: terms)
    case .absent, nil: return layer2Statuses[node] = nil
    case .unchanged:
      // A previous owner deletes its object once the next owner has written one.
      if layer2Statuses.count > 1 { layer2Statuses[node] = nil }
      return
    }
    let labels = ServiceL2Status.labels(for: service, node: node)
    layer2Statuses[node] = ServiceL2Status(
      metadata: ObjectMeta(name: "l2-\(node)", labels: labels), status: status)
  }
}
