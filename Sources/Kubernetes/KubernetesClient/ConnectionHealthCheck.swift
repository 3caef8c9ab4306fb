internal import NIOCore
internal import NIOHTTP2

/// Closes an HTTP/2 connection that has stopped responding, so that all its watches fail instead of hanging.
///
/// A connection that has been silent for one interval gets a PING (RFC 9113 §6.7), and is closed if it stays silent for
/// another interval. TCP keepalive is not enough, because the kernel suspends it while a request is unacknowledged.
final class ConnectionHealthCheck: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame

  /// A dead connection is closed at most three intervals after its last frame.
  static let interval = TimeAmount.seconds(9)

  /// The number of checks since the last frame arrived.
  private var checkCount = 0
  private var timer: Scheduled<Void>?

  /// Adds the handler to a channel. Call this on the channel's event loop after its HTTP/2 handler is installed.
  static func add(to channel: any Channel) throws {
    let pipeline = channel.pipeline.syncOperations
    let codec = try pipeline.handler(type: NIOHTTP2Handler.self)
    try pipeline.addHandler(ConnectionHealthCheck(), position: .after(codec))
  }

  func handlerAdded(context: ChannelHandlerContext) { scheduleCheck(context) }

  func handlerRemoved(context: ChannelHandlerContext) {
    timer?.cancel()
    timer = nil
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    checkCount = 0
    context.fireChannelRead(data)
  }

  private func scheduleCheck(_ context: ChannelHandlerContext) {
    timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) {
      self.check(context)
    }
  }

  private func check(_ context: ChannelHandlerContext) {
    checkCount += 1
    guard checkCount < 3 else { return context.close(promise: nil) }
    scheduleCheck(context)
    guard checkCount == 2 else { return }
    let ping = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: false))
    context.writeAndFlush(Self.wrapOutboundOut(ping), promise: nil)
  }
}
