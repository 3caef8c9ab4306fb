package import Glibc

/// A TCP probe that checks whether another node's kernel responds.
///
/// The connection is closed with a reset, so that it does not linger in that node's socket queues.
///
/// The probe does not use a NIO channel. A CPU-starved event loop could fire the timer before connecting or
/// reading the result, and report a false timeout. Instead, the initializer sends the SYN synchronously, and
/// ``outcome`` polls the socket directly.
package final class KernelProbe {
  package enum Outcome: Hashable, Sendable {
    case pending
    /// A process is listening on the port.
    case accepted
    /// The host is up, but no process is listening on the port.
    case refused
    /// The local kernel gave up, typically because ARP got no reply.
    case unreachable
    /// The SYN was never sent. Possible causes include a missing route, file descriptor exhaustion and a local
    /// firewall.
    case notSent
  }

  private let descriptor: CInt
  /// The `errno` of the connection attempt, 0 for success, or nil while it is in progress.
  private var result: CInt?

  /// Starts connecting to a socket address of `length` bytes.
  package init(to target: UnsafePointer<sockaddr>, length: Int) {
    let type = CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let descriptor = socket(CInt(target.pointee.sa_family), type, 0)
    self.descriptor = descriptor
    guard descriptor >= 0 else {
      result = errno
      return
    }
    var reset = linger(l_onoff: 1, l_linger: 0)
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, socklen_t(MemoryLayout<linger>.size))
    let code = connect(descriptor, target, socklen_t(length)) == 0 ? 0 : errno
    result = code == EINPROGRESS ? nil : code
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  package var outcome: Outcome {
    var events = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    if result == nil, poll(&events, 1, 0) > 0 {
      var (code, size) = (CInt(0), socklen_t(MemoryLayout<CInt>.size))
      result = getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size) == 0 ? code : errno
    }
    return switch result {
    case nil: .pending
    case 0: .accepted
    case ECONNREFUSED, ECONNRESET: .refused
    case EHOSTUNREACH, EHOSTDOWN, ETIMEDOUT: .unreachable
    case _?: .notSent
    }
  }
}
