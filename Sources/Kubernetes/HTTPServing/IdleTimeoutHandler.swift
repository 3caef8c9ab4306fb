import NIOCore

/// Closes a connection that makes no progress within the idle timeout. This also covers clients that stop reading
/// the response.
final class IdleTimeoutHandler: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = Any
  typealias InboundOut = Any

  /// Returns the handlers that implement the idle timeout, in pipeline order.
  static func makeHandlers(idleTimeout: Duration) -> [any RemovableChannelHandler] {
    [IdleStateHandler(allTimeout: TimeAmount(idleTimeout)), IdleTimeoutHandler()]
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event is IdleStateHandler.IdleStateEvent else {
      return context.fireUserInboundEventTriggered(event)
    }
    context.close(promise: nil)
  }
}
