import NetworkAddresses
import Testing

@testable import Announcement

/// In the election order of the address, node 3 ranks ahead of node 1, and node 2 behind it.
@Suite struct SplitBrainResolverTests {
  private let start = ContinuousClock.now
  private let address = IPAddress("192.168.1.240") ?? .v4(.unspecified)

  private func rival(
    _ resolver: SplitBrainResolver, after time: Duration, isPartitioned: Bool = true
  ) -> String? {
    var node = NodeState()
    node.isPartitioned = isPartitioned
    return resolver.rival(
      of: "node1", for: [address], candidates: [], hasOutdatedRecords: false, hasYielded: false,
      in: ClusterView(nodes: ["node2": node, "node3": node]),
      now: start + time)
  }

  @Test func `A partitioned node counts as responding for three seconds after its last frame`() {
    var resolver = SplitBrainResolver()
    _ = resolver.recordFrame(from: "node3", for: address, now: start)
    #expect(rival(resolver, after: .milliseconds(2999)) == "node3")
    #expect(rival(resolver, after: .seconds(3)) == nil)
    #expect(rival(resolver, after: .zero, isPartitioned: false) == nil)
  }

  @Test func `A node with a lower rank wins only if it does not give way`() {
    var resolver = SplitBrainResolver()
    for second in 0...3 {
      _ = resolver.recordFrame(from: "node2", for: address, now: start + .seconds(second))
      #expect(rival(resolver, after: .seconds(second)) == (second == 3 ? "node2" : nil))
    }
  }

  @Test func `A gap between frames resets how long a node has been responding`() {
    var resolver = SplitBrainResolver()
    let reports = [0, 2, 3, 7].map {
      resolver.recordFrame(from: "node3", for: address, now: start + .seconds($0))
    }
    #expect(reports == [nil, true, false, nil])
  }
}
