import ClusterConfiguration
package import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses

/// The expected BGP sessions between nodes and routers, with their current states.
package struct SessionReport: Sendable {
  /// The reason why there is no session to show.
  package enum EmptyReason: Sendable, Hashable {
    case noPeer
    /// A kind could not be read, so it is unknown whether any session exists.
    case unreadable(ResourceKind)
    /// No peer selects a node that runs a speaker, or no session matches the filter.
    case notSelected
  }

  /// The sessions, sorted by node and then by peer.
  package private(set) var sessions: [Session] = []
  /// The reason the report is empty, or nil if it contains sessions.
  package private(set) var emptyReason: EmptyReason?
  /// The peers that select no node with a speaker. Empty if there are no sessions at all.
  package private(set) var peersWithoutSessions: [String] = []
  /// The validation errors, keyed by BGPPeer name.
  package private(set) var invalidPeerErrors: [String: String] = [:]
  /// The reason why peers may be missing from the report, or nil if all of them are known.
  package private(set) var peerReadFailure: String?
  /// Whether the filter names a node that no peer selects.
  package private(set) var filterMatchesNodeWithoutPeers = false
  /// Whether any source reports session states. Upstream's native and FRR modes do not.
  package let hasSessionState: Bool
  private let nodeNames: [String]
  private let peerNames: [String]
  let selection: PeerSelection
  /// The nodes that have a speaker, or may have one.
  private var speakerNodes: [String] = []
  private var filterName: String?

  /// - Parameters:
  ///   - responses: The session state reported by each speaker, keyed by node name.
  ///   - queryFailures: The failed speaker queries, keyed by node name.
  package init(
    _ cluster: ClusterSnapshot, responses: [String: SpeakerResponse] = [:],
    queryFailures: [String: ProbeReport.QueryFailure] = [:]
  ) {
    let states = Dictionary(grouping: cluster.bgpSessionStates.items, by: \.status?.node)
    nodeNames = cluster.knownNodes.map(\.metadata.name).sorted()
    peerNames = cluster.configuration.peers.map(\.name).sorted()
    let labels = (cluster.nodes ?? []).map { ($0.metadata.name, $0.metadata.labels) }
    selection = PeerSelection(cluster.configuration.peers, nodes: Dictionary(labels) { $1 })
    let advertisements = cluster.configuration.pools.flatMap(\.bgpAdvertisements)
    hasSessionState = !states.isEmpty || responses.values.contains { $0.peers != nil }
    for problem in cluster.invalidPeers {
      invalidPeerErrors[problem.object.reference.name ?? ""] = "\(problem)"
    }
    let health = cluster.nodeHealth
    let errors = cluster.speakerErrors
    for node in cluster.knownNodes
    where cluster.speakers == nil || cluster.speaker(on: node.metadata.name) != nil {
      let name = node.metadata.name
      let staleReason: String? =
        if [.down, .unconfirmed].contains(health[name]) {
          "the node is not ready"
        } else if node.isReady, let pod = cluster.speaker(on: name), !pod.isReady {
          "the speaker is not ready\(pod.notReadyReasonSuffix)"
        } else {
          queryFailures[name].map { "cannot query the speaker: \($0.text)" }
        }
      speakerNodes.append(name)
      for peer in selection[name] {
        sessions.append(
          Session(
            peer, on: node,
            status: states[name]?.compactMap(\.status).first(where: peer.isDescribed),
            response: responses[name]?.peers?.first { $0.peer == peer.name },
            staleReason: staleReason,
            rejection: errors[name]?.first { $0.rejects(peer.source) }?.message,
            advertisements: advertisements, now: cluster.now))
      }
    }
    let unreadableInput = cluster.unreadableInputs(of: [BGPPeer.resource]).first
    peerReadFailure = unreadableInput.map { cluster.readFailureMessage($0.plural, $0) }
    guard sessions.isEmpty else {
      peersWithoutSessions = Set(peerNames).subtracting(sessions.map(\.peer)).sorted()
      return
    }
    emptyReason =
      if let unreadableInput {
        .unreadable(unreadableInput)
      } else if peerNames.isEmpty {
        .noPeer
      } else if cluster.nodes == nil {
        .unreadable(Node.resource)
      } else {
        .notSelected
      }
  }

  /// Keeps only the sessions that match a node name, a peer name or a router address.
  ///
  /// - Throws: ``InspectionError`` if no readable object has this name.
  package mutating func filter(matching name: String) throws(InspectionError) {
    if case .unreadable = emptyReason { return }
    let addresses = Set(sessions.map(\.address)).sorted()
    guard (nodeNames + peerNames + addresses).contains(name) || invalidPeerErrors[name] != nil
    else {
      if let peerReadFailure { throw InspectionError(peerReadFailure) }
      let all = (peerNames + nodeNames).formattedList()
      throw InspectionError(
        "no node, BGPPeer or router address matches \"\(name)\""
          + (all.isEmpty ? "" : "; available: \(all)"))
    }
    sessions.removeAll { ![$0.node, $0.peer, $0.address].contains(name) }
    filterName = name
    peersWithoutSessions.removeAll { $0 != name }
    invalidPeerErrors = invalidPeerErrors.filter { $0.key == name }
    filterMatchesNodeWithoutPeers = sessions.isEmpty && nodeNames.contains(name)
    if sessions.isEmpty, emptyReason == nil { emptyReason = .notSelected }
  }

  /// The nodes that each peer's node selectors exclude. Peers that select all nodes are omitted.
  package var unselectedNodes: [(peer: String, nodes: [String])] {
    var selected: [String: Set<Int>] = [:]
    for (index, node) in speakerNodes.enumerated() {
      for peer in selection[node] { selected[peer.name, default: []].insert(index) }
    }
    return peerNames.compactMap { peer in
      var nodes = speakerNodes
      for index in selected[peer, default: []].sorted(by: >) { nodes.remove(at: index) }
      if let filterName, filterName != peer { nodes.removeAll { $0 != filterName } }
      return nodes.isEmpty ? nil : (peer, nodes)
    }
  }

  /// The peers whose session is down, keyed by node name.
  var downPeersByNode: [String: Set<String>] {
    Dictionary(grouping: sessions.filter(\.isDown), by: \.node)
      .mapValues { Set($0.map(\.peer)) }
  }
}
