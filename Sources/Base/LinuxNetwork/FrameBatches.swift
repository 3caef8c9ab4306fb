import CLinuxNetwork

/// A buffer for a batch of frames received in a single system call.
package struct ReceivedFrames: ~Copyable {
  /// The maximum frame length in bytes. Longer frames are truncated. An ARP frame has 60 bytes, and a neighbor
  /// solicitation has 86 plus a few options.
  package static let maximumFrameLength = 512

  private static let capacity = CLN_BATCH_LIMIT

  private var frameStorage = [UInt8](repeating: 0, count: capacity * maximumFrameLength)
  private var frameLengths = [UInt32](repeating: 0, count: capacity)
  package private(set) var count = 0

  package init() {}

  /// Whether the batch is full, in which case more frames may be pending.
  package var isFull: Bool { count == Self.capacity }

  /// Returns the bytes of one frame, truncated to ``maximumFrameLength``.
  @_lifetime(borrow self)
  package func frame(at index: Int) -> RawSpan {
    let start = index * Self.maximumFrameLength
    let length = min(Int(frameLengths[index]), Self.maximumFrameLength)
    return frameStorage.span.bytes.extracting(start..<start + length)
  }

  mutating func fill(from socket: Int32) throws(LinuxError) {
    count = 0
    let received = cln_receive_frames(
      socket, &frameStorage, UInt32(Self.maximumFrameLength), &frameLengths, UInt32(Self.capacity))
    if received == -EAGAIN { return }
    count = Int(try LinuxError.check(received, "receive frames"))
  }
}

/// Frames to send, stored contiguously in one buffer. To add a frame, append its bytes and call ``endFrame()``.
package struct OutgoingFrames: ~Copyable {
  package var bytes: [UInt8] = []
  /// The offset in `bytes` at which each frame ends.
  private var endOffsets: [UInt32] = []

  package init() {}

  package mutating func removeAll() {
    bytes.removeAll(keepingCapacity: true)
    endOffsets.removeAll(keepingCapacity: true)
  }

  /// Completes a frame from the bytes appended since the last call. Does nothing if no bytes were appended.
  package mutating func endFrame() {
    let end = UInt32(truncatingIfNeeded: bytes.count)
    if end > endOffsets.last ?? 0 { endOffsets.append(end) }
  }

  func write(to socket: Int32) throws(LinuxError) -> Int {
    var sent = 0
    while sent < endOffsets.count {
      let result = endOffsets.withUnsafeBufferPointer { ends in
        cln_send_frames(
          socket, bytes, sent == 0 ? 0 : ends[sent - 1],
          ends.baseAddress.map { $0 + sent }, UInt32(ends.count - sent))
      }
      do {
        sent += Int(try LinuxError.check(result, "send frames"))
      } catch {
        guard error.wouldBlock || error.isOutOfBufferSpace else { throw error }
        break
      }
    }
    return sent
  }
}
