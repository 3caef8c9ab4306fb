package import KubernetesAPI

/// A speaker event that reports a successful or failed announcement of a Service.
package struct AnnouncementEvent: Sendable, Hashable {
  package var node: String
  /// The announcement protocol: `layer2` or `bgp`.
  package var protocolName: String
  /// The reason why the node cannot announce the Service, or nil if the node announces it.
  package var failure: String?
  package var event: Event

  /// Decodes an event of any speaker version, including upstream's. Returns nil for other events.
  ///
  /// Upstream's events identify the protocol only in the message. The format of ``sourcePhrase(node:protocolName:)`` is
  /// therefore a stable interface, and this initializer is the only code that depends on it.
  package init?(_ event: Event) {
    let reason = event.reason.flatMap(EventReason.init)
    guard reason == .nodeAssigned || reason == .announceFailed, let message = event.message
    else { return nil }
    let parts = message.split(separator: "\"", maxSplits: 4, omittingEmptySubsequences: false)
    guard parts.count == 5, parts[2] == " with protocol " else { return nil }
    node = String(parts[1])
    protocolName = String(parts[3])
    if reason == .announceFailed {
      failure = parts[4].hasPrefix(": ") ? String(parts[4].dropFirst(2)) : message
    }
    self.event = event
  }

  /// Returns the phrase that identifies the node and the protocol in the message.
  ///
  /// In a failure message, the phrase is followed by a colon and the cause.
  package static func sourcePhrase(node: String, protocolName: String) -> String {
    "node \"\(node)\" with protocol \"\(protocolName)\""
  }
}
