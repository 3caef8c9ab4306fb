import CLinuxNetwork

/// A packet socket bound to one interface. It receives Ethernet frames that match a ``PacketFilter``.
///
/// Requires NET_RAW. Receiving and sending never block. The socket keeps working if the interface goes down and
/// comes back up. It stops receiving frames if the interface is deleted.
package struct PacketSocket: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  /// Opens a socket on an interface.
  ///
  /// - Parameter receiveBufferSize: The buffer size in bytes of kernel memory. A small frame takes about 800 bytes.
  ///   Without NET_ADMIN, the size is limited by net.core.rmem_max.
  package init(
    interface: Int32, filter: PacketFilter, receiveBufferSize: Int32 = 1 << 22
  ) throws(LinuxError) {
    let program = filter.instructions(onInterface: interface)
    socket = try OwnedDescriptor(
      cln_packet_socket(
        interface, filter.etherType, program, UInt16(program.count), receiveBufferSize),
      "open packet socket")
  }

  /// The file descriptor, which is readable when frames are pending.
  package var descriptor: Int32 { socket.rawValue }

  /// Reads as many pending frames as fit in the batch. The batch is empty if none are pending.
  package func receive(into batch: inout ReceivedFrames) throws(LinuxError) {
    try batch.fill(from: descriptor)
  }

  /// Sends frames in order and returns how many the kernel accepted. If the interface is down or its queue is full,
  /// the remaining frames are dropped.
  package func send(_ frames: borrowing OutgoingFrames) throws(LinuxError) -> Int {
    try frames.write(to: socket.rawValue)
  }
}
