package import KubernetesAPI

/// Human-readable formatting of lists and durations.
extension BidirectionalCollection where Element == String {
  /// Formats the list as `a`, `a and b` or `a, b and c`. Long lists show the first elements and a count of the rest.
  package func formattedList(limit: Int = 5) -> String {
    guard count > limit + 1 else {
      let head = dropLast().joined(separator: ", ")
      return head.isEmpty ? last ?? "" : "\(head) and \(suffix(1).joined())"
    }
    return "\(prefix(limit).joined(separator: ", ")) and \(count - limit) more"
  }

  /// The end of a message about the first element, which lists the other elements. Empty if there are none.
  package var alsoAffectedSuffix: String {
    count > 1 ? "; this also affects \(dropFirst().formattedList(limit: 3))" : ""
  }

  /// The node names for use within a sentence. Long lists are replaced by a count, such as `7 nodes`.
  package var nodeSummary: String { count <= 6 ? formattedList() : "\(count) nodes" }

  /// The node names for use at the start of a sentence, for example `worker-1, worker-2, worker-3`.
  package var commaSeparatedNodes: String {
    count <= 6 ? joined(separator: ", ") : "\(count) nodes"
  }
}

extension Duration {
  /// The duration in its largest unit only, as in kubectl's AGE column: `42s`, `4m`, `5h`, `3d`.
  package var ageText: String {
    let seconds = Swift.max(0, components.seconds)
    return switch seconds {
    case ..<60: "\(seconds)s"
    case ..<3600: "\(seconds / 60)m"
    case ..<172_800: "\(seconds / 3600)h"
    default: "\(seconds / 86_400)d"
    }
  }

  /// The duration in seconds with two decimal places, for example `0.74 s`.
  package var gapText: String {
    let hundredths =
      components.seconds * 100 + (components.attoseconds + 5_000_000_000_000_000)
      / 10_000_000_000_000_000
    let rest = hundredths % 100
    return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest) s"
  }

  /// The duration in milliseconds with one decimal place, for example `0.2 ms`.
  package var latencyText: String {
    // Speakers report the duration, so calculate with a type that no reported value can overflow.
    let tenths = (attoseconds / 1_000_000_000_000 + 50) / 100
    return "\(tenths / 10).\(tenths % 10) ms"
  }
}

extension Int {
  /// Returns the number followed by the singular or plural noun, for example `1 node` or `3 nodes`.
  package func counted(_ noun: String, _ plural: String? = nil) -> String {
    self == 1 ? "1 \(noun)" : "\(self) \(plural ?? noun + "s")"
  }
}

extension [String: String] {
  /// The labels in selector syntax, for example `app=web,tier=front`.
  package var selectorText: String {
    sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ",")
  }
}

extension ObjectReference {
  /// The kind and name, for example `IPAddressPool gold`.
  package var kindAndName: String { "\(kind ?? "") \(name ?? "")" }
}
