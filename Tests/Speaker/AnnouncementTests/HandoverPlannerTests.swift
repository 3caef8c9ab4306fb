import Announcement
import BGP
import ClusterConfiguration
import KubernetesAPI
import Membership
import MetalLBAPI
import NetworkAddresses
import NodeRules
import Testing

@Suite struct HandoverPlannerTests {
  private let start = ContinuousClock.now
  private let address: IPAddress

  init() throws { address = try #require(ServiceInfo.web.addresses.first) }

  private func links(_ texts: String...) -> [LinkAddress] {
    texts.compactMap { IPAddress($0) }.compactMap {
      LinkAddress($0, prefixLength: $0.family == .ipv4 ? 24 : 64)
    }
  }

  private func status(_ link: String, holdsAddress: Bool = true) -> HandoverStatus {
    HandoverStatus(links: links(link), addresses: AddressBitmap(holdsAddress ? [address] : []))
  }

  private func node(_ status: HandoverStatus?, _ gossip: GossipMember.Status = .alive) -> NodeState
  {
    var node = NodeState()
    (node.gossip, node.metadata) = (gossip, SpeakerMetadata())
    node.metadata?.handover = status
    return node
  }

  private func planner(holdsAddress: Bool, peers members: [String: HandoverStatus])
    -> HandoverPlanner
  {
    var peers = HandoverPeers()
    peers.update(members.mapValues { node($0) }, now: start)
    return HandoverPlanner(
      localNode: "node1", localLinks: links("10.0.0.1"),
      held: AddressBitmap(holdsAddress ? [address] : []),
      peers: peers)
  }

  /// Returns a cluster of `node1`, `node2` and so on, with the handover status of each node.
  private func cluster(_ statuses: HandoverStatus?...) -> ClusterView {
    var (nodes, metadata) = ([String: NodeState](), [String: SpeakerMetadata]())
    for (index, status) in statuses.enumerated() {
      var speaker = SpeakerMetadata()
      speaker.handover = status
      let name = "node\(index + 1)"
      (nodes[name], metadata[name]) = (NodeState(labels: ["name": name]), speaker)
    }
    return ClusterView(nodes: nodes, metadata: metadata)
  }

  /// - Parameters:
  ///   - selectedNode: The only node that the advertisement selects.
  ///   - ready: The nodes with a ready endpoint.
  ///   - terminating: The nodes with an endpoint that is terminating and still serving.
  private func snapshot(
    selectedNode: String? = nil, bgp: [ConfiguredBGPAdvertisement] = [], ready: [String] = [],
    terminating: [String] = [],
    _ change: (inout ServiceInfo) -> Void = { _ in }
  ) throws -> ServiceSnapshot {
    var advertisement = ConfiguredL2Advertisement(source: .testObject)
    if let selectedNode {
      advertisement.nodeSelectors = [LabelSelector(matchLabels: ["name": selectedNode])]
    }
    let pool = ConfiguredPool(
      name: selectedNode ?? "gold", source: .testObject,
      ranges: [try #require(AddressRange("192.168.1.0/24"))],
      l2Advertisements: [advertisement], bgpAdvertisements: bgp)
    var info = ServiceInfo.web
    change(&info)
    let endpoints = (ready.map { ($0, true) } + terminating.map { ($0, false) }).map {
      #"{"addresses":[],"nodeName":"\#($0)","conditions":{"ready":\#($1),"serving":true}}"#
    }
    let slice = try JSONValue(
      parsing: #"""
        {"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice","metadata":{"name":"web"},
         "addressType":"IPv4","endpoints":[\#(endpoints.joined(separator: ","))]}
        """#
    ).decode(EndpointSlice.self)
    return ServiceSnapshot(
      info.key, info, endpoints: UsableEndpoints([slice]),
      configuration: ValidatedConfiguration(pools: [pool]))
  }

  // MARK: Gossip

  @Test func `The status round-trips, and shrinks before it displaces an interface`() throws {
    var metadata = SpeakerMetadata()
    var status = HandoverStatus(
      links: links("10.0.0.1", "fd00::1"), addresses: AddressBitmap([address]))
    status.unverifiedLinks = Set(status.allLinks)
    status.failedLinks = Set(links("fd00::1"))
    metadata.handover = status
    #expect(SpeakerMetadata(decoding: metadata.encoded) == metadata)
    #expect(SpeakerMetadata(decoding: metadata.encoded.dropLast()) == nil)
    for count in 1...80 {
      metadata.interfaces.append(.init(name: "eth\(count)", families: [.ipv4]))
      #expect(metadata.encoded.count <= SpeakerMetadata.maximumSize)
      let decoded = try #require(SpeakerMetadata(decoding: metadata.encoded))
      #expect(decoded.interfaces == Array(metadata.interfaces.prefix(25)))
      #expect(decoded.flags.contains(.unknownInterfaces) == (count > 25))
      #expect((decoded.handover == status) == (count <= 18))
      // A shorter bitmap only has more false positives.
      #expect(decoded.handover?.addresses?.contains(address) == true)
      #expect(decoded.handover?.failedLinks == status.failedLinks)
    }
  }

  @Test func `A status without the failed links is accepted`() {
    let status: [UInt8] = [1, 4, 10, 0, 0, 1, 24, 0, 0, 1]
    let metadata = SpeakerMetadata(decoding: Array("MLB".utf8) + [2, 3, 10] + status)
    #expect(metadata?.handover?.unverifiedLinks == Set(links("10.0.0.1")))
    #expect(metadata?.handover?.failedLinks == [])
  }

  @Test func `The bitmap is exact within a block of addresses`() throws {
    let first = try #require(IPAddress("10.1.0.0"))
    let block = (0..<1024).compactMap { first.advanced(by: UInt128($0)) }
    let held = block.filter { $0.number % 3 == 0 }
    let bitmap = AddressBitmap(held)
    #expect(block.filter { bitmap.contains($0) } == held)
  }

  @Test func `Each lost node stays in the chain as silent until its own timeout`() {
    var peers = HandoverPeers()
    let (first, second) = (status("10.0.0.2"), status("10.0.0.3"))
    peers.update(["a": node(first, .suspected), "b": node(second)], now: start)
    #expect(peers.all.mapValues(\.isSilent) == ["a": false, "b": false])
    peers.update(["a": node(first, .dead), "b": node(second)], now: start)
    peers.update([:], now: start + .seconds(1))
    #expect(peers.all.mapValues(\.isSilent) == ["a": true, "b": true])
    peers.update([:], now: start + FailoverReport.patience)
    #expect(peers.all.mapValues(\.isSilent) == ["b": true])
    peers.update(["b": node(second)], now: start + FailoverReport.patience)
    #expect(peers.all.mapValues(\.isSilent) == ["b": false])
    #expect(peers.rejoinCount == 1)
  }

  @Test func `A working node stays in the chain after its speaker stops`() {
    var peers = HandoverPeers()
    let running = status("10.0.0.2")
    func chain(_ state: NodeState, after seconds: Int) -> HandoverChain {
      peers.update(["a": state], now: start + .seconds(seconds))
      return HandoverPlanner(
        localNode: "b", localLinks: links("10.0.0.1"), held: AddressBitmap([address]), peers: peers
      ).chain(for: address)
    }
    #expect(chain(node(running), after: 0).fallback == nil)
    #expect(chain(node(running, .speakerDown), after: 0).nodes == ["a", "b"])
    #expect(chain(node(HandoverStatus()), after: 20).nodes == ["a", "b"])
    #expect(chain(node(running, .speakerDown), after: 30).nodes == ["b", "a"])
    #expect(chain(node(running, .departed), after: 3600).fallback?.node == "a")

    // After the speaker returns, the node remains the fallback until all nodes have learned of that.
    let returned = chain(node(running), after: 3601)
    #expect(returned.nodes == ["a", "b"] && returned.fallback?.node == "a")
    #expect(chain(node(running), after: 3606).fallback == nil)

    var departed = node(running, .departed)
    #expect(chain(departed, after: 4000).nodes == ["a", "b"])
    #expect(chain(departed, after: 4002).nodes == ["b", "a"])
    departed.isReady = false
    #expect(chain(departed, after: 4003).nodes == ["b"])
    #expect(chain(departed, after: 4013).nodes == ["b"] && peers.all.isEmpty)
  }

  enum Shutdown: CaseIterable {
    case reportedByKubelet, reportedBySpeaker, afterEviction
  }

  @Test(arguments: Shutdown.allCases)
  func `An orderly shutdown ends the wait for a node's connections`(shutdown: Shutdown) {
    var peers = HandoverPeers()
    peers.update(["a": node(status("10.0.0.2"))], now: start)
    #expect(!peers.hasPendingTimeout)
    var stopped = node(shutdown == .reportedBySpeaker ? nil : status("10.0.0.2"), .speakerDown)
    stopped.isShuttingDown = shutdown == .reportedByKubelet
    if shutdown != .reportedByKubelet { stopped.metadata?.flags = [.leaving] }
    peers.update(["a": stopped], now: start)
    #expect(peers.all["a"]?.isSilent == (shutdown != .afterEviction) && peers.hasPendingTimeout)
    if shutdown == .afterEviction { stopped.gossip = .dead }
    peers.update(["a": stopped], now: start + HandoverPeers.departureTimeout)
    #expect(peers.all.isEmpty)
    peers.update(["a": stopped], now: start + HandoverPeers.recoveryTime)
    #expect(!peers.hasPendingTimeout)
  }

  @Test func `A new speaker waits for the status of the other nodes, but not forever`() {
    var peers = HandoverPeers(awaiting: ["a", "b"])
    peers.update(["a": node(HandoverStatus()), "b": node(nil)], now: start)
    #expect(peers.isAwaitingPeers)
    var abandoned = peers
    peers.update(["a": node(status("10.0.0.2"))], now: start)
    abandoned.update([:], now: start + OwnershipTiming.restartTimeout)
    #expect(!peers.isAwaitingPeers && !abandoned.isAwaitingPeers)
  }

  @Test func `An address is held until its last connection has ended`() {
    var held = HeldAddresses()
    held.setAnnounced([address], now: start)
    #expect(held.all == [address] && !held.isDraining(anyOf: [address]))
    held.setAnnounced([], now: start)
    held.setAddressesWithConnections([], at: start + .seconds(1))
    #expect(held.all == [address] && held.isDraining(anyOf: [address]))
    #expect(!held.isDraining(anyOf: []), "the address of a deleted Service needs no scan")
    held.setAddressesWithConnections([address], at: start + HeldAddresses.convergenceTime)
    #expect(held.all == [address] && held.isDraining(anyOf: [address]))
    held.setAddressesWithConnections([], at: start + HeldAddresses.convergenceTime)
    #expect(held.all.isEmpty && !held.isDraining(anyOf: [address]))
  }

  // MARK: Policies

  @Test(arguments: [false, true])
  func `A node forwards only while another node on its subnet holds the address`(
    holdsAddress: Bool
  ) {
    func action(_ peer: HandoverStatus) -> HandoverPolicy.Action? {
      planner(holdsAddress: holdsAddress, peers: ["node2": peer]).policies(for: [address])[address]?
        .untaggedAction
    }
    #expect(action(status("10.0.0.2")) == IPAddress("10.0.0.2").map { .forward(to: $0) })
    #expect(action(status("10.0.0.2", holdsAddress: false)) == nil)
    #expect(action(status("10.0.1.2")) == nil)
  }

  @Test func `Neither end of a failed probe takes part, but a link that is not verified yet does`()
  {
    func result(unverified: Int, hasFailed: Bool) -> (chain: [String], forwards: Bool) {
      var statuses = ["node2": status("10.0.0.2"), "node3": status("10.0.0.3")]
      statuses["node4"] = status("10.0.0.4")
      let link = Set(links("10.0.0.\(unverified)"))
      statuses["node\(unverified)"]?.unverifiedLinks = link
      statuses["node\(unverified)"]?.failedLinks = hasFailed ? link : []
      var peers = HandoverPeers()
      peers.update(statuses.mapValues { node($0) }, now: start)
      let planner = HandoverPlanner(
        localNode: "node1", localLinks: links("10.0.0.1"), failedLinks: hasFailed ? link : [],
        held: AddressBitmap([address]), peers: peers)
      let forwards = !planner.policies(for: [address]).isEmpty
      #expect(planner.unusableLinks.isEmpty == forwards)
      return (planner.chain(for: address).nodes, forwards)
    }
    #expect(
      result(unverified: 2, hasFailed: false) == (["node1", "node2", "node3", "node4"], true))
    #expect(result(unverified: 1, hasFailed: true) == (["node2", "node3"], false))
    #expect(result(unverified: 2, hasFailed: true) == (["node3", "node4"], false))
    #expect(result(unverified: 3, hasFailed: true) == (["node1", "node4"], true))
  }

  @Test func `After an outage, a node assumes that others have taken over its addresses`() {
    var peers = HandoverPeers()
    func chain(hasSuspects: Bool, after delay: Duration) -> [String] {
      peers.update(
        ["node2": node(status("10.0.0.2", holdsAddress: false), hasSuspects ? .suspected : .alive)],
        now: start + delay)
      return HandoverPlanner(
        localNode: "node1", localLinks: links("10.0.0.1"), held: AddressBitmap([address]),
        peers: peers
      ).chain(for: address).nodes
    }
    #expect(chain(hasSuspects: true, after: .zero) == ["node1", "node2"])
    #expect(chain(hasSuspects: false, after: .seconds(1)) == ["node1", "node2"])
    #expect(chain(hasSuspects: false, after: HandoverPeers.recoveryTime) == ["node1"])
  }

  @Test func `Packets are forwarded on the subnet of the address if the node is on it`() {
    let all = links("fd00::1", "10.0.0.1", "192.168.1.1")
    #expect(all.link(for: address) == all[2])
    #expect(Array(all.dropLast()).link(for: address) == all[1])
    #expect([all[0]].link(for: address) == nil)
  }

  // MARK: Coverage

  @Test func `Coverage reports the chain, or why a Service is not covered`() throws {
    let (own, other) = (status("10.0.0.1"), status("10.0.0.2"))
    let planner = planner(holdsAddress: true, peers: ["node2": other])
    let web = try snapshot().eligibility.get()
    let dns = try snapshot { $0.hasOnlyTCPPorts = false }.eligibility.get()
    let pinned = try snapshot(selectedNode: "node1").eligibility.get()
    let (flat, routed) = (cluster(own, other), cluster(own, status("10.0.1.2")))
    #expect(planner.coverage(of: web, cluster: flat) == .covered(chain: ["node1", "node2"]))
    #expect(planner.coverage(of: dns, cluster: flat) == .notCovered(reason: .unsupportedProtocol))
    #expect(planner.coverage(of: web, cluster: routed) == .notCovered(reason: .differentSubnets))
    #expect(
      planner.coverage(of: web, cluster: cluster(own, nil))
        == .notCovered(reason: .inactiveOnOtherNodes))

    #expect(
      planner.coverage(of: web, cluster: cluster(own, HandoverStatus()))
        == .notCovered(reason: .inactiveOnOtherNodes))
    #expect(planner.coverage(of: pinned, cluster: routed) == .covered(chain: ["node1", "node2"]))
  }

  @Test func `A Service is covered only if probes arrive on the link that its packets use`() throws
  {
    let web = try snapshot().eligibility.get()
    let own = HandoverStatus(
      links: links("10.0.0.1", "192.168.1.201"), addresses: AddressBitmap([]))
    var other = HandoverStatus(
      links: links("10.0.0.2", "192.168.1.202"), addresses: AddressBitmap([]))
    other.unverifiedLinks = Set(links("10.0.0.2"))
    #expect(
      planner(holdsAddress: true, peers: [:]).coverage(of: web, cluster: cluster(own, other))
        == .covered(chain: ["node1"]))
    other.unverifiedLinks = Set(links("192.168.1.202"))
    #expect(
      planner(holdsAddress: true, peers: [:]).coverage(of: web, cluster: cluster(own, other))
        == .notCovered(reason: .unverifiedPath))
  }

  @Test func `A node probes the next node that has a speaker, from the address of no node`() throws
  {
    var peers = HandoverPeers()
    var nodes = ["a": node(status("10.0.0.1")), "c": node(status("10.0.0.3"))]
    let higher = try #require(IPAddress("203.0.113.1"))
    let ports: [IPAddress: UInt16] = [address: 80, higher: 443]
    func nextHops() -> [String] {
      peers.update(nodes, now: start)
      let probes = HandoverPlanner(
        localNode: "b", localLinks: links("10.0.0.2"), held: AddressBitmap([]), peers: peers
      ).probes(for: ports)
      #expect(probes.destinations == [links("10.0.0.2")[0]: address])
      #expect(probes.senders.values.first == (probes.sent.isEmpty ? nil : "a"))
      #expect(probes.sent.allSatisfy { Array($0.packet[12..<16]) == [192, 0, 0, 8] })
      return probes.sent.map { "\($0.nextHop)" }
    }
    #expect(nextHops() == ["10.0.0.3"])
    nodes["c"]?.gossip = .speakerDown
    #expect(nextHops() == ["10.0.0.1"])
    nodes["a"]?.gossip = .dead
    #expect(nextHops() == [])
  }

  @Test func `A node with only terminating Pods is drained if another node can take over`() throws {
    let (own, other) = (status("10.0.0.1"), status("10.0.0.2"))
    func remaining(
      _ cluster: ClusterView, selectedNode: String? = nil, ready: [String] = ["node2"],
      isLocal: Bool = true, hasUDP: Bool = false, exemptNodes: ExemptNodes = .noNodes
    ) throws -> Set<String> {
      var service = try snapshot(selectedNode: selectedNode, ready: ready, terminating: ["node1"]) {
        $0.hasLocalTrafficPolicy = isLocal
        $0.hasOnlyTCPPorts = !hasUDP
      }
      service.drainTerminatingEndpoints(cluster: cluster, exemptNodes: exemptNodes)
      return service.endpoints.nodes
    }
    let (flat, both) = (cluster(own, other), Set(["node1", "node2"]))
    var excluded = flat
    excluded.nodes["node2"]?.labels[NodeState.exclusionLabel] = ""
    #expect(try remaining(flat) == ["node2"])
    #expect(try remaining(excluded, exemptNodes: .allNodes) == ["node2"])
    #expect(try remaining(flat, ready: []) == ["node1"])
    #expect(try remaining(flat, ready: ["node1", "node2"]) == both)
    #expect(try remaining(flat, isLocal: false) == both)
    #expect(try remaining(flat, selectedNode: "node1") == both)
    #expect(try remaining(excluded) == both)
    #expect(try remaining(cluster(nil, nil)) == both)
    #expect(try remaining(cluster(own, status("10.0.1.2"))) == both)
    #expect(try remaining(flat, hasUDP: true) == ["node2"])
  }

  /// Returns a drained `Local` Service whose Pod is terminating on one node and ready on another.
  private func drainedService(
    in cluster: ClusterView, from old: String = "node1", to new: String = "node2",
    maxNextHops: Int? = nil
  ) throws -> ServiceSnapshot {
    var advertisement = ConfiguredBGPAdvertisement(source: .testObject)
    advertisement.maxNextHops = maxNextHops
    var service = try snapshot(bgp: [advertisement], ready: [new], terminating: [old]) {
      $0.hasLocalTrafficPolicy = true
    }
    service.drainTerminatingEndpoints(cluster: cluster)
    return service
  }

  @Test(arguments: [nil, 1] as [Int?])
  func `A drained node keeps a less preferred route while its Pod serves`(maxNextHops: Int?) throws
  {
    let flat = cluster(status("10.0.0.1"), status("10.0.0.2"))
    let order = Layer2Election.order(
      of: address, among: [.init(node: "node1"), .init(node: "node2")])
    let service = try drainedService(
      in: flat, from: order[0], to: order[1], maxNextHops: maxNextHops)
    for (node, isDraining) in zip(order, [true, false]) {
      var tracker = BGPAnnouncementTracker(policy: BGPAnnouncementPolicy(node: node))
      for now in [start, start + BGPAnnouncementTracker.drainDuration * 2] {
        let routes = tracker.reconcile(service, cluster: flat, now: now).routes
        #expect(routes.map(\.attributes.isDraining) == [isDraining])
      }
    }
  }

  @Test func `A node is not drained if its successor has no interface for the address`() throws {
    var flat = cluster(status("10.0.0.1"), status("10.0.0.2"))
    flat.nodes["node1"]?.metadata?.interfaces = [.init(name: "eth0", families: [.ipv4, .ipv6])]
    #expect(try drainedService(in: flat).endpoints.nodes == ["node1", "node2"])
    flat.nodes["node2"]?.metadata?.interfaces = [.init(name: "eth0", families: [.ipv6])]
    #expect(try drainedService(in: flat).endpoints.nodes == ["node1", "node2"])
    flat.nodes["node2"]?.metadata?.interfaces = [.init(name: "eth0", families: [.ipv4])]
    #expect(try drainedService(in: flat).endpoints.nodes == ["node2"])
  }

  @Test func `A drained node does not wait for kube-proxy when its successor fails`() throws {
    let drained = try drainedService(in: cluster(status("10.0.0.1"), status("10.0.0.2")))
    let alone = try drainedService(in: cluster(status("10.0.0.1")))
    var gate = KubeProxySyncGate(node: "node1")
    _ = gate.pendingAddresses(of: drained, isPreexisting: true, now: start)
    let pending = gate.pendingAddresses(
      of: alone, isPreexisting: false, now: start)
    #expect(pending.isEmpty)
  }

  @Test(arguments: [nil, 16] as [Int?])
  func `Draining requires that the next hops fit in a chain`(maxNextHops: Int?)
    throws
  {
    let names = (1...HandoverStatus.chainLimit + 1).map { "node\($0)" }
    var metadata = SpeakerMetadata()
    metadata.handover = status("10.0.0.1")
    let large = ClusterView(
      nodes: Dictionary(uniqueKeysWithValues: names.map { ($0, NodeState()) }),
      metadata: Dictionary(uniqueKeysWithValues: names.map { ($0, metadata) }))
    var advertisement = ConfiguredBGPAdvertisement(source: .testObject)
    advertisement.maxNextHops = maxNextHops
    var service = try snapshot(
      bgp: [advertisement], ready: Array(names.dropFirst()), terminating: ["node1"]
    ) { $0.hasLocalTrafficPolicy = true }
    service.drainTerminatingEndpoints(cluster: large)
    #expect(service.endpoints.nodes.contains("node1") == (maxNextHops == nil))
  }
}
