import KubernetesAPI

/// An API enum value that earlier versions spelled in lowercase.
///
/// The raw value is the CamelCase spelling. Both spellings are accepted.
package protocol CamelCaseValue: RawRepresentable<String>, CaseIterable, Sendable, Hashable {}

extension CamelCaseValue {
  /// Parses either spelling. Returns nil if the text is missing or is not a known value.
  package init?(anySpelling text: String?) {
    guard
      let value = Self.allCases.first(where: { $0.rawValue == text || $0.lowercaseValue == text })
    else { return nil }
    self = value
  }

  /// The lowercase spelling, which every version accepts.
  ///
  /// The operator uses this spelling in environment variables. That keeps older images working, and avoids
  /// restarting Pods when a user changes only the spelling in a resource.
  package var lowercaseValue: String { rawValue.lowercased() }
}

/// A field that holds a ``CamelCaseValue`` and preserves the user's spelling.
package struct AnySpelling<Value: CamelCaseValue>: OpenEnum {
  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
  package init(_ value: Value) { rawValue = value.rawValue }

  /// The parsed value, or nil if it is unknown.
  package var value: Value? { Value(anySpelling: rawValue) }
}

extension MetalLB {
  /// The values of `spec.extensions.gossipProfile`.
  package enum GossipProfile: String, CamelCaseValue {
    case upstream = "Upstream"
    case fast = "Fast"
  }

  /// The values of `spec.extensions.bfdScheduling`.
  package enum BFDScheduling: String, CamelCaseValue {
    case normal = "Normal"
    case realtime = "Realtime"
  }

  /// The values of `spec.extensions.nodeFailure`.
  package enum NodeFailureDetectionMode: String, CamelCaseValue {
    case fast = "Fast"
  }
}

extension L2Advertisement {
  /// The values of `spec.extensions.ownership`.
  package enum Ownership: String, CamelCaseValue {
    case upstream = "Upstream"
    case balanced = "Balanced"
  }
}
