import Glibc
import Membership
import NIOCore

/// A TCP connection that only checks whether the kernel of another node responds.
///
/// The connection is closed with a reset, so that it leaves nothing in the queues of that node.
///
/// This is not a NIO channel, because an event loop that is starved of CPU time runs timers before it connects or reads
/// events, which would look like a timeout. Here, the SYN has been sent when ``init(_:)`` returns, and ``outcome``
/// polls the socket directly.
final class KernelProbe {
  enum Outcome: Hashable {
    case pending
    /// The local kernel gave up, typically because ARP got no reply.
    case silence
    case answer(KernelAnswer)
  }

  private let descriptor: CInt
  /// The `errno` of the connection attempt, 0 for success, or nil while it is in progress.
  private var result: CInt?

  init(_ target: SocketAddress) {
    let type = CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let descriptor = socket(target.protocol.rawValue, type, 0)
    self.descriptor = descriptor
    guard descriptor >= 0 else {
      result = errno
      return
    }
    var reset = linger(l_onoff: 1, l_linger: 0)
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, socklen_t(MemoryLayout<linger>.size))
    let code = target.withSockAddr { connect(descriptor, $0, socklen_t($1)) == 0 ? 0 : errno }
    result = code == EINPROGRESS ? nil : code
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  var outcome: Outcome {
    var events = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    if result == nil, poll(&events, 1, 0) > 0 {
      var (code, size) = (CInt(0), socklen_t(MemoryLayout<CInt>.size))
      result = getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size) == 0 ? code : errno
    }
    return switch result {
    case nil: .pending
    case 0: .answer(.accepted)
    case ECONNREFUSED, ECONNRESET: .answer(.refused)
    case EHOSTUNREACH, EHOSTDOWN, ETIMEDOUT: .silence
    // The probe was never sent, for example because of a missing route, no free descriptor or a local firewall.
    case _?: .answer(.impossible)
    }
  }
}
