import KubernetesAPI
import Testing

@testable import WebhookServer

/// Tests how a webhook server updates the conversion webhook settings of a CRD.
@Suite struct InjectionTargetTests {
  private static let service = NamespacedName(namespace: "net", name: "acme-webhooks")

  private static func makeCRD(clientConfig client: JSONValue) throws -> LiveObject {
    try
      ([
        "metadata": ["name": "bgppeers.metallb.io"],
        "spec": ["conversion": ["strategy": "Webhook", "webhook": ["clientConfig": client]]],
      ] as JSONValue).decode(LiveObject.self)
  }

  @Test func `A conversion webhook that refers to an old Service is updated`() throws {
    let moved = try Self.makeCRD(clientConfig: [
      "service": ["name": "webhooks", "namespace": "metallb-system", "path": "/convert"]
    ])
    let changed = try #require(moved.injectingCABundle("authority", service: Self.service))
    let client = changed[path: ["spec", "conversion", "webhook", "clientConfig"]]
    #expect(
      client?["service"] == ["name": "acme-webhooks", "namespace": "net", "path": "/convert"])
    // The object is now up to date, so it is not written again.
    #expect(
      try changed.decode(LiveObject.self).injectingCABundle("authority", service: Self.service)
        == nil)
  }

  @Test func `A conversion webhook with a URL keeps its URL`() throws {
    let url: JSONValue = ["url": "https://localhost:1/convert"]
    let changed = try #require(
      try Self.makeCRD(clientConfig: url).injectingCABundle("authority", service: Self.service))
    let client = changed[path: ["spec", "conversion", "webhook", "clientConfig"]]
    #expect(client?["url"] == url["url"])
    #expect(client?["service"] == nil)
  }
}
