import Glibc
import Membership
import NIOCore

/// A TCP connection that only asks whether the kernel of another node answers. It ends with a reset, so that it leaves nothing
/// in the queues of that node.
///
/// It is no channel: the event loop of a process that lacks processor time runs timers before it connects or reads events, which
/// would look like silence. Here the SYN has left when ``init(_:)`` returns, and ``outcome`` asks the socket itself.
final class KernelProbe {
  enum Outcome: Hashable {
    case pending
    /// The kernel of this node has given up, as ARP got no answer.
    case silence
    case answer(KernelAnswer)
  }

  private let descriptor: CInt
  /// Nil while the connection is under way.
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
    // No route, no descriptor, a firewall on this node: the other one was not asked.
    case _?: .answer(.impossible)
    }
  }
}
