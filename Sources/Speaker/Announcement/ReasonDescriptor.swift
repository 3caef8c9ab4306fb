/// Describes one reason for not announcing a Service, for use in logs, events and CLI output.
///
/// | Question | Type that lists the reasons |
/// |---|---|
/// | Is the Service announced at all? | ``Ineligibility`` |
/// | Does this node announce it on layer 2? | ``Layer2WithholdReason`` |
/// | Does this node have the required interfaces? | ``MissingInterfaces`` |
/// | Does another node answer for it after a split brain? | ``Layer2Ownership/Outcome/reason`` |
/// | Does this node announce it over BGP? | ``BGPWithholdReason`` |
/// | Which nodes may announce it over any protocol? | ``NodeRejection`` |
///
/// To add a reason, add a case to one of these types. The compiler then requires its descriptor.
package struct ReasonDescriptor: Sendable, Hashable {
  /// How to fix the problem. `explain` prints the commands for the reason that applies to the most nodes.
  package enum Remedy: Sendable, Hashable {
    case editAdvertisement, editPool, removeExclusionLabel, repairSpeaker, repairNode
    /// Set `externalTrafficPolicy: Cluster`.
    case useAllNodes
  }

  package enum ReasonSeverity: Sendable, Hashable {
    /// The user configured this deliberately.
    case intentional
    case normal
    /// The reason indicates a problem, so every affected node emits an event.
    case warning
  }

  /// A condition or label that prevents a Node from announcing. A condition applies when it is `True`. A label
  /// applies regardless of its value.
  package struct NodeMarker: Sendable, Hashable {
    var isLabel = false
    package var name: String
    /// The capabilities that all speakers must publish through gossip before the marker takes effect. This ensures
    /// that all speakers elect the same node.
    ///
    /// Leave this empty for a marker that upstream supports. A new marker uses the next free bit, starting at bit
    /// 16: `.init(rawValue: 1 << 16)`.
    package var requiredCapabilities: SpeakerMetadata.Capabilities = []
  }

  /// The machine-readable reason code for logs and JSON. It matches upstream's code if there is one, and must never be
  /// renamed.
  package var code: String
  /// The reason code for BGP, or nil if upstream uses the same code for both protocols.
  private var bgpCode: String?
  /// The human-readable reason, phrased to complete a sentence about the Service or the node.
  package var message: String
  package var remedy: Remedy?
  package var severity: ReasonSeverity
  package var nodeMarker: NodeMarker?

  init(
    _ code: String, bgp bgpCode: String? = nil, _ message: String, _ remedy: Remedy? = nil,
    severity: ReasonSeverity = .normal, nodeMarker: NodeMarker? = nil
  ) {
    self.code = code
    self.bgpCode = bgpCode
    self.message = message
    self.remedy = remedy
    self.severity = severity
    self.nodeMarker = nodeMarker
  }

  var forBGP: ReasonDescriptor {
    var copy = self
    copy.code = bgpCode ?? code
    return copy
  }
}
