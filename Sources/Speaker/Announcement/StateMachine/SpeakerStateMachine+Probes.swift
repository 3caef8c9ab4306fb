import CompactCollections
import KubernetesAPI
import Layer2
package import NetworkAddresses

/// Chooses the nodes that `NodeProber` probes, and applies its decisions.
///
/// A node is probed by its monitor, which reports the decisions through gossip, so that all speakers elect the same
/// owners. Only a node that gossip loses is probed by every speaker, because they may be unable to reach each other.
extension SpeakerStateMachine {
  /// Starts, updates or stops the probing of some nodes.
  ///
  /// - Parameter returns: The nodes that have just returned, with the traffic that had moved away from them.
  mutating func updateChecks(
    of nodes: Set<String>, returns: [String: Set<TrafficClass>] = [:], now: ContinuousClock.Instant
  ) {
    prober.memberCount = table.memberCount
    var targets: [TrafficClass: [ProbePlanner.Target]]?
    for name in nodes {
      let reasons = probeReasons(of: name, hasReturned: returns[name] != nil)
      guard !reasons.isEmpty || prober.nodes.contains(name) else { continue }
      var checks = ProbePlanner.Checks()
      if !reasons.isEmpty {
        targets = targets ?? probeTargets
        let planner = ProbePlanner(node: name, table: table, targets: targets ?? [:])
        for reason in reasons {
          checks.merge(self.checks(of: name, reason, planner, movedTraffic: returns[name])) { $1 }
        }
      }
      // Most suspicions are refuted quickly, and the results are needed only when a suspicion expires.
      let delay = cluster.nodes[name]?.gossip == .suspected ? settings.toleratedOutage / 3 : .zero
      prober.setChecks(checks, of: name, start: now + delay)
      applyVerdicts(on: name)
    }
  }

  mutating func record(_ result: ProbeResult, of probe: Probe, now: ContinuousClock.Instant) {
    if let control = prober.record(result, of: probe, now: now) { effects.append(.probe(control)) }
    applyVerdicts(on: probe.check.node)
  }

  /// Returns whether the response to a SYN came from the owner of the address instead of the probed node.
  package func isAnsweredByOwner(_ probe: Probe, from responder: MACAddress) -> Bool {
    guard let node = table.peers.macAddresses[responder], node != probe.node else { return false }
    return layer2[probe.service]?.otherOwners.contains(node) == true
  }

  private func probeReasons(of name: String, hasReturned: Bool) -> [NodeProber.Reason] {
    guard cluster.extensions.contains(.serviceProbes), name != table.localNode,
      let node = cluster.nodes[name]
    else { return [] }
    // A speaker finishes the checks that it has begun, even if another one becomes the monitor.
    func hasBegun(_ reason: NodeProber.Reason) -> Bool {
      !prober.verdicts(on: name, reason).isEmpty
    }
    var reasons: [NodeProber.Reason] = []
    let isSuspected = node.gossip == .suspected
    if node.isReturning, hasBegun(.returned) || hasReturned && isMonitor(of: name) {
      reasons.append(.returned)
    }
    // A speaker can neither test its own replies nor be its own control, so this case needs a second monitor.
    if node.speaker == .restarting || isSuspected,
      hasBegun(.speakerAway) || isMonitor(of: name, count: 2)
    {
      reasons.append(.speakerAway)
    }
    if node.speaker == .restarting, table.isDeclaredDead(name),
      hasBegun(.speakerDead) || isMonitor(of: name)
    {
      reasons.append(.speakerDead)
    }
    if node.isNetworkUnavailable, !node.hasLostNetwork,
      hasBegun(.networkUnavailable) || isMonitor(of: name)
    {
      reasons.append(.networkUnavailable)
    }
    let isKeptWithoutGossip = node.gossip?.isMissing == true && table.isServing(name)
    if node.isReady, isSuspected || isKeptWithoutGossip && node.hasReadyPod {
      reasons.append(.gossipLost)
    }
    return reasons
  }

  private func isMonitor(of name: String, count: Int = 1) -> Bool {
    table.monitors(of: name, count: count).contains(table.localNode)
  }

  private func checks(
    of name: String, _ reason: NodeProber.Reason, _ planner: ProbePlanner,
    movedTraffic: Set<TrafficClass>?
  ) -> ProbePlanner.Checks {
    let isSuspected = cluster.nodes[name]?.gossip == .suspected
    switch reason {
    case .returned:
      // A class that was added later could take an address from the node.
      let held = movedTraffic ?? Set(prober.verdicts(on: name, reason).keys)
      return planner.connectionChecks(reason).filter {
        held.contains(.all) || held.contains($0.key.traffic)
      }
    case .speakerAway:
      guard !isSuspected else { return planner.hangCheck }
      // Only layer 2 addresses can be taken over. With the `Cluster` policy, a Pod sees the same source address for
      // probes as for clients, and may limit its rate, so only one check of one monitor sends them.
      let coversClusterPolicy = isMonitor(of: name) && !table.isDeclaredDead(name)
      let connections = planner.connectionChecks(reason) {
        $0.usesLayer2 && (coversClusterPolicy || $0.isLocal)
      }
      let helpers = planner.helperChecks { layer2.isAnsweredByOtherNode($0, for: name) }
      return connections.merging(helpers) { $1 }.merging(planner.hangCheck) { $1 }
    case .speakerDead:
      return planner.connectionChecks(reason, where: \.usesLayer2).filter {
        planner.usesLayer2($0.key.traffic)
      }
    case .networkUnavailable: return planner.connectionChecks(reason)
    case .gossipLost:
      return planner.connectionChecks(reason).merging(isSuspected ? [:] : planner.livenessChecks) {
        $1
      }
    }
  }

  /// The addresses of all advertised Services.
  private var probeTargets: [TrafficClass: [ProbePlanner.Target]] {
    var targets: [TrafficClass: [ProbePlanner.Target]] = [:]
    for key in services.keys.sorted() {
      let snapshot = snapshot(of: key)
      guard let service = try? snapshot.eligibility.get(), service.protocolCount > 0 else {
        continue
      }
      for address in service.addresses {
        targets[TrafficClass(of: address, service, cluster), default: []]
          .append(.init(address, of: service, snapshot.endpoints, in: cluster))
      }
    }
    return targets
  }

  private mutating func applyVerdicts(on name: String) {
    func unserved(_ reason: NodeProber.Reason) -> Set<TrafficClass> {
      Set(prober.verdicts(on: name, reason).filter { !$0.value }.keys)
    }
    let gossip = cluster.nodes[name]?.gossip
    if gossip?.isMissing == true { prober.abandonUnprovenChecks(of: name) }
    table.setLocalVerdicts(prober.verdicts(on: name, .gossipLost), on: name)

    // Upstream moves nothing if a crashed speaker is back before gossip gives up on it.
    let failed = table.hasLeftGossip(name) ? unserved(.speakerAway) : []
    let report = failed.union([.returned, .speakerDead, .networkUnavailable].flatMap(unserved))
    let hash = SpeakerMetadata.hash(ofNode: name)
    let old = exchange(&localNode.metadata.reports[hash], with: report.isEmpty ? nil : report)
    if old == nil, !failed.isEmpty { effects.append(.nodeFailed(name)) }
  }
}
