import Testing

@testable import HTTPServing

@Suite struct ConnectionTableTests {
  private let limits = ConnectionLimits(total: 6, perClient: 3, idleTimeout: .seconds(1))

  @Test func `A client that exceeds its limit loses its oldest connections`() {
    var table = ConnectionTable(limits)
    let other = table.add(from: "b")
    #expect(other.evictedID == nil)
    let evicted = (0..<5).compactMap { _ in table.add(from: "a").evictedID }
    #expect(evicted == [2, 3])
    #expect(table.count == 4)
  }

  @Test func `At the total limit, the client with the most connections loses one`() {
    var table = ConnectionTable(limits)
    for client in ["a", "a", "b", "b", "b", "c"] {
      let evicted = table.add(from: client).evictedID
      #expect(evicted == nil)
    }
    let evicted = table.add(from: "d").evictedID
    #expect(evicted == 3)
    // If several clients have the most connections, the oldest of their connections is evicted.
    let next = table.add(from: "e").evictedID
    #expect(next == 1)
    // When an evicted connection closes later, it is not subtracted a second time.
    table.remove(3, from: "b")
    #expect(table.count == 6)
  }

  @Test func `A server leaves most file descriptors to the rest of the process`() {
    let limits = ConnectionLimits(total: 1000, perClient: 500, idleTimeout: .seconds(1))
    #expect(limits.scaled(toDescriptorLimit: 65_536) == limits)
    let few = limits.scaled(toDescriptorLimit: 1024)
    #expect(few.total == 256 && few.perClient == 128)
  }
}
