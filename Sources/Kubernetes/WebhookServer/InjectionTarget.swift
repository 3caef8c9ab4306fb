package import KubernetesAPI

/// An object that needs the webhook server's CA in its `caBundle` fields, so that API servers trust the server.
package struct InjectionTarget: Sendable, Hashable, CustomStringConvertible {
  package var resource: ResourceKind
  package var name: String
  /// A webhook of the object that the server activates after injecting the CA.
  var inactiveWebhook: SingleObjectWebhook?

  /// Returns the target for a webhook configuration.
  package static func validatingWebhooks(
    _ name: String, activating webhook: SingleObjectWebhook? = nil
  ) -> InjectionTarget {
    InjectionTarget(resource: .validatingWebhooks, name: name, inactiveWebhook: webhook)
  }

  /// Returns the target for a CRD's conversion webhook. A CRD without a conversion webhook is left unchanged.
  package static func conversion(ofCRD name: String) -> InjectionTarget {
    InjectionTarget(resource: .customResourceDefinition, name: name)
  }

  package var description: String { "\(resource.kind) \(name)" }
}

/// CA bundle injection for the API object of an ``InjectionTarget``.
extension LiveObject {
  /// Returns whether every `caBundle` field includes this CA, possibly among others.
  func trusts(authority: String) -> Bool {
    caBundles.allSatisfy { bundle in bundle?.contains(authority) ?? false }
  }

  /// Returns the object with `bundle` in every `caBundle` field, or `nil` if it is already up to date. Fields that an
  /// installer applies are never changed, because the installer would report a conflict when it applies them again.
  ///
  /// Admission webhooks also get ``changeCondition``. A manifest cannot contain the condition, because Kubernetes 1.26
  /// rejects the field in server-side apply. In an update, that version drops the field.
  func injectingCABundle(_ bundle: String) -> JSONValue? {
    let encoded = JSONValue.string(encodeBase64(Array(bundle.utf8)))
    guard caBundles.contains(where: { $0 != bundle }) else { return nil }
    var changed = value
    if let webhooks = value["webhooks"]?.arrayValue {
      changed["webhooks"] = .array(
        webhooks.map { webhook in
          var webhook = webhook
          webhook[path: ["clientConfig", "caBundle"]] = encoded
          if webhook["matchConditions"] == nil {
            webhook["matchConditions"] = [Self.changeCondition]
          }
          return webhook
        })
    }
    if value[path: Self.conversionClientConfigPath] != nil {
      changed[path: Self.conversionClientConfigPath + ["caBundle"]] = encoded
    }
    return changed
  }

  /// The match condition that skips the webhook for an update that changes neither the spec nor the labels. The webhook
  /// allows such updates anyway, so they do not need to fail while it is unreachable.
  private static let changeCondition: JSONValue = {
    let changes = ["spec", "metadata.labels"].map {
      "has(object.\($0)) != has(oldObject.\($0)) || (has(object.\($0)) && object.\($0) != oldObject.\($0))"
    }
    let expression = (["request.operation != 'UPDATE'"] + changes).joined(separator: " || ")
    return ["name": "spec-or-labels-changed", "expression": .string(expression)]
  }()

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
