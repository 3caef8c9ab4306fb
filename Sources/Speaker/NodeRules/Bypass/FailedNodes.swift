import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// A TCP handshake with a Pod, which shows whether its node works.
package struct PodProbe: Hashable, Sendable {
  package enum Outcome: Sendable { case accepted, refused, unanswered }

  package static let timeout = Duration.milliseconds(150)
  /// The port for a Pod that serves no TCP. Its kernel responds with a reset.
  static let discardPort: UInt16 = 9

  package let node: String
  package let address: IPAddress
  package let port: UInt16

  /// A reset from a Pod's own port is no response. A node that boots sends it for the Pods in its host network.
  func isResponse(_ outcome: Outcome) -> Bool {
    outcome == .accepted || outcome == .refused && port == Self.discardPort
  }
}

/// Tracks the nodes whose Pods a ``Bypass`` may avoid.
///
/// ```
///            gossip misses the node     no Pod responds        patience has passed
///  working ─────────────────────▶ suspect ───────────▶ silent ───────────────────▶ lost
///     ▲                             │  ▲                  │                          │
///     └─────────────────────────────┘  └──────────────────┴──────────────────────────┘
///       a Pod responds, and gossip                    a Pod responds
///       no longer misses the node
/// ```
///
/// Gossip alone is not enough, because a firewall can block its port. Its verdict is not needed for long either:
/// kube-proxy can use a failed node's Pods after the node has rebooted, has become `NotReady` or has been deleted. The
/// node therefore stays here until one of its Pods responds, for at most ``holdTime``.
struct FailedNodes: Sendable {
  private enum State: Equatable {
    case suspect
    case silent(since: ContinuousClock.Instant)
    case lost
  }

  private struct Record {
    var state = State.suspect
    /// The time at which to forget the node, or nil while gossip misses it.
    var expiry: ContinuousClock.Instant?
  }

  /// Kubernetes takes up to a minute to remove the Pods of a deleted Node, and ``BypassPlanner/proxyDelay`` follows.
  static let holdTime = Duration.seconds(120)

  private var records: [String: Record] = [:]

  var all: Set<String> { Set(records.keys) }
  /// The nodes that receive no new connections.
  var avoided: Set<String> { Set(records.filter { $0.value.state != .suspect }.keys) }
  /// The nodes whose sessions no longer wait for them.
  var lost: Set<String> { Set(records.filter { $0.value.state == .lost }.keys) }

  var deadlines: [ContinuousClock.Instant?] {
    records.values.flatMap { record -> [ContinuousClock.Instant?] in
      guard case .silent(let since) = record.state else { return [record.expiry] }
      return [record.expiry, since + FailoverReport.patience]
    }
  }

  /// - Parameter missing: The nodes that no longer respond, although Kubernetes considers them ready.
  mutating func update(missing: Set<String>, now: ContinuousClock.Instant) {
    for name in missing.union(records.keys) {
      var record = records[name] ?? Record()
      record.expiry = missing.contains(name) ? nil : record.expiry ?? now + Self.holdTime
      if case .silent(let since) = record.state, now - since >= FailoverReport.patience {
        record.state = .lost
      }
      records[name] = record.expiry.map { $0 <= now } == true ? nil : record
    }
  }

  /// Records whether any Pod of a node has responded to the probes that were sent at `time`.
  mutating func record(_ name: String, responds: Bool, at time: ContinuousClock.Instant) {
    guard let record = records[name] else { return }
    if responds {
      records[name] = record.expiry == nil ? Record() : nil
    } else if record.state == .suspect {
      records[name]?.state = .silent(since: time)
    }
  }
}
