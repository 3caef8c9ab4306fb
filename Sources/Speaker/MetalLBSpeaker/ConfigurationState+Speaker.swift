import ConfigurationWatch
import KubernetesAPI
import KubernetesClient
import MetalLBAPI

extension SpeakerOptions {
  /// The name of this speaker's `ConfigurationState`.
  var stateName: NamespacedName {
    NamespacedName(
      namespace: namespace, name: ConfigurationStateWriter.Component.speaker(node: nodeName).name)
  }
}

extension APIClient {
  /// Sets one field under `status.extensions` of a `ConfigurationState`, or removes it if the value is null. With
  /// upstream's schema, the API server prunes these fields.
  func patchStateExtension(_ field: String, to value: JSONValue, of name: NamespacedName)
    async throws
  {
    _ = try await patch(
      ConfigurationState.resource, name.name, namespace: name.namespace,
      .merge(["status": ["extensions": [field: value]]]), subresource: "status")
  }
}
