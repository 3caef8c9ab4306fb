import Announcement
import KubernetesAPI
import NetworkAddresses

/// Keeps traffic away from the Pods of a failed node, which Kubernetes leaves in their Services for 40 to 50 seconds.
///
/// 1. Neither a node's speaker nor its kernel responds, although its Node is ready. Its Pods are probed every second, and ``FailedNodes`` judges the results.
/// 2. None responds. The ``Bypass`` translates new connections to the other Pods, just before kube-proxy would translate
///    them. Pending handshakes with the failed Pods start again.
/// 3. The node stays away for `FailoverReport.patience`. Its UDP flows start again too, on other Pods.
/// 4. A Pod responds, or kube-proxy has had ``proxyDelay`` to drop the removed endpoints. The translations end.
///
/// Only packets that arrive for a load balancer address are translated, so cluster IPs, node ports and the node's own
/// processes are left to kube-proxy. A translated connection gets kube-proxy's masquerade mark, so that firewalls treat
/// it like one of kube-proxy's, and so that its replies return through this node. The rules of a speaker that has
/// crashed expire within seconds.
///
/// All inputs come from gossip and from the speaker's caches, so none of this needs the API server or a running
/// kube-proxy. While no node has failed, there are no rules and there is no work.
struct BypassPlanner: FeaturePlanner {
  /// The time for which kube-proxy may use a removed endpoint. It needs a second, and much longer with many Services.
  static let proxyDelay = Duration.seconds(30)
  private static let probeInterval = Duration.seconds(1)
  /// A network policy can drop the probes to some Pods.
  private static let probesPerNode = 4

  private var failedNodes = FailedNodes()
  /// The part of each former slice that is on failed nodes, and until when kube-proxy may use it.
  private var removedEndpoints: [NamespacedName: [BackendSlice: ContinuousClock.Instant]] = [:]

  /// The Pods of each failed node, or nil if they have to be found again.
  private var targets: [String: [PodProbe]]?
  private var probeRound = 0
  private var lastProbeTime: ContinuousClock.Instant?
  private var isProbing = false

  private var bypass = Bypass()
  private var frontends: [NamespacedName: [Bypass.Frontend]] = [:]
  /// The state for which ``bypass`` was computed.
  private var basis: (nodes: FailedNodes, location: Bypass.Location)?
  /// The flows that the current update has found stale.
  private var staleRoutes: Set<Bypass.Route> = []
  /// The nodes that the translations avoid, and those that were last reported.
  private var avoidedNodes: (current: Set<String>, reported: Set<String>) = ([], [])

  mutating func record(_ results: [PodProbe: PodProbe.Outcome]) {
    guard exchange(&isProbing, with: false), let lastProbeTime else { return }
    for (node, results) in Dictionary(grouping: results, by: \.key.node) {
      failedNodes.record(node, responds: results.contains { $0.isResponse($1) }, at: lastProbeTime)
    }
  }

  mutating func update(_ table: inout TableLifecycle, in pass: Pass) -> [Effect] {
    failedNodes.update(missing: pass.overview.missingNodes, now: pass.now)
    let location = Bypass.Location(
      node: pass.node, labels: pass.overview.cluster.nodes[pass.node]?.labels ?? [:])
    let old = exchange(&basis, with: (failedNodes, location))
    let oldNodes = old?.nodes ?? FailedNodes()

    var changed = updateRemovedEndpoints(in: pass).union(pass.changes.keys)
    if !changed.isEmpty || oldNodes.all != failedNodes.all { targets = nil }
    if !failedNodes.all.isSubset(of: oldNodes.all), !isProbing { lastProbeTime = nil }
    if oldNodes.avoided != failedNodes.avoided || old?.location != location {
      changed.formUnion(pass.services.keys)
    }
    if !changed.isEmpty, !failedNodes.avoided.isEmpty || !bypass.isEmpty {
      translate(changed, at: location, in: pass)
    }
    restartFlows(on: failedNodes.lost.subtracting(oldNodes.lost))
    if let mark = pass.masqueradeMark { table.set(.bypass(bypass, masqueradeMark: mark)) }

    if !staleRoutes.isEmpty { table.restart(.translated(exchange(&staleRoutes, with: []))) }

    var effects = beginProbes(in: pass)
    if table.isCurrent, avoidedNodes.reported != avoidedNodes.current {
      avoidedNodes.reported = avoidedNodes.current
      effects.append(
        .bypassChanged(nodes: avoidedNodes.current.sorted(), portCount: bypass.translations.count))
    }
    return effects
  }

  func deadlines(with table: TableLifecycle) -> [ContinuousClock.Instant?] {
    let nextProbeTime =
      isProbing || targets?.isEmpty != false ? nil : lastProbeTime.map { $0 + Self.probeInterval }
    return failedNodes.deadlines + [
      nextProbeTime, removedEndpoints.values.lazy.flatMap(\.values).min(),
    ]
  }

  // MARK: Endpoints

  /// Remembers the endpoints on failed nodes that leave their slices. Returns the Services for which some have expired.
  private mutating func updateRemovedEndpoints(in pass: Pass) -> Set<NamespacedName> {
    let nodes = failedNodes.all
    for case (let key, let old?) in pass.changes where !nodes.isEmpty {
      for var slice in old.slices where pass.services[key]?.slices.contains(slice) == false {
        slice.endpoints.removeAll { $0.node.map(nodes.contains) != true }
        if !slice.endpoints.isEmpty {
          removedEndpoints[key, default: [:]][slice] = pass.now + Self.proxyDelay
        }
      }
    }
    var expired: Set<NamespacedName> = []
    for (key, slices) in removedEndpoints where slices.values.contains(where: { $0 <= pass.now }) {
      let remaining = slices.filter { $0.value > pass.now }
      removedEndpoints[key] = remaining.isEmpty ? nil : remaining
      expired.insert(key)
    }
    return expired
  }

  private func removedSlices(of key: NamespacedName) -> [BackendSlice] {
    removedEndpoints[key].map { Array($0.keys) } ?? []
  }

  // MARK: Probes

  private mutating func beginProbes(in pass: Pass) -> [Effect] {
    let targets = targets ?? findTargets(in: pass)
    self.targets = targets
    guard !targets.isEmpty, !isProbing,
      lastProbeTime.map({ pass.now - $0 >= Self.probeInterval }) ?? true
    else { return [] }
    (isProbing, lastProbeTime, probeRound) = (true, pass.now, probeRound + 1)
    let probes = targets.sorted { $0.key < $1.key }.flatMap { _, pods in
      (0..<min(Self.probesPerNode, pods.count)).map {
        pods[(probeRound * Self.probesPerNode + $0) % pods.count]
      }
    }
    return [.probePods(probes)]
  }

  private func findTargets(in pass: Pass) -> [String: [PodProbe]] {
    let nodes = failedNodes.all
    var pods: [IPAddress: PodProbe] = [:]
    for (key, service) in nodes.isEmpty ? [:] : pass.services
    where !service.addresses.isEmpty && !service.bypassablePorts.isEmpty {
      for slice in service.slices + removedSlices(of: key) {
        let port = slice.ports.lazy.map(\.port).filter { $0.transport == .tcp }.map(\.number).min()
        for endpoint in slice.endpoints {
          guard let node = endpoint.node, nodes.contains(node),
            port != nil || pods[endpoint.address] == nil
          else { continue }
          pods[endpoint.address] = PodProbe(
            node: node, address: endpoint.address, port: port ?? PodProbe.discardPort)
        }
      }
    }
    return Dictionary(grouping: pods.values.sorted { $0.address < $1.address }, by: \.node)
  }

  // MARK: Translations

  /// Computes the translations of some Services again, and finds the flows that the changes leave behind.
  private mutating func translate(
    _ keys: Set<NamespacedName>, at location: Bypass.Location, in pass: Pass
  ) {
    let (avoided, lost, old) = (failedNodes.avoided, failedNodes.lost, bypass.translations)
    // A frontend can pass from one Service to another.
    for key in keys {
      for frontend in frontends.removeValue(forKey: key) ?? [] {
        let translation = bypass.translations.removeValue(forKey: frontend)
        guard frontend.port.transport == .udp else { continue }
        // kube-proxy ends the flows to a Pod that stops serving, but the old translation may have sent them back to it.
        let serving = Set(
          (pass.services[key]?.slices ?? []).lazy.flatMap(\.endpoints).map(\.address))
        for backend in translation?.backends ?? [] where !serving.contains(backend.address) {
          staleRoutes.insert(Bypass.Route(frontend, to: backend.address))
        }
      }
    }
    for key in keys {
      guard !avoided.isEmpty, let service = pass.services[key] else { continue }
      let new = Bypass(
        addresses: service.addresses, ports: service.bypassablePorts,
        sourceRanges: service.sourceRanges,
        slices: service.slices, removed: removedSlices(of: key), failedNodes: avoided, at: location)
      if !new.isEmpty { frontends[key] = Array(new.translations.keys) }
      for (frontend, translation) in new.translations {
        bypass.translations[frontend] = translation
        for (pod, node) in translation.avoidedPods
        where old[frontend]?.avoidedPods[pod] == nil
          && (frontend.port.transport != .udp || lost.contains(node))
        {
          staleRoutes.insert(Bypass.Route(frontend, to: pod))
        }
      }
    }
    avoidedNodes.current = Set(bypass.translations.values.lazy.flatMap(\.avoidedPods.values))
  }

  /// Ends the wait of the UDP flows to some nodes.
  private mutating func restartFlows(on nodes: Set<String>) {
    guard !nodes.isEmpty else { return }
    for (frontend, translation) in bypass.translations where frontend.port.transport == .udp {
      for (pod, node) in translation.avoidedPods where nodes.contains(node) {
        staleRoutes.insert(Bypass.Route(frontend, to: pod))
      }
    }
  }
}
