import ClusterConfiguration
import KubernetesAPI
import Layer2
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
  }

  private struct Record {
    var status: GossipMember.Status?
    var metadata: SpeakerMetadata?
    /// Whether the node's speaker Pod is ready, or nil if it has no Pod.
    var isPodReady: Bool?
    /// Whether Kubernetes shows that the speaker has been running since it went missing from gossip.
    var isConfirmed = false
    /// Whether the node passes the local speaker's probes.
    var isServing = false
  }

  let localNode: String
  private(set) var view = ClusterView()
  /// The hosts that may legitimately reply for the same addresses as this node.
  private(set) var peers = Layer2Peers()
  /// The other members that share a subnet with this node, in name order starting after this node.
  private(set) var ring: [String] = []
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
  /// The members that report each node as failing.
  private var reporters: [UInt32: Set<String>] = [:]
  /// The nodes that have a ready speaker Pod but no contact through gossip.
  private var disconnectedNodes: Set<String> = []
  /// The speakers that are expected to start shortly after this one, with the state that is assumed until then.
  private var awaitedSpeakers: [String: NodeState.Speaker] = [:]
  private var changes = Changes()

  init(localNode: String) { self.localNode = localNode }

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
    if old.count != nodes.count || oldAddresses != view.nodeAddresses {
      changes.affectsCandidates = true
    }
    for name in old.keys where view.nodes[name] == nil {
      if records[name]?.status?.isConnected != true { records[name] = nil }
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
    // The kernel of a missing node responds before its speaker rejoins. That does not mean that the speaker has left.
    if status == .departed, old.status?.isMissing == true { status = .lost }
    if !status.isMissing { records[name]?.isConfirmed = false }
    if status.isConnected { awaitedSpeakers[name] = nil }
    set(status, member.map { SpeakerMetadata(decoding: $0.metadata) } ?? old.metadata, of: name)
  }

  mutating func setLocalMetadata(_ metadata: SpeakerMetadata) {
    set(.alive, metadata, of: localNode)
  }

  private mutating func set(
    _ status: GossipMember.Status, _ metadata: SpeakerMetadata?, of name: String
  ) {
    func reports(_ record: Record?) -> Set<UInt32> {
      Set(record?.status?.isConnected == true ? record?.metadata?.failingNodes ?? [] : [])
    }
    let old = reports(records[name])
    records[name, default: Record()].status = status
    records[name]?.metadata = metadata
    for hash in old.symmetricDifference(reports(records[name])) {
      let names = reporters[hash, default: []].symmetricDifference([name])
      reporters[hash] = names.isEmpty ? nil : names
      if let subject = namesByHash[hash] { update(subject) }
    }
    update(name)
  }

  mutating func setServing(_ name: String, _ isServing: Bool) {
    records[name]?.isServing = isServing
    update(name)
  }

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
    if let old = view.nodes[name] { update(name, from: old) }
  }

  private mutating func update(_ name: String, from old: NodeState?) {
    guard var node = view.nodes[name] else { return }
    let record = records[name] ?? Record()
    let isMissing = usesGossip && record.status?.isMissing != false
    (node.gossip, node.metadata) = (record.status, record.metadata)
    node.hasReadyPod = node.isReady && (tracksPods ? record.isPodReady == true : true)
    node.traffic =
      reporters[SpeakerMetadata.hash(ofNode: name)] != nil
      ? .failing : record.isServing ? .serving : .unknown
    node.isPartitioned = isMissing && node.hasReadyPod && (record.isServing || record.isConfirmed)
    node.speaker = speaker(of: name, node, isServing: record.isServing)
    view.nodes[name] = node

    let isSilent =
      isMissing && (node.hasReadyPod || node.metadata != nil) || node.gossip == .suspected
    silentNodes.set(name, isMember: isSilent && node.isReady)
    disconnectedNodes.set(
      name, isMember: usesGossip && node.hasReadyPod && node.gossip?.isConnected != true)
    guard node != old else { return }
    changes.nodes.insert(name)
    if node.speaker != old?.speaker { changes.speakers.insert(name) }
    if old.map(Candidacy.init) != Candidacy(node) { changes.affectsCandidates = true }
  }

  private func speaker(of name: String, _ node: NodeState, isServing: Bool) -> NodeState.Speaker {
    guard usesGossip, node.gossip != .otherFamily else {
      return node.hasReadyPod ? .running : .absent
    }
    let flags = node.metadata?.flags ?? []
    if node.gossip?.isConnected == true {
      return flags.contains(.awaitingProbes) ? .starting : .running
    }
    if awaitedSpeakers[name] == .unreachable { return .unreachable }
    guard let metadata = node.metadata, metadata.capabilities.contains(.gracefulRestart),
      !flags.contains(.leaving), !node.isShuttingDown
    else { return .absent }
    if node.gossip == .speakerDown || awaitedSpeakers[name] == .restarting {
      return metadata.macAddresses.interfaces.isEmpty ? .absent : .restarting
    }
    return node.isPartitioned && isServing ? .unreachable : .absent
  }

  /// The parts of a node's state that can affect any address. The other parts affect only the node's own addresses.
  private struct Candidacy: Equatable {
    var node: NodeState
    var hasLostNetwork: Bool
    /// Whether the speaker has yet to show whether it supports the extensions.
    var isAwaited: Bool

    init(_ state: NodeState) {
      (node, hasLostNetwork) = (state, state.hasLostNetwork)
      isAwaited = state.speaker == .unreachable && state.metadata == nil
      (node.gossip, node.speaker) = (nil, state.isMember ? .running : .absent)
      node.hasReadyPod = state.hasReadyPod && !state.isMember
      node.isPartitioned = state.isPartitioned && !state.isMember
      if state.traffic == .serving { node.traffic = .unknown }
      node.metadata?.flags.formIntersection([.bgpSessionsDown, .unknownInterfaces])
      node.metadata?.failingNodes = []
      node.metadata?.handover = state.metadata?.handover.map {
        HandoverStatus(links: $0.addresses == nil ? [] : $0.links)
      }
    }
  }

  /// Brings the cluster-wide properties up to date, and returns what has changed.
  mutating func takeChanges() -> Changes {
    if changes.affectsCandidates {
      view.summarizeMetadata()
      if !usesGossip { view.extensions = [] }
      let sorted = view.nodes.sorted { $0.key < $1.key }
      let neighbors = sorted.filter {
        $0.key != localNode && $0.value.isMember && !probePaths(to: $0.value).isEmpty
      }.map(\.key)
      ring = neighbors.filter { $0 > localNode } + neighbors.filter { $0 < localNode }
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

  /// Returns a path for each subnet that this node shares with another node.
  func probePaths(to node: NodeState) -> [Probe.Path] {
    let published = (node.metadata?.interfaces ?? []).filter { !$0.families.isEmpty }
    let addresses: [(IPAddress, MACAddress?)] =
      node.metadata == nil
      ? node.allAddresses.map { ($0, nil) }
      : published.flatMap { interface in interface.links.map { ($0.address, interface.macAddress) }
      }
    return (records[localNode]?.metadata?.interfaces ?? []).filter { !$0.families.isEmpty }
      .flatMap { interface in
        interface.links.compactMap { link in
          addresses.first { link.subnet.contains($0.0) && $0.0 != link.address }.map {
            Probe.Path(
              interface: interface.name, subnet: link.subnet, nodeAddress: $0.0, macAddress: $0.1)
          }
        }
      }
  }
}

extension Set {
  /// Inserts or removes an element.
  mutating func set(_ element: Element, isMember: Bool) {
    if isMember { insert(element) } else { remove(element) }
  }
}
