package import KubernetesAPI
import KubernetesClient

/// An object that needs the webhook server's CA in its `caBundle` fields, so that API servers trust the server.
package struct InjectionTarget: Sendable, Hashable, CustomStringConvertible {
  package var resource: ResourceKind
  package var name: String
  /// The Service that serves a CRD's conversion webhook. It is injected along with the CA bundle, because the manifests
  /// may be installed in a non-default namespace.
  package var service: NamespacedName?

  package static func validatingWebhooks(_ name: String) -> InjectionTarget {
    InjectionTarget(
      resource: ResourceKind(
        group: "admissionregistration.k8s.io", version: "v1",
        kind: "ValidatingWebhookConfiguration", plural: "validatingwebhookconfigurations",
        isNamespaced: false),
      name: name)
  }

  /// Returns the target for a CRD's conversion webhook. A CRD without a conversion webhook is left unchanged.
  package static func conversion(
    ofCRD name: String, service: NamespacedName? = nil
  ) -> InjectionTarget {
    InjectionTarget(
      resource: ResourceKind(
        group: "apiextensions.k8s.io", version: "v1", kind: "CustomResourceDefinition",
        plural: "customresourcedefinitions", isNamespaced: false),
      name: name, service: service)
  }

  package var description: String { "\(resource.kind) \(name)" }
}

/// CA bundle injection for the API object of an ``InjectionTarget``.
extension LiveObject {
  /// Returns whether every `caBundle` field includes this CA, possibly among others.
  func trusts(authority: String) -> Bool {
    caBundles.allSatisfy { bundle in bundle?.contains(authority) ?? false }
  }

  /// Returns the object with `bundle` in every `caBundle` field and `service` as its conversion webhook's Service, or
  /// `nil` if it is already up to date.
  func injectingCABundle(_ bundle: String, service: NamespacedName? = nil) -> JSONValue? {
    let encoded = JSONValue.string(encodeBase64(Array(bundle.utf8)))
    let hasOtherService = service.map(hasConversionService(otherThan:)) ?? false
    guard hasOtherService || caBundles.contains(where: { $0 != bundle }) else {
      return nil
    }
    var changed = value
    if let webhooks = value["webhooks"]?.arrayValue {
      changed["webhooks"] = .array(
        webhooks.map { webhook in
          var webhook = webhook
          webhook[path: ["clientConfig", "caBundle"]] = encoded
          return webhook
        })
    }
    if value[path: Self.conversionClientConfigPath] != nil {
      changed[path: Self.conversionClientConfigPath + ["caBundle"]] = encoded
    }
    if hasOtherService, let service {
      changed[path: Self.conversionClientConfigPath + ["service", "name"]] = .string(service.name)
      changed[path: Self.conversionClientConfigPath + ["service", "namespace"]] = .string(
        service.namespace)
    }
    return changed
  }

  /// Returns whether the conversion webhook refers to a different Service. A webhook with a URL is user-managed and is
  /// left unchanged.
  private func hasConversionService(otherThan service: NamespacedName) -> Bool {
    guard let registered = value[path: Self.conversionClientConfigPath + ["service"]] else {
      return false
    }
    return registered["name"] != .string(service.name)
      || registered["namespace"] != .string(service.namespace)
  }

  private static let conversionClientConfigPath = ["spec", "conversion", "webhook", "clientConfig"]

  /// The decoded content of each `caBundle` field, with `nil` for a missing or invalid field.
  private var caBundles: [String?] {
    var clientConfigs = (value["webhooks"]?.arrayValue ?? []).map { $0["clientConfig"] ?? .null }
    if let conversion = value[path: Self.conversionClientConfigPath] {
      clientConfigs.append(conversion)
    }
    return clientConfigs.map { clientConfig in
      clientConfig["caBundle"]?.stringValue.flatMap { decodeBase64($0) }
        .map { String(decoding: $0, as: UTF8.self) }
    }
  }
}
