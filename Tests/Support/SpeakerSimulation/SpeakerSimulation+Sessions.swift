import KubernetesAPI
import NetworkAddresses
import NodeRules

/// A client's TCP connection or UDP flow, which sends continuously.
struct SimulatedSession {
  let service: NamespacedName
  let transport: HostPort.Transport
  /// The Pod that responded first.
  let firstPod: SimulatedPod
  /// The Pod that responded last, and when.
  var pod: SimulatedPod
  var lastResponseTime: ContinuousClock.Instant
  /// The time at which the client received a reset or closed the session.
  var endTime: ContinuousClock.Instant?
  var nextSendTime: ContinuousClock.Instant
  /// The retransmission timeout, which doubles with each loss, or nil if the last segment was acknowledged.
  var timeout: Duration?
}

/// The traffic of clients behind a gateway.
struct SimulatedTraffic {
  /// Whether the gateway learns its neighbor entries from routed packets too, as Cisco ACI does.
  var gatewayLearnsFromReplies = false
  /// The node to which the gateway sends the packets of each layer 2 address. It never asks again.
  var gatewayEntries: [IPAddress: Int] = [:]
  /// The sessions. The index is the key of their conntrack entries.
  var sessions: [SimulatedSession] = []
  /// The first packet of each short connection, and the Pod that it reached, if any.
  var requests: [(time: ContinuousClock.Instant, pod: SimulatedPod?)] = []
  /// Whether a packet has kept circling among the nodes.
  var hasLoop = false

  var proxyEndpoints: SpeakerSimulation.Endpoints = []
  /// The time since which ``proxyEndpoints`` is outdated.
  var proxyChangeTime: ContinuousClock.Instant?
  var lastProxySyncTime: ContinuousClock.Instant?
}

/// Follows the packets of clients through the gateway, the nodes' rules, conntrack and kube-proxy.
extension SpeakerSimulation {
  private enum Outcome {
    case response(SimulatedPod)
    case reset, lost
  }

  private static let sendInterval = Duration.milliseconds(50)
  /// The shortest retransmission timeout of Linux, plus the round-trip time.
  private static let minimumTimeout = Duration.milliseconds(210)

  /// Opens sessions to a Service. Returns those that got a response.
  @discardableResult
  mutating func openSessions(_ count: Int, _ transport: HostPort.Transport, to key: NamespacedName)
    -> Range<Int>
  {
    syncProxies()
    let first = traffic.sessions.count
    for _ in 0..<count {
      guard let (node, pod) = connect(transport, to: key, hash: traffic.sessions.count) else {
        continue
      }
      speakers[node].kernel.entries[traffic.sessions.count] = pod
      traffic.sessions.append(
        SimulatedSession(
          service: key, transport: transport, firstPod: pod, pod: pod, lastResponseTime: now,
          nextSendTime: now))
    }
    return first..<traffic.sessions.count
  }

  mutating func closeSessions() {
    for id in traffic.sessions.indices {
      traffic.sessions[id].endTime = traffic.sessions[id].endTime ?? now
    }
    for index in speakers.indices { speakers[index].kernel.entries = [:] }
  }

  /// Runs the simulation while the sessions send, and while a client opens short connections to a Service.
  mutating func sendTraffic(for duration: Duration, requestsTo key: NamespacedName) {
    let end = now + duration
    while now < end {
      run(for: Self.sendInterval)
      syncProxies()
      traffic.requests.append((now, connect(.tcp, to: key, hash: traffic.requests.count)?.pod))
      for id in traffic.sessions.indices
      where traffic.sessions[id].endTime == nil && traffic.sessions[id].nextSendTime <= now {
        send(id)
      }
    }
  }

  private mutating func send(_ id: Int) {
    var session = traffic.sessions[id]
    let node = nextHop(to: session.service, hash: id)
    switch node.map({ receive(id, at: $0) }) ?? .lost {
    case .response(let pod):
      (session.pod, session.lastResponseTime, session.timeout) = (pod, now, nil)
    case .reset: session.endTime = now
    case .lost where session.transport == .tcp:
      let timeout = session.timeout.map { $0 * 2 } ?? Self.minimumTimeout
      (session.timeout, session.nextSendTime) = (timeout, now + timeout)
    case .lost: break
    }
    traffic.sessions[id] = session
  }

  private func nextHop(to key: NamespacedName, hash: Int) -> Int? {
    let nodes =
      usesBGP
      ? router.nextHops(of: key, now: now)
      : [services[key].flatMap { traffic.gatewayEntries[$0.address] }].compactMap(\.self)
    return nodes.isEmpty || !isReachable(nodes[hash % nodes.count])
      ? nil : nodes[hash % nodes.count]
  }

  /// Sends the first packet of a session, and returns the node and the Pod that respond.
  private mutating func connect(_ transport: HostPort.Transport, to key: NamespacedName, hash: Int)
    -> (node: Int, pod: SimulatedPod)?
  {
    guard let node = nextHop(to: key, hash: hash),
      let pod = translate(transport, to: key, at: node),
      case .response = deliver(to: pod, of: key, through: node)
    else { return nil }
    return (node, pod)
  }

  private mutating func translate(
    _ transport: HostPort.Transport, to key: NamespacedName, at node: Int
  ) -> SimulatedPod? {
    guard let address = services[key]?.address else { return nil }
    let frontend = Bypass.Frontend(address, HostPort(transport, 80))
    guard let translation = speakers[node].kernel.bypass(now: now)?.translations[frontend] else {
      return proxyBackends(of: key, at: node).randomElement(using: &generator)
    }
    guard case .v4(let pod)? = translation.backends.randomElement(using: &generator)?.address else {
      return nil
    }
    let number = Int(pod.rawValue - 0x0af4_0002)
    return SimulatedPod(node: number >> 8, generation: number & 0xff)
  }

  private mutating func deliver(to pod: SimulatedPod, of key: NamespacedName, through node: Int)
    -> Outcome
  {
    guard canForward(from: node, to: pod.node), runningPods.contains(pod) else { return .lost }
    if traffic.gatewayLearnsFromReplies, let address = services[key]?.address {
      traffic.gatewayEntries[address] = node
    }
    return .response(pod)
  }

  /// Follows a later packet of a session. A TCP segment without a conntrack entry takes the way that `HandoverTable`
  /// gives to each field of a `HandoverPolicy`.
  private mutating func receive(_ id: Int, at origin: Int) -> Outcome {
    let session = traffic.sessions[id]
    if session.transport == .udp, speakers[origin].kernel.entries[id] == nil {
      speakers[origin].kernel.entries[id] = translate(.udp, to: session.service, at: origin)
    }
    var (node, tag): (Int, UInt8?) = (origin, nil)
    for _ in 0...2 * nodeCount {
      if let pod = speakers[node].kernel.entries[id] {
        return deliver(to: pod, of: session.service, through: node)
      }
      guard session.transport == .tcp, let address = services[session.service]?.address else {
        return .lost
      }
      guard let policy = speakers[node].kernel.handover(now: now)?.policies[address] else {
        return .reset
      }
      let action: HandoverPolicy.Action =
        switch tag {
        case nil: policy.untaggedAction
        case let tag? where HandoverPolicy.expiredTags.contains(tag): .accept
        case HandoverPolicy.noResetTag: policy.noResetAction
        case let tag?: policy.actionsByTag[tag] ?? policy.taggedAction
        }
      guard case .forward(let nextHop, let newTag) = action else {
        return action == .accept ? .reset : .lost
      }
      guard let next = self.node(withLinkAddress: nextHop), canForward(from: node, to: next) else {
        return .lost
      }
      (node, tag) = (next, newTag ?? tag ?? policy.tag)
    }
    traffic.hasLoop = true
    return .lost
  }

  func canForward(from node: Int, to other: Int) -> Bool {
    node == other || isReachable(node) && isReachable(other)
  }

  /// Deletes the conntrack entries of the UDP flows on some routes.
  mutating func restartSessions(on routes: Set<Bypass.Route>, at node: Int) {
    for (id, pod) in speakers[node].kernel.entries where traffic.sessions[id].transport == .udp {
      guard let address = services[traffic.sessions[id].service]?.address,
        routes.contains(Bypass.Route(Bypass.Frontend(address, HostPort(.udp, 80)), to: pod.address))
      else { continue }
      speakers[node].kernel.entries[id] = nil
    }
  }

  func openConnections(at node: Int) -> [IPAddress: Int] {
    let open = speakers[node].kernel.entries.keys.map { traffic.sessions[$0] }.filter {
      $0.transport == .tcp && $0.endTime == nil
    }
    return Dictionary(
      open.compactMap { services[$0.service].map { ($0.address, 1) } }, uniquingKeysWith: +)
  }
}
