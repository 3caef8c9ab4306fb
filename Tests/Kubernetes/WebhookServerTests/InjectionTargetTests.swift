import KubernetesAPI
import Testing

@testable import WebhookServer

/// Tests how a webhook server updates the conversion webhook settings of a CRD.
@Suite struct InjectionTargetTests {
  @Test(
    arguments: [
      ["url": "https://localhost:1/convert"],
      ["service": ["name": "webhooks", "namespace": "metallb-system"]],
    ] as [JSONValue])
  func `Only the CA bundle of a conversion webhook is changed`(clientConfig: JSONValue) throws {
    let definition: JSONValue = [
      "metadata": ["name": "bgppeers.metallb.io"],
      "spec": ["conversion": ["strategy": "Webhook", "webhook": ["clientConfig": clientConfig]]],
    ]
    var changed = try #require(try LiveObject(definition).injectingCABundle("authority"))
    // The object is now up to date, so it is not written again.
    #expect(try LiveObject(changed).injectingCABundle("authority") == nil)
    changed[path: ["spec", "conversion", "webhook", "clientConfig", "caBundle"]] = nil
    #expect(changed == definition)
  }
}
