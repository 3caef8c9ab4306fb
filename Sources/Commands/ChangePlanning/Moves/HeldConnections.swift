import ClusterModel
package import MetalLBAPI

/// The number of open load balancer connections passing through a node, as reported by the node's speaker.
package enum HeldConnections: Sendable, Hashable {
  case counted(Int)
  /// Connection handover is disabled, so the speaker does not count connections.
  case notCounted
  /// The speaker did not report a connection count, so the node might still have open connections.
  case unknown(reason: String)

  /// The user lacks permission to query the speaker.
  package static let forbidden = unknown(reason: ProbeReport.QueryFailure.forbidden.text)

  /// - Parameter response: The speaker's response, or nil if it did not respond.
  package init(_ response: SpeakerResponse?) {
    if let queryFailure = ProbeReport.QueryFailure(response) {
      self = .unknown(reason: queryFailure.text)
    } else if let count = response?.handover?.connections {
      self = .counted(count)
    } else if response?.handover == nil {
      self = .unknown(reason: "connection handover is not active in the speaker")
    } else {
      self = .unknown(
        reason:
          "the speaker is starting, cannot read the conntrack table, or cannot confirm that Service traffic uses that table"
      )
    }
  }

  package var count: Int? { if case .counted(let count) = self { count } else { nil } }
}
