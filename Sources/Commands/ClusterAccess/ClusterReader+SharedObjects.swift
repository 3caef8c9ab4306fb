import ClusterModel
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering

extension ClusterReader {
  /// Reads the cluster-scoped objects that have the same name in every installation, and returns the namespaces that
  /// each object refers to, keyed by kind and name. Omits objects that are missing or unreadable.
  func sharedObjectNamespaces() async throws -> [String: Set<String>] {
    var namespaces: [String: Set<String>] = [:]
    for (kind, name) in [
      (ClusterRoleBinding.resource, OperatorManifest.operatorRoleBindingName),
      (ResourceKind.validatingWebhooks, WebhookServerNames.operator.configuration),
      (ResourceKind.validatingWebhooks, WebhookServerNames.controller.configuration),
    ] {
      let result = try await read(kind, in: nil, reportsFailure: false) {
        try await client.get(kind, name)
      }
      guard let object = result.value else { continue }
      let subjects = (object["subjects"]?.arrayValue ?? []).map { $0["namespace"]?.stringValue }
      let services = (object["webhooks"]?.arrayValue ?? []).map {
        $0["clientConfig"]?.webhookService?.namespace
      }
      namespaces["\(kind.kind) \(name)"] = Set((subjects + services).compactMap(\.self))
    }
    return namespaces
  }
}
