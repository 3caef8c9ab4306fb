import Layer2
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// The link probes that the daemon's thread has yet to start.
final class LinkProbeQueue: Sendable {
  typealias Continuation = CheckedContinuation<LinkProbeResult, Never>

  private struct State {
    var queuedProbes: [(request: LinkProbeRequest, continuation: Continuation)] = []
    var isClosed = false
  }

  private let state = Mutex(State())

  /// Queues a link probe. Returns false if the thread has already exited.
  func enqueue(_ request: LinkProbeRequest, _ continuation: Continuation) -> Bool {
    state.withLock { state in
      guard !state.isClosed else { return false }
      state.queuedProbes.append((request, continuation))
      return true
    }
  }

  func dequeue() -> (request: LinkProbeRequest, continuation: Continuation)? {
    state.withLock { $0.queuedProbes.isEmpty ? nil : $0.queuedProbes.removeFirst() }
  }

  /// Completes all queued link probes with an empty result. Called after the daemon's thread has exited.
  func close() {
    let rest = state.withLock { state in
      state.isClosed = true
      return exchange(&state.queuedProbes, with: [])
    }
    for (_, continuation) in rest { continuation.resume(returning: LinkProbeResult()) }
  }
}

/// A link probe in progress, with its own sockets for responses to SYNs. It is confined to the daemon's thread.
final class ActiveLinkProbe {
  var probe: LinkProbe
  /// The waiting caller, or nil once it has been resumed.
  private var continuation: LinkProbeQueue.Continuation?
  /// The sockets by poller token, one per interface and family. They are closed when the link probe ends.
  private(set) var sockets: [UInt64: SocketBox] = [:]

  init(_ probe: LinkProbe, _ continuation: LinkProbeQueue.Continuation) {
    self.probe = probe
    self.continuation = continuation
  }

  deinit {
    // If the thread exited during the link probe, resume the caller with an empty result.
    finish(LinkProbeResult())
  }

  /// Opens a socket for the responses to SYNs. If that fails, the ports are reported as timed out.
  func listen(on interface: ResponderInterface, _ family: AddressFamily, _ poller: borrowing Poller)
  {
    let key = SocketKey(interface: interface.index, family: family)
    let token = Layer2EventLoop.linkProbeTokenBase | key.token
    guard
      let socket = try? PacketSocket(
        interface: interface.index, filter: .tcp(family, toPort: probe.sourcePort),
        receiveBufferSize: 1 << 16),
      (try? poller.add(socket.descriptor, token: token)) != nil
    else { return }
    sockets[token] = SocketBox(socket, interfaceName: interface.name)
  }

  func finish(_ result: LinkProbeResult) {
    continuation.take()?.resume(returning: result)
  }
}
