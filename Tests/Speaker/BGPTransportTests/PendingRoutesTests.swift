import BGP
import Testing

@testable import BGPTransport

@Suite struct PendingRoutesTests {
  @Test func `Repeated changes of a source leave only its latest routes to apply`() throws {
    let sources = ["web", "mail"].map { RouteSource(namespace: "default", name: $0) }
    var pending = PendingRoutes()
    for round in 1...10 {
      for source in sources {
        pending.set([try RouterLink.route("203.0.113.\(round)/32")], of: source)
      }
    }
    pending.set([], of: sources[0])
    #expect(pending.changes.map(\.source) == sources)
    #expect(
      pending.changes.map(\.announcements) == [[], [try RouterLink.route("203.0.113.10/32")]])
  }

  @Test(arguments: 0..<3) func `A removed source leaves nothing behind`(removed: Int) throws {
    var sources = ["web", "mail", "dns"].map { RouteSource(namespace: "default", name: $0) }
    var pending = PendingRoutes()
    for source in sources { pending.set([], of: source) }
    pending.remove(sources.remove(at: removed))
    let routes = [try RouterLink.route("203.0.113.1/32")]
    for source in sources { pending.set(routes, of: source) }
    #expect(Set(pending.changes.map(\.source)) == Set(sources))
    #expect(pending.changes.map(\.announcements) == [routes, routes])
  }
}
