import BGP
import LinuxNetwork
import NIOCore
import NIOPosix
import NetworkAddresses

extension BGPEventLoop {
  /// The timeout for sending buffered data on a closing connection.
  private static let closeTimeout = TimeAmount.seconds(1)

  // MARK: Opening

  /// Connects to a peer and reports the result to the state machine.
  func connect(_ id: ConnectionID, _ settings: PeerSettings) {
    let target: ConnectionTarget
    do {
      target = try ConnectionTarget(settings, links: unnumberedLinks)
    } catch {
      return dispatch { $0.closed(id, error, now: $1) }
    }
    ClientBootstrap(group: eventLoop)
      // Disable Nagle's algorithm, because a route change is a single small segment that must not wait for an ACK.
      .channelOption(.tcpOption(.tcp_nodelay), value: 1)
      .channelInitializer { channel in
        // Register the channel before it connects, so that the attempt can be canceled.
        self.assumeIsolated { $0.connections.add(id, channel) }
        return target.prepare(channel).flatMapThrowing {
          let handler = ConnectionHandler(loop: self, connection: id)
          try channel.pipeline.syncOperations.addHandler(handler)
        }
      }
      .connect(to: target.address).whenComplete { result in
        self.assumeIsolated { loop in
          switch result {
          case .success(let channel): loop.handleConnected(id, channel, settings)
          case .failure(let error): loop.connectionClosed(id, .init(error, settings))
          }
        }
      }
  }

  private func handleConnected(_ id: ConnectionID, _ channel: any Channel, _ settings: PeerSettings)
  {
    guard let addresses = addresses(of: channel, settings: settings) else {
      return channel.close(promise: nil)
    }
    dispatch { $0.connected(id, addresses, now: $1) }
  }

  /// Accepts an incoming connection. Returns nil if no peer with this address is allowed to connect.
  func accept(_ channel: any Channel) -> ConnectionID? {
    let interfaces = (try? NetworkInterface.all()) ?? []
    guard let addresses = addresses(of: channel, settings: nil, interfaces: interfaces) else {
      return nil
    }
    let interface = interfaces.first(with: addresses.local)?.name
    var connection: ConnectionID?
    var device: String?
    try? channel.withDescriptor { device = try TCPOptions.device(of: $0) }
    dispatch { stateMachine, now in
      let accepted = stateMachine.accept(addresses, interface: interface, device: device, now: now)
      guard let accepted else { return [] }
      // Register the channel before any message is sent on it.
      connections.add(accepted.connection, channel)
      connection = accepted.connection
      let settings = stateMachine.settings(of: accepted.connection.peer)?.connection
      // The socket inherits its device from the listener.
      let options = TCPOptions(ttlSecurityHops: settings.flatMap { TCPOptions($0).ttlSecurityHops })
      try? channel.withDescriptor { try options.apply(to: $0) }
      return accepted.actions
    }
    // The next hops depend on the peer's settings, which were not known until now.
    if let connection { updateNextHops(of: connection, channel: channel, interfaces: interfaces) }
    return connection
  }

  // MARK: Writing and closing

  func send(_ bytes: [UInt8], on id: ConnectionID) {
    guard let channel = connections[id] else { return }
    channel.writeAndFlush(ByteBuffer(bytes: bytes)).whenSuccess {
      self.assumeIsolated { loop in loop.dispatch { $0.sent(bytes.count, on: id, now: $1) } }
    }
  }

  /// Closes a connection after writing the pending bytes, and keeps reading until the peer also closes it. The kernel
  /// resets a connection that is closed with unread data, and the reset could overtake the NOTIFICATION.
  func closeGracefully(_ id: ConnectionID) {
    guard let channel = connections.beginClosing(id) else { return }
    guard channel.isActive else { return channel.close(promise: nil) }
    channel.writeAndFlush(ByteBuffer()).whenComplete { _ in
      channel.close(mode: .output, promise: nil)
    }
    eventLoop.scheduleTask(in: Self.closeTimeout) { channel.close(promise: nil) }
  }

  /// Handles a connection that closed, or that could not be opened because of `error`.
  func connectionClosed(_ id: ConnectionID, _ error: SessionFailure.ConnectionError? = nil) {
    if connections.remove(id) { dispatch { $0.closed(id, error, now: $1) } }
    completeShutdownIfDone()
  }
}

/// Forwards a connection's inbound bytes and lifecycle events to the loop.
final class ConnectionHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let loop: BGPEventLoop
  /// The connection's ID. For an incoming connection, it is nil until the state machine accepts the connection.
  private var connection: ConnectionID?

  init(loop: BGPEventLoop, connection: ConnectionID? = nil) {
    self.loop = loop
    self.connection = connection
  }

  func channelActive(context: ChannelHandlerContext) {
    guard connection == nil else { return }
    let channel = context.channel
    connection = loop.assumeIsolated { $0.accept(channel) }
    if connection == nil { context.close(promise: nil) }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard let connection else { return }
    let bytes = Array(unwrapInboundIn(data).readableBytesView)
    loop.assumeIsolated { loop in loop.dispatch { $0.received(bytes, on: connection, now: $1) } }
  }

  func channelInactive(context: ChannelHandlerContext) {
    guard let connection else { return }
    loop.assumeIsolated { $0.connectionClosed(connection) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }
}
