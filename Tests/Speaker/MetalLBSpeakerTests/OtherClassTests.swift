import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests of `announceForClasses`.
@Suite(.timeLimit(.minutes(2))) struct OtherClassTests {
  private static let otherClass = "example.com/gateway"

  private func announceForOtherClass(_ scene: Scene, namespaceSelector: LabelSelector? = nil)
    async throws
  {
    try await retryOnConflict {
      var pool = try await scene.client.get(IPAddressPool.self, "gold", namespace: scene.namespace)
      pool.spec.extensions = .init(announceForClasses: [Self.otherClass])
      pool.spec.serviceAllocation = namespaceSelector.map { .init(namespaceSelectors: [$0]) }
      _ = try await scene.client.update(pool)
    }
  }

  @Test func `An address of another class is announced only while the pool admits its Service`()
    async throws
  {
    try await Scene.with(nodes: 1) { scene in
      let other = try #require(IPAddress("203.0.113.77"))
      try await scene.createService("gateway", at: other, loadBalancerClass: Self.otherClass)
      try await scene.withSpeaker(on: scene.nodes[0]) { speaker in
        try await speaker.isAnnouncing([scene.address])
        let name = "kubernetes.io/metadata.name"
        try await announceForOtherClass(
          scene, namespaceSelector: .init(matchLabels: [name: scene.namespace]))
        try await speaker.isAnnouncing([scene.address, other])
        try await announceForOtherClass(
          scene, namespaceSelector: .init(matchLabels: [name: "default"]))
        try await speaker.isAnnouncing([scene.address])
      }
    }
  }

  @Test func `An address of our own Service is not announced for another Service`() async throws {
    try await Scene.with(nodes: 1) { scene in
      let other = try #require(IPAddress("203.0.113.77"))
      try await announceForOtherClass(scene)
      // Without endpoints, our Service keeps the address but does not announce it.
      try await scene.client.delete(EndpointSlice.self, "web-1", namespace: scene.namespace)
      try await scene.createService("copy", loadBalancerClass: Self.otherClass)
      try await scene.createService("gateway", at: other, loadBalancerClass: Self.otherClass)
      try await scene.withSpeaker(on: scene.nodes[0]) { speaker in
        try await speaker.isAnnouncing([other])
        try await scene.client.delete(Service.self, "web", namespace: scene.namespace)
        try await speaker.isAnnouncing([scene.address, other])
      }
    }
  }
}
