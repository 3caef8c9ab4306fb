/// Sends heartbeats and routine probes, and handles timeouts.
extension NodeFailureDetector {
  private static let halfHeartbeatInterval = heartbeatInterval / 2

  /// The time at which ``advance(now:)`` must be called next.
  var nextDeadline: ContinuousClock.Instant? {
    guard !nodes.isEmpty else { return nil }
    var earliest: ContinuousClock.Instant?
    func consider(_ time: ContinuousClock.Instant?) {
      if let time { earliest = min(earliest ?? time, time) }
    }
    for time in [nextHeartbeatTime, nextRoutineProbeTime, heartbeatDeadline] { consider(time) }
    for name in activeNames { consider(nodes[name].flatMap(Self.nextDeadline)) }
    return earliest
  }

  private static func nextDeadline(of node: Node) -> ContinuousClock.Instant? {
    let end: ContinuousClock.Instant? =
      switch node.state {
      case .present: nil
      case .speakerDown(let since): since + MemberlistParameters.restartTimeout
      case .speakerGone(let since): since + retentionPeriod
      case .dead(_, let detectedAt): detectedAt + retentionPeriod
      }
    return [end, node.probe.map(\.deadline) ?? node.nextProbeTime].compactMap(\.self).min()
  }

  /// The time at which the heartbeat of the watched member becomes overdue.
  private var heartbeatDeadline: ContinuousClock.Instant? {
    guard let watchedMember, let node = nodes[watchedMember.name], node.state == .present,
      node.isProbeReliable,
      node.probe?.isRoutine != false, node.nextProbeTime == nil
    else { return nil }
    return max(node.lastHeartbeatTime, watchedMember.since) + Self.heartbeatInterval
      + Self.heartbeatTolerance
  }

  /// Whether no member is known to be down, and kernel probes would follow up on a missed heartbeat.
  var isRingHealthy: Bool {
    guard let watchedMember, nodes[watchedMember.name]?.isProbeReliable == true else {
      return false
    }
    return activeNames.allSatisfy { nodes[$0]?.state == .present }
  }

  /// Returns the watched member if its heartbeat is overdue, but its kernel cannot be probed.
  func silentUnprobedMember(now: ContinuousClock.Instant) -> String? {
    guard let watchedMember, let node = nodes[watchedMember.name], node.state == .present,
      !node.isProbeReliable,
      now - node.lastHeartbeatTime > Self.heartbeatInterval + Self.heartbeatTolerance
    else { return nil }
    return watchedMember.name
  }

  /// Whether this member sends its heartbeat when it receives its predecessor's, instead of setting the pace.
  private var isFollower: Bool { watchedMember.map { $0.name < localName } ?? false }

  mutating func advance(now: ContinuousClock.Instant) {
    guard isEnabled else { return }
    needsTimerUpdate = true
    if let nextHeartbeatTime, nextHeartbeatTime <= now { sendHeartbeat(now: now) }
    if let heartbeatDeadline, heartbeatDeadline <= now, let watchedMember {
      startProbe(of: watchedMember.name, isRoutine: false, now: now)
    }
    // Sort to keep simulations deterministic.
    for name in activeNames.sorted() {
      guard let node = nodes[name] else { continue }
      if let deadline = Self.nextDeadline(of: node) {
        if deadline <= now { advance(name, now: now) }
      } else if node.state == .present, !node.isSuspected {
        activeNames.remove(name)
      }
    }
    if let nextRoutineProbeTime, nextRoutineProbeTime <= now { startRoutineProbe(now: now) }
  }

  private mutating func advance(_ name: String, now: ContinuousClock.Instant) {
    guard let node = nodes[name] else { return }
    switch node.state {
    case .speakerDown(let since) where now - since >= MemberlistParameters.restartTimeout:
      nodes[name]?.nextProbeTime = nil
      transition(name, to: .speakerGone(since: now), now: now)
    case .speakerGone(let since) where now - since >= Self.retentionPeriod: return removeNode(name)
    case .dead(_, let detectedAt) where now - detectedAt >= Self.retentionPeriod:
      return removeNode(name)
    case .present, .speakerDown, .speakerGone, .dead: break
    }
    if let probe = nodes[name]?.probe, probe.deadline <= now {
      continueProbe(of: name, now: now)
    } else if let next = nodes[name]?.nextProbeTime, next <= now {
      nodes[name]?.nextProbeTime = nil
      startProbe(of: name, isRoutine: false, now: now)
    }
  }

  /// Passes a heartbeat on along the ring. The ring ends at its last member, and a member that sends too many
  /// heartbeats cannot make the others send more than two per interval.
  mutating func handleHeartbeat(from address: MemberAddress, now: ContinuousClock.Instant) {
    guard let name = namesByAddress[address], name == watchedMember?.name else { return }
    needsTimerUpdate = true
    guard isFollower, let nextHeartbeatTime, nextHeartbeatTime - now < Self.halfHeartbeatInterval
    else { return }
    sendHeartbeat(now: now)
  }

  /// Sends a heartbeat to this member's ring successor, and selects the predecessor whose heartbeats it monitors.
  private mutating func sendHeartbeat(now: ContinuousClock.Instant) {
    heartbeatCount += 1
    if let successor = successor(of: localName, where: { $0.state == .present }) {
      pendingCommands.append(.sendHeartbeat(to: successor.member.address))
    }
    // Skip silent members. They are already being probed, and they no longer watch their predecessor in the ring.
    let predecessor = predecessor(of: localName) {
      $0.state == .present && $0.unreachableSince == nil
    }?.member.name
    if predecessor != watchedMember?.name { watchedMember = predecessor.map { ($0, now) } }
    nextHeartbeatTime = now + Self.heartbeatInterval + (isFollower ? Self.heartbeatSlack : .zero)
    resendSuspicions()
  }

  private mutating func resendSuspicions() {
    guard !activeNames.isEmpty, heartbeatCount.isMultiple(of: slowdownFactor) else { return }
    let suspects = activeNames.compactMap { nodes[$0] }.filter {
      $0.isSuspected && $0.isGossipMember
    }
    pendingCommands += suspects.map(\.member).sorted { $0.name < $1.name }.map {
      .resendSuspicion($0)
    }
  }

  /// Queues a node for a routine probe, ahead of the regular rotation.
  mutating func scheduleRoutineProbe(
    of name: String, within delay: Duration = initialRoutineProbeInterval,
    now: ContinuousClock.Instant
  ) {
    if nodes[name]?.isAwaitingRoutineProbe == false { namesAwaitingRoutineProbe.append(name) }
    nodes[name]?.isAwaitingRoutineProbe = true
    nextRoutineProbeTime = min(nextRoutineProbeTime ?? now, now + delay)
    needsTimerUpdate = true
  }

  /// Sends a routine probe to the node that was queued last, or otherwise to the next node in the rotation.
  private mutating func startRoutineProbe(now: ContinuousClock.Instant) {
    func isIdle(_ node: Node) -> Bool { node.state == .present && node.probe == nil }
    let queued = namesAwaitingRoutineProbe.lastIndex { nodes[$0].map(isIdle) == true }
    nextRoutineProbeTime =
      now + (queued == nil ? Self.routineProbeInterval : Self.initialRoutineProbeInterval)
    if let queued {
      let name = namesAwaitingRoutineProbe.remove(at: queued)
      nodes[name]?.isAwaitingRoutineProbe = false
      startProbe(of: name, isRoutine: true, now: now)
    } else if let name = successor(of: lastRoutinelyProbedName, where: isIdle)?.member.name {
      lastRoutinelyProbedName = name
      startProbe(of: name, isRoutine: true, now: now)
    }
  }
}
