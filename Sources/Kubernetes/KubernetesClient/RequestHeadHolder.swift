internal import NIOCore
internal import NIOHTTP1

/// Sends the head of a request together with its body.
///
/// The HTTP client flushes both on their own, which costs a second system call and packet, and wakes the server twice.
final class RequestHeadHolder: ChannelOutboundHandler {
  typealias OutboundIn = HTTPClientRequestPart

  /// Whether the last write was a head. The body or the end follows at once.
  private var isHolding = false

  /// Call it on the event loop of a connection that has its HTTP handlers.
  static func add(to channel: any Channel) throws {
    let pipeline = channel.pipeline.syncOperations
    let encoder = try pipeline.handler(type: HTTPRequestEncoder.self)
    try pipeline.addHandler(RequestHeadHolder(), position: .after(encoder))
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    isHolding = if case .head = Self.unwrapOutboundIn(data) { true } else { false }
    context.write(data, promise: promise)
  }

  func flush(context: ChannelHandlerContext) {
    if !isHolding { context.flush() }
  }
}
