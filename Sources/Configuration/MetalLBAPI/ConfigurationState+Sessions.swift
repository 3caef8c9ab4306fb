import KubernetesAPI

extension ConfigurationState {
  /// The annotation in which a speaker reports its BGP sessions, as a JSON array of `BGPSessionState.Status`.
  ///
  /// The command-line tools cannot rely on `BGPSessionState` objects, because that CRD exists only in clusters that
  /// have frr-k8s.
  package static let bgpSessionsAnnotation = "metallb.io/bgp-sessions"

  /// The BGP sessions that the speaker reports for its own node. Empty if frr-k8s runs the sessions.
  package var bgpSessions: [BGPSessionState.Status] {
    guard let text = metadata.annotations[Self.bgpSessionsAnnotation],
      let sessions = try? JSONValue(parsing: text).decode([BGPSessionState.Status].self)
    else { return [] }
    return sessions.filter { metadata.name == "speaker-\($0.node ?? "")" }
  }
}

extension BGPPeer {
  /// The type of the condition whose message counts the established sessions, such as `2/3`.
  package static let sessionsCondition = "SessionsEstablished"
}
