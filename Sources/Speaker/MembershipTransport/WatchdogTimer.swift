import LinuxNetwork
import NIOCore
import NIOPosix

/// A timer that is usually postponed before it expires.
///
/// NIO's event loop still wakes up at the deadline of a canceled timer, which would double the wakeups per heartbeat.
struct WatchdogTimer: Sendable {
  let channel: any Channel
  private let descriptor: Int32

  /// - Parameter onExpiry: Called on the event loop.
  init(on eventLoop: any EventLoop, onExpiry: @escaping @Sendable () -> Void) async throws {
    descriptor = try TimerDescriptor.open()
    channel = try await NIOPipeBootstrap(group: eventLoop)
      .channelInitializer { channel in
        channel.pipeline.addHandler(ExpiryHandler(onExpiry: onExpiry))
      }
      .takingOwnershipOfDescriptor(input: descriptor).get()
  }

  /// Replaces the deadline. If the previous deadline has just passed, its expiry may still be reported.
  func start(after delay: Duration) {
    // Wait until the event loop has handled its current events, because a descriptor must stay readable until then.
    channel.eventLoop.execute {
      guard channel.isActive else { return }
      TimerDescriptor.start(descriptor, nanoseconds: TimeAmount(delay).nanoseconds)
    }
  }

  private final class ExpiryHandler: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    private let onExpiry: @Sendable () -> Void

    init(onExpiry: @escaping @Sendable () -> Void) { self.onExpiry = onExpiry }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      // As with NIO's own timers, datagrams that are ready at the same time go first.
      context.eventLoop.execute(onExpiry)
    }
  }
}
