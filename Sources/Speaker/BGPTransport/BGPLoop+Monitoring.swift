import BGP
import BGPMessages
import Logging
package import NetworkAddresses
import NIOCore
import NIOPosix
import Timekeeping

/// A monitoring station (BMP, RFC 7854): a TCP server that collects the routes of many speakers.
package struct MonitoringStation: Sendable, Hashable {
  package var address: IPAddress
  package var port: UInt16
  /// The name under which this speaker appears at the station, which is the node name.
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
struct MonitoringExport {
  let station: MonitoringStation
  var channel: (any Channel)?
  var sessions: [ConnectionID: MonitoredSession] = [:]
  /// The number of bytes that the kernel has not accepted yet.
  var unsentBytes = 0
  var failures = 0
}

/// Sends a copy of all announced routes to a monitoring station.
///
/// Sessions never wait for the station. A station that reads too slowly is disconnected, and receives all routes again
/// on the next connection.
extension BGPLoop {
  /// The maximum backlog in bytes, which is enough for two full tables of a large cluster.
  private static let monitoringLimit = 32 << 20
  private static let stationRetry = Backoff(initial: .seconds(1), cap: .seconds(60), jitter: 0.5)

  func monitor(for station: MonitoringStation) {
    monitoring = MonitoringExport(station: station)
    connectToStation()
  }

  private func connectToStation() {
    guard let station = monitoring?.station, !isClosed else { return }
    let target: SocketAddress
    do {
      target = try SocketAddress(ipAddress: "\(station.address)", port: Int(station.port))
    } catch {
      return log.note("cannot send routes to the BMP collector", error)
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
          case .success(let channel): loop.beginMonitoring(channel)
          case .failure(let error): loop.retryStation(error)
          }
        }
      }
  }

  private func beginMonitoring(_ channel: any Channel) {
    guard let station = monitoring?.station, !isClosed, channel.isActive else {
      return channel.close(promise: nil)
    }
    monitoring?.channel = channel
    monitoring?.failures = 0
    log.note("connected to the BMP collector")
    var bytes: [UInt8] = []
    let version = station.version.isEmpty ? "" : " \(station.version)"
    MonitoringMessage.initiation(
      systemName: station.systemName, description: "MetalLB speaker\(version)"
    ).encode(into: &bytes)
    for (session, updates) in monitoredRoutes() {
      monitoring?.sessions[session.connection] = session
      peerUp(session).encode(into: &bytes)
      MonitoringMessage.announced(session.peer.now, in: updates, into: &bytes)
    }
    sendToStation(bytes)
  }

  private func retryStation(_ error: (any Error)?) {
    guard var monitoring, !isClosed else { return }
    if monitoring.failures == 0 {
      log.note("cannot reach the BMP collector; retrying", error)
    }
    monitoring.failures += 1
    monitoring.channel = nil
    monitoring.sessions = [:]
    monitoring.unsentBytes = 0
    self.monitoring = monitoring
    var generator = SystemRandomNumberGenerator()
    let delay = Self.stationRetry.delay(
      afterFailures: monitoring.failures, using: &generator)
    eventLoop.scheduleTask(in: TimeAmount(delay)) {
      self.assumeIsolated { $0.connectToStation() }
    }
  }

  /// Handles the loss of the connection to the station.
  func stationClosed(_ channel: any Channel) {
    guard monitoring?.channel === channel else { return }
    retryStation(nil)
  }

  func endMonitoring() {
    guard let channel = monitoring?.channel else { return }
    var bytes: [UInt8] = []
    MonitoringMessage.termination.encode(into: &bytes)
    monitoring = nil
    channel.writeAndFlush(ByteBuffer(bytes: bytes)).whenComplete { _ in
      channel.close(promise: nil)
    }
  }

  // MARK: Events

  /// Sends the station a copy of the UPDATEs for a peer.
  func tellStation(_ messages: [UInt8], on connection: ConnectionID) {
    guard monitoring?.channel != nil, let session = monitoring?.sessions[connection] else { return }
    var bytes: [UInt8] = []
    MonitoringMessage.announced(session.peer.now, in: messages, into: &bytes)
    if !bytes.isEmpty { sendToStation(bytes) }
  }

  func tellStation(_ report: PeerReport) {
    guard monitoring?.channel != nil else { return }
    let message: MonitoringMessage
    switch report.event {
    case .established:
      guard let session = monitoredSession(of: report.peer) else { return }
      monitoring?.sessions[session.connection] = session
      message = peerUp(session)
    case .lost(let failure):
      // The peer may have been renamed since the session started, so look for the connection that has closed.
      guard let closed = monitoring?.sessions.keys.first(where: { end(of: $0) == nil }),
        let session = monitoring?.sessions.removeValue(forKey: closed)
      else { return }
      message = .peerDown(session.peer.now, MonitoringMessage.PeerEnd(failure))
    case .failed, .noNextHop, .synchronized, .cannotAccept: return
    }
    var bytes: [UInt8] = []
    message.encode(into: &bytes)
    sendToStation(bytes)
  }

  private func peerUp(_ session: MonitoredSession) -> MonitoringMessage {
    let channel = connections[session.connection]
    return .peerUp(
      session.peer.now,
      MonitoringMessage.Opening(
        localAddress: session.addresses.local,
        localPort: UInt16(clamping: channel?.localAddress?.port ?? 0),
        remotePort: UInt16(clamping: channel?.remoteAddress?.port ?? 0),
        sentOpen: session.sentOpen, receivedOpen: session.receivedOpen))
  }

  private func sendToStation(_ bytes: [UInt8]) {
    guard let channel = monitoring?.channel else { return }
    guard (monitoring?.unsentBytes ?? 0) < Self.monitoringLimit else {
      log.note("the BMP collector is reading too slowly; reconnecting")
      return channel.close(promise: nil)
    }
    monitoring?.unsentBytes += bytes.count
    channel.writeAndFlush(ByteBuffer(bytes: bytes)).whenSuccess {
      self.assumeIsolated { loop in
        guard loop.monitoring?.channel === channel else { return }
        loop.monitoring?.unsentBytes -= bytes.count
      }
    }
  }
}

/// Notifies the loop when a station closes its connection. Data from the station is discarded.
private final class StationHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let loop: BGPLoop

  init(loop: BGPLoop) { self.loop = loop }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {}

  func channelInactive(context: ChannelHandlerContext) {
    let channel = context.channel
    loop.assumeIsolated { $0.stationClosed(channel) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }
}

extension MonitoringMessage.Peer {
  /// A copy of the header with the current time as its timestamp.
  fileprivate var now: Self {
    var copy = self
    copy.time = TimeSource.system.sinceEpoch
    return copy
  }
}

extension MonitoringMessage.PeerEnd {
  fileprivate init(_ failure: SessionFailure) {
    switch failure {
    case .notification(let message): self = .remote(message)
    case .connectionLost: self = .remote(nil)
    default: self = .local(failure.notification)
    }
  }
}
