package import BGP
import CompactCollections
package import KubernetesAPI
import Membership

/// Decides what happens to this node's addresses and routes when the process is told to exit.
///
/// ```
///  terminate ─▶ readWorkload ─┬─▶ transfer addresses ─▶ leaveGossip ─▶ stop answering ─▶ updateStatuses ─┬─▶ exit
///                             └─▶ drain routes ─────────────────────────────────────────▶ closeSessions ──┘
/// ```
///
/// On a restart, `releaseStatuses` runs alongside, and replaces `updateStatuses` if the node keeps its addresses.
extension SpeakerStateMachine {
  /// A step of the shutdown that may have to wait for I/O. Steps run concurrently.
  package enum ShutdownStep: Sendable, Hashable {
    /// Read the speaker's Pod, DaemonSet and Node, and reply with ``Input/workload(_:)`` within the timeout.
    case readWorkload(within: Duration)
    /// Leave the gossip cluster, and reply with ``Input/leftGossip``.
    case leaveGossip
    case closeSessions(BGPShutdownMode, within: Duration)
    /// Let the status objects outlive the Pod, for its replacement.
    case releaseStatuses(within: Duration)
    /// Update the status objects of the Services that this node announced on layer 2.
    case updateStatuses([NamespacedName], within: Duration)
    /// Exit once the earlier steps have finished.
    case exit
  }

  struct Shutdown {
    var reason: SpeakerShutdownReason
    /// The time at which to leave gossip, or nil once that has been requested.
    var leaveTime: ContinuousClock.Instant?
    /// The earliest and the latest time to stop answering, or nil until this speaker has left gossip.
    var stopTimes: ClosedRange<ContinuousClock.Instant>?
    var isAnswering = true
    /// The routes to withdraw before the sessions are closed.
    var drain: (services: [NamespacedName], end: ContinuousClock.Instant)?

    var isComplete: Bool { !isAnswering && drain == nil }
  }

  /// How long to wait for the API server if the Pod is being deleted on a node that stays in service.
  private static let restartLookupTimeout = Duration.seconds(3)
  /// How long to wait for the API server if the node may be about to power off.
  private static let urgentLookupTimeout = Duration.milliseconds(500)
  private static let statusUpdateTimeout = Duration.seconds(2)
  /// The timeout for closing all sessions, including the time that routers need to shift traffic to other nodes.
  private static let sessionCloseTimeout = Duration.seconds(3)
  /// How long routers get to shift traffic if only some routes are withdrawn.
  private static let routeDrainPeriod = Duration.milliseconds(2500)

  /// The reason for the shutdown, or nil until it has been decided.
  package var shutdownReason: SpeakerShutdownReason? { shutdown?.reason }

  /// Whether another speaker is alive and could take over addresses.
  package var hasOtherMembers: Bool {
    cluster.nodes.contains { $0.key != table.localNode && $0.value.isMember }
  }

  /// Whether other speakers answer on this node's behalf after this speaker has left.
  private var keepsAddresses: Bool {
    shutdownReason == .restart && cluster.extensions.contains(.gracefulRestart)
  }

  /// Handles SIGTERM. Until the reason is known, the speaker works as usual, so it still follows every election.
  mutating func terminate(isPodDeleted: Bool, now: ContinuousClock.Instant) {
    let assumed = SpeakerWorkload(isPodDeleted: isPodDeleted, isPodOutdated: false)
    switch SpeakerShutdownReason(node: cluster.nodes[table.localNode], workload: assumed) {
    case .nodeShutdown, .eviction, .uninstall: beginShutdown(assumed, now: now)
    case .restart: effects.append(.shutdown(.readWorkload(within: Self.restartLookupTimeout)))
    case .nodeDrain, .containerStop:
      effects.append(.shutdown(.readWorkload(within: Self.urgentLookupTimeout)))
    }
  }

  mutating func beginShutdown(_ workload: SpeakerWorkload, now: ContinuousClock.Instant) {
    let reason = SpeakerShutdownReason(node: cluster.nodes[table.localNode], workload: workload)
    let spreadsFlag =
      reason != .restart && hasOtherMembers && cluster.extensions.contains(.gracefulRestart)
    shutdown = Shutdown(
      reason: reason, leaveTime: spreadsFlag ? now + OwnershipTiming.leavingFlagDelay : now)
    if reason != .restart { localNode.metadata.flags.insert(.leaving) }
    // Connections must not wait for a host that is about to power off. See `HandoverPeers`.
    if reason == .nodeShutdown || !workload.isPodDeleted { localNode.metadata.handover = nil }
    let transfers = layer2.beginShutdown(
      within: hasOtherMembers ? OwnershipTiming.shutdownTransferTimeout : .zero,
      isRestarting: keepsAddresses)
    effects += transfers.map(Effect.layer2)
    effects += [.publish(encodedMetadata), .shutdownBegan(reason, transferCount: transfers.count)]
    switch reason {
    case .eviction, .uninstall: closeSessions(.withdraw)
    case .nodeShutdown: closeSessions(.drain)
    case .restart:
      closeSessions(.restart)
      effects.append(.shutdown(.releaseStatuses(within: Self.statusUpdateTimeout)))
    case .containerStop where settings.sessionsOutliveSpeaker: closeSessions(.restart)
    case .containerStop, .nodeDrain: drainSharedRoutes(now: now)
    }
  }

  /// Handles an input after the shutdown has begun. The node makes no more decisions and defends no address, because
  /// that would take clients away from the next owner.
  mutating func continueShutdown(_ input: Input, now: ContinuousClock.Instant) {
    guard var state = shutdown, !state.isComplete else { return }
    if case .address(let event) = input { _ = layer2.handle(event, now: now) }
    if let leaveTime = state.leaveTime, leaveTime <= now {
      state.leaveTime = nil
      effects.append(.shutdown(.leaveGossip))
    }
    if case .leftGossip = input {
      let overlap = keepsAddresses && hasOtherMembers ? OwnershipTiming.restartOverlap : .zero
      state.stopTimes =
        (now + overlap)...(now + OwnershipTiming.shutdownTransferTimeout + .seconds(1))
    }
    let stopTime = state.stopTimes.map { layer2.isTransferComplete ? $0.lowerBound : $0.upperBound }
    if state.isAnswering, let stopTime, stopTime <= now {
      state.isAnswering = false
      let (commands, announced) = layer2.stop()
      effects += commands.map(Effect.layer2) + [.stopped(announced: announced)]
      if !keepsAddresses {
        effects.append(
          .shutdown(.updateStatuses(announced.keys.sorted(), within: Self.statusUpdateTimeout)))
      }
    }
    if let drain = state.drain, drain.end <= now {
      state.drain = nil
      effects += drain.services.map { .setRoutes($0, []) }
      closeSessions(.restart)
    }
    shutdown = state
    let deadlines = [state.leaveTime, state.isAnswering ? stopTime : nil, state.drain?.end]
      .compactMap(\.self)
    if let next = deadlines.min() { effects.append(.wake(at: next)) }
    if state.isComplete { effects.append(.shutdown(.exit)) }
  }

  /// Drains the routes that other nodes also announce. The others stay, because the speaker may return soon.
  private mutating func drainSharedRoutes(now: ContinuousClock.Instant) {
    let announced = bgp.announcedServices
    let shared = announced.filter {
      bgp.policy.isAnnouncedElsewhere(snapshot(of: $0), cluster: cluster)
    }.sorted()
    guard !shared.isEmpty else { return closeSessions(.restart) }
    guard shared.count < announced.count else { return closeSessions(.drain) }
    for key in shared {
      effects.append(.setRoutes(key, bgp[key]?.announcement?.draining.routes ?? []))
    }
    shutdown?.drain = (shared, now + Self.routeDrainPeriod)
  }

  private mutating func closeSessions(_ mode: BGPShutdownMode) {
    effects.append(.shutdown(.closeSessions(mode, within: Self.sessionCloseTimeout)))
  }
}
