package import KubernetesAPI

/// A webhook that the API server must call for one object, and never for other objects of the same kind.
///
/// Only a match condition can select an object by name, and Kubernetes 1.27 and earlier drop match conditions. The
/// installation therefore registers the webhook without rules, so that it matches nothing. The server adds the rule once
/// the stored registration shows that the API server keeps match conditions.
package struct SingleObjectWebhook: Sendable, Hashable {
  private let name: String
  private let rule: JSONValue
  private let namespaceSelector: JSONValue
  private let conditions: JSONValue

  /// - Parameters:
  ///   - name: The name of the webhook in its registration.
  ///   - rule: The admission rule for the object's kind, with all defaults spelled out.
  ///   - exemption: A CEL expression for the requests that skip the webhook.
  package init(name: String, rule: JSONValue, object: NamespacedName, exemption: String) {
    self.name = name
    self.rule = rule
    namespaceSelector = ["matchLabels": ["kubernetes.io/metadata.name": .string(object.namespace)]]
    let expression =
      "object.metadata.name == \(JSONValue.string(object.name).jsonText) && !(\(exemption))"
    conditions = [["name": "single-object", "expression": .string(expression)]]
  }

  /// Returns a webhook configuration after the next step of the activation, or `nil` if the webhook is active or is not
  /// part of the configuration.
  func activated(in configuration: JSONValue) -> JSONValue? {
    guard var webhooks = configuration["webhooks"]?.arrayValue,
      let index = webhooks.firstIndex(where: { $0["name"]?.stringValue == name })
    else { return nil }
    var webhook = webhooks[index]
    if webhook["matchConditions"] == nil {
      webhook["rules"] = nil
    } else {
      webhook["rules"] = [rule]
      webhook["namespaceSelector"] = namespaceSelector
    }
    webhook["matchConditions"] = conditions
    guard webhook != webhooks[index] else { return nil }
    webhooks[index] = webhook
    var changed = configuration
    changed["webhooks"] = .array(webhooks)
    return changed
  }
}
