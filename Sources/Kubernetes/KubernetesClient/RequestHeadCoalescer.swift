internal import NIOCore
internal import NIOHTTP1

/// Sends the head of a request together with its body.
///
/// The HTTP client flushes the head and the body separately, which costs an extra system call and packet and wakes the
/// server twice.
final class RequestHeadCoalescer: ChannelOutboundHandler {
  typealias OutboundIn = HTTPClientRequestPart

  /// Whether the last write was a request head. The body or end always follows immediately.
  private var isHeadPending = false

  /// Adds the handler to a channel. Call this on the channel's event loop after its HTTP handlers are installed.
  static func add(to channel: any Channel) throws {
    let pipeline = channel.pipeline.syncOperations
    let encoder = try pipeline.handler(type: HTTPRequestEncoder.self)
    try pipeline.addHandler(RequestHeadCoalescer(), position: .after(encoder))
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    isHeadPending = if case .head = Self.unwrapOutboundIn(data) { true } else { false }
    context.write(data, promise: promise)
  }

  func flush(context: ChannelHandlerContext) {
    if !isHeadPending { context.flush() }
  }
}
