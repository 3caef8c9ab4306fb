/// The parts of the speakers' Service events that `metallb explain` reads back.
package enum AnnouncementEvent {
  /// The reason of the event that reports that a node announces the Service.
  package static let assignedReason = EventReason.nodeAssigned.rawValue
  /// The reason of the event that reports that a node cannot announce the Service.
  package static let failedReason = EventReason.announceFailed.rawValue

  /// Returns the phrase that identifies the node and the protocol in both events.
  ///
  /// In a failure message, the phrase is followed by a colon and the cause.
  package static func source(node: String, protocolName: String) -> String {
    "node \"\(node)\" with protocol \"\(protocolName)\""
  }
}
