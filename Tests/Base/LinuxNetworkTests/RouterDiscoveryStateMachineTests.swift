import NetworkAddresses
import SeededRandomness
import Testing

@testable import LinuxNetwork

struct RouterDiscoveryStateMachineTests {
  private let start = ContinuousClock.now
  private let firstRouter = IPv6Address(rawValue: 0xfe80 << 112 | 1)
  private let secondRouter = IPv6Address(rawValue: 0xfe80 << 112 | 2)

  @Test func `Advertisements are sent quickly at first, then every ten seconds`() {
    var search = RouterDiscoveryStateMachine(now: start)
    var times: [Duration] = []
    while times.count < 5 {
      let now = search.nextAdvertisementTime
      let isEarly = search.takeDueAdvertisement(now: now - .milliseconds(1))
      let isDue = search.takeDueAdvertisement(now: now)
      #expect(!isEarly && isDue)
      times.append(now - start)
    }
    #expect(times == [.zero, .seconds(1), .seconds(2), .seconds(12), .seconds(22)])
  }

  @Test func `A solicitation triggers an immediate advertisement, at most every three seconds`() {
    var search = RouterDiscoveryStateMachine(now: start)
    for _ in 0..<3 { _ = search.takeDueAdvertisement(now: search.nextAdvertisementTime) }
    search.handleSolicitation(now: start + .seconds(6))
    let isDue = search.takeDueAdvertisement(now: start + .seconds(6))
    #expect(isDue)
    search.handleSolicitation(now: start + .seconds(7))
    #expect(search.nextAdvertisementTime == start + .seconds(9))
  }

  @Test func `Selection does not flap between two routers, but a silent router is replaced`() {
    var search = RouterDiscoveryStateMachine(now: start)
    for _ in 0..<10 {
      search.handleAdvertisement(from: firstRouter)
      search.handleAdvertisement(from: secondRouter)
      #expect(search.router == firstRouter)
    }
    search.handleAdvertisement(from: secondRouter)
    #expect(search.router == firstRouter)
    search.handleAdvertisement(from: secondRouter)
    #expect(search.router == secondRouter)
  }

  @Test func `The only neighbor is assumed to be the router until an advertisement arrives`() {
    var search = RouterDiscoveryStateMachine(now: start)
    search.inferRouter(from: [firstRouter, secondRouter])
    #expect(search.router == nil)
    search.inferRouter(from: [firstRouter])
    #expect(search.router == firstRouter)
    search.handleAdvertisement(from: secondRouter)
    #expect(search.router == secondRouter)
    search.inferRouter(from: [firstRouter])
    #expect(search.router == secondRouter)
  }
}

struct RouterDiscoveryMessageTests {
  private static let router = IPAddress("fe80::1")

  private static func decode(
    _ bytes: [UInt8], source: IPAddress? = router, hopLimit: Int32 = 255
  ) throws -> RouterDiscoveryMessage? {
    RouterDiscoveryMessage(
      decoding: bytes.span.bytes, source: try #require(source), hopLimit: hopLimit)
  }

  @Test func `An advertisement offers no gateway and no prefix`() throws {
    let bytes = RouterDiscoveryMessage.advertisement.encode(
      macAddress: MACAddress("02:00:00:00:00:01"))
    #expect(
      bytes == [134, 0, 0, 0, 0, 0, 0, 0] + [UInt8](repeating: 0, count: 8) + [
        1, 1, 2, 0, 0, 0, 0, 1,
      ])
    #expect(try Self.decode(bytes) == .advertisement)
  }

  @Test func `Forwarded, truncated and unrelated messages are ignored`() throws {
    let bytes = RouterDiscoveryMessage.advertisement.encode(macAddress: nil)
    #expect(try Self.decode(bytes, hopLimit: 254) == nil)
    #expect(try Self.decode(bytes, source: IPAddress("fd00::1")) == nil)
    #expect(try Self.decode([134, 1] + bytes.dropFirst(2)) == nil)
    #expect(try Self.decode([136] + bytes.dropFirst()) == nil)
    for length in 0..<bytes.count { #expect(try Self.decode(Array(bytes.prefix(length))) == nil) }
    #expect(
      try Self.decode([133, 0, 0, 0, 0, 0, 0, 0], source: IPAddress("::")) == .solicitation)
  }

  @Test func `Arbitrary bytes never trap`() throws {
    var generator = SeededGenerator(seed: 1)
    for _ in 0..<10_000 {
      let count = Int.random(in: 0...40, using: &generator)
      _ = try Self.decode((0..<count).map { _ in UInt8.random(in: 130...137, using: &generator) })
    }
  }
}
