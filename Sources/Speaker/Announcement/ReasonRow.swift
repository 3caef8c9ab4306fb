/// Describes one reason for not announcing a Service, for use in logs, events and CLI output.
///
/// | Question | Type that lists the reasons |
/// |---|---|
/// | Is the Service announced at all? | ``Ineligibility`` |
/// | Does this node announce it on layer 2? | ``WithholdReason`` |
/// | Does this node have the required interfaces? | ``InterfaceShortage`` |
/// | Does another node answer for it after a split brain? | ``Layer2Ownership/Outcome/reason`` |
/// | Does this node announce it over BGP? | ``BGPWithholdReason`` |
/// | Which nodes may announce it over any protocol? | ``NodeRefusal`` |
///
/// To add a reason, add a case to one of these types. The compiler then requires its row.
package struct ReasonRow: Sendable, Hashable {
  /// How to fix the problem. `explain` prints the commands for the reason that applies to the most nodes.
  package enum Remedy: Sendable, Hashable {
    case editAdvertisement, editPool, removeExclusionLabel, repairSpeaker, repairNode
    /// Set `externalTrafficPolicy: Cluster`.
    case useAllNodes
  }

  package enum Weight: Sendable, Hashable {
    /// The user configured this deliberately.
    case wanted
    case usual
    /// Every affected node emits an event.
    case fault
  }

  /// A Node condition that is `True`, or a label with any value, that prevents the Node from announcing.
  package struct Sign: Sendable, Hashable {
    var isLabel = false
    package var name: String
    /// The capabilities that all speakers must publish through gossip before the sign takes effect, so that they elect
    /// the same node. Leave this empty for a sign that upstream supports. A new sign uses the next free bit, starting
    /// at bit 16: `.init(rawValue: 1 << 16)`.
    package var needs: SpeakerMetadata.Capabilities = []
  }

  /// The machine-readable reason code for logs and JSON. It matches upstream's code if there is one, and must never be
  /// renamed.
  package var word: String
  /// The reason code for BGP, if upstream uses a different one there.
  private var bgpWord: String?
  /// The human-readable reason, phrased to complete a sentence about the Service or the node.
  package var sentence: String
  package var remedy: Remedy?
  package var weight: Weight
  package var sign: Sign?

  init(
    _ word: String, bgp bgpWord: String? = nil, _ sentence: String, _ remedy: Remedy? = nil,
    weight: Weight = .usual, sign: Sign? = nil
  ) {
    self.word = word
    self.bgpWord = bgpWord
    self.sentence = sentence
    self.remedy = remedy
    self.weight = weight
    self.sign = sign
  }

  var forBGP: ReasonRow {
    var copy = self
    copy.word = bgpWord ?? word
    return copy
  }
}
