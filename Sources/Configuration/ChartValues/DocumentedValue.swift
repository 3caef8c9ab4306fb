package import KubernetesAPI

/// A value of upstream's chart, and whether it has an effect in this implementation.
package struct DocumentedValue: Sendable {
  /// The path of the value, such as `speaker.frr.enabled`. It also covers all nested values.
  package var path: String
  /// The chart's default and the reason why the value is ignored, or nil if the value has an effect.
  package var ignored: (defaultValue: JSONValue, reason: String)?

  package static let all = UpstreamChart.rules.map { rule in
    var value = DocumentedValue(path: rule.path.joined(separator: "."))
    if case .ignored(let defaultValue, let reason) = rule.effect {
      value.ignored = (defaultValue, reason)
    }
    return value
  }
}
