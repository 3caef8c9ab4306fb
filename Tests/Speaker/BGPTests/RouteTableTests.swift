import NetworkAddresses
import Testing

@testable import BGP

struct RouteTableTests {
  private func route(_ number: Int, _ attributes: AnnouncementAttributes = .init())
    -> RouteAnnouncement
  {
    RouteAnnouncement(
      prefix: CIDRBlock(.v4(IPv4Address(rawValue: UInt32(number)))), attributes: attributes)
  }

  private let source = RouteSource(namespace: "default", name: "web")

  @Test func `Only the slots of changed routes are returned`() {
    var table = RouteTable()
    #expect(table.setRoutes((0..<100).map { route($0) }, of: source).count == 100)
    #expect(table.setRoutes((0..<100).map { route($0) }, of: source).isEmpty)
    let changed = (0..<100).map { route($0, .init(localPref: $0 == 7 ? 1 : nil)) }
    #expect(Set(table.setRoutes(changed, of: source)).count == 1)
  }

  @Test func `The slots of unused prefixes are reused`() {
    var table = RouteTable()
    var rib = AdjRIBOut()
    func takeBatch() {
      _ = rib.takeBatch(from: &table, forPeer: "router", families: [.ipv4], size: .max)
    }
    for round in 0..<50 {
      let routes = (0..<1000).map { route(round * 1000 + $0, .init(localPref: UInt32(round))) }
      rib.markDirty(table.setRoutes(routes, of: source))
      // Simulate a peer that is sometimes slow.
      if round % 3 == 0 { takeBatch() }
      if table.needsGarbageCollection { table.collectGarbage(ribs: [rib]) }
    }
    takeBatch()
    #expect(table.slotCount < 10_000)
    #expect(rib.announcedCount == 1000)
    let last = table.setRoutes([], of: source)
    #expect(last.count == 1000)
    rib.markDirty(last)
    let batch = rib.takeBatch(from: &table, forPeer: "router", families: [.ipv4], size: .max)
    #expect(
      Set(batch.withdrawnPrefixes[.ipv4] ?? []) == Set((49_000..<50_000).map { route($0).prefix }))
  }

  @Test func `A prefix that reclaims its free slot does not share it with a new prefix`() {
    var table = RouteTable()
    _ = table.setRoutes((0..<10).map { route($0) }, of: source)
    _ = table.setRoutes([], of: source)
    table.collectGarbage(ribs: [])
    #expect(table.prefix(of: 9) == nil)
    let routes = [9, 20, 3, 21, 8, 0].map { route($0) } + (30..<36).map { route($0) }
    _ = table.setRoutes(routes, of: source)
    #expect(table.slots(of: source).map(table.prefix) == routes.map(\.prefix))
    #expect(table.slotCount == routes.count)
  }

  @Test func `The IDs of unused attributes are reused`() {
    var table = RouteTable()
    for round in 0..<20_000 {
      _ = table.setRoutes([route(1, .init(localPref: UInt32(round)))], of: source)
      if table.needsGarbageCollection { table.collectGarbage(ribs: []) }
    }
    let id = table.desiredAttributes(for: 0, matchingSelections: [true])
    #expect(id.map { $0 < 5000 } == true)
    #expect(id.flatMap { table.attributes($0) }?.localPref == 19_999)
  }
}
