import BGP
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

struct HeldRoutesTests {
  private let start = ContinuousClock.now

  private func routes(_ services: String...) throws -> HeldRoutes.Routes {
    let route = RouteAnnouncement(
      prefix: try #require(CIDRBlock("203.0.113.1/32")), attributes: AnnouncementAttributes())
    return Dictionary(
      uniqueKeysWithValues: services.map { (RouteSource(namespace: "default", name: $0), [route]) })
  }

  @Test func `Routes that are rejected before their deadline are rolled back`() throws {
    var held = HeldRoutes()
    held.take(try routes("old"), now: start, judgementTime: .seconds(6))
    let next = try routes("old", "new")
    held.take(next, now: start + .seconds(6), judgementTime: .seconds(6))
    let last = try routes("old", "new", "newer")
    held.take(last, now: start + .seconds(8), judgementTime: .seconds(6))
    #expect(held.routes == last)
    held.refuse(now: start + .seconds(9))
    #expect(held.routes == (try routes("old")))
    held.refuse(now: start + .seconds(90))
    #expect(held.routes == (try routes("old")))
  }

  /// A rejection after the deadline must be caused by another object.
  @Test func `A late rejection changes nothing`() throws {
    var held = HeldRoutes()
    held.take(try routes("old"), now: start, judgementTime: .seconds(6))
    held.refuse(now: start + .seconds(6))
    #expect(held.routes == (try routes("old")))
  }

  @Test func `With immediate results, a rejection applies to the next configuration`() throws {
    var held = HeldRoutes()
    held.take(try routes("old"), now: start, judgementTime: .zero)
    held.refuse(now: start)
    #expect(held.routes == (try routes("old")))
  }
}
