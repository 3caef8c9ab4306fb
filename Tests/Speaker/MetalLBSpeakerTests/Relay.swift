import NIOCore
import NIOPosix
import Synchronization

/// A TCP proxy from a loopback port to a server, which can be disconnected to simulate an outage.
final class Relay: Sendable {
  private let listener: any Channel
  private let clients: Clients

  private final class Clients: Sendable {
    let channels = Mutex<[any Channel]>([])
  }

  var port: Int { listener.localAddress?.port ?? 0 }
  var openConnectionCount: Int { clients.channels.withLock { $0.count(where: \.isActive) } }

  /// - Parameter port: The port to listen on, or 0 to let the kernel choose one.
  init(port: Int = 0, to target: Int) async throws {
    let clients = Clients()
    listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelInitializer { client in
        clients.channels.withLock { $0.append(client) }
        // Nothing is read from the client until this future completes.
        return ClientBootstrap(group: client.eventLoop)
          .channelInitializer { server in
            server.eventLoop.makeCompletedFuture {
              try server.pipeline.syncOperations.addHandler(ForwardingHandler(to: client))
            }
          }
          .connect(host: "127.0.0.1", port: target)
          .flatMap { server in
            client.eventLoop.makeCompletedFuture {
              try client.pipeline.syncOperations.addHandler(ForwardingHandler(to: server))
            }
          }
      }
      .bind(host: "127.0.0.1", port: port).get()
    self.clients = clients
  }

  /// Closes the port and every connection.
  func disconnect() async {
    try? await listener.close()
    for client in clients.channels.withLock({ $0 }) { client.close(promise: nil) }
  }
}

/// Forwards data from one channel to another, and closes the second channel when the first closes.
private final class ForwardingHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let peerChannel: any Channel

  init(to peerChannel: any Channel) { self.peerChannel = peerChannel }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    peerChannel.writeAndFlush(unwrapInboundIn(data), promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    peerChannel.close(promise: nil)
    context.fireChannelInactive()
  }
}
