import ClusterConfiguration
import ErrorText
import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
package import WebhookServer

/// Validates the legacy ConfigMap.
extension ConfigurationWebhooks {
  /// The registration that limits the webhook to the legacy ConfigMap.
  ///
  /// The operator's own writes skip the webhook. Its label alone does not identify them, because the label is still
  /// present when a user applies a document over the generated one. The operator's field manager has the same name as
  /// the label's value.
  package var configMapWebhook: SingleObjectWebhook {
    let descriptor = ValidatingWebhookDescriptor.configMap
    let exemption = """
      has(object.metadata.labels) && '\(LegacyDocument.renderedByLabel)' in object.metadata.labels \
      && has(request.options.fieldManager) && request.options.fieldManager == '\(LegacyDocument.renderedByOperator)'
      """
    return SingleObjectWebhook(
      name: descriptor.name,
      rule: descriptor.resource.admissionRule(operations: descriptor.operations),
      object: NamespacedName(namespace: options.namespace, name: options.configMapName),
      exemption: exemption)
  }

  func validateConfigMap(_ request: AdmissionRequest) async -> AdmissionResponse {
    guard var configMap = try? request.object?.decode(ConfigMap.self),
      configMap.metadata.namespace == options.namespace,
      configMap.metadata.name == options.configMapName
    else { return .allowed() }
    let old = try? request.oldObject?.decode(ConfigMap.self)
    if let old, old.data == configMap.data { return .allowed() }
    // Another application can use the same name. An edit that only makes MetalLB's document unrecognizable is a mistake.
    let wasInUse = old.map { !$0.isForeign && $0.containsLegacyDocument } ?? false
    guard wasInUse || !configMap.isForeign else { return .allowed() }

    let before: ConfigurationSources
    do {
      before = try await reader.sources(beforeChangeTo: ConfigMap.resource)
    } catch {
      return .allowed(warnings: ["cannot validate this ConfigMap: \(error.plainText)"])
    }
    if configMap.isRendered {
      // The operator overwrites the document, unless a user has replaced it while there are no AddressPools.
      guard old != nil, before.addressPools.isEmpty else { return .allowed() }
      configMap.metadata.labels[LegacyDocument.renderedByLabel] = nil
    }
    var after = before
    after.legacy = configMap
    let admission = ConfigurationAdmission(
      before: before, after: after, object: ConfigurationObject(configMap), isNew: old == nil)
    if let denial = admission.denial { return .denied(denial, warnings: admission.warnings) }
    let disruptions = old == nil ? [] : await disruptionWarnings(from: before, to: after)
    return .allowed(warnings: disruptions + admission.warnings)
  }
}
