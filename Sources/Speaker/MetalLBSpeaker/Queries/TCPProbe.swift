import Announcement
import Glibc
import NIOCore
import NetworkAddresses

/// Checks whether a TCP port accepts connections, and optionally whether a process responds to an HTTP request.
///
/// The socket is polled once more after each timeout. A response therefore counts even if it arrived while this process
/// was starved of CPU time. A timer-based HTTP client would report a timeout in that case.
struct TCPProbe: Sendable, Hashable {
  /// A function that runs a probe. Tests replace it.
  typealias Runner = @Sendable (TCPProbe) async -> ProbeResult

  private static let maximumPollInterval = Duration.milliseconds(20)

  var address: IPAddress
  var port: UInt16
  /// The HTTP path to request, or nil to test only the TCP connection.
  var path: String?

  func run() async -> ProbeResult {
    guard let target = try? SocketAddress(ipAddress: "\(address)", port: Int(port)) else {
      return .notSent
    }
    let type = CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let descriptor = socket(target.protocol.rawValue, type, 0)
    guard descriptor >= 0 else { return .notSent }
    defer { close(descriptor) }
    // Delay the last ACK of the handshake and close with a reset. If no HTTP request is sent, the server process
    // never sees the connection, so it does not log or count an error.
    var (off, reset) = (CInt(0), linger(l_onoff: 1, l_linger: 0))
    setsockopt(
      descriptor, CInt(IPPROTO_TCP), TCP_QUICKACK, &off, socklen_t(MemoryLayout<CInt>.size))
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, socklen_t(MemoryLayout<linger>.size))
    var code = target.withSockAddr { connect(descriptor, $0, socklen_t($1)) == 0 ? 0 : errno }
    guard [0, EINPROGRESS, ECONNREFUSED].contains(code) else { return .notSent }
    do {
      if code == EINPROGRESS {
        guard try await Self.wait(for: POLLOUT, on: descriptor, timeout: ProbeResult.connectTimeout)
        else {
          return .timedOut
        }
        var size = socklen_t(MemoryLayout<CInt>.size)
        guard getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size) == 0 else {
          return .notSent
        }
      }
      guard code == 0 else {
        return [ECONNREFUSED, ECONNRESET].contains(code) ? .refused : .timedOut
      }
      guard let path else { return .success }
      let request = Array("GET \(path) HTTP/1.0\r\n\r\n".utf8)
      guard send(descriptor, request, request.count, CInt(MSG_NOSIGNAL)) > 0 else {
        return .refused
      }
      guard try await Self.wait(for: POLLIN, on: descriptor, timeout: ProbeResult.responseTimeout)
      else {
        return .stalled
      }
      var byte: UInt8 = 0
      return recv(descriptor, &byte, 1, 0) > 0 ? .success : .refused
    } catch {
      // The task was canceled.
      return .notSent
    }
  }

  /// Polls the socket for `event`. Returns true if the event or an error occurs, and false on timeout.
  private static func wait(for event: CInt, on descriptor: CInt, timeout: Duration) async throws
    -> Bool
  {
    let deadline = ContinuousClock.now + timeout
    var interval = Duration.milliseconds(1)
    while true {
      let isLast = ContinuousClock.now >= deadline
      var events = pollfd(fd: descriptor, events: Int16(event), revents: 0)
      if poll(&events, 1, 0) > 0 { return true }
      if isLast { return false }
      try await Task.sleep(for: interval)
      interval = min(interval * 2, maximumPollInterval)
    }
  }
}
