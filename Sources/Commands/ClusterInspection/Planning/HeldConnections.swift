package import MetalLBAPI

/// The number of open connections to load balancer addresses that pass through a node, as reported by its speaker.
package enum HeldConnections: Sendable, Hashable {
  case counted(Int)
  /// Connection handover is disabled, so the speaker does not count connections.
  case notCounted
  /// The speaker did not report a number. The node may hold connections.
  case unknown(reason: String)

  /// The user may not query the speaker.
  static let forbidden = unknown(reason: ProbeReport.QueryFailure.forbidden.text)

  /// - Parameter response: The speaker's response, or nil if it did not respond.
  package init(_ response: SpeakerResponse?) {
    if let queryFailure = ProbeReport.QueryFailure(response) {
      self = .unknown(reason: queryFailure.text)
    } else if let count = response?.handover?.connections {
      self = .counted(count)
    } else if response?.handover == nil {
      self = .unknown(reason: "connection handover is not active in the speaker")
    } else {
      self = .unknown(reason: "the speaker is starting or cannot read the conntrack table")
    }
  }

  var count: Int? { if case .counted(let count) = self { count } else { nil } }
}
