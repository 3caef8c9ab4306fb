import KubernetesAPI

/// The value of a field in `spec.extensions` that turns a feature on or off.
package struct FeatureState: OpenEnum {
  package static let enabled: Self = "Enabled"
  package static let disabled: Self = "Disabled"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}
