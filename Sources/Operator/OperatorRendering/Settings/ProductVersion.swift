/// The version of the binary, image, manifests, bundle and chart (Semantic Versioning 2.0.0).
package enum ProductVersion {
  package static let current = "1.1.0"
  /// The label in which the Deployments of the operator and the webhook server record the version of their manifest.
  /// Users choose their own image tags, and kustomizations often overwrite `app.kubernetes.io/version`.
  package static let label = "metallb.io/version"
}
