package import ClusterModel

/// The overall verdict across all checks. It determines the exit status.
package enum InspectionResult: String, Sendable, Hashable, CaseIterable {
  /// No check failed. For a Service, a connection to every port of every address succeeded.
  case works
  /// No check failed, but the network was not probed, or only some ports were.
  case looksHealthy
  /// The probes contradict each other or could not be run, or too few objects are readable.
  case unclear
  /// At least one check failed.
  case broken

}

extension SessionReport {
  /// The verdict of `peers`.
  package var result: InspectionResult {
    guard invalidPeerErrors.isEmpty, !sessions.contains(where: \.isRejected) else { return .broken }
    switch emptyReason {
    case .noPeer: return .works
    // A peer with no sessions is probably misconfigured, whereas a node with no sessions can be normal.
    case .notSelected: return filterMatchesNodeWithoutPeers ? .looksHealthy : .unclear
    case .unreadable: return .unclear
    case nil: break
    }
    if sessions.contains(where: \.isDown) { return .broken }
    guard peerReadFailure == nil else { return .unclear }
    let isHealthy = sessions.allSatisfy { $0.isEstablished || $0.isAdministrativelyDown }
    return isHealthy && sessions.contains(where: \.isEstablished) ? .works : .unclear
  }
}
