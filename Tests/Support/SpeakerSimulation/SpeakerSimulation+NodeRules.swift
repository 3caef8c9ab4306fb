import Announcement
import KubernetesAPI
import NetworkAddresses
import NodeRules

/// The part of a node's kernel that outlives its speaker.
struct SimulatedKernel {
  /// The rules of each feature, and the time at which their elements expire.
  var tables: [NodeFeature: (rules: RuleSet, expiry: ContinuousClock.Instant)] = [:]
  /// The conntrack table: the Pod of each session that this node has translated.
  var entries: [Int: SimulatedPod] = [:]
  /// The number of handover probes that the table has counted.
  var probeCount: UInt64 = 0

  func handover(now: ContinuousClock.Instant) -> HandoverRules? {
    guard case (.handover(let rules), let expiry)? = tables[.handover], now < expiry else {
      return nil
    }
    return rules
  }

  func bypass(now: ContinuousClock.Instant) -> Bypass? {
    guard case (.bypass(let bypass, _), let expiry)? = tables[.bypass], now < expiry else {
      return nil
    }
    return bypass
  }
}

/// Passes events to a speaker's `NodeRulesStateMachine`, and performs its effects. No decision is made here.
extension SpeakerSimulation {
  private static let lifetimes: [NodeFeature: Duration] = [
    .bypass: .seconds(15), .handover: .seconds(120),
  ]

  /// Creates the rules of a speaker that starts, unless they are turned off.
  func startNodeRules(of speaker: inout SimulatedSpeaker) {
    let features = Set<NodeFeature>(usesNodeRules ? [.bypass, .handover] : []).subtracting(
      [disabledMechanism?.feature].compactMap(\.self))
    guard !features.isEmpty else { return }
    let settings = NodeRulesStateMachine.Settings(node: speaker.name, features: features)
    var inheritance = NodeRulesStateMachine.Inheritance()
    inheritance.hasHandoverTables = speaker.kernel.tables[.handover] != nil
    if speaker.kernel.handover(now: now)?.policies.isEmpty == false {
      inheritance.forwardingFamilies = [.ipv4]
    }
    speaker.rules = NodeRulesStateMachine(settings, inheriting: inheritance)
    speaker.feed = NodeRulesFeed(settings, isPermitted: true)
  }

  mutating func loadNodeRules(at index: Int) {
    guard var feed = speakers[index].feed, let core = speakers[index].core else { return }
    let unready = speakers.indices.filter {
      speakers[index].objects?.readySpeakers.contains($0) != true
    }
    let inputs = feed.load(from: core, unreadySpeakers: Set(unready.map { speakers[$0].name })) {
      serviceObjects(of: $0, at: index)
    }
    speakers[index].feed = feed
    submit(inputs, at: index)
  }

  mutating func feedNodeRules(
    after input: SpeakerStateMachine.Input, effects: [SpeakerStateMachine.Effect], at index: Int
  ) {
    guard let feed = speakers[index].feed, let core = speakers[index].core else { return }
    submit(
      feed.inputs(after: input, effects: effects, in: core) { serviceObjects(of: $0, at: index) },
      at: index)
  }

  private mutating func submit(_ inputs: [NodeRulesStateMachine.Input], at index: Int) {
    guard let delay = inputs.map(\.toleratedDelay).min() else { return }
    speakers[index].rulesInbox += inputs
    wakeNodeRules(at: index, time: now + delay)
  }

  private mutating func wakeNodeRules(at index: Int, time: ContinuousClock.Instant) {
    if let scheduled = speakers[index].rulesWakeTime, scheduled <= time { return }
    speakers[index].rulesWakeTime = time
    schedule(.wakeRules(time), at: index, after: max(.microseconds(1), time - now))
  }

  mutating func handleNodeRules(_ inputs: [NodeRulesStateMachine.Input], at index: Int) {
    let all = exchange(&speakers[index].rulesInbox, with: []) + inputs
    guard let effects = speakers[index].rules?.handle(all, now: now) else { return }
    for effect in effects { schedule(.rulesEffect(effect), at: index, after: .milliseconds(1)) }
    if let deadline = speakers[index].rules?.nextDeadline {
      wakeNodeRules(at: index, time: deadline)
    }
  }

  mutating func perform(_ effect: NodeRulesStateMachine.Effect, at index: Int) {
    switch effect {
    case .setRules(let feature, let rules):
      set(rules, of: feature, at: index)
    case .restartFlows(let feature, let flows):
      let hasSucceeded = !workloads.rejectsRestarts
      if case .translated(let routes) = flows, hasSucceeded, disabledMechanism != .flowRestart {
        restartSessions(on: routes, at: index)
      }
      handleNodeRules([.flowsRestarted(feature, hasSucceeded: hasSucceeded)], at: index)
    case .readDataPlane:
      var evidence = DataPlaneEvidence()
      evidence.hasCiliumInterface = workloads.isProxyReplaced
      if !workloads.isProxyDown {
        evidence.kubeProxyMode = "nftables"
        evidence.kubeProxyConfiguration =
          #"{"kubeproxy.config.k8s.io":{"nftables":{"masqueradeBit":14}}}"#
      }
      handleNodeRules([.dataPlane(evidence)], at: index)
    case .readInterfaces: handleNodeRules([.interfaces(interfaces(of: index))], at: index)
    case .checkPaths(let probes):
      for probe in probes.sent {
        guard let target = node(withLinkAddress: probe.nextHop),
          canForward(from: index, to: target),
          !workloads.isProxyReplaced, speakers[target].kernel.handover(now: now) != nil
        else { continue }
        speakers[target].kernel.probeCount += 1
      }
      let counts = probes.destinations.mapValues { _ in speakers[index].kernel.probeCount }
      handleNodeRules([.interfaces(interfaces(of: index)), .pathProbeCounts(counts)], at: index)
    case .scanConnections:
      handleNodeRules([.connections(.init(counts: openConnections(at: index)))], at: index)
    case .probePods(let probes):
      let results = probes.map { probe -> (PodProbe, PodProbe.Outcome) in
        let pod = runningPods.first { $0.address == probe.address }
        let responds =
          pod.map { canForward(from: index, to: $0.node) } == true
          && disabledMechanism != .podProbes
        return (probe, responds ? .accepted : .unanswered)
      }
      schedule(
        .rulesReply(.podProbeResults(Dictionary(results) { $1 })), at: index,
        after: PodProbe.timeout)
    case .speaker(let input): handle(input, at: index)
    case .statusChanged(let feature, let status): speakers[index].featureStatuses[feature] = status
    case .bypassChanged(let nodes, _):
      if isTracing { print("\(elapsed) node\(index): bypasses \(nodes)") }
    case .ready, .warningsChanged, .failoverChanged: break
    }
  }

  private mutating func set(_ rules: RuleSet?, of feature: NodeFeature, at index: Int) {
    let isRejected = rules != nil && workloads.unsupportedFeatures.contains(feature)
    let old = speakers[index].kernel.tables[feature]
    switch rules {
    case _ where isRejected, nil, .bypass(Bypass(), _)?:
      speakers[index].kernel.tables[feature] = nil
    case .handover(let new)? where !new.inheritedFamilies.isEmpty: break
    case let rules? where rules != old?.rules || disabledMechanism != .renewal:
      speakers[index].kernel.tables[feature] = (rules, now + (Self.lifetimes[feature] ?? .zero))
    default: break
    }
    if disabledMechanism == .patience, case .bypass(let bypass, _)? = rules {
      let routes = bypass.translations.flatMap { frontend, translation in
        translation.avoidedPods.keys.map { Bypass.Route(frontend, to: $0) }
      }
      restartSessions(on: Set(routes), at: index)
    }
    handleNodeRules(
      [.rulesWritten(feature, failure: isRejected ? .kernel("not supported") : nil)], at: index)
  }

  /// Removes the rules that a speaker removes when it exits. Its successor has the same settings.
  mutating func removeLeftovers(at index: Int) {
    handleNodeRules([], at: index)
    for feature in speakers[index].rules?.leftovers.unused ?? [] {
      speakers[index].kernel.tables[feature] = nil
    }
  }

  static func linkAddress(_ index: Int) -> IPAddress {
    .v4(IPv4Address(rawValue: 0x0a63_ff01 + UInt32(index)))
  }

  func node(withLinkAddress address: IPAddress) -> Int? {
    speakers.indices.first { Self.linkAddress($0) == address || Self.nodeAddress($0) == address }
  }

  private func interfaces(of index: Int) -> [NodeInterface] {
    let hasLink = hasLinkAddresses && !network.nodesWithoutLinkAddress.contains(index)
    return [
      NodeInterface(
        name: "cluster",
        addresses: [InterfaceAddress(address: Self.nodeAddress(index), prefixLength: 24)]),
      NodeInterface(
        name: interfaceName(0, of: index),
        addresses: hasLink
          ? [InterfaceAddress(address: Self.linkAddress(index), prefixLength: 16)] : []),
    ]
  }

  private func serviceObjects(of key: NamespacedName, at index: Int) -> ServiceObjects? {
    guard let objects = speakers[index].objects, let service = objects.services[key] else {
      return nil
    }
    let hasPods = service.hasEndpoint && !externalServices.contains(key)
    let slice = slice(
      of: hasPods ? pods(in: objects) : [], hasHints: disabledMechanism != .topologyHints)
    return ServiceObjects(
      ports: [], externalIPs: [], bypassablePorts: isLocal(key) ? [] : slice.namedPorts,
      slices: [BackendSlice(slice, ports: slice.namedPorts)])
  }
}
