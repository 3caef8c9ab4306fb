/// Sends heartbeats and routine probes, and handles timeouts.
extension NodeFailureDetector {
  /// The time at which ``advance(now:)`` must be called next.
  var nextDeadline: ContinuousClock.Instant? {
    guard isEnabled else { return nil }
    return
      ([nextHeartbeatTime, nextRoutineProbeTime, heartbeatDeadline]
      + nodes.values.map(Self.nextDeadline))
      .compactMap(\.self).min()
  }

  private static func nextDeadline(of node: Node) -> ContinuousClock.Instant? {
    let end: ContinuousClock.Instant? =
      switch node.state {
      case .present, .partitioned: nil
      case .speakerDown(let since): since + maximumSpeakerDowntime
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

  mutating func advance(now: ContinuousClock.Instant) {
    guard isEnabled else { return }
    needsTimerUpdate = true
    if let nextHeartbeatTime, nextHeartbeatTime <= now {
      sendHeartbeat(now: now)
      resendSuspicions()
    }
    if let heartbeatDeadline, heartbeatDeadline <= now, let watchedMember {
      startProbe(of: watchedMember.name, isRoutine: false, now: now)
    }
    // Sort to keep simulations deterministic.
    for name in nodes.filter({ Self.nextDeadline(of: $0.value).map { $0 <= now } ?? false }).keys
      .sorted()
    {
      advance(name, now: now)
    }
    if let nextRoutineProbeTime, nextRoutineProbeTime <= now { startRoutineProbe(now: now) }
  }

  private mutating func advance(_ name: String, now: ContinuousClock.Instant) {
    guard let node = nodes[name] else { return }
    switch node.state {
    case .speakerDown(let since) where now - since >= Self.maximumSpeakerDowntime:
      nodes[name]?.nextProbeTime = nil
      transition(name, to: .speakerGone(since: now), now: now)
    case .speakerGone(let since) where now - since >= Self.retentionPeriod: return removeNode(name)
    case .dead(_, let detectedAt) where now - detectedAt >= Self.retentionPeriod:
      return removeNode(name)
    case .present, .partitioned, .speakerDown, .speakerGone, .dead: break
    }
    if let probe = nodes[name]?.probe, probe.deadline <= now {
      continueProbe(of: name, now: now)
    } else if let next = nodes[name]?.nextProbeTime, next <= now {
      nodes[name]?.nextProbeTime = nil
      startProbe(of: name, isRoutine: false, now: now)
    }
  }

  /// Sends a heartbeat to this member's ring successor, and selects the predecessor whose heartbeats it monitors.
  private mutating func sendHeartbeat(now: ContinuousClock.Instant) {
    let regular = (nextHeartbeatTime ?? now) + Self.heartbeatInterval
    nextHeartbeatTime = regular > now ? regular : now + Self.heartbeatInterval
    let ring = nodes.filter { $0.value.state == .present }.keys
    let successor = ring.filter { $0 > localName }.min() ?? ring.min()
    if let address = successor.flatMap({ nodes[$0]?.member.address }) {
      pendingCommands.append(.sendHeartbeat(to: address))
    }
    // Skip silent members. They are already being probed, and they no longer watch their predecessor in the ring.
    let responsive = ring.filter { nodes[$0]?.unreachableSince == nil }
    let predecessor = responsive.filter { $0 < localName }.max() ?? responsive.max()
    if predecessor != watchedMember?.name { watchedMember = predecessor.map { ($0, now) } }
  }

  private mutating func resendSuspicions() {
    let suspects = nodes.values.filter {
      $0.isSuspected && $0.isGossipMember || $0.state == .partitioned
    }
    pendingCommands += suspects.map(\.member).sorted { $0.name < $1.name }.map {
      .resendSuspicion($0)
    }
  }

  mutating func scheduleRoutineProbe(now: ContinuousClock.Instant) {
    nextRoutineProbeTime = min(nextRoutineProbeTime ?? now, now + Self.initialRoutineProbeInterval)
    needsTimerUpdate = true
  }

  /// Sends a routine probe to the node that was probed least recently.
  private mutating func startRoutineProbe(now: ContinuousClock.Instant) {
    let idle = nodes.filter { $0.value.state == .present && $0.value.probe == nil }
    let next = idle.min { left, right in
      switch (left.value.lastRoutineProbeTime, right.value.lastRoutineProbeTime) {
      case (let left?, let right?) where left != right: left < right
      case (nil, _?): true
      case (_?, nil): false
      case (_?, _?), (nil, nil): left.key < right.key
      }
    }
    let isFirst = next.map { $0.value.lastRoutineProbeTime == nil } ?? false
    nextRoutineProbeTime =
      now + (isFirst ? Self.initialRoutineProbeInterval : Self.routineProbeInterval)
    guard let name = next?.key else { return }
    nodes[name]?.lastRoutineProbeTime = now
    startProbe(of: name, isRoutine: true, now: now)
  }
}
