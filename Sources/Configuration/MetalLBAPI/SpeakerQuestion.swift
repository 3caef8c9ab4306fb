package import KubernetesAPI

/// A question to a speaker, in an annotation of the speaker's `ConfigurationState`. So RBAC rules limit the users that
/// may ask.
///
/// A question names a Service and nothing else: that object limits what a speaker may probe, so a question is no tool
/// for network scans.
package struct SpeakerQuestion: Codable, Sendable, Hashable {
  package static let annotation = "metallb.io/question"

  package enum Want: String, Sendable, Hashable, CaseIterable {
    /// The speaker's decision about the Service, and its reason.
    case state
    /// The hosts that answer for the Service's addresses with ARP or NDP.
    case answer
    /// Whether its TCP ports open.
    case connection
    /// The sessions of the speaker and its announced routes; about no Service.
    case peers
    /// The moves of the Service's addresses to this node, or those of all Services when the question names none, as far
    /// as the speaker remembers.
    case moves
    /// The ARP and NDP frames around the last of these moves.
    case frames
    /// The rules of the node in nftables; about no Service.
    case rules
  }

  /// The answer has the same identifier.
  package var id: String
  /// `namespace/name` of a Service; empty when the question is about none.
  package var about: String
  /// Values of ``Want``; others get no answer.
  package var want: [String]

  package init(id: String, about: NamespacedName?, want: [Want]) {
    self.id = id
    self.about = about.map { "\($0)" } ?? ""
    self.want = want.map(\.rawValue)
  }

  /// Nil for invalid text.
  package init?(annotation text: String) {
    guard text.utf8.count <= 4096, let value = try? JSONValue(parsing: text),
      let question = try? value.decode(Self.self), !question.id.isEmpty
    else { return nil }
    self = question
  }

  package var text: String { (try? JSONValue(encoding: self).jsonText) ?? "" }

  package func wants(_ want: Want) -> Bool { self.want.contains(want.rawValue) }

  /// Nil when the question is about no Service.
  package var service: NamespacedName? {
    let parts = about.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else { return nil }
    return NamespacedName(namespace: String(parts[0]), name: String(parts[1]))
  }
}
