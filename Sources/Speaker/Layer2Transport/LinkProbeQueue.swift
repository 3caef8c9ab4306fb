import Layer2
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// The inquiries queued for the announcer's thread, which runs them one at a time.
final class LinkProbeQueue: Sendable {
  typealias Continuation = CheckedContinuation<LinkProbeResult, Never>

  private struct State {
    var pending: [(question: LinkProbeRequest, answer: Continuation)] = []
    var isClosed = false
  }

  private let state = Mutex(State())

  /// Queues an inquiry. Returns false if the thread has already exited.
  func enqueue(_ request: LinkProbeRequest, _ continuation: Continuation) -> Bool {
    state.withLock { state in
      guard !state.isClosed else { return false }
      state.pending.append((request, continuation))
      return true
    }
  }

  func dequeue() -> (question: LinkProbeRequest, answer: Continuation)? {
    state.withLock { $0.pending.isEmpty ? nil : $0.pending.removeFirst() }
  }

  /// Completes all queued inquiries with an empty result, after the thread has exited.
  func close() {
    let rest = state.withLock { state in
      state.isClosed = true
      defer { state.pending = [] }
      return state.pending
    }
    for (_, continuation) in rest { continuation.resume(returning: LinkProbeResult()) }
  }
}

/// The inquiry in progress, with its own sockets for responses to SYNs. It is confined to the announcer's thread.
final class ActiveLinkProbe {
  private(set) var probe: LinkProbe
  private let continuation: LinkProbeQueue.Continuation
  /// The sockets by poller token, one per interface and family. They are closed with the inquiry.
  private(set) var sockets: [UInt64: LinkProbeSocket] = [:]
  private var isCompleted = false

  init(_ probe: LinkProbe, _ continuation: LinkProbeQueue.Continuation) {
    self.probe = probe
    self.continuation = continuation
  }

  deinit {
    // The thread exited during the inquiry.
    if !isCompleted { continuation.resume(returning: LinkProbeResult()) }
  }

  /// Opens a socket for the responses to SYNs. If that fails, the ports are reported as silent.
  func listen(
    _ interface: Int32, _ family: AddressFamily, token: UInt64, _ poller: borrowing Poller
  ) {
    guard
      let socket = try? PacketSocket(
        interface: interface, filter: .tcp(family, toPort: probe.sourcePort),
        receiveBufferSize: 1 << 16),
      (try? poller.add(socket.descriptor, token: token)) != nil
    else { return }
    sockets[token] = LinkProbeSocket(socket, interface: interface)
  }

  func takeFrames(now: ContinuousClock.Instant) -> [LinkProbe.Frame] {
    probe.takeFrames(now: now)
  }

  func receive(
    _ frame: RawSpan, receivedOn interface: Int32, now: ContinuousClock.Instant
  ) -> [LinkProbe.Frame] {
    probe.receive(frame, receivedOn: interface, now: now)
  }

  func finish(_ result: LinkProbeResult) {
    isCompleted = true
    continuation.resume(returning: result)
  }
}

/// Wraps a noncopyable socket so that it can be stored in a dictionary.
final class LinkProbeSocket {
  let socket: PacketSocket
  let interface: Int32

  init(_ socket: consuming PacketSocket, interface: Int32) {
    self.socket = socket
    self.interface = interface
  }
}
