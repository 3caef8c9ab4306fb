import Algorithms
import KubernetesAPI
import Layer2
package import NetworkAddresses

/// Chooses the nodes and Services that ``NodeProber`` probes.
extension SpeakerStateMachine {
  /// The number of Services that are probed on a monitored node.
  private static let sampleSize = 3
  /// The interval at which the sample is chosen again, which replaces the Services whose probes never succeed.
  private static let sampleInterval = Duration.seconds(60)

  /// - Parameter resamples: Whether to choose the Services again for nodes whose role is unchanged.
  mutating func updateProbeTargets(resamples: Bool, now: ContinuousClock.Instant) {
    var roles: [String: NodeProber.Role] = [:]
    if cluster.extensions.contains(.ranking) {
      for name in table.silentNodes { roles[name] = role(of: name, position: nil) }
      // Nodes in trouble cannot monitor their neighbors, so they do not count.
      var position = 0
      for name in table.ring.prefix(NodeProber.maximumMonitoredNodes) where position < 2 {
        roles[name] = role(of: name, position: position)
        if roles[name]?.situation == .healthy { position += 1 }
      }
    }
    prober.memberCount = table.ring.count
    let old = prober.roles
    for name in Set(old.keys).union(roles.keys) where resamples || old[name] != roles[name] {
      prober.setRole(roles[name], of: name, now: now)
      if let role = roles[name] { prober.setProbes(probes(of: name, role), of: name, now: now) }
      table.setServing(name, prober.isServing(name))
    }
    if resamples, !roles.isEmpty { setTimer(.sample, at: now + Self.sampleInterval) }
  }

  mutating func record(_ result: ProbeResult, of probe: Probe, now: ContinuousClock.Instant) {
    if probe.kind == .neighbor, result == .timedOut, prober.probes(of: probe.node).contains(probe) {
      effects.append(.addressUnanswered(probe.address))
    }
    if let control = prober.record(result, of: probe, now: now) { effects.append(.probe(control)) }
    table.setServing(probe.node, prober.isServing(probe.node))
  }

  /// Returns whether the response to a SYN came from the owner of the address instead of the probed node.
  package func isAnsweredByOwner(_ probe: Probe, from responder: MACAddress) -> Bool {
    guard let node = table.peers.macAddresses[responder], node != probe.node else { return false }
    return layer2.services(ownedBy: node).contains(probe.service)
  }

  private func role(of name: String, position: Int?) -> NodeProber.Role? {
    guard let node = cluster.nodes[name] else { return nil }
    let situation: NodeProber.Situation =
      if node.gossip?.isMissing != false {
        .missing
      } else if node.speaker == .restarting || node.metadata?.flags.contains(.stopping) == true {
        .speakerDown
      } else if node.gossip == .suspected {
        .suspected
      } else if node.speaker == .starting {
        .starting
      } else {
        node.isNetworkUnavailable ? .networkUnavailable : .healthy
      }
    return NodeProber.Role(situation: situation, position: position)
  }

  private func probes(of name: String, _ role: NodeProber.Role) -> [Probe] {
    guard let node = cluster.nodes[name] else { return [] }
    let paths = table.probePaths(to: node)
    let primary = paths.filter { node.addresses.contains($0.nodeAddress) }
    guard let firstPath = primary.first ?? paths.first else { return [] }
    func probe(_ kind: Probe.Kind, _ service: EligibleService) -> Probe {
      Probe(
        kind: kind, node: name, service: service.info.key, address: service.primaryAddress,
        path: paths.first { $0.subnet.contains(service.primaryAddress) }
          ?? (primary + paths).first { service.layer2Interfaces.contains($0.interface) }
          ?? firstPath)
    }

    var probes: [Probe] = []
    let count = role.position == nil ? 1 : Self.sampleSize
    for service in sample(on: name, primarySubnets: primary.map(\.subnet), count: count) {
      var connection = probe(.connection, service)
      connection.port = service.info.ports.tcp ?? 0
      connection.hasLocalTrafficPolicy = service.info.hasLocalTrafficPolicy
      probes.append(connection)
      if let port = service.info.ports.healthCheck, role.position != nil,
        let address = node.addresses.first(where: { $0.family == connection.address.family })
      {
        var check = probe(.healthCheck, service)
        (check.address, check.port) = (address, port)
        probes.append(check)
      }
    }
    guard role.position != nil else { return probes }

    // Take turns among the node's addresses, but stay with one that gets no reply.
    let last = prober.probes(of: name).first { $0.kind == .neighbor }
    let owned = layer2.services(ownedBy: name)
    let next = owned.filter { key in
      guard let last else { return true }
      return prober.lastResult(of: last) == .success ? key > last.service : key >= last.service
    }
    guard let key = next.min() ?? owned.min(),
      let service = try? snapshot(of: key).eligibility.get(),
      service.l2Advertisements.respondsToAddressResolution
    else { return probes }
    var neighbor = probe(.neighbor, service)
    neighbor.interfaces = service.layer2Interfaces
    return probes + [neighbor]
  }

  /// Returns Services that a node is expected to serve.
  ///
  /// Those on the node's primary network come first, because a node that has lost that network must not keep their
  /// addresses by responding on another one. Next are those with the `Local` policy, whose responses prove that Pods on
  /// the node are running. All nodes get the same Services where possible, so that a success through one node makes a
  /// failure through another meaningful.
  private func sample(on node: String, primarySubnets: [CIDRBlock], count: Int)
    -> [EligibleService]
  {
    let candidates = services.lazy.filter { _, record in
      // With session affinity, all probes through one node reach the same Pod, which may be the only broken one.
      record.isAdvertised && record.info.ports.tcp != nil && record.info.ports.sourceRanges.isEmpty
        && !record.info.hasSessionAffinity
        && (record.info.hasLocalTrafficPolicy
          ? record.endpoints.count(on: node) > 0
            && !record.endpoints.terminatingNodes.contains(node)
          : record.endpoints.hasAny)
    }.map { key, record in
      let baseline = prober.baseline(of: key)
      let isPrimary = record.info.addresses.contains { address in
        primarySubnets.contains { $0.contains(address) }
      }
      return (
        baseline == false ? 1 : 0, isPrimary ? 0 : 1, record.info.hasLocalTrafficPolicy ? 0 : 1,
        baseline == true ? 0 : 1, key
      )
    }
    return Array(candidates).min(count: count) { $0 < $1 }
      .compactMap { try? snapshot(of: $0.4).eligibility.get() }
  }
}
