import ErrorText
import Glibc
package import Logging
package import NIOCore

/// Enforces ``ConnectionLimits`` on a listening socket, so that clients cannot exhaust the process's file
/// descriptors. The speaker needs descriptors for its packet sockets. Swift's thread pool also needs them to read
/// thread state, and aborts the process if none are left.
///
/// Per-connection errors are caught as well. Otherwise, the server would treat them as a failure of the listening
/// socket.
package final class ConnectionLimitHandler: ChannelDuplexHandler {
  package typealias InboundIn = any Channel
  package typealias InboundOut = any Channel
  package typealias OutboundIn = Never
  package typealias OutboundOut = Never

  private var connectionTable: ConnectionTable
  /// All connections, including those that are being closed.
  private var channels: [UInt64: any Channel] = [:]
  /// The maximum number of open connections. At this limit, the server stops accepting until a connection closes.
  private let maximumOpenChannels: Int
  private let logger: Logger
  private var hasLoggedEviction = false
  private var isAcceptPaused = false

  private init(_ limits: ConnectionLimits, logger: Logger) {
    let descriptorLimit = Int(clamping: ProcessMetrics.softLimit(on: RLIMIT_NOFILE) ?? 1024)
    let limits = limits.scaled(toDescriptorLimit: descriptorLimit)
    connectionTable = ConnectionTable(limits)
    maximumOpenChannels = limits.total * 5 / 4
    self.logger = logger
  }

  /// Installs this handler at the head of a listening socket's pipeline. Also adds an error handler after SwiftNIO's
  /// accept handler.
  package static func install(
    on channel: any Channel, _ limits: ConnectionLimits, logger: Logger
  ) async {
    let installed = channel.eventLoop.submit {
      let pipeline = channel.pipeline.syncOperations
      try pipeline.addHandler(ConnectionLimitHandler(limits, logger: logger), position: .first)
      // This is SwiftNIO's name for the handler that sets up accepted connections.
      let setup = try pipeline.context(name: "AcceptHandler")
      try pipeline.addHandler(
        ConnectionErrorHandler(logger: logger), position: .after(setup.handler))
    }
    do {
      try await installed.get()
    } catch {
      // Adding the handlers fails only if the listening socket is already closed.
      logger.debug("cannot apply the connection limit", error: error)
    }
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let channel = unwrapInboundIn(data)
    let client = channel.remoteAddress?.clientIP ?? ""
    let (id, evictedID) = connectionTable.add(from: client)
    channels[id] = channel
    let bound = NIOLoopBound((handler: self, context: context), eventLoop: context.eventLoop)
    channel.closeFuture.hop(to: context.eventLoop).whenComplete { _ in
      bound.value.handler.removeConnection(id, from: client, bound.value.context)
    }
    if let evictedID, let old = channels[evictedID] {
      if !hasLoggedEviction {
        logger.warning(
          "too many connections; closing the oldest ones",
          metadata: ["client": "\(client)"])
      }
      hasLoggedEviction = true
      old.close(promise: nil)
    } else if connectionTable.count <= 1 {
      hasLoggedEviction = false
    }
    context.fireChannelRead(data)
  }

  private func removeConnection(_ id: UInt64, from client: String, _ context: ChannelHandlerContext)
  {
    channels[id] = nil
    connectionTable.remove(id, from: client)
    guard isAcceptPaused, channels.count < maximumOpenChannels else { return }
    isAcceptPaused = false
    context.read()
  }

  package func read(context: ChannelHandlerContext) {
    isAcceptPaused = channels.count >= maximumOpenChannels
    if !isAcceptPaused { context.read() }
  }
}

/// Logs errors that affect only one connection, so that they do not stop the server.
private final class ConnectionErrorHandler: ChannelInboundHandler {
  typealias InboundIn = any Channel
  typealias InboundOut = any Channel

  private let logger: Logger

  init(logger: Logger) { self.logger = logger }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    logger.debug("cannot set up a connection", error: error)
  }
}

extension SocketAddress {
  /// The IP address without the port. An IPv4-mapped IPv6 address is converted to IPv4, so that both forms count as the
  /// same client.
  fileprivate var clientIP: String {
    let text = ipAddress ?? ""
    let mapped = "::ffff:"
    return text.hasPrefix(mapped) && text.contains(".")
      ? String(text.dropFirst(mapped.count)) : text
  }
}
