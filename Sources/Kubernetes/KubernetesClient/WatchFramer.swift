internal import NIOCore

#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

/// Splits the byte stream of a watch into events. To bound memory use, an event that exceeds the size limit is rejected
/// even before it has fully arrived.
struct WatchFramer {
  enum Framing {
    /// One event per line, as in JSON watches. Empty lines are skipped.
    case lines
    /// Each event is preceded by its length as a four-byte big-endian integer, as in Protobuf watches.
    case lengthPrefixed
  }

  struct EventTooLong: Error, Hashable, CustomStringConvertible {
    var limit: Int
    var description: String { "the event is longer than \(limit) bytes" }
  }

  let framing: Framing
  private let maximumEventSize: Int
  /// A copy of the received bytes. Retaining the connection's buffer instead would make the TLS handler copy the whole
  /// buffer on every read.
  private var bytes: [UInt8] = []
  /// The offset of the next event.
  private var eventOffset = 0
  /// The offset at which the search for the next line feed resumes.
  private var searchOffset = 0

  init(_ framing: Framing, maximumEventSize: Int) {
    self.framing = framing
    self.maximumEventSize = maximumEventSize
  }

  mutating func append(_ received: ByteBuffer) {
    // Free the buffer once it is drained. It can grow large during the initial list, but later events need little
    // space.
    if eventOffset == bytes.count { bytes = [] } else { bytes.removeFirst(eventOffset) }
    (eventOffset, searchOffset) = (0, searchOffset - eventOffset)
    received.withUnsafeReadableBytes { bytes.append(contentsOf: $0) }
  }

  /// Returns the next complete event without its framing, or `nil` if more data is needed.
  mutating func next() throws(EventTooLong) -> [UInt8]? {
    switch framing {
    case .lines: try nextLine()
    case .lengthPrefixed: try nextLengthPrefixedEvent()
    }
  }

  private mutating func nextLengthPrefixedEvent() throws(EventTooLong) -> [UInt8]? {
    let body = eventOffset + 4
    guard body <= bytes.count else { return nil }
    let length = bytes[eventOffset..<body].reduce(0) { $0 << 8 | Int($1) }
    guard length <= maximumEventSize else { throw EventTooLong(limit: maximumEventSize) }
    guard body + length <= bytes.count else { return nil }
    (eventOffset, searchOffset) = (body + length, body + length)
    return Array(bytes[body..<eventOffset])
  }

  private mutating func nextLine() throws(EventTooLong) -> [UInt8]? {
    while true {
      let end = bytes.withUnsafeBytes { [searchOffset] bytes -> Int? in
        guard let base = bytes.baseAddress,
          let found = memchr(base + searchOffset, 0x0A, bytes.count - searchOffset)
        else { return nil }
        return UnsafeRawPointer(found) - base
      }
      searchOffset = end ?? bytes.count
      guard searchOffset - eventOffset <= maximumEventSize else {
        throw EventTooLong(limit: maximumEventSize)
      }
      guard let end else { return nil }
      defer { (eventOffset, searchOffset) = (end + 1, end + 1) }
      if end > eventOffset { return Array(bytes[eventOffset..<end]) }
    }
  }
}
