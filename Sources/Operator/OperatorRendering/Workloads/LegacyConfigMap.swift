package import LegacyConfiguration
package import MetalLBAPI
import KubernetesAPI

/// The `config` ConfigMap, which passes the AddressPools to the controller and the speakers.
package enum LegacyConfigMap {
  /// The annotation that lets the operator adopt a user's ConfigMap. Its value must be `true`.
  package static let adoptAnnotation = "metallb.io/adopt"

  /// Renders the ConfigMap, which the MetalLB resource owns. If that resource is recreated, the operator also recreates
  /// the ConfigMap, provided that AddressPools exist.
  package static func render(
    _ document: LegacyDocument, for metalLB: MetalLB, namespace: String
  ) throws -> RenderedObject {
    let configMap = ConfigMap(
      metadata: ObjectMeta(
        name: LegacyDocument.configMapName, namespace: namespace,
        labels: [
          LegacyDocument.renderedByLabel: LegacyDocument.renderedByOperator,
          Inventory.label: namespace,
        ],
        ownerReferences: [metalLB.ownerReference(controller: true, blockOwnerDeletion: true)]),
      data: [LegacyDocument.dataKey: try document.yamlText()])
    return try RenderedObject(configMap)
  }
}
