import BGP
import BGPMessages
import Logging
package import NetworkAddresses
import NIOCore
import NIOPosix
import Timekeeping

/// A monitoring station (BMP, RFC 7854): a TCP server that collects the routes of many speakers.
package struct BMPStation: Sendable, Hashable {
  package var address: IPAddress
  package var port: UInt16
  /// The name that identifies this speaker to the station. This is the node name.
  package var systemName: String
  package var version: String

  package init(address: IPAddress, port: UInt16, systemName: String, version: String = "") {
    self.address = address
    self.port = port
    self.systemName = systemName
    self.version = version
  }

  /// Parses the address of a station. Returns nil if it is invalid.
  ///
  /// - Parameter text: `192.0.2.1:5000` or `[2001:db8::1]:5000`.
  package init?(_ text: String, systemName: String, version: String = "") {
    guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...])
    else { return nil }
    var host = text[..<colon]
    if host.first == "[", host.last == "]" { host = host.dropFirst().dropLast() }
    guard port > 0, let address = IPAddress(String(host)) else { return nil }
    self.init(address: address, port: port, systemName: systemName, version: version)
  }
}

/// The connection to a monitoring station, and the sessions that have been reported to it.
struct BMPConnection {
  let station: BMPStation
  var channel: (any Channel)?
  var sessions: [ConnectionID: BMPSession] = [:]
  /// The number of bytes that the kernel has not accepted yet.
  var unsentByteCount = 0
  var failureCount = 0
}

/// Sends a copy of all announced routes to a monitoring station.
///
/// Sessions never wait for the station. A station that reads too slowly is disconnected, and receives all routes again
/// on the next connection.
extension BGPEventLoop {
  /// The maximum backlog in bytes, which is enough for two full tables of a large cluster.
  private static let maximumBMPBacklog = 32 << 20
  private static let stationBackoff = Backoff(initial: .seconds(1), cap: .seconds(60), jitter: 0.5)

  func startBMPExport(to station: BMPStation) {
    bmpConnection = BMPConnection(station: station)
    connectToStation()
  }

  private func connectToStation() {
    guard let station = bmpConnection?.station, !isClosed else { return }
    let target: SocketAddress
    do {
      target = try SocketAddress(ipAddress: "\(station.address)", port: Int(station.port))
    } catch {
      return log.warn("cannot send routes to the BMP collector", error: error)
    }
    ClientBootstrap(group: eventLoop)
      .connectTimeout(.seconds(5))
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(StationHandler(loop: self))
        }
      }
      .connect(to: target).whenComplete { result in
        self.assumeIsolated { loop in
          switch result {
          case .success(let channel): loop.stationConnected(channel)
          case .failure(let error): loop.scheduleStationRetry(after: error)
          }
        }
      }
  }

  private func stationConnected(_ channel: any Channel) {
    guard let station = bmpConnection?.station, !isClosed, channel.isActive else {
      return channel.close(promise: nil)
    }
    bmpConnection?.channel = channel
    bmpConnection?.failureCount = 0
    log.logger.info("connected to the BMP collector")
    var bytes: [UInt8] = []
    let version = station.version.isEmpty ? "" : " \(station.version)"
    BMPMessage.initiation(
      systemName: station.systemName, description: "MetalLB speaker\(version)"
    ).encode(into: &bytes)
    for peer in stateMachine.statuses {
      guard let session = stateMachine.bmpSession(of: peer.name) else { continue }
      let updates = stateMachine.announcedUpdates(to: peer.name)
      bmpConnection?.sessions[session.connection] = session
      peerUpMessage(for: session).encode(into: &bytes)
      BMPMessage.encodeRouteMonitoring(
        for: session.peer.withCurrentTime, messages: updates, into: &bytes)
    }
    sendToStation(bytes)
  }

  private func scheduleStationRetry(after error: (any Error)?) {
    guard let old = bmpConnection, !isClosed else { return }
    if old.failureCount == 0 { log.warn("cannot reach the BMP collector; retrying", error: error) }
    let failureCount = old.failureCount + 1
    bmpConnection = BMPConnection(station: old.station, failureCount: failureCount)
    var generator = SystemRandomNumberGenerator()
    let delay = Self.stationBackoff.delay(afterFailures: failureCount, using: &generator)
    eventLoop.scheduleTask(in: TimeAmount(delay)) {
      self.assumeIsolated { $0.connectToStation() }
    }
  }

  /// Handles the loss of the connection to the station.
  func stationClosed(_ channel: any Channel) {
    guard bmpConnection?.channel === channel else { return }
    scheduleStationRetry(after: nil)
  }

  func stopBMPExport() {
    guard let channel = bmpConnection?.channel else { return }
    var bytes: [UInt8] = []
    BMPMessage.termination.encode(into: &bytes)
    bmpConnection = nil
    channel.writeAndFlush(ByteBuffer(bytes: bytes)).whenComplete { _ in
      channel.close(promise: nil)
    }
  }

  // MARK: Events

  /// Sends the BMP station a copy of the UPDATEs that were written to a peer.
  func mirrorToStation(_ messages: [UInt8], on connection: ConnectionID) {
    guard bmpConnection?.channel != nil, let session = bmpConnection?.sessions[connection] else {
      return
    }
    var bytes: [UInt8] = []
    BMPMessage.encodeRouteMonitoring(
      for: session.peer.withCurrentTime, messages: messages, into: &bytes)
    if !bytes.isEmpty { sendToStation(bytes) }
  }

  func reportToStation(_ report: PeerReport) {
    guard bmpConnection?.channel != nil else { return }
    let message: BMPMessage
    switch report.event {
    case .established:
      guard let session = stateMachine.bmpSession(of: report.peer) else { return }
      bmpConnection?.sessions[session.connection] = session
      message = peerUpMessage(for: session)
    case .lost(let failure):
      // The peer may have been renamed since the session started, so look for the connection that has closed.
      guard
        let closed = bmpConnection?.sessions.keys.first(where: {
          stateMachine.addresses(of: $0) == nil
        }),
        let session = bmpConnection?.sessions.removeValue(forKey: closed)
      else { return }
      message = .peerDown(session.peer.withCurrentTime, BMPMessage.PeerDownReason(failure))
    case .failed, .noNextHop, .synchronized, .listenErrorChanged: return
    }
    var bytes: [UInt8] = []
    message.encode(into: &bytes)
    sendToStation(bytes)
  }

  private func peerUpMessage(for session: BMPSession) -> BMPMessage {
    let channel = connections[session.connection]
    return .peerUp(
      session.peer.withCurrentTime,
      BMPMessage.PeerUpInfo(
        localAddress: session.addresses.local,
        localPort: UInt16(clamping: channel?.localAddress?.port ?? 0),
        remotePort: UInt16(clamping: channel?.remoteAddress?.port ?? 0),
        sentOpen: session.sentOpen, receivedOpen: session.receivedOpen))
  }

  private func sendToStation(_ bytes: [UInt8]) {
    guard let channel = bmpConnection?.channel else { return }
    guard (bmpConnection?.unsentByteCount ?? 0) < Self.maximumBMPBacklog else {
      log.warn("the BMP collector is reading too slowly; reconnecting")
      return channel.close(promise: nil)
    }
    bmpConnection?.unsentByteCount += bytes.count
    channel.writeAndFlush(ByteBuffer(bytes: bytes)).whenSuccess {
      self.assumeIsolated { loop in
        guard loop.bmpConnection?.channel === channel else { return }
        loop.bmpConnection?.unsentByteCount -= bytes.count
      }
    }
  }
}

/// Notifies the loop when a station closes its connection. Data from the station is discarded.
private final class StationHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let loop: BGPEventLoop

  init(loop: BGPEventLoop) { self.loop = loop }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {}

  func channelInactive(context: ChannelHandlerContext) {
    let channel = context.channel
    loop.assumeIsolated { $0.stationClosed(channel) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }
}

extension BMPMessage.PerPeerHeader {
  /// A copy of the header with the current time as its timestamp.
  fileprivate var withCurrentTime: Self {
    var copy = self
    copy.time = TimeSource.system.timeSinceEpoch
    return copy
  }
}

extension BMPMessage.PeerDownReason {
  fileprivate init(_ failure: SessionFailure) {
    switch failure {
    case .notification(let message): self = .remote(message)
    case .connectionLost: self = .remote(nil)
    default: self = .local(failure.notification)
    }
  }
}
