/// Whether nodes can take over traffic, according to their speakers and the rules of `status`.
package struct NodeReadiness: Sendable {
  package enum State: Sendable, Hashable {
    /// The node's speaker has just responded, and no rule has a finding about the node.
    case confirmed
    /// The state of the node is unknown, for the given reason.
    case unconfirmed(String)
    /// The payload describes the failure.
    case faulty(String)
  }

  private var states: [String: State]
  private var others: State

  /// - Parameter failure: The reason why the nodes that `states` omits were not queried.
  package init(_ states: [String: State] = [:], failure: ProbeReport.QueryFailure = .disabled) {
    self.states = states
    others = .unconfirmed(failure == .noSpeaker ? "its speaker cannot be queried" : failure.text)
  }

  package subscript(node: String) -> State { states[node, default: others] }
}
