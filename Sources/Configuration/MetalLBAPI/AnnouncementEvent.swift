package import KubernetesAPI

/// The annotations in which events repeat the parts of their messages that programs need.
package enum EventAnnotation {
  package static let node = "metallb.io/event-node"
  package static let protocolName = "metallb.io/event-protocol"
  package static let cause = "metallb.io/event-cause"
}

/// A speaker event that reports a successful or failed announcement of a Service.
package struct AnnouncementEvent: Sendable, Hashable {
  package var node: String
  /// The announcement protocol: `layer2` or `bgp`.
  package var protocolName: String
  /// The reason why the node cannot announce the Service, or nil if the node announces it.
  package var failure: String?
  package var event: Event

  /// Decodes an event of any speaker version, including upstream's. Returns nil for other events.
  package init?(_ event: Event) {
    let reason = event.reason.flatMap(EventReason.init)
    guard reason == .nodeAssigned || reason == .announceFailed, let message = event.message
    else { return nil }
    self.event = event
    let annotations = event.metadata.annotations
    if let node = annotations[EventAnnotation.node],
      let name = annotations[EventAnnotation.protocolName]
    {
      self.node = node
      protocolName = name
      if reason == .announceFailed { failure = annotations[EventAnnotation.cause] ?? message }
      return
    }
    // Upstream's events identify the node and the protocol only in the message.
    let parts = message.split(separator: "\"", maxSplits: 4, omittingEmptySubsequences: false)
    guard parts.count == 5, parts[2] == " with protocol " else { return nil }
    node = String(parts[1])
    protocolName = String(parts[3])
    if reason == .announceFailed {
      failure = parts[4].hasPrefix(": ") ? String(parts[4].dropFirst(2)) : message
    }
  }

  /// Returns the annotations from which ``init(_:)`` decodes an event.
  package static func annotations(node: String, protocolName: String, failure: String? = nil)
    -> [String: String]
  {
    var annotations = [EventAnnotation.node: node, EventAnnotation.protocolName: protocolName]
    annotations[EventAnnotation.cause] = failure?.truncated(to: 1024)
    return annotations
  }

  /// Returns the phrase that identifies the node and the protocol in the message, in upstream's wording.
  package static func sourcePhrase(node: String, protocolName: String) -> String {
    "node \"\(node)\" with protocol \"\(protocolName)\""
  }
}
