import Algorithms
import ClusterConfiguration
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses

/// Combines the Nodes, the speaker Pods, gossip and probe results into one ``NodeState`` per node.
///
/// A change to one speaker takes constant time, unless it changes which nodes may announce an address.
struct NodeTable: Sendable {
  /// What has changed since the last call to ``takeChanges()``.
  struct Changes {
    /// Whether the candidates for an address may have changed.
    var affectsCandidates = false
    /// The nodes whose state has changed.
    var nodes: Set<String> = []
    /// The nodes whose ``NodeState/speaker`` has changed.
    var speakers: Set<String> = []
    /// The nodes whose speaker has started after traffic had moved away from them, with that traffic.
    var returns: [String: Set<TrafficClass>] = [:]
    /// The nodes without a speaker that were added, changed or removed. They do not set ``affectsCandidates``.
    var nodesWithoutSpeaker: Set<String> = []
    /// The addresses that a Node has gained or lost.
    var addresses: Set<IPAddress> = []
  }

  private struct Record {
    var status: GossipMember.Status?
    var metadata: SpeakerMetadata?
    /// Whether the node's speaker Pod is ready, or nil if it has no Pod.
    var isPodReady: Bool?
    /// Whether Kubernetes shows that the speaker has been running since it went missing from gossip.
    var isConfirmed = false
    var memberlistState: MemberState?
    /// Whether the node may have rebooted since its speaker was last running.
    var wasDown = true
    /// Whether each class of traffic passes the local speaker's probes, while gossip is losing the node.
    var verdicts: [TrafficClass: Bool] = [:]

    var isServing: Bool { verdicts.values.contains(true) }

    /// Whether Kubernetes or gossip still lists the speaker, which can outlast its Node.
    var hasPodOrMember: Bool {
      isPodReady != nil || memberlistState != nil || status?.isConnected == true
    }
  }

  let localNode: String
  private(set) var view = ClusterView()
  /// The hosts that may legitimately reply for the same addresses as this node.
  private(set) var peers = Layer2Peers()
  /// The members, sorted by name.
  private var sortedMembers: [String] = []
  /// The ready nodes whose speaker is suspected or missing from gossip.
  private(set) var silentNodes: Set<String> = []

  /// Whether membership comes from gossip. Otherwise, it follows the readiness of Nodes and Pods.
  var usesGossip = false { didSet { if usesGossip != oldValue { updateAll() } } }
  /// Whether the speaker Pods are known. Otherwise, every Node is assumed to have one.
  var tracksPods = false { didSet { if tracksPods != oldValue { updateAll() } } }
  /// Whether this node's kernel answers ARP requests for all Services. Other kernels then probably do too.
  var kernelAnswersARP = false {
    didSet { if kernelAnswersARP != oldValue { changes.affectsCandidates = true } }
  }

  private var records: [String: Record] = [:]
  private var namesByHash: [UInt32: String] = [:]
  /// The ``SpeakerMetadata/reports`` about each node, keyed by the reporting member.
  private var reports: [UInt32: [String: Set<TrafficClass>]] = [:]
  /// The nodes that have a ready speaker Pod but no contact through gossip.
  private var disconnectedNodes: Set<String> = []
  /// The speakers that are expected to start shortly after this one, with the state that is assumed until then.
  private var awaitedSpeakers: [String: NodeState.Speaker] = [:]
  private var changes = Changes()

  init(localNode: String, drainOn: Set<DrainTrigger> = []) {
    self.localNode = localNode
    view.defaultDrainOn = drainOn
  }

  // MARK: Inputs

  /// Replaces the Nodes.
  ///
  /// - Parameter isEquivalent: Returns whether the configuration treats two sets of labels alike.
  mutating func setNodes(
    _ nodes: [Node], isEquivalent: ([String: String], [String: String]) -> Bool
  ) {
    let (old, oldAddresses) = (view.nodes, view.nodeAddresses)
    view.nodes = Dictionary(nodes.map { ($0.metadata.name, NodeState($0)) }) { $1 }
    view.nodeAddresses = NodeAddresses(nodes)
    namesByHash = Dictionary(view.nodes.keys.map { (SpeakerMetadata.hash(ofNode: $0), $0) }) {
      min($0, $1)
    }
    for address in chain(oldAddresses.nodeByAddress.keys, view.nodeAddresses.nodeByAddress.keys)
    where oldAddresses[address] != view.nodeAddresses[address] {
      changes.addresses.insert(address)
    }
    for (name, node) in old where view.nodes[name] == nil {
      recordChange(of: name, from: node, to: nil)
      if let record = records[name], record.status?.isConnected != true {
        // The Pod is not reported again if the kubelet registers the Node anew.
        records[name] = record.isPodReady.map { Record(isPodReady: $0) }
      }
      silentNodes.remove(name)
      disconnectedNodes.remove(name)
    }
    for (name, new) in view.nodes {
      var before = old[name]
      if let labels = before?.labels, labels != new.labels {
        changes.nodes.insert(name)
        if isEquivalent(labels, new.labels) { before?.labels = new.labels }
      }
      update(name, from: before)
    }
  }

  mutating func setPod(of name: String, isReady: Bool?) {
    // The Pod makes a node a peer on the link, even if the node is not a member.
    if view.nodes[name]?.isMember == false, view.nodes[name]?.metadata == nil,
      (isReady == nil) != (records[name]?.isPodReady == nil)
    {
      changes.affectsCandidates = true
    }
    records[name, default: Record()].isPodReady = isReady
    update(name)
  }

  /// Records a speaker's state in gossip, or nil if gossip has dropped its record.
  mutating func setMember(_ name: String, to member: GossipMember?) {
    let old = records[name] ?? Record()
    guard name != localNode, member != nil || old.status != nil else { return }
    var status = member?.status ?? (old.status == .departed ? .departed : .lost)
    // A missing node responds before its speaker rejoins. Until then, the metadata can be from before a reboot.
    let hasYetToRejoin = status == .departed || status == .suspected
    if hasYetToRejoin, old.status?.isMissing == true { status = .lost }
    if !status.isMissing { records[name]?.isConfirmed = false }
    if status.isConnected { awaitedSpeakers[name] = nil }
    records[name, default: Record()].memberlistState = member?.memberlistState
    if member?.memberlistState != old.memberlistState { changes.nodes.insert(name) }
    set(status, member.map { SpeakerMetadata(decoding: $0.metadata) } ?? old.metadata, of: name)
  }

  mutating func setLocalMetadata(_ metadata: SpeakerMetadata) {
    set(.alive, metadata, of: localNode)
  }

  private mutating func set(
    _ status: GossipMember.Status, _ metadata: SpeakerMetadata?, of name: String
  ) {
    func validReports(_ record: Record?) -> [UInt32: Set<TrafficClass>] {
      record?.status?.isConnected == true ? record?.metadata?.reports ?? [:] : [:]
    }
    let old = validReports(records[name])
    records[name, default: Record()].status = status
    records[name]?.metadata = metadata
    let new = validReports(records[name])
    for hash in Set(old.keys).union(new.keys) where old[hash] != new[hash] {
      reports[hash, default: [:]][name] = new[hash]
      if reports[hash]?.isEmpty == true { reports[hash] = nil }
      if let subject = namesByHash[hash] { update(subject) }
    }
    update(name)
  }

  mutating func setLocalVerdicts(_ verdicts: [TrafficClass: Bool], on name: String) {
    records[name]?.verdicts = verdicts
    update(name)
  }

  /// Returns whether any traffic passes the local speaker's probes of a node that gossip is losing.
  func isServing(_ name: String) -> Bool { records[name]?.isServing == true }

  /// Returns whether a speaker has left gossip, or gossip has declared it dead.
  func hasLeftGossip(_ name: String) -> Bool { records[name]?.memberlistState?.isPresent != true }

  /// Returns whether gossip has declared a speaker dead, which means that it did not announce its exit.
  func isDeclaredDead(_ name: String) -> Bool { records[name]?.memberlistState == .dead }

  /// Records that a missing speaker is running, because it has written to the API server or its Pod has stayed ready.
  /// Returns whether it now counts as partitioned.
  @discardableResult
  mutating func confirmRunning(_ name: String) -> Bool {
    guard silentNodes.contains(name), records[name]?.status?.isConnected != true else {
      return false
    }
    records[name, default: Record()].isConfirmed = true
    update(name)
    return view.nodes[name]?.isPartitioned == true
  }

  // MARK: Starting together

  /// Whether another speaker has been running for a while.
  var hasEstablishedPeer: Bool {
    view.nodes.contains { name, node in
      name != localNode && node.gossip?.isConnected == true
        && node.metadata?.flags.contains(.recentlyStarted) != true
    }
  }

  /// Counts the speakers that are about to start as members, until ``stopAwaitingSpeakers()`` is called.
  ///
  /// When all speakers restart together, their nodes keep forwarding traffic. If the first speaker announced every
  /// address, it would reset the connections through all other nodes. When only some speakers restart, the new speaker
  /// answers on behalf of the missing ones, as the other members do.
  ///
  /// - Parameter includesReadyPods: Whether to wait for speakers whose Pod is still reported as ready.
  mutating func awaitStartingSpeakers(includesReadyPods: Bool) {
    let isColdStart = !hasEstablishedPeer
    for (name, node) in view.nodes
    where node.isReady && node.gossip?.isConnected != true && node.gossip != .otherFamily {
      if isColdStart, let isReady = records[name]?.isPodReady, !isReady || includesReadyPods {
        awaitedSpeakers[name] = .unreachable
      } else if node.gossip == .departed, !node.hasReadyPod {
        awaitedSpeakers[name] = .restarting
      }
      update(name)
    }
  }

  mutating func stopAwaitingSpeakers() {
    for name in exchange(&awaitedSpeakers, with: [:]).keys { update(name) }
  }

  // MARK: Deriving the state

  private mutating func updateAll() {
    for name in view.nodes.keys { update(name) }
    changes.affectsCandidates = true
  }

  private mutating func update(_ name: String) {
    if let old = view.nodes[name] {
      update(name, from: old)
    } else if records[name]?.hasPodOrMember == false {
      records[name] = nil
    }
  }

  private mutating func update(_ name: String, from old: NodeState?) {
    guard var node = view.nodes[name] else { return }
    let record = records[name] ?? Record()
    let isMissing = usesGossip && record.status?.isMissing != false
    (node.gossip, node.metadata) = (record.status, record.metadata)
    node.hasReadyPod = node.isReady && (tracksPods ? record.isPodReady == true : true)
    node.isPartitioned = isMissing && node.hasReadyPod && (record.isServing || record.isConfirmed)
    node.speaker = speaker(of: name, node, isServing: record.isServing)
    if node.speaker == .unreachable {
      node.unservedTraffic = Set(record.verdicts.filter { !$0.value }.keys)
    } else if node.mayPostponeMoves {
      node.unservedTraffic = Set(
        reports[SpeakerMetadata.hash(ofNode: name), default: [:]].values.joined())
    } else {
      node.unservedTraffic = []
    }
    view.nodes[name] = node

    if node.speaker == .running {
      records[name]?.wasDown = false
    } else if isMissing || !node.isReady || node.isShuttingDown {
      records[name]?.wasDown = true
    }
    let isSilent =
      isMissing && (node.hasReadyPod || node.metadata != nil) || node.gossip == .suspected
    silentNodes.set(name, isMember: isSilent && node.isReady)
    disconnectedNodes.set(
      name, isMember: usesGossip && node.hasReadyPod && node.gossip?.isConnected != true)
    guard node != old else { return }
    recordChange(of: name, from: old, to: node)
    if node.speaker == .starting, old?.speaker != .starting {
      // If only the speaker was gone, routers may still use the node, and a failed probe would withdraw its routes.
      let isBack = record.wasDown && old?.isMember != true
      let moved = isBack ? [.all] : old?.unservedTraffic ?? []
      changes.returns[name] = moved.isEmpty ? nil : moved
    }
  }

  private mutating func recordChange(of name: String, from old: NodeState?, to new: NodeState?) {
    changes.nodes.insert(name)
    changes.addresses.formUnion(Set(old?.addresses ?? []).symmetricDifference(new?.addresses ?? []))
    let hasSpeaker =
      name == localNode || records[name]?.isPodReady != nil
      || [old, new].compacted().contains { $0.isMember || $0.gossip != nil || $0.isPartitioned }
    guard hasSpeaker else {
      changes.nodesWithoutSpeaker.insert(name)
      return
    }
    if new?.speaker != old?.speaker { changes.speakers.insert(name) }
    let before = old.map { Candidacy($0, defaultDrainOn: view.defaultDrainOn) }
    let after = new.map { Candidacy($0, defaultDrainOn: view.defaultDrainOn) }
    if before != after { changes.affectsCandidates = true }
  }

  private func speaker(of name: String, _ node: NodeState, isServing: Bool) -> NodeState.Speaker {
    guard usesGossip, node.gossip != .otherFamily else {
      return node.hasReadyPod ? .running : .absent
    }
    let flags = node.metadata?.flags ?? []
    if node.gossip?.isConnected == true, !flags.contains(.leaving) {
      return flags.contains(.awaitingProbes) ? .starting : .running
    }
    if awaitedSpeakers[name] == .unreachable { return .unreachable }
    guard let metadata = node.metadata, metadata.capabilities.contains(.gracefulRestart),
      !flags.contains(.leaving), !node.isShuttingDown
    else { return .absent }
    // Only probes can show that the node of a crashed speaker still serves.
    if isDeclaredDead(name), !metadata.capabilities.contains(.serviceProbes) { return .absent }
    if node.gossip == .speakerDown || awaitedSpeakers[name] == .restarting {
      return metadata.usableInterfaces.contains { $0.macAddress != .zero } ? .restarting : .absent
    }
    return node.isPartitioned && isServing ? .unreachable : .absent
  }

  /// The parts of a node's state that can affect any address. The other parts affect only the node's own addresses.
  private struct Candidacy: Equatable {
    var node: NodeState
    var hasLostNetwork: Bool
    /// Whether the speaker has yet to show whether it supports the extensions.
    var isAwaited: Bool

    init(_ state: NodeState, defaultDrainOn: Set<DrainTrigger>) {
      (node, hasLostNetwork) = (state, state.hasLostNetwork)
      node.drainTriggers.formIntersection(state.metadata?.drainOn ?? defaultDrainOn)
      isAwaited = state.speaker == .unreachable && state.metadata == nil
      (node.gossip, node.speaker) = (nil, state.isMember ? .running : .absent)
      node.hasReadyPod = state.hasReadyPod && !state.isMember
      node.isPartitioned = state.isPartitioned && !state.isMember
      node.metadata?.flags.formIntersection([
        .bgpSessionsDown, .incompleteRoutes, .unknownInterfaces,
      ])
      node.metadata?.reports = [:]
      for index in (state.metadata?.interfaces ?? []).indices {
        node.metadata?.interfaces[index].interruptedFamilies = []
      }
      node.metadata?.latestTakeover = nil
      node.metadata?.handover = state.metadata?.handover.map {
        HandoverStatus(links: $0.addresses == nil ? [] : $0.links)
      }
    }
  }

  /// Brings the cluster-wide properties up to date, and returns what has changed.
  mutating func takeChanges() -> Changes {
    if changes.affectsCandidates || !changes.nodesWithoutSpeaker.isEmpty {
      view.summarizeMetadata()
      if !usesGossip { view.extensions = [] }
      let sorted = view.nodes.sorted { $0.key < $1.key }
      sortedMembers = sorted.filter(\.value.isMember).map(\.key)
      peers = Layer2Peers()
      // If two nodes claim the same address, every speaker attributes it to the node whose name sorts first.
      for (name, node) in sorted.reversed() where name != localNode {
        // Only the kernel can reply on a node without a speaker, so its reply indicates an address conflict.
        let hasPod = !tracksPods || records[name]?.isPodReady != nil
        guard node.isMember || hasPod || node.metadata != nil || kernelAnswersARP else {
          continue
        }
        for address in node.allAddresses { peers.addresses[address] = name }
        for interface in node.metadata?.interfaces ?? [] {
          peers.macAddresses[interface.macAddress] = name
        }
      }
    }
    peers.isComplete = disconnectedNodes.isEmpty
    return exchange(&changes, with: Changes())
  }

  // MARK: Probes

  var memberCount: Int { sortedMembers.count }

  /// Returns the other members in name order, starting after a node.
  func members(after name: String) -> some Sequence<String> {
    let position = sortedMembers.partitioningIndex { $0 > name }
    return chain(sortedMembers[position...], sortedMembers[..<position]).lazy.filter { $0 != name }
  }

  /// Returns the speakers that probe a node when needed: the next running ones that share a subnet with it. If there are
  /// none, the next running speaker decides without probes.
  func monitors(of name: String, count: Int = 1) -> [String] {
    let running = members(after: name).lazy.filter { view.nodes[$0]?.speaker == .running }
    let capable = Array(running.filter { !probePaths(from: $0, to: name).isEmpty }.prefix(count))
    return capable.isEmpty ? Array(running.prefix(1)) : capable
  }

  /// Returns a path for each subnet that two nodes share, starting with the subnets of the Node's own addresses.
  ///
  /// - Parameter source: The probing node. The default is this node.
  func probePaths(from source: String? = nil, to name: String) -> [Probe.Path] {
    guard let node = view.nodes[name] else { return [] }
    let destinations = (node.metadata?.usableInterfaces ?? []).flatMap { interface in
      interface.links.map { (link: $0, macAddress: interface.macAddress) }
    }
    var paths: [Probe.Path] = []
    for interface in records[source ?? localNode]?.metadata?.usableInterfaces ?? [] {
      for link in interface.links {
        guard let other = destinations.first(where: { link.isNeighbor(of: $0.link) }) else {
          continue
        }
        paths.append(
          Probe.Path(
            interface: interface.name, subnet: link.subnet, nodeAddress: other.link.address,
            macAddress: other.macAddress))
      }
    }
    let (secondary, primary) = paths.partitioned { node.addresses.contains($0.nodeAddress) }
    return primary + secondary
  }
}

extension Set {
  /// Inserts or removes an element.
  package mutating func set(_ element: Element, isMember: Bool) {
    if isMember { insert(element) } else { remove(element) }
  }
}
