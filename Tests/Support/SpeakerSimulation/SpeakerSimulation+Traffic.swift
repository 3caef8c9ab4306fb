import Announcement
import KubernetesAPI
import NetworkAddresses
import NodeRules

/// The state of the Pods and of the service proxy on the simulated nodes.
package struct SimulatedWorkloads: Sendable {
  /// The nodes whose Pods have exited, although their endpoints are still ready.
  package var nodesWithStoppedPods: Set<Int> = []
  /// The nodes on which all processes hang, while the kernel still accepts connections.
  package var hungNodes: Set<Int> = []
  /// The nodes on which the service proxy has no rules.
  package var nodesWithoutProxyRules: Set<Int> = []
  /// Whether a firewall rejects probes between nodes.
  package var rejectsProbes = false
  /// Whether a firewall or a network policy drops everything that does not come from a client.
  var dropsProbes = false
  /// The nodes that cannot reach the Pods of other nodes.
  var nodesWithoutPodRoutes: Set<Int> = []
  /// The nodes whose firewall forwards nothing, not even to their own Pods.
  var nodesWithoutForwarding: Set<Int> = []
  /// The Services whose application does not work, with the result of connecting to them.
  var brokenServices: [NamespacedName: ProbeResult] = [:]
  /// How long kube-proxy takes to write the rules of a change, or nil if it reports no syncs.
  var proxySyncDelay: Duration?
  /// Whether kube-proxy has stopped on all nodes. Its rules stay.
  var isProxyDown = false
  /// Whether Cilium takes the packets of Services before netfilter, although kube-proxy runs.
  var isProxyReplaced = false
  /// The Pods that still run, although they are no longer listed as serving.
  var unlistedPods: [SimulatedPod] = []
  /// Whether the kernels fail to delete conntrack entries.
  var rejectsRestarts = false
  /// The features whose rules the kernels reject.
  var unsupportedFeatures: Set<NodeFeature> = []
}

/// Models the traffic of clients and probes.
extension SpeakerSimulation {
  /// Stops all containers of a node, including the speaker. The kernel keeps running.
  package mutating func stopContainers(_ index: Int, gracefully: Bool) {
    workloads.nodesWithStoppedPods.insert(index)
    if gracefully { terminate(index) } else { kill(index) }
  }

  /// Freezes or thaws all processes of a node.
  package mutating func setHung(_ index: Int, _ isHung: Bool) {
    if isHung {
      workloads.hungNodes.insert(index)
      pause(index)
    } else {
      workloads.hungNodes.remove(index)
      resume(index)
    }
  }

  // MARK: Clients

  /// Whether the client sends the traffic of every Service to a node that serves it.
  package var isEverythingServed: Bool {
    services.allSatisfy { key, service in
      nodeCachedByClient(for: service.address).map { serves(key, through: $0) } ?? false
    }
  }

  /// Returns whether a client's traffic that is sent to a node reaches a working Pod.
  func serves(_ key: NamespacedName, through node: Int) -> Bool {
    guard isReachable(node), !workloads.nodesWithoutProxyRules.contains(node),
      !workloads.nodesWithoutForwarding.contains(node)
    else { return false }
    return isLocal(key)
      ? !workloads.nodesWithStoppedPods.contains(node) && !workloads.hungNodes.contains(node)
      : !workloads.nodesWithoutPodRoutes.contains(node) || !usesPodNetwork(key)
  }

  private func usesPodNetwork(_ key: NamespacedName) -> Bool {
    !hostNetworkServices.contains(key) && !externalServices.contains(key)
  }

  func isReachable(_ node: Int) -> Bool {
    speakers[node].runState != .off && network.canSend(node) && network.canReceive(node)
  }

  /// Returns whether every new connection to a Service succeeds. On layer 2, that includes the clients that resolve the
  /// address now, and those that follow only gratuitous announcements.
  func isReachable(_ key: NamespacedName, _ service: SimulatedService) -> Bool {
    let nodes = usesBGP ? router.nextHops(of: key, now: now) : nodesInReplies(for: service.address)
    return !nodes.isEmpty && nodes.allSatisfy { serves(key, through: $0) }
      && (usesBGP || lastAnnouncers[service.address].map { serves(key, through: $0) } == true)
  }

  /// Runs the simulation, and adds the time for which each Service is unreachable to ``downtimes``.
  mutating func measure(for duration: Duration) {
    let end = now + duration
    while now < end {
      let step = min(.milliseconds(50), end - now)
      run(for: step)
      for (key, service) in services where service.hasEndpoint && !isReachable(key, service) {
        downtimes[key, default: .zero] += step
      }
    }
  }

  /// The longest of the ``downtimes``.
  var downtime: Duration { downtimes.values.max() ?? .zero }

  /// Redirects the clients of an address. Their connections break, because the new node does not know them.
  mutating func recordAnnouncement(of address: IPAddress, by node: Int) {
    if let old = lastAnnouncers.updateValue(node, forKey: address), old != node { resetCount += 1 }
    traffic.gatewayEntries[address] = node
  }

  // MARK: Probes

  mutating func result(of probe: Announcement.Probe, from index: Int) -> ProbeResult {
    if let result = adversary?.result(of: probe) ?? disabledMechanism?.result(of: probe) {
      return result
    }
    guard let target = speakers.firstIndex(where: { $0.name == probe.node }) else {
      return .timedOut
    }
    guard network.isOnLink(index) else { return .notSent }
    let isLost = shouldDropPacket()
    let isConnected = isReachable(index) && isReachable(target) && !isLost
    switch probe.kind {
    case .neighbor where probe.address == probe.path.nodeAddress:
      return isConnected ? .success : .timedOut
    case .neighbor:
      return isReachable(index) && !nodesInReplies(for: probe.address, except: index).isEmpty
        ? .success : .timedOut
    case .healthCheck:
      guard speakers[target].runState != .off,
        !network.isGossipBlocked(between: index, and: target),
        !workloads.dropsProbes
      else { return .timedOut }
      if workloads.rejectsProbes { return .refused }
      return workloads.hungNodes.contains(target) ? .stalled : .success
    case .connection:
      return isConnected ? resultOfSYN(probe, from: index, through: target) : .unreachable
    }
  }

  /// Follows a SYN through a node's firewall and service proxy to the Pod that the proxy picks.
  private mutating func resultOfSYN(_ probe: Announcement.Probe, from index: Int, through node: Int)
    -> ProbeResult
  {
    if workloads.rejectsProbes { return .refused }
    guard !workloads.dropsProbes, let service = services[probe.service],
      service.programmingTime <= now
    else { return .timedOut }
    if workloads.nodesWithoutProxyRules.contains(node) {
      // The node routes the SYN to the owner, whose response goes straight to the sender.
      let owners = nodesInReplies(for: probe.address, except: node)
      let isAnswered = owners.contains { $0 != index && serves(probe.service, through: $0) }
      return isAnswered ? .answeredByOwner : .timedOut
    }
    let endpoints = speakers.indices.filter {
      objects.nodes[$0].isReady && podNodes?.contains($0) != false
    }
    guard let pod = isLocal(probe.service) ? node : endpoints.randomElement(using: &generator),
      speakers[pod].runState != .off,
      workloads.nodesWithoutForwarding.isDisjoint(with: [node, pod]),
      pod == node || !usesPodNetwork(probe.service)
        || workloads.nodesWithoutPodRoutes.isDisjoint(with: [node, pod])
    else { return .timedOut }
    return workloads.brokenServices[probe.service]
      ?? (workloads.nodesWithStoppedPods.contains(pod) ? .refused : .success)
  }

  // MARK: kube-proxy

  func wallTime(of time: ContinuousClock.Instant) -> Duration { .seconds(1000) + (time - start) }

  /// The state that kube-proxy reports.
  var proxyStatus: KubeProxySyncStatus? {
    guard workloads.proxySyncDelay != nil else { return nil }
    let times = services.values.map(\.programmingTime) + [traffic.lastProxySyncTime ?? start]
    let lastSync = times.filter { $0 <= now }.max() ?? start
    let page =
      "kubeproxy_sync_proxy_rules_last_timestamp_seconds \(wallTime(of: lastSync) / .seconds(1))"
    return KubeProxySyncStatus(metrics: Array(page.utf8))
  }
}
