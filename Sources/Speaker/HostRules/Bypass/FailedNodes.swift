/// Tracks the nodes whose Pods a ``Bypass`` may avoid.
///
/// A node that reboots responds long before its Pods do, while Kubernetes may still list them as ready. It therefore
/// counts as failed until its speaker is back, for at most ``bootTimeout``.
package struct FailedNodes: Sendable {
  package static let bootTimeout = Duration.seconds(30)

  private enum State {
    case dead
    case booting(since: ContinuousClock.Instant)
  }

  private var states: [String: State] = [:]

  package init() {}

  package var names: Set<String> { Set(states.keys) }

  /// - Parameters:
  ///   - dead: The nodes that were seen alive, and no longer respond.
  ///   - isWorking: Returns whether a node's speaker is known to be running.
  package mutating func update(
    dead: [String], isWorking: (String) -> Bool, now: ContinuousClock.Instant
  ) {
    states = states.filter { !isWorking($0.key) }.compactMapValues {
      guard case .booting(let since) = $0 else { return .booting(since: now) }
      return now - since < Self.bootTimeout ? $0 : nil
    }
    for name in dead { states[name] = .dead }
  }
}
