import KubernetesAPI
import Testing

@testable import Announcement
@testable import Layer2
@testable import MetalLBSpeaker

@Suite struct FootprintTests {
  /// With 5,000 Services, 200 more bytes cost a megabyte on every node.
  @Test func `The values that exist for each Service stay small`() {
    #expect(MemoryLayout<CachedService>.stride <= 192)
    #expect(MemoryLayout<CachedEndpointSlice>.stride <= 104)
    #expect(MemoryLayout<SpeakerStateMachine.ServiceRecord>.stride <= 192)
    #expect(MemoryLayout<SpeakerStateMachine.Effect>.stride <= 80)
    #expect(MemoryLayout<Layer2Ownership.Outcome>.stride <= 24)
    #expect(MemoryLayout<BGPAnnouncementTracker.Outcome>.stride <= 40)
    #expect(MemoryLayout<Layer2Responder.Entry>.stride <= 136)
  }

  @Test func `Cached objects are read from Protobuf and from JSON`() throws {
    func check<Cached: CachedObject>(_ type: Cached.Type, _ source: Cached.Source) throws {
      #expect(Cached.protobufDecoder != nil)
      let decoded: Cached = try JSONText(parsing: source.jsonBytes()).decode()
      #expect(decoded == Cached(source))
      #expect(decoded.metadata == source.metadata)
    }
    var metadata = ObjectMeta(name: "web", namespace: "shop", resourceVersion: "7")
    try check(CachedEndpointSlice.self, EndpointSlice(metadata: metadata, addressType: "IPv4"))
    metadata.uid = "1234"
    try check(CachedService.self, Service(metadata: metadata))
  }
}
