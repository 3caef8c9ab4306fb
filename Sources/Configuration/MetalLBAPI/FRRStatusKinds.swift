package import KubernetesAPI

/// `frrk8s.metallb.io/v1beta1 FRRNodeState`: the state of FRR on one node. The object is named after the node.
package struct FRRNodeState: KubernetesResource {
  package static let resource = ResourceKind(
    group: frrK8sGroup, version: "v1beta1", kind: "FRRNodeState", plural: "frrnodestates",
    isNamespaced: false)

  package var metadata: ObjectMeta
  package var status: Status?

  package struct Status: Codable, Sendable, Hashable {
    package var runningConfig: String?
    /// `success`, or the error.
    package var lastConversionResult: String?
    /// `success`, or the error.
    package var lastReloadResult: String?

    package init() {}
  }

  package init(metadata: ObjectMeta, status: Status? = nil) {
    self.metadata = metadata
    self.status = status
  }
}
