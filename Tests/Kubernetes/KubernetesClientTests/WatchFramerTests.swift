import NIOCore
import Testing

@testable import KubernetesClient

@Suite struct WatchFramerTests {
  private func drainEvents(_ framer: inout WatchFramer) throws -> [String] {
    var lines: [String] = []
    while let line = try framer.next() { lines.append(String(decoding: line, as: UTF8.self)) }
    return lines
  }

  /// Feeds the bytes to the framer in chunks of every size and checks the resulting events.
  private func expectEvents(_ events: [String], from bytes: [UInt8], using empty: WatchFramer)
    throws
  {
    for size in 1...bytes.count {
      var (framer, seen) = (empty, [String]())
      for start in stride(from: 0, to: bytes.count, by: size) {
        framer.append(ByteBuffer(bytes: bytes[start..<min(start + size, bytes.count)]))
        seen += try drainEvents(&framer)
      }
      #expect(seen == events)
    }
  }

  @Test func `lines are reassembled for every chunk size`() throws {
    let bytes = Array("one\n\ntwo\nthree\n".utf8)
    try expectEvents(
      ["one", "two", "three"], from: bytes, using: WatchFramer(.lines, maximumEventSize: 100))
  }

  @Test func `an incomplete line is buffered`() throws {
    var framer = WatchFramer(.lines, maximumEventSize: 100)
    framer.append(ByteBuffer(string: "on"))
    #expect(try framer.next() == nil)
    framer.append(ByteBuffer(string: "e\ntw"))
    #expect(try drainEvents(&framer) == ["one"])
    framer.append(ByteBuffer(string: "o\n"))
    #expect(try drainEvents(&framer) == ["two"])
  }

  @Test func `a line at the size limit is accepted, and a longer one is rejected`() throws {
    var framer = WatchFramer(.lines, maximumEventSize: 3)
    framer.append(ByteBuffer(string: "abc\n"))
    #expect(try drainEvents(&framer) == ["abc"])
    framer.append(ByteBuffer(string: "abcd\n"))
    #expect(throws: WatchFramer.EventTooLong(limit: 3)) { try framer.next() }
    // An oversized line is detected before its end arrives.
    var endless = WatchFramer(.lines, maximumEventSize: 3)
    endless.append(ByteBuffer(string: "abcd"))
    #expect(throws: WatchFramer.EventTooLong(limit: 3)) { try endless.next() }
  }

  @Test func `length-prefixed events are reassembled for every chunk size`() throws {
    let events = ["o\ne", "", String(repeating: "x", count: 300)]
    let bytes = events.flatMap { [0, 0, UInt8($0.count / 256), UInt8($0.count % 256)] + $0.utf8 }
    try expectEvents(
      events, from: bytes, using: WatchFramer(.lengthPrefixed, maximumEventSize: 300))
  }

  @Test func `an oversized length prefix is rejected before the event arrives`() {
    var framer = WatchFramer(.lengthPrefixed, maximumEventSize: 3)
    framer.append(ByteBuffer(bytes: [0, 0, 0, 4]))
    #expect(throws: WatchFramer.EventTooLong(limit: 3)) { try framer.next() }
  }
}
