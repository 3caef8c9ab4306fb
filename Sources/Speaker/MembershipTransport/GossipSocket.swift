import LinuxNetwork
import Membership
import NIOCore
import NIOPosix
import NetworkAddresses

/// The UDP socket of a member. It receives datagrams through a NIO channel, but sends them directly on the file
/// descriptor.
///
/// NIO closes the channel on most send errors, such as a missing route, a firewall rejection or a link that is
/// down. Bypassing the channel limits such an error to one datagram.
struct GossipSocket: Sendable {
  let channel: any Channel
  private let descriptor: Int32

  /// The requested size of the socket's receive buffer, in bytes. The kernel may grant less.
  private static let receiveBufferSize = 2 << 20
  private static let maximumDatagramSize = 64 << 10

  /// Opens and binds the socket.
  ///
  /// - Parameter receiver: Creates the handler for received datagrams.
  static func bind(
    to address: TransportAddress, on eventLoop: any EventLoop,
    receiver: @escaping @Sendable () -> DatagramReceiver
  ) async throws -> GossipSocket {
    let descriptor = try DatagramSocket.open(on: address)
    let channel = try await DatagramBootstrap(group: eventLoop)
      .channelOption(.socketOption(.so_rcvbuf), value: receiveBufferSize)
      .channelOption(
        .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: maximumDatagramSize)
      )
      // Datagrams rarely arrive together, and a second read would allocate another buffer only to find none.
      .channelOption(.maxMessagesPerRead, value: 1)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(receiver())
        }
      }
      .withBoundSocket(descriptor).get()
    return GossipSocket(channel: channel, descriptor: descriptor)
  }

  /// Sends a datagram without queuing it.
  ///
  /// Call this method only on the channel's event loop and only while the channel is active. Otherwise, the file
  /// descriptor may already be closed.
  func send(_ bytes: [UInt8], to address: MemberAddress) throws(LinuxError) {
    guard let host = IPAddress(bytes: address.unmappedBytes) else { return }
    try DatagramSocket.send(
      bytes, to: TransportAddress(host, port: address.port), from: descriptor)
  }
}
