/// Everything that logs, events and people's commands say about one reason not to announce a Service.
///
/// | Question | Reasons, each with its row |
/// |---|---|
/// | Is the Service announced at all? | ``Ineligibility`` |
/// | Does this node announce it on layer 2? | ``WithholdReason`` |
/// | Has this node the interfaces for it? | ``InterfaceShortage`` |
/// | Does another node answer for it, after a split brain? | ``Layer2Ownership/Outcome/reason`` |
/// | Does this node announce it over BGP? | ``BGPWithholdReason`` |
/// | Which nodes may announce it, by any protocol? | ``NodeRefusal`` |
///
/// A new reason is a new case: the compiler then asks for its row.
package struct ReasonRow: Sendable, Hashable {
  /// What mends it. `explain` prints the commands for the reason that most nodes have.
  package enum Remedy: Sendable, Hashable {
    case editAdvertisement, editPool, removeExclusionLabel, repairSpeaker, repairNode, endDrain
    /// `externalTrafficPolicy: Cluster`
    case useAllNodes
  }

  package enum Weight: Sendable, Hashable {
    /// A user asked for exactly this.
    case wanted
    case usual
    /// Every node that has the reason sends an event.
    case fault
  }

  /// A condition of a Node that is `True`, or a label with any value, with which the Node announces nothing.
  package struct Sign: Sendable, Hashable {
    var isLabel = false
    package var name: String
    /// The sign counts only while gossip shows that all speakers have these capabilities, so that they elect the same node. Leave
    /// it empty for a sign that upstream knows. A new sign takes the next free bit from 16 on: `.init(rawValue: 1 << 16)`.
    package var needs: SpeakerMetadata.Capabilities = []
  }

  /// For machines, in log lines and JSON; upstream's word where it has one. Never renamed.
  package var word: String
  /// The word for BGP, if upstream has another one there.
  private var bgpWord: String?
  /// For people, as the end of a sentence about the Service or the node.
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
