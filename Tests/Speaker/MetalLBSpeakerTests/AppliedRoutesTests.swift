import BGP
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

struct AppliedRoutesTests {
  private let start = ContinuousClock.now

  private func routes(_ services: String...) throws -> AppliedRoutes.Routes {
    let route = RouteAnnouncement(
      prefix: try #require(CIDRBlock("203.0.113.1/32")), attributes: AnnouncementAttributes())
    return Dictionary(
      uniqueKeysWithValues: services.map { (RouteSource(namespace: "default", name: $0), [route]) })
  }

  @Test func `Routes that are rejected before their deadline are rolled back`() throws {
    var applied = AppliedRoutes()
    applied.apply(try routes("old"), now: start, rejectionWindow: .seconds(6))
    let next = try routes("old", "new")
    applied.apply(next, now: start + .seconds(6), rejectionWindow: .seconds(6))
    let last = try routes("old", "new", "newer")
    applied.apply(last, now: start + .seconds(8), rejectionWindow: .seconds(6))
    #expect(applied.routes == last)
    applied.rollBack(now: start + .seconds(9))
    #expect(applied.routes == (try routes("old")))
    applied.rollBack(now: start + .seconds(90))
    #expect(applied.routes == (try routes("old")))
  }

  /// A rejection that arrives after the rejection window is attributed to another object, not to these routes.
  @Test func `A late rejection changes nothing`() throws {
    var applied = AppliedRoutes()
    applied.apply(try routes("old"), now: start, rejectionWindow: .seconds(6))
    applied.rollBack(now: start + .seconds(6))
    #expect(applied.routes == (try routes("old")))
  }

  @Test func `With no rejection window, a rejection does not roll back applied routes`() throws {
    var applied = AppliedRoutes()
    applied.apply(try routes("old"), now: start, rejectionWindow: .zero)
    applied.rollBack(now: start)
    #expect(applied.routes == (try routes("old")))
  }
}
