import KubernetesAPI
import Testing

@testable import WebhookServer

@Suite struct SingleObjectWebhookTests {
  private let webhook = SingleObjectWebhook(
    name: "one", rule: ["resources": ["configmaps"]],
    object: NamespacedName(namespace: "lb", name: "config"), exemption: "false")

  @Test func `The rule is added only after the API server has kept a match condition`() throws {
    // An API server without match conditions returns the first version again after each update.
    let installed: JSONValue = ["webhooks": [["name": "one"], ["name": "other"]]]
    let probe = try #require(webhook.activated(in: installed))
    #expect(probe["webhooks"]?[0]?["rules"] == nil)
    let active = try #require(webhook.activated(in: probe))
    #expect(active["webhooks"]?[0]?["rules"] == [["resources": ["configmaps"]]])
    #expect(active["webhooks"]?[1] == ["name": "other"])
    #expect(webhook.activated(in: active) == nil)
  }

  @Test func `A rule without its match condition is removed`() throws {
    let unrestricted: JSONValue = [
      "webhooks": [["name": "one", "rules": [["resources": ["configmaps"]]]]]
    ]
    let changed = try #require(webhook.activated(in: unrestricted))
    #expect(changed["webhooks"]?[0]?["rules"] == nil)
  }

  @Test func `A registration without the webhook is left unchanged`() {
    #expect(webhook.activated(in: ["webhooks": [["name": "other"]]]) == nil)
  }
}
