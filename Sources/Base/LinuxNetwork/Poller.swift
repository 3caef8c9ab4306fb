import CLinuxNetwork

/// A level-triggered epoll set that waits on multiple descriptors. Use it from a single thread.
package struct Poller: ~Copyable {
  private let epoll: OwnedDescriptor

  package init() throws(LinuxError) {
    epoll = try OwnedDescriptor(cln_poller_create(), "create poller")
  }

  /// Registers a descriptor. The poller reports `token` whenever the descriptor is readable. Remove the descriptor
  /// before closing it.
  package func add(_ descriptor: Int32, token: UInt64) throws(LinuxError) {
    try LinuxError.check(cln_poller_add(epoll.rawValue, descriptor, token), "add to poller")
  }

  package func remove(_ descriptor: Int32) {
    _ = cln_poller_remove(epoll.rawValue, descriptor)
  }

  /// Waits until a descriptor is readable or the timeout expires. Stores the tokens of up to 32 readable descriptors
  /// in `tokens`.
  ///
  /// A nil timeout waits forever. The timeout is rounded up to whole milliseconds, so it never expires early.
  package func wait(timeout: Duration?, into tokens: inout [UInt64]) throws(LinuxError) {
    tokens.removeAll(keepingCapacity: true)
    var buffer = InlineArray<32, UInt64>(repeating: 0)
    var span = buffer.mutableSpan
    let count = span.withUnsafeMutableBufferPointer { slots in
      cln_poller_wait(
        epoll.rawValue, slots.baseAddress, Int32(slots.count), Self.milliseconds(timeout))
    }
    for index in 0..<Int(try LinuxError.check(count, "wait for descriptors")) {
      tokens.append(buffer[index])
    }
  }

  /// Converts a timeout to milliseconds, rounding up. Nil becomes -1, which means forever.
  package static func milliseconds(_ timeout: Duration?) -> Int32 {
    guard let timeout else { return -1 }
    guard timeout > .zero else { return 0 }
    let (seconds, attoseconds) = timeout.components
    guard seconds < 2_000_000 else { return 2_000_000_000 }
    let fraction = attoseconds / 1_000_000_000_000_000
    let rest = attoseconds % 1_000_000_000_000_000 > 0 ? 1 : 0
    return Int32(seconds * 1000 + fraction) + Int32(rest)
  }
}
