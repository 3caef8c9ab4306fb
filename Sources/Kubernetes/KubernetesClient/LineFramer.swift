internal import NIOCore

/// Splits a stream of bytes into lines. Memory is bounded: a line longer than the limit is an error, whether its end
/// has arrived or not.
struct LineFramer {
  struct LineTooLong: Error, Hashable { var limit: Int }

  private let limit: Int
  private var buffer = ByteBuffer()
  /// The number of readable bytes that are known to hold no line feed.
  private var searched = 0

  init(limit: Int) { self.limit = limit }

  mutating func append(_ bytes: ByteBuffer) {
    if buffer.readableBytes == 0 {
      buffer = bytes
    } else {
      buffer.discardReadBytes()
      buffer.writeImmutableBuffer(bytes)
    }
  }

  /// The next whole line without its line feed; `nil` until one has arrived. Empty lines are
  /// skipped.
  mutating func next() throws(LineTooLong) -> ByteBuffer? {
    while true {
      let length = buffer.withUnsafeReadableBytes { [searched] in
        $0[searched...].firstIndex(of: UInt8(ascii: "\n"))
      }
      guard let length else {
        searched = buffer.readableBytes
        guard searched <= limit else { throw LineTooLong(limit: limit) }
        return nil
      }
      guard length <= limit else { throw LineTooLong(limit: limit) }
      searched = 0
      let line = buffer.readSlice(length: length)
      buffer.moveReaderIndex(forwardBy: 1)
      if let line, line.readableBytes > 0 { return line }
    }
  }
}
