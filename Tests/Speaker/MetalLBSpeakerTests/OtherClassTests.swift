import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker
@testable import MetalLBAPI

/// Tests announcing Services of other load balancer classes with `announceForClasses`.
@Suite(.timeLimit(.minutes(2))) struct OtherClassTests {
  private static let otherClass = "example.com/gateway"

  private func announceForOtherClass(
    _ fixture: SpeakerFixture, namespaceSelector: LabelSelector? = nil
  )
    async throws
  {
    try await retryOnConflict {
      var pool = try await fixture.client.get(
        IPAddressPool.self, "gold", namespace: fixture.namespace)
      pool.spec.extensions = .init(announceForClasses: [Self.otherClass])
      pool.spec.serviceAllocation = namespaceSelector.map { .init(namespaceSelectors: [$0]) }
      _ = try await fixture.client.update(pool)
    }
  }

  @Test func `A Service of another class is announced only while the pool admits it`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let other = try #require(IPAddress("203.0.113.77"))
      try await fixture.createService("gateway", at: other, loadBalancerClass: Self.otherClass)
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        let name = "kubernetes.io/metadata.name"
        try await announceForOtherClass(
          fixture, namespaceSelector: .init(matchLabels: [name: fixture.namespace]))
        try await speaker.waitUntilAnnouncing([fixture.address, other])
        try await announceForOtherClass(
          fixture, namespaceSelector: .init(matchLabels: [name: "default"]))
        try await speaker.waitUntilAnnouncing([fixture.address])
      }
    }
  }

  @Test func `A Service of another class cannot take a MetalLB Service's address`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let other = try #require(IPAddress("203.0.113.77"))
      try await announceForOtherClass(fixture)
      // Without endpoints, the MetalLB Service keeps its address but is not announced.
      try await fixture.client.delete(EndpointSlice.self, "web-1", namespace: fixture.namespace)
      try await fixture.createService("copy", loadBalancerClass: Self.otherClass)
      try await fixture.createService("gateway", at: other, loadBalancerClass: Self.otherClass)
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        try await speaker.waitUntilAnnouncing([other])
        try await fixture.client.delete(Service.self, "web", namespace: fixture.namespace)
        try await speaker.waitUntilAnnouncing([fixture.address, other])
      }
    }
  }
}
