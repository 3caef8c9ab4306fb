/// The response of a node's kernel to a connection attempt on the gossip port. Timeouts are not reported.
package enum KernelProbeResult: Sendable, Hashable {
  /// The speaker is listening on the port, although it may be starved of CPU time.
  case accepted
  /// The node is up, but its speaker is not running.
  case refused
  /// This node could not send the probe.
  case notSent
}

/// The health of another member's node, as determined by kernel probes. If it is unknown, the gossip state applies.
///
/// | Gossip | Kernel | Health |
/// |---|---|---|
/// | left, missed a heartbeat, or dead | responds | ``speakerDown(since:)`` |
/// | the same, for longer than ``MemberlistParameters/restartTimeout`` or repeatedly | responds | ``speakerGone`` |
/// | missed a heartbeat | does not respond | ``dead(since:)`` |
/// | any | does not respond to routine probes either, or was never probed | unknown |
package enum NodeHealth: Sendable, Hashable {
  /// The node still forwards traffic, and its speaker is expected back soon.
  case speakerDown(since: ContinuousClock.Instant)
  /// The node is up, but its speaker is not expected back.
  case speakerGone
  /// The node is down. `since` is the time of its last sign of life.
  case dead(since: ContinuousClock.Instant)

  /// Whether the member still counts as part of the cluster.
  package var isPresent: Bool {
    switch self {
    case .speakerDown: true
    case .speakerGone, .dead: false
    }
  }
}
