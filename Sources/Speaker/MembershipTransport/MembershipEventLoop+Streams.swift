import Membership
import NIOCore
import NIOPosix

extension MembershipEventLoop {
  /// Accepts or rejects an inbound connection.
  func accept(_ channel: any Channel) -> EventLoopFuture<Void> {
    let host = channel.remoteAddress?.ipAddress ?? ""
    guard streams.canAccept(from: host), let id = update({ $0.acceptStream() }) ?? nil else {
      metrics.recordRejectedStream()
      // NIO closes the channel when its initializer fails.
      return channel.eventLoop.makeFailedFuture(MembershipError.tooManyStreams)
    }
    streams.add(id, channel, from: host)
    metrics.recordOpenStreams(streams.count)
    return addHandler(for: id, to: channel)
  }

  /// Opens an outbound connection and sends the initial bytes.
  func open(_ id: StreamID, to address: MemberAddress, sending bytes: [UInt8]) {
    guard let target = address.socketAddress else {
      return eventLoop.execute { self.assumeIsolated { $0.streamEnded(id) } }
    }
    ClientBootstrap(group: eventLoop)
      .connectTimeout(TimeAmount(streamTimeout))
      .channelOption(.allowRemoteHalfClosure, value: true)
      .channelInitializer { channel in
        self.assumeIsolated { loop in
          // Register the channel now, so that it can be closed while it is still connecting.
          loop.streams.add(id, channel, from: nil)
          loop.metrics.recordOpenStreams(loop.streams.count)
          return loop.addHandler(for: id, to: channel)
        }
      }
      .connect(to: target)
      .whenComplete { result in
        switch result {
        case .success(let channel):
          channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil)
        case .failure: self.assumeIsolated { $0.streamEnded(id) }
        }
      }
  }

  private func addHandler(for id: StreamID, to channel: any Channel) -> EventLoopFuture<Void> {
    channel.eventLoop.makeCompletedFuture {
      try channel.pipeline.syncOperations.addHandler(StreamHandler(loop: self, stream: id))
    }
  }

  func handleStreamData(_ bytes: [UInt8], on id: StreamID) {
    guard streams.recordReceivedBytes(bytes.count, on: id) else {
      metrics.recordRejectedStream()
      close(id)
      return streamEnded(id)
    }
    update { $0.receive(bytes, on: id) }
  }

  func streamEnded(_ id: StreamID) {
    _ = streams.remove(id)
    metrics.recordOpenStreams(streams.count)
    update { $0.streamEnded(id) }
  }

  /// Sends the final response and closes the stream.
  func finish(_ id: StreamID, sending bytes: [UInt8]) {
    guard let (channel, closing) = streams.finish(id) else { return }
    channel.writeAndFlush(ByteBuffer(bytes: bytes)).whenComplete { result in
      switch result {
      case .success: channel.close(mode: closing, promise: nil)
      case .failure: channel.close(promise: nil)
      }
    }
  }

  func close(_ id: StreamID) {
    streams.remove(id)?.close(promise: nil)
    metrics.recordOpenStreams(streams.count)
  }

  func inputClosed(_ id: StreamID) {
    streams.inputClosed(id)?.close(promise: nil)
  }
}

/// Forwards a TCP connection's data and close events to the ``MembershipEventLoop``.
final class StreamHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let loop: MembershipEventLoop
  private let stream: StreamID

  init(loop: MembershipEventLoop, stream: StreamID) {
    self.loop = loop
    self.stream = stream
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = Array(unwrapInboundIn(data).readableBytesView)
    loop.assumeIsolated { [stream] in $0.handleStreamData(bytes, on: stream) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case .inputClosed? = event as? ChannelEvent else {
      return context.fireUserInboundEventTriggered(event)
    }
    loop.assumeIsolated { [stream] in $0.inputClosed(stream) }
  }

  func channelInactive(context: ChannelHandlerContext) {
    loop.assumeIsolated { [stream] in $0.streamEnded(stream) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }
}
