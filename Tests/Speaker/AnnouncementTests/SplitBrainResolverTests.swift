import Announcement
import NetworkAddresses
import Testing

@Suite struct SplitBrainResolverTests {
  private let start = ContinuousClock.now
  private let address = IPAddress("203.0.113.7") ?? .v4(.unspecified)

  @Test func `A node counts as responding for three seconds after its last frame`() {
    var resolver = SplitBrainResolver()
    _ = resolver.recordFrame(from: "a", for: address, now: start)
    let before = resolver.nodes(respondingFor: [address], now: start + .milliseconds(2999))
    #expect(before == ["a"])
    let after = resolver.nodes(respondingFor: [address], now: start + .seconds(3))
    #expect(after.isEmpty)
  }

  @Test func `A gap between frames resets how long a node has been responding`() {
    var resolver = SplitBrainResolver()
    let durations = [0, 2, 6].map {
      resolver.recordFrame(from: "a", for: address, now: start + .seconds($0))
    }
    #expect(durations == [.zero, .seconds(2), .zero])
  }

  @Test func `Earlier frames from a node are ignored after it leaves`() {
    var resolver = SplitBrainResolver()
    resolver.updateMembers(["a", "b"])
    for node in ["a", "b"] { _ = resolver.recordFrame(from: node, for: address, now: start) }
    resolver.updateMembers(["b"])
    let remaining = resolver.nodes(respondingFor: [address], now: start)
    #expect(remaining == ["b"])
    _ = resolver.recordFrame(from: "a", for: address, now: start)
    let afterNewFrame = resolver.nodes(respondingFor: [address], now: start)
    #expect(afterNewFrame == ["a", "b"])
  }
}
